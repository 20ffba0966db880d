/** The syntax tree of a query. */
import type { ArithmeticOperator } from '../values/numbers.js';
import type { Step } from '../values/paths.js';
import type { Value } from '../values/value.js';
import type { FunctionName } from './functions.js';

export type ComparisonOperator = '=' | '<>' | '<' | '<=' | '>' | '>=';
export type AggregateName = 'COUNT' | 'SUM' | 'AVG' | 'MIN' | 'MAX';

/** A reference to a record or to a field in it. */
export interface Path {
  readonly kind: 'path';
  /** Relative to the record: the table alias is removed. */
  steps: readonly Step[];
  /**
   * Set to the table alias if the path consists only of that alias, as in `SELECT s FROM S3Object s`. The path then
   * means the whole record, unless a CSV column has that name.
   */
  bareAlias?: string;
  /**
   * True if the first step is the implicit alias. If FROM has a path but no alias, its records are named after the last
   * step: `id` in `S3Object[*].rules[*].id`, or `_1` if the last step is not a name. The implicit alias means the
   * record itself, unless the record has a field of that name.
   */
  startsWithImplicitAlias?: boolean;
}

/** Operators and functions have their arguments in `operands`, so that the tree can be traversed uniformly. */
type Operation = { readonly operands: readonly Expression[] } & (
  | { readonly kind: 'and' | 'or' | 'between' | 'in' | 'like' | 'coalesce' | 'nullif' }
  | { readonly kind: 'compare'; readonly operator: ComparisonOperator }
  /** A chain such as `a + b - c`, evaluated from left to right. There is one operator between each two operands. */
  | { readonly kind: 'arithmetic'; readonly operators: readonly ArithmeticOperator[] }
  /** The operands are the subject (`x` in `CASE x WHEN ...`) if there is one, each WHEN and its THEN, and ELSE. */
  | { readonly kind: 'case'; readonly hasSubject: boolean }
  | { readonly kind: 'call'; readonly name: FunctionName }
  /** COUNT(*) has no operand. */
  | { readonly kind: 'aggregate'; readonly name: AggregateName }
);

export type Expression = { readonly kind: 'literal'; readonly value: Value } | Path | Operation;

export interface Column {
  readonly expression: Expression;
  readonly alias: string | undefined;
}

export interface Query {
  /** undefined for `SELECT *`. */
  readonly columns: readonly Column[] | undefined;
  /** The steps after `S3Object` or `S3Object[*]`. */
  readonly from: readonly Step[];
  readonly where: Expression | undefined;
  readonly limit: number;
  /** The result is one row that is computed from all matching records. */
  readonly isAggregate: boolean;
  /** Every path in the columns and the condition, so that readers can skip the other fields. */
  readonly paths: readonly Path[];
}

export const operandsOf = (expression: Expression): readonly Expression[] =>
  'operands' in expression ? expression.operands : [];
