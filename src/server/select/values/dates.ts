/** EXTRACT, DATE_ADD, DATE_DIFF and TO_STRING. */
import { invalidData, quoted } from '../errors.js';
import { PATTERN_LENGTH_MAX } from '../limits.js';
import { DAY_SECONDS, daysInMonth, padded, PRECISIONS, secondsOf, Timestamp } from './timestamp.js';
import { toText, type Value } from './value.js';

export const DATE_PARTS = ['YEAR', 'MONTH', 'DAY', 'HOUR', 'MINUTE', 'SECOND'] as const;
export type DatePart = (typeof DATE_PARTS)[number];
export const EXTRACT_PARTS = [...DATE_PARTS, 'TIMEZONE_HOUR', 'TIMEZONE_MINUTE'] as const;
export type ExtractPart = (typeof EXTRACT_PARTS)[number];

const UNIT_SECONDS = { DAY: DAY_SECONDS, HOUR: 3600, MINUTE: 60, SECOND: 1 } as const;
const MONTHS = 'January February March April May June July August September October November December'.split(' ');

/** The implicit cast of an operand that must be a timestamp. */
export function toTimestamp(value: Value): Timestamp {
  if (value instanceof Timestamp) return value;
  return (typeof value === 'string' ? Timestamp.parse(value) : undefined) ?? notATimestamp(value);
}

export function notATimestamp(value: Value): never {
  return invalidData(
    `${quoted(toText(value))} is not a timestamp; timestamps are written like 2026-01-31 or 2026-01-31T12:00:00Z`,
  );
}

export function extract(part: ExtractPart, time: Timestamp): number {
  if (part === 'TIMEZONE_HOUR') return Math.trunc(time.offsetMinutes / 60);
  if (part === 'TIMEZONE_MINUTE') return time.offsetMinutes % 60;
  return time.fields()[part.toLowerCase() as Lowercase<DatePart>];
}

/** Keeps the UTC offset. The result gets a finer precision if it needs one: adding hours to a date gives it a time. */
export function dateAdd(part: DatePart, count: number, time: Timestamp): Timestamp {
  const epochSeconds =
    part === 'YEAR' || part === 'MONTH'
      ? addMonths(time, part === 'YEAR' ? count * 12 : count)
      : time.epochSeconds + count * UNIT_SECONDS[part];
  const needed = part === 'HOUR' ? 'MINUTE' : part === 'DAY' && time.precision === 'DATE' ? 'DATE' : part;
  const precision = PRECISIONS.indexOf(needed) > PRECISIONS.indexOf(time.precision) ? needed : time.precision;
  const result = new Timestamp(epochSeconds, time.fraction, time.offsetMinutes, precision);
  const { year } = result.fields();
  return year >= 1 && year <= 9999 ? result : invalidData('The result of DATE_ADD is outside the years 1 to 9999');
}

/**
 * Returns epoch seconds. If the resulting month is too short for the day, its last day is used: Jan 31 + 1 is Feb 28.
 */
function addMonths(time: Timestamp, count: number): number {
  const fields = time.fields();
  const months = fields.year * 12 + fields.month - 1 + count;
  const year = Math.floor(months / 12);
  const month = months - year * 12 + 1;
  const day = Math.min(fields.day, daysInMonth(year, month));
  return secondsOf({ ...fields, year, month, day }) - time.offsetMinutes * 60;
}

/**
 * The number of complete units from `from` to `to`. For years and months, only the dates count, not the times of day.
 */
export function dateDiff(part: DatePart, from: Timestamp, to: Timestamp): number {
  if (to.compare(from) < 0) return 0 - dateDiff(part, to, from);
  if (part === 'YEAR' || part === 'MONTH') {
    const [a, b] = [from.fields(), to.fields()];
    const months = Math.max(0, (b.year - a.year) * 12 + b.month - a.month - (b.day < a.day ? 1 : 0));
    return part === 'YEAR' ? Math.floor(months / 12) : months;
  }
  const seconds = to.epochSeconds - from.epochSeconds - (to.nanoseconds < from.nanoseconds ? 1 : 0);
  return Math.floor(seconds / UNIT_SECONDS[part]);
}

/** The pattern letters are those of the S3 Select reference. Text in single quotes is copied; `''` is a quote. */
export function formatTimestamp(time: Timestamp, pattern: string): string {
  if (pattern.length > PATTERN_LENGTH_MAX)
    invalidData(`A TO_STRING pattern is longer than ${PATTERN_LENGTH_MAX} characters`);
  const { year, month, day, hour, minute, second } = time.fields();
  const monthName = MONTHS[month - 1] ?? '';
  const offset = (width: number): string =>
    width === 1 ? time.offsetText('').replace(/00$/, '') : time.offsetText(width % 2 === 1 ? ':' : '');
  const letters: Readonly<Record<string, (width: number) => string>> = {
    y: (width) => padded(width === 2 ? year % 100 : year, width),
    M: (width) =>
      width < 3 ? padded(month, width) : width === 4 ? monthName : monthName.slice(0, width === 3 ? 3 : 1),
    d: (width) => padded(day, width),
    a: () => (hour < 12 ? 'AM' : 'PM'),
    h: (width) => padded(hour % 12 || 12, width),
    H: (width) => padded(hour, width),
    m: (width) => padded(minute, width),
    s: (width) => padded(second, width),
    S: (width) => time.fraction.padEnd(width, '0').slice(0, width),
    n: (width) => padded(time.nanoseconds, width),
    X: (width) => (time.offsetMinutes === 0 ? 'Z' : offset(width)),
    x: offset,
  };
  return pattern.replace(/'([^']*(?:''[^']*)*)'|([a-zA-Z])\2*/g, (run: string, text?: string, letter?: string) => {
    if (letter === undefined) return text ? text.replaceAll("''", "'") : "'";
    return (
      letters[letter]?.(run.length) ?? invalidData(`${quoted(run)} is not a TO_STRING pattern; put text in quotes`)
    );
  });
}
