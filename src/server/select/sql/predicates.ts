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
  /** It has the same value for every record. */
  readonly isConstant: boolean;
  /** It is a CSV field, whose type depends on what it is compared with. */
  readonly isUntyped: boolean;
  /** It is a field of any format, whose text may stand for a number or a date. */
  readonly isField?: boolean;
  /** The value, if the expression is a literal. */
  readonly literal?: Value;
}

const ISO_DATE = /^\d{4}-\d\d-\d\d/;
/** `31/01/2026`, `31.1.26`, `2026/01/31`, `31 Jan 2026`, `Jan 31, 2026`, `20260131`, or a spreadsheet's `46053` */
const LOCAL_DATE =
  /^(?:\d\d?[-/.]\d\d?[-/.]\d\d|\d{4}[/.]\d\d?[/.]\d|\d\d?[- ][a-z]{3,9}[- ]\d\d|[a-z]{3,9} \d\d?, \d{4}|\d{5})/i;

const isIsoDate = ({ literal }: Operand): boolean => typeof literal === 'string' && ISO_DATE.test(literal);

/** How values of two operands are compared. */
export function comparisonOf(left: Operand, right: Operand): Comparison {
  if (left.isUntyped && right.isUntyped) return compareUntyped;
  if (!(left.isField && isIsoDate(right)) && !(right.isField && isIsoDate(left))) return compare;
  // A field is compared with an ISO date literal as text. Throw for a field with a date in a local format, for which
  // that would give a wrong result without an error.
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
  /** One item of each set. Comparing with it gives the outcome for a value that is in neither set. */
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

/** Equal numbers have the same key. undefined for other values and for the rare numbers that have no such key. */
function numberKey(value: Value): number | bigint | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  if (!(value instanceof WholeFloat)) return undefined;
  return Number.isSafeInteger(value.value) ? value.value : undefined;
}

/** @param searchesList the only item may be a list to search, as in `'a' IN s.tags` */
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
