/** A recursive descent parser for the expressions in a query. */
import { SelectError } from '../errors.js';
import { EXPRESSION_DEPTH_MAX } from '../limits.js';
import { CASTS } from '../values/cast.js';
import { DATE_PARTS, EXTRACT_PARTS } from '../values/dates.js';
import { parseNumber, type ArithmeticOperator } from '../values/numbers.js';
import type { NameStep, Step } from '../values/paths.js';
import { Timestamp } from '../values/timestamp.js';
import type { Value } from '../values/value.js';
import type { TokenCursor } from './cursor.js';
import type { AggregateName, Expression, Path } from './expression.js';
import { FUNCTIONS, type FunctionName } from './functions.js';
import type { Token } from './tokens.js';

const AGGREGATES: readonly AggregateName[] = ['COUNT', 'SUM', 'AVG', 'MIN', 'MAX'];
const CONSTANTS: Readonly<Record<string, Value>> = { TRUE: true, FALSE: false, NULL: null, MISSING: undefined };
/** Words that are names only in double quotes or after a dot. */
export const RESERVED: ReadonlySet<string> = new Set(
  'SELECT FROM WHERE LIMIT AS AND OR NOT IN LIKE BETWEEN IS ESCAPE NULL MISSING TRUE FALSE'.split(' '),
);

const literal = (value: Value): Expression => ({ kind: 'literal', value });
const call = (name: FunctionName, ...operands: readonly Expression[]): Expression => ({ kind: 'call', name, operands });

export class ExpressionParser {
  /** All paths parsed so far. They still include the table alias, which is not known until FROM has been parsed. */
  readonly paths: Path[] = [];
  #depth = 0;

  constructor(private readonly tokens: TokenCursor) {}

  expression(): Expression {
    return this.#nested(() => {
      const alternatives: Expression[] = [];
      do {
        const conditions = [this.#negation()];
        while (this.tokens.take('AND')) conditions.push(this.#negation());
        alternatives.push(joined('and', conditions));
      } while (this.tokens.take('OR'));
      return joined('or', alternatives);
    });
  }

  /** Parses any number of path steps: `.name`, `['name']`, `[3]`, `[*]` and `.*`. */
  steps(): Step[] {
    const { tokens } = this;
    const steps: Step[] = [];
    for (;;) {
      if (steps.length > EXPRESSION_DEPTH_MAX) tooDeep();
      if (tokens.take('.')) steps.push(tokens.take('*') ? { kind: 'members' } : this.name());
      else if (tokens.take('[')) {
        const { kind } = tokens.peek();
        if (tokens.take('*')) steps.push({ kind: 'items' });
        else if (kind === 'number') steps.push({ kind: 'index', index: tokens.wholeNumber() });
        else if (kind === 'string' || kind === 'quoted')
          steps.push({ kind: 'name', name: tokens.next().text, isQuoted: true });
        else tokens.fail('expected an index, a quoted name or "*"');
        tokens.expect(']');
      } else return steps;
    }
  }

  name(): NameStep {
    const { kind } = this.tokens.peek();
    if (kind !== 'word' && kind !== 'quoted') this.tokens.fail('expected a name');
    return { kind: 'name', name: this.tokens.next().text, isQuoted: kind === 'quoted' };
  }

  #nested(parse: () => Expression): Expression {
    if (this.#depth++ > EXPRESSION_DEPTH_MAX) tooDeep();
    const expression = parse();
    this.#depth--;
    return expression;
  }

  #negation(): Expression {
    return this.tokens.take('NOT') ? this.#nested(() => call('not', this.#negation())) : this.#predicate();
  }

  #predicate(): Expression {
    const { tokens } = this;
    const left = this.#concatenation();
    const operator = tokens.takeOneOf(['=', '<>', '!=', '<', '<=', '>', '>=']);
    if (operator !== undefined)
      return {
        kind: 'compare',
        operator: operator === '!=' ? '<>' : operator,
        operands: [left, this.#concatenation()],
      };
    const isIs = tokens.take('IS');
    const isNegated = tokens.take('NOT');
    const test = isIs ? this.#is(left) : this.#keywordPredicate(left);
    if (test === undefined) return isNegated ? tokens.fail('expected BETWEEN, IN or LIKE') : left;
    return isNegated ? call('not', test) : test;
  }

  /**
   * Parses what follows IS. With a literal, as in `IS TRUE` or MinIO's `IS ''`, it is an equality test that gives false
   * where `=` would give NULL.
   */
  #is(left: Expression): Expression {
    if (this.tokens.take('NULL')) return call('isNull', left);
    if (this.tokens.take('MISSING')) return call('isMissing', left);
    const right = this.#concatenation();
    if (right.kind !== 'literal') this.tokens.fail('IS must be followed by NULL, MISSING or a literal');
    return {
      kind: 'coalesce',
      operands: [{ kind: 'compare', operator: '=', operands: [left, right] }, literal(false)],
    };
  }

  #keywordPredicate(left: Expression): Expression | undefined {
    const { tokens } = this;
    if (tokens.take('BETWEEN')) {
      const low = this.#concatenation();
      tokens.expect('AND');
      return { kind: 'between', operands: [left, low, this.#concatenation()] };
    }
    if (tokens.take('LIKE')) {
      const pattern = this.#concatenation();
      return { kind: 'like', operands: [left, pattern, tokens.take('ESCAPE') ? this.#concatenation() : literal('')] };
    }
    if (!tokens.take('IN')) return undefined;
    const right = this.#operand();
    return {
      kind: 'in',
      operands: [left, ...(right.kind === 'call' && right.name === 'list' ? right.operands : [right])],
    };
  }

  #concatenation(): Expression {
    const operands: Expression[] = [];
    do operands.push(this.#chain(['+', '-']));
    while (this.tokens.take('||'));
    return operands.length === 1 ? (operands[0] as Expression) : { kind: 'call', name: 'concatenate', operands };
  }

  /**
   * Parses operands joined by `symbols`: a sum of products for `+` and `-`, or a single product for `*`, `/` and `%`.
   */
  #chain(symbols: readonly ArithmeticOperator[]): Expression {
    const operands: Expression[] = [];
    const operators: ArithmeticOperator[] = [];
    for (;;) {
      operands.push(symbols.includes('+') ? this.#chain(['*', '/', '%']) : this.#operand());
      const operator = this.tokens.takeOneOf(symbols);
      if (operator === undefined) break;
      operators.push(operator);
    }
    return operators.length === 0 ? (operands[0] as Expression) : { kind: 'arithmetic', operators, operands };
  }

  #operand(): Expression {
    const { tokens } = this;
    const token = tokens.peek();
    const word = tokens.spelling();
    if (token.kind === 'string') return literal(tokens.next().text);
    if (token.kind === 'number') return this.#number('');
    if (token.kind === 'timestamp')
      return literal(Timestamp.parse(tokens.next().text) ?? tokens.fail('invalid timestamp', token));
    const sign = tokens.takeOneOf(['-', '+']);
    if (sign !== undefined) {
      if (tokens.peek().kind === 'number') return this.#number(sign);
      return this.#nested(() => ({ kind: 'arithmetic', operators: [sign], operands: [literal(0), this.#operand()] }));
    }
    if (tokens.take('[')) return { kind: 'call', name: 'list', operands: this.#listUntil(']') };
    if (tokens.take('(')) {
      if (tokens.spelling() === ')') tokens.fail('expected a value');
      const operands = this.#listUntil(')');
      return operands.length === 1 ? (operands[0] as Expression) : { kind: 'call', name: 'list', operands };
    }
    if (Object.hasOwn(CONSTANTS, word) && tokens.take(word)) return literal(CONSTANTS[word]);
    if (token.kind !== 'quoted' && (token.kind !== 'word' || RESERVED.has(word))) tokens.fail('expected a value');
    if (word === 'CASE' && this.#startsCase()) return this.#case();
    if (token.kind === 'word' && tokens.spelling(1) === '(') return this.#function();
    const path: Path = { kind: 'path', steps: [this.name(), ...this.steps()] };
    this.paths.push(path);
    return path;
  }

  #number(sign: string): Expression {
    const token = this.tokens.next();
    return literal(parseNumber(sign + token.text) ?? this.tokens.fail('the number is out of range', token));
  }

  /** Whether the word `case` starts a CASE expression. It does if a value or WHEN follows; otherwise it is a column. */
  #startsCase(): boolean {
    const next = this.tokens.spelling(1);
    const { kind } = this.tokens.peek(1);
    if (kind === 'symbol') return next === '(';
    return kind !== 'end' && (!RESERVED.has(next) || Object.hasOwn(CONSTANTS, next));
  }

  #case(): Expression {
    const { tokens } = this;
    tokens.next();
    const hasSubject = tokens.spelling() !== 'WHEN';
    const operands = hasSubject ? [this.expression()] : [];
    tokens.expect('WHEN');
    do {
      operands.push(this.expression());
      tokens.expect('THEN');
      operands.push(this.expression());
    } while (tokens.take('WHEN'));
    operands.push(tokens.take('ELSE') ? this.expression() : literal(null));
    tokens.expect('END');
    return { kind: 'case', hasSubject, operands };
  }

  #function(): Expression {
    const { tokens } = this;
    const aggregate = tokens.takeOneOf(AGGREGATES);
    if (aggregate !== undefined) {
      tokens.expect('(');
      const operands = aggregate === 'COUNT' && tokens.take('*') ? [] : [this.expression()];
      tokens.expect(')');
      return { kind: 'aggregate', name: aggregate, operands };
    }
    const token = tokens.next();
    const name = token.text.toUpperCase();
    tokens.expect('(');
    if (name === 'COALESCE')
      return { kind: 'coalesce', operands: this.#counted(token, this.#listUntil(')'), 1, Infinity) };
    if (name === 'NULLIF') return { kind: 'nullif', operands: this.#counted(token, this.#listUntil(')'), 2, 2) };
    if (!Object.hasOwn(FUNCTIONS, name)) tokens.fail(`unknown function ${name}`, token);
    const [least, most] = FUNCTIONS[name as FunctionName].arity;
    const special = this.#keywordArguments(name);
    if (special !== undefined) tokens.expect(')');
    return {
      kind: 'call',
      name: name as FunctionName,
      operands: this.#counted(token, special ?? this.#listUntil(')'), least, most),
    };
  }

  #counted(name: Token, operands: readonly Expression[], least: number, most: number): readonly Expression[] {
    if (operands.length >= least && operands.length <= most) return operands;
    const count = least === most ? least : most === Infinity ? `at least ${least}` : `${least} or ${most}`;
    return this.tokens.fail(`wrong number of arguments for ${name.text.toUpperCase()}: expected ${count}`, name);
  }

  /**
   * Parses the arguments of a function whose syntax has keywords, such as `CAST(x AS INT)`. A keyword that selects a
   * type, a date part or a side to trim becomes a string literal. Returns undefined for any other function.
   */
  #keywordArguments(name: string): readonly Expression[] | undefined {
    const { tokens } = this;
    switch (name) {
      case 'CAST': {
        const value = this.expression();
        tokens.expect('AS');
        return [value, literal(tokens.expectOneOf(Object.keys(CASTS)))];
      }
      case 'EXTRACT': {
        const part = literal(tokens.expectOneOf(EXTRACT_PARTS));
        tokens.expect('FROM');
        return [part, this.expression()];
      }
      case 'DATE_ADD':
      case 'DATE_DIFF':
        return [literal(this.#datePart()), ...this.#furtherArguments()];
      case 'SUBSTRING': {
        const text = this.expression();
        if (!tokens.take('FROM')) return [text, ...this.#furtherArguments()];
        return [text, this.expression(), ...(tokens.take('FOR') ? [this.expression()] : [])];
      }
      case 'TRIM': {
        const side = literal(tokens.takeOneOf(['LEADING', 'TRAILING', 'BOTH']) ?? 'BOTH');
        const first = tokens.spelling() === 'FROM' ? literal(' ') : this.expression();
        return tokens.take('FROM') ? [side, first, this.expression()] : [side, literal(' '), first];
      }
      default:
        return undefined;
    }
  }

  /** Parses a date part, which may be a keyword (`day`) or a string (`'day'`). */
  #datePart(): string {
    const { kind, text } = this.tokens.peek();
    const isString = kind === 'string' && DATE_PARTS.some((part) => part === text.toUpperCase());
    return isString ? this.tokens.next().text.toUpperCase() : this.tokens.expectOneOf(DATE_PARTS);
  }

  #furtherArguments(): readonly Expression[] {
    const operands: Expression[] = [];
    while (this.tokens.take(',')) operands.push(this.expression());
    return operands;
  }

  #listUntil(closing: string): readonly Expression[] {
    if (this.tokens.take(closing)) return [];
    const operands = [this.expression(), ...this.#furtherArguments()];
    this.tokens.expect(closing);
    return operands;
  }
}

const joined = (kind: 'and' | 'or', operands: readonly Expression[]): Expression =>
  operands.length === 1 ? (operands[0] as Expression) : { kind, operands };

function tooDeep(): never {
  throw new SelectError(
    'UnsupportedSqlStructure',
    `The SQL expression is nested more than ${EXPRESSION_DEPTH_MAX} levels deep`,
  );
}
