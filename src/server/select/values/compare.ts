/**
 * Comparisons with implicit casts. Each returns a negative number, zero or a positive number; NaN for values that are
 * unequal and have no order, such as a word and a number; and null if the result is unknown.
 */
import { compareKeys } from '../../../shared/base/index.js';
import { notATimestamp } from './dates.js';
import { compareNumbers, isBlank, isNumeric, notANumber, parseNumber } from './numbers.js';
import { Timestamp } from './timestamp.js';
import { isAbsent, isList, isStruct, toText, type Numeric, type Value } from './value.js';

/** @param isOrdering the caller tests for less or greater, not only for equality */
export type Comparison = (a: Value, b: Value, isOrdering: boolean) => number | null;

const DIGIT = /\p{Nd}/u;
/** A number in a local or accounting format: `1,234.50`, `1 234,5`, `12,5`, `(3)`, `3-`, `$12`, `15 %`. */
const FORMATTED_NUMBER =
  /^[-+−(\p{Sc}\s]{0,4}(?:\p{Nd}{1,3}(?:[,.'’\s]\p{Nd}{3}){1,9}|\p{Nd}{1,30})(?:[.,]\p{Nd}{1,30})?[-)%\p{Sc}\s]{0,4}$/u;

export const compare: Comparison = (a, b, isOrdering) => {
  if (typeof a === 'string') {
    if (typeof b === 'string') return a === b ? 0 : isOrdering ? compareKeys(a, b) : NaN;
    return isAbsent(b) ? null : compareText(a, b, isOrdering);
  }
  if (isAbsent(a) || isAbsent(b)) return null;
  if (typeof b === 'string') return reversed(compareText(b, a, isOrdering));
  if (isNumeric(a)) return isNumeric(b) ? compareNumbers(a, b) : NaN;
  if (typeof a === 'boolean') return typeof b === 'boolean' ? Number(a) - Number(b) : NaN;
  if (a instanceof Timestamp) return b instanceof Timestamp ? a.compare(b) : NaN;
  if (isList(a)) return isList(b) && a.length === b.length && a.every((item, i) => isSame(item, b[i])) ? 0 : NaN;
  return isStruct(b) && a.size === b.size && [...a].every(([name, item]) => isSame(item, b.get(name))) ? 0 : NaN;
};

/** Compares two CSV fields, which have no type: as numbers or timestamps if they parse as such, otherwise as text. */
export const compareUntyped: Comparison = (a, b, isOrdering) => {
  if (typeof a !== 'string' || typeof b !== 'string') return compare(a, b, isOrdering);
  const [x, y] = [inferType(a), inferType(b)];
  if (typeof x === 'string' && typeof y === 'string') {
    if (isOrdering && FORMATTED_NUMBER.test(a) && FORMATTED_NUMBER.test(b)) notANumber(a);
    return compare(a, b, isOrdering);
  }
  // If only one field is a number or a timestamp, as with "17" and "A17", or "007" and an empty field, a test for
  // equality gives "unequal" instead of an error or an unknown result.
  if (!isOrdering && (typeof x === 'string' || typeof y === 'string')) return NaN;
  return compare(x, y, isOrdering);
};

export const inferType = (text: string): string | Numeric | Timestamp =>
  parseNumber(text) ?? Timestamp.parse(text) ?? text;

export function parseBoolean(text: string): boolean | undefined {
  const word = text.trim().toLowerCase();
  if (word === 'true' || word === 't' || word === '1') return true;
  return word === 'false' || word === 'f' || word === '0' ? false : undefined;
}

/**
 * Casts the text to the type of the other value. A word such as `n/a` matches nothing. Text that is probably a number
 * or a date in another format is an error, because treating it as a mismatch would drop rows silently.
 */
function compareText(text: string, other: NonNullable<Value>, isOrdering: boolean): number | null {
  if (isNumeric(other)) {
    const number = parseNumber(text);
    if (number !== undefined) return compareNumbers(number, other);
    if ((isOrdering ? DIGIT : FORMATTED_NUMBER).test(text)) notANumber(text);
  } else if (other instanceof Timestamp) {
    const time = Timestamp.parse(text);
    if (time !== undefined) return time.compare(other);
    if (DIGIT.test(text)) notATimestamp(text);
  } else if (typeof other === 'boolean') {
    const flag = parseBoolean(text);
    if (flag !== undefined) return Number(flag) - Number(other);
  } else return text === toText(other) ? 0 : NaN;
  return isBlank(text) ? null : NaN;
}

const reversed = (order: number | null): number | null => (order === null ? null : -order);
const isSame = (a: Value, b: Value): boolean => a === b || compare(a, b, false) === 0;
