/** Compiles comparisons, BETWEEN, IN and LIKE. A result of null means unknown. */
import { compare, compareUntyped, type Comparison } from '../values/compare.js';
import { notATimestamp } from '../values/dates.js';
import { parseNumber } from '../values/numbers.js';
import { likeMatcher } from '../values/strings.js';
import { isAbsent, isList, toText, WholeFloat, type Value } from '../values/value.js';
import type { ComparisonOperator } from './expression.js';

export type Evaluate = () => Value;

/** A compiled expression. */
export interface Operand {
  readonly evaluate: Evaluate;
  /** True if the expression has the same value for every record. */
  readonly isConstant: boolean;
  /** True if the expression is a CSV field, whose type depends on what it is compared with. */
  readonly isUntyped: boolean;
  /** True if the expression is a field of a record in any input format. Its text may stand for a number or a date. */
  readonly isField?: boolean;
  /** The value, if the expression is a literal. */
  readonly literal?: Value;
}

const ISO_DATE = /^\d{4}-\d\d-\d\d/;
/**
 * Matches dates that are not in the form `2026-01-31`: `31/01/2026`, `31.1.26`, `2026/01/31`, `31 Jan 2026`, `Jan 31,
 * 2026`, `20260131`, or a spreadsheet's day number such as `46053`.
 */
const LOCAL_DATE =
  /^(?:\d\d?[-/.]\d\d?[-/.]\d\d|\d{4}[/.]\d\d?[/.]\d|\d\d?[- ][a-z]{3,9}[- ]\d\d|[a-z]{3,9} \d\d?, \d{4}|\d{5})/i;

const isIsoDate = ({ literal }: Operand): boolean => typeof literal === 'string' && ISO_DATE.test(literal);

/** How values of two operands are compared. */
export function comparisonOf(left: Operand, right: Operand): Comparison {
  if (left.isUntyped && right.isUntyped) return compareUntyped;
  if (!(left.isField && isIsoDate(right)) && !(right.isField && isIsoDate(left))) return compare;
  // A field and a string literal such as '2026-01-31' are compared as text. If the field has a date in another format,
  // such as `31/01/2026`, the result would be silently wrong, so throw instead.
  return (a, b, isOrdering) => {
    const field = left.isField ? a : b;
    if (typeof field === 'string' && LOCAL_DATE.test(field)) notATimestamp(field);
    return compare(a, b, isOrdering);
  };
}

function holds(operator: ComparisonOperator, order: number | null): boolean | null {
  if (order === null) return null;
  if (operator === '=') return order === 0;
  if (operator === '<>') return order !== 0;
  if (Number.isNaN(order)) return null;
  if (order === 0) return operator === '<=' || operator === '>=';
  return order < 0 === (operator === '<' || operator === '<=');
}

export function compileComparison(operator: ComparisonOperator, left: Operand, right: Operand): Evaluate {
  const comparison = comparisonOf(left, right);
  const isOrdering = operator !== '=' && operator !== '<>';
  const [a, b] = [left.evaluate, right.evaluate];
  return () => holds(operator, comparison(a(), b(), isOrdering));
}

export function compileBetween(subject: Operand, low: Operand, high: Operand): Evaluate {
  const [withLow, withHigh] = [comparisonOf(subject, low), comparisonOf(subject, high)];
  return () => {
    const value = subject.evaluate();
    const isAbove = holds('>=', withLow(value, low.evaluate(), true));
    if (isAbove === false) return false;
    const isBelow = holds('<=', withHigh(value, high.evaluate(), true));
    return isBelow === true ? isAbove : isBelow;
  };
}

/** Literal strings and numbers are looked up in sets, so a long list costs no more than a short one. */
export function compileIn(subject: Operand, items: readonly Operand[]): Evaluate {
  const strings = new Set<string>();
  const numbers = new Set<Value>();
  /**
   * One item from each of the two sets. A value that is in neither set is still compared with these items, because the
   * comparison may give unknown or throw instead of giving false, as it does for a blank field and a number.
   */
  const samples = new Map<Set<Value>, Operand>();
  const others: Operand[] = [];
  for (const item of items) {
    const key = numberKey(item.literal);
    const set: Set<Value> | undefined =
      typeof item.literal === 'string' ? strings : key === undefined ? undefined : numbers;
    if (set === undefined) others.push(item);
    else samples.set(set.add(key ?? item.literal), item);
  }
  const testOf = (operands: readonly Operand[]): ((value: Value) => boolean | null) =>
    anyEqual(subject, operands, items.length === 1);
  const [testAll, testRest] = [testOf(items), testOf([...samples.values(), ...others])];
  const stringsAsNumbers = new Set([...strings].map((text) => numberKey(parseNumber(text))));
  return () => {
    const value = subject.evaluate();
    if (isAbsent(value)) return null;
    const isText = typeof value === 'string';
    if (isText && strings.has(value)) return true;
    const number = !isText ? value : numbers.size > 0 ? parseNumber(value) : undefined;
    if (number === undefined) return testRest(value);
    const key = numberKey(number);
    if (key === undefined) return testAll(value);
    return numbers.has(key) || (!isText && stringsAsNumbers.has(key)) || testRest(value);
  };
}

/**
 * A key for a Set that is the same for equal numbers, such as the INT 1 and the FLOAT 1.0. Undefined for a value that
 * is no number, for a DECIMAL, and for a whole FLOAT beyond the safe integers.
 */
function numberKey(value: Value): number | bigint | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  if (!(value instanceof WholeFloat)) return undefined;
  return Number.isSafeInteger(value.value) ? value.value : undefined;
}

/** @param searchesList true if IN has only one item. If that item is a list, as in `'a' IN s.tags`, it is searched. */
function anyEqual(
  subject: Operand,
  items: readonly Operand[],
  searchesList: boolean,
): (value: Value) => boolean | null {
  const tests = items.map((item) => ({ evaluate: item.evaluate, comparison: comparisonOf(subject, item) }));
  const search = (value: Value, item: Value, comparison: Comparison): boolean | null => {
    const isEqual = holds('=', comparison(value, item, false));
    if (isEqual === true || !searchesList || !isList(item)) return isEqual;
    return anyTrue(item, (element) => search(value, element, comparison));
  };
  return (value) => anyTrue(tests, ({ evaluate, comparison }) => search(value, evaluate(), comparison));
}

function anyTrue<T>(items: readonly T[], test: (item: T) => boolean | null): boolean | null {
  let result: boolean | null = false;
  for (const item of items) {
    const outcome = test(item);
    if (outcome === true) return true;
    if (outcome === null) result = null;
  }
  return result;
}

export function compileLike(subject: Operand, pattern: Operand, escape: Operand): Evaluate {
  let last: { pattern: Value; escape: Value; matches: (text: string) => boolean } | undefined;
  return () => {
    const value = subject.evaluate();
    const patternValue = pattern.evaluate();
    const escapeValue = escape.evaluate();
    if (isAbsent(value) || isAbsent(patternValue) || isAbsent(escapeValue)) return null;
    if (last?.pattern !== patternValue || last.escape !== escapeValue) {
      const matches = likeMatcher(toText(patternValue), toText(escapeValue));
      last = { pattern: patternValue, escape: escapeValue, matches };
    }
    return last.matches(toText(value));
  };
}
