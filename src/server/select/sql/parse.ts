/** Parses and validates the one statement of S3 Select: `SELECT ... FROM S3Object ... WHERE ... LIMIT ...`. */
import { SelectError } from '../errors.js';
import type { NameStep, Step } from '../values/paths.js';
import { TokenCursor } from './cursor.js';
import { operandsOf, type Column, type Expression, type Path, type Query } from './expression.js';
import { ExpressionParser, RESERVED } from './parse-expression.js';

/** Clauses of standard SQL that S3 Select lacks, by their first word. */
const UNSUPPORTED: Readonly<Record<string, string>> = {
  GROUP: 'GROUP BY',
  ORDER: 'ORDER BY',
  HAVING: 'HAVING',
  JOIN: 'JOIN',
  UNION: 'UNION',
  OFFSET: 'OFFSET',
};

/** @throws SelectError ParseUnexpectedToken, UnsupportedSqlStructure */
export function parseQuery(text: string): Query {
  const tokens = new TokenCursor(text);
  const parser = new ExpressionParser(tokens);
  tokens.expect('SELECT');
  const listed = tokens.take('*') ? undefined : parseColumns(tokens, parser);
  tokens.expect('FROM');
  if (tokens.next().text.toUpperCase() !== 'S3OBJECT') tokens.fail('the only table is S3Object', tokens.peek(-1));
  const from = parser.steps();
  const alias = tokens.take('AS') || startsAlias(tokens) ? parser.name() : undefined;
  const where = tokens.take('WHERE') ? parser.expression() : undefined;
  const limit = tokens.take('LIMIT') ? tokens.wholeNumber() : Infinity;
  tokens.take(';');
  if (tokens.peek().kind !== 'end') {
    const clause = UNSUPPORTED[tokens.spelling()];
    tokens.fail(clause === undefined ? 'expected the end of the query' : `S3 Select does not support ${clause}`);
  }
  for (const path of parser.paths) removeAlias(path, alias, from);
  const columns = listed?.some(isStar) ? undefined : listed;
  if (listed !== undefined && listed.length > 1 && columns === undefined)
    invalid('"*" cannot be combined with other columns');
  return {
    columns,
    // An object is a sequence of records, so S3Object[*] is the same as S3Object.
    from: from[0]?.kind === 'items' ? from.slice(1) : from,
    where,
    limit,
    isAggregate: checkAggregates(columns ?? [], where),
    paths: parser.paths,
  };
}

function parseColumns(tokens: TokenCursor, parser: ExpressionParser): readonly Column[] {
  const { kind } = tokens.peek(1);
  const isValueNext = kind === 'symbol' ? ['*', '('].includes(tokens.spelling(1)) : !RESERVED.has(tokens.spelling(1));
  if (tokens.spelling() === 'DISTINCT' && isValueNext) tokens.fail('S3 Select does not support DISTINCT');
  const columns: Column[] = [];
  do {
    const expression = parser.expression();
    const hasAlias = tokens.take('AS');
    const alias = !hasAlias ? undefined : tokens.peek().kind === 'string' ? tokens.next().text : parser.name().name;
    columns.push({ expression, alias });
  } while (tokens.take(','));
  return columns;
}

function startsAlias(tokens: TokenCursor): boolean {
  const { kind } = tokens.peek();
  return kind === 'quoted' || (kind === 'word' && !RESERVED.has(tokens.spelling()) && tokens.spelling(1) !== 'BY');
}

function removeAlias(path: Path, alias: NameStep | undefined, from: readonly Step[]): void {
  const [first, ...rest] = path.steps as [NameStep, ...Step[]];
  const isNamed = (name: string): boolean =>
    first.name === name || (!first.isQuoted && first.name.toLowerCase() === name.toLowerCase());
  const table = alias?.name ?? 'S3Object';
  // A name without further steps must match the alias exactly. In `SELECT S FROM S3Object s`, `S` is a column.
  if (alias !== undefined && rest.length === 0 ? first.name === table : isNamed(table)) {
    path.steps = rest;
    if (rest.length === 0) path.bareAlias = first.name;
  } else if (alias === undefined && from.length > 0) {
    const last = from.at(-1);
    path.startsWithImplicitAlias = isNamed(last?.kind === 'name' ? last.name : '_1');
  }
}

/** True for a column such as `s.*` or `s[*]`, which selects all fields. The table alias must have been removed. */
function isStar({ expression }: Column): boolean {
  if (expression.kind !== 'path' || expression.steps.length !== 1) return false;
  return expression.steps.every(({ kind }) => kind === 'members' || kind === 'items');
}

/** @returns whether the query has aggregates */
function checkAggregates(columns: readonly Column[], where: Expression | undefined): boolean {
  if (where !== undefined && hasAggregate(where)) invalid('aggregate functions are not allowed in WHERE');
  const check = (expression: Expression): void => {
    if (expression.kind === 'path') invalid('columns cannot be selected together with aggregate functions');
    if (expression.kind !== 'aggregate') operandsOf(expression).forEach(check);
    else if (expression.operands.some(hasAggregate)) invalid('aggregate functions cannot be nested');
  };
  const isAggregate = columns.some(({ expression }) => hasAggregate(expression));
  if (isAggregate) for (const { expression } of columns) check(expression);
  return isAggregate;
}

const hasAggregate = (expression: Expression): boolean =>
  expression.kind === 'aggregate' || operandsOf(expression).some(hasAggregate);

function invalid(reason: string): never {
  throw new SelectError('ParseUnexpectedToken', `Invalid SQL expression: ${reason}`);
}
