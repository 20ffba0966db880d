/**
 * Compiles SQL expressions to closures that read the current record. Each node of the syntax tree is compiled once, and
 * evaluated at most once per record.
 */
import { calculate, isNumeric, toNumeric, type ArithmeticOperator } from '../values/numbers.js';
import { isAbsent, type Value } from '../values/value.js';
import { createAggregate } from './aggregates.js';
import type { Expression, Path } from './expression.js';
import { FUNCTIONS, toCondition } from './functions.js';
import {
  comparisonOf,
  compileBetween,
  compileComparison,
  compileIn,
  compileLike,
  type Evaluate,
  type Operand,
} from './predicates.js';

/** The records that expressions refer to. */
export interface Fields {
  /** True for CSV, where every field is text that may stand for another type. */
  readonly isUntyped: boolean;
  /** Returns a function that reads the path from the current record. */
  bind(path: Path): Evaluate;
}

type Operation = Exclude<Expression, { kind: 'literal' | 'path' | 'aggregate' }>;

export class Compiler {
  /** One for each aggregate function that has been compiled. Each adds the current record to its aggregate. */
  readonly accumulators: (() => void)[] = [];

  constructor(private readonly fields: Fields) {}

  compile(expression: Expression): Operand {
    if (expression.kind === 'literal') {
      const { value } = expression;
      return { evaluate: () => value, isConstant: true, isUntyped: false, literal: value };
    }
    if (expression.kind === 'path')
      return {
        evaluate: this.fields.bind(expression),
        isConstant: false,
        isUntyped: this.fields.isUntyped,
        isField: true,
      };
    const operands = expression.operands.map((operand) => this.compile(operand));
    if (expression.kind === 'aggregate') {
      const [operand] = operands;
      const aggregate = createAggregate(expression.name, operand?.isField === true);
      const evaluate = operand?.evaluate ?? (() => true);
      this.accumulators.push(() => aggregate.add(evaluate()));
      return { evaluate: () => aggregate.result(), isConstant: false, isUntyped: false };
    }
    const evaluate = compileOperation(expression, operands);
    const isConstant = operands.every((operand) => operand.isConstant);
    const isUntyped = resultsOf(expression, operands).some((operand) => operand.isUntyped);
    return { evaluate: isConstant ? once(evaluate) : evaluate, isConstant, isUntyped, isField: isUntyped };
  }
}

/**
 * The operands that an operation may return as they are, or with only their padding removed. If one of them is an
 * untyped CSV field, the operation's result is untyped too.
 */
function resultsOf(operation: Operation, operands: readonly Operand[]): readonly Operand[] {
  if (operation.kind === 'coalesce') return operands;
  if (operation.kind === 'nullif') return operands.slice(0, 1);
  if (operation.kind === 'call' && operation.name === 'TRIM') return operands.slice(-1);
  if (operation.kind !== 'case') return [];
  return operands.slice(Number(operation.hasSubject)).filter((_, i, all) => i % 2 === 1 || i === all.length - 1);
}

/** Constants are evaluated on first use, so that an error in a branch that is never taken does not fail the query. */
function once(evaluate: Evaluate): Evaluate {
  let result: { readonly value: Value } | undefined;
  return () => (result ??= { value: evaluate() }).value;
}

function compileOperation(operation: Operation, operands: readonly Operand[]): Evaluate {
  // The parser has checked the number of operands.
  const [first, second, third] = operands as readonly [Operand, Operand, Operand];
  const evaluators = operands.map(({ evaluate }) => evaluate);
  switch (operation.kind) {
    case 'and':
    case 'or':
      return compileLogic(evaluators, operation.kind === 'or');
    case 'compare':
      return compileComparison(operation.operator, first, second);
    case 'between':
      return compileBetween(first, second, third);
    case 'in':
      return compileIn(first, operands.slice(1));
    case 'like':
      return compileLike(first, second, third);
    case 'arithmetic':
      return compileArithmetic(operation.operators, evaluators);
    case 'case':
      return operation.hasSubject ? compileCase(first, operands.slice(1)) : compileCase(undefined, operands);
    case 'coalesce':
      return () => {
        for (const evaluate of evaluators) {
          const value = evaluate();
          if (!isAbsent(value)) return value;
        }
        return null;
      };
    case 'nullif': {
      const comparison = comparisonOf(first, second);
      // As in the S3 Select reference, NULLIF(1, '1') is 1: if both operands are constants, a string never equals a
      // number. The text of a field, in contrast, can stand for a number.
      const isStrict = first.isConstant && second.isConstant;
      return () => {
        const value = first.evaluate() ?? null;
        const other = second.evaluate();
        if (isStrict && isNumeric(value) !== isNumeric(other)) return value;
        return comparison(value, other, false) === 0 ? null : value;
      };
    }
    case 'call': {
      const { apply } = FUNCTIONS[operation.name];
      const values: Value[] = evaluators.map(() => null);
      return () => {
        for (let i = 0; i < evaluators.length; i++) values[i] = (evaluators[i] as Evaluate)();
        return apply(values);
      };
    }
  }
}

/** @param decisive the value that ends the evaluation: true for OR, false for AND */
function compileLogic(evaluators: readonly Evaluate[], decisive: boolean): Evaluate {
  return () => {
    let result: boolean | null = !decisive;
    for (const evaluate of evaluators) {
      const condition = toCondition(evaluate());
      if (condition === decisive) return decisive;
      if (condition === null) result = null;
    }
    return result;
  };
}

function compileArithmetic(operators: readonly ArithmeticOperator[], evaluators: readonly Evaluate[]): Evaluate {
  const first = evaluators[0] as Evaluate;
  const rest = operators.map((operator, i) => ({ operator, evaluate: evaluators[i + 1] as Evaluate }));
  return () => {
    let result = toNumeric(first());
    for (const { operator, evaluate } of rest) {
      const operand = toNumeric(evaluate());
      result = result === null || operand === null ? null : calculate(operator, result, operand);
    }
    return result;
  };
}

function compileCase(subject: Operand | undefined, operands: readonly Operand[]): Evaluate {
  const otherwise = operands.at(-1) as Operand;
  const branches = Array.from({ length: operands.length >> 1 }, (_, i) => {
    const [when, result] = operands.slice(2 * i, 2 * i + 2) as [Operand, Operand];
    return { when, result, comparison: subject && comparisonOf(subject, when) };
  });
  return () => {
    const value = subject?.evaluate();
    for (const { when, result, comparison } of branches) {
      const isMatch = comparison ? comparison(value, when.evaluate(), false) === 0 : toCondition(when.evaluate());
      if (isMatch === true) return result.evaluate();
    }
    return otherwise.evaluate();
  };
}
