/** The functions and operators that evaluate all their arguments. */
import { invalidData, quoted } from '../errors.js';
import { append } from '../memory.js';
import { CASTS, type TypeName } from '../values/cast.js';
import { parseBoolean } from '../values/compare.js';
import {
  dateAdd,
  dateDiff,
  extract,
  formatTimestamp,
  toTimestamp,
  type DatePart,
  type ExtractPart,
} from '../values/dates.js';
import { isBlank, toDouble, toNumeric } from '../values/numbers.js';
import { characterCount, substring, trim, type TrimSide } from '../values/strings.js';
import { Timestamp } from '../values/timestamp.js';
import { isAbsent, toText, type Value } from '../values/value.js';

interface SqlFunction {
  readonly arity: readonly [least: number, most: number];
  /** Must not keep or return `values`, because the caller reuses that array for the next call. */
  readonly apply: (values: readonly Value[]) => Value;
}

/** A function whose result is NULL if an argument is NULL or MISSING. */
const strict = (least: number, most: number, apply: SqlFunction['apply']): SqlFunction => ({
  arity: [least, most],
  apply: (values) => (values.some(isAbsent) ? null : apply(values)),
});

/** Like `strict`, for date functions: the result is also NULL if an argument is an empty or blank string. */
const onDates = (count: number, apply: SqlFunction['apply']): SqlFunction =>
  strict(count, count, (values) => (values.some(isBlank) ? null : apply(values)));

function wholeNumber(value: Value): number {
  return Math.trunc(toDouble(toNumeric(value) ?? invalidData('An empty string is not a number')));
}

/** Three-valued logic: null is unknown. */
export function toCondition(value: Value): boolean | null {
  if (typeof value === 'boolean') return value;
  if (isAbsent(value) || isBlank(value)) return null;
  return parseBoolean(toText(value)) ?? invalidData(`${quoted(toText(value))} is not a boolean`);
}

const length = strict(1, 1, (values) => characterCount(toText(values[0])));

/** Upper-case names are called by name in SQL; the others implement operators. */
export const FUNCTIONS = {
  not: {
    arity: [1, 1],
    apply: (values) => {
      const condition = toCondition(values[0]);
      return condition === null ? null : !condition;
    },
  },
  isNull: { arity: [1, 1], apply: (values) => isAbsent(values[0]) },
  isMissing: { arity: [1, 1], apply: (values) => values[0] === undefined },
  list: { arity: [0, Infinity], apply: (values) => [...values] },
  concatenate: strict(2, Infinity, (values) => values.reduce<string>((text, value) => append(text, toText(value)), '')),
  CAST: strict(2, 2, (values) => CASTS[values[1] as TypeName](values[0])),
  CHAR_LENGTH: length,
  CHARACTER_LENGTH: length,
  LOWER: strict(1, 1, (values) => toText(values[0]).toLowerCase()),
  UPPER: strict(1, 1, (values) => toText(values[0]).toUpperCase()),
  SUBSTRING: strict(2, 3, ([text, position, count]) =>
    substring(toText(text), wholeNumber(position), count === undefined ? Infinity : wholeNumber(count)),
  ),
  TRIM: strict(3, 3, ([side, characters, text]) => trim(toText(text), toText(characters), side as TrimSide)),
  // UTCNOW has no arguments, so the compiler treats it as a constant and evaluates it only once per query.
  UTCNOW: { arity: [0, 0], apply: () => Timestamp.fromEpoch(BigInt(Date.now()), 1000n) },
  TO_TIMESTAMP: onDates(1, (values) => toTimestamp(values[0])),
  TO_STRING: onDates(2, ([time, pattern]) => formatTimestamp(toTimestamp(time), toText(pattern))),
  EXTRACT: onDates(2, ([part, time]) => extract(part as ExtractPart, toTimestamp(time))),
  DATE_ADD: onDates(3, ([part, count, time]) => dateAdd(part as DatePart, wholeNumber(count), toTimestamp(time))),
  DATE_DIFF: onDates(3, ([part, from, to]) => dateDiff(part as DatePart, toTimestamp(from), toTimestamp(to))),
} as const satisfies Record<string, SqlFunction>;

export type FunctionName = keyof typeof FUNCTIONS;
