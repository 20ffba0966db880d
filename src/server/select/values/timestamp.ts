/** Timestamps with a UTC offset and a precision from a year to a nanosecond. */

/**
 * How much of a timestamp is written, from the coarsest: `2026T`, `2026-01T`, `2026-01-31`, `2026-01-31T`,
 * `2026-01-31T12:00Z` and `2026-01-31T12:00:00Z`.
 */
export const PRECISIONS = ['YEAR', 'MONTH', 'DATE', 'DAY', 'MINUTE', 'SECOND'] as const;
export type Precision = (typeof PRECISIONS)[number];

export interface CalendarFields {
  readonly year: number;
  readonly month: number;
  readonly day: number;
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
}

export const DAY_SECONDS = 86_400;
/** The Gregorian calendar repeats after 400 years. Shifting by whole cycles keeps any year in the range of Date. */
const CYCLE_SECONDS = 146_097 * DAY_SECONDS;
const SYNTAX =
  /^(\d{4})(?:-(\d\d)(?:-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d+))?)? ?(?:Z|UTC|([+-])(\d\d)(?::?(\d\d))?)?)?)?)?T?$/i;

export const padded = (value: number, width = 2): string =>
  (value < 0 ? '-' : '') + String(Math.abs(value)).padStart(width, '0');

export class Timestamp {
  /**
   * @param epochSeconds whole seconds since 1970-01-01T00:00Z
   * @param fraction the digits after the decimal point, at most nine
   */
  constructor(
    readonly epochSeconds: number,
    readonly fraction: string,
    readonly offsetMinutes: number,
    readonly precision: Precision,
  ) {}

  /** ISO 8601, with `T` or a space before the time. A time without an offset is UTC. */
  static parse(text: string): Timestamp | undefined {
    const match = SYNTAX.exec(text.trim());
    if (match === null) return undefined;
    const part = (index: number, absent = 0): number => Number(match[index] ?? absent);
    const [year, month, day, hour, minute, second] = [part(1), part(2, 1), part(3, 1), part(4), part(5), part(6)];
    const isDate = month >= 1 && month <= 12 && day >= 1 && day <= daysInMonth(year, month);
    if (!isDate || hour > 23 || minute > 59 || second > 59 || part(9) > 23 || part(10) > 59) return undefined;
    const offsetMinutes = (match[8] === '-' ? -1 : 1) * (part(9) * 60 + part(10));
    const epochSeconds = secondsOf({ year, month, day, hour, minute, second }) - offsetMinutes * 60;
    return new Timestamp(epochSeconds, match[7]?.slice(0, 9) ?? '', offsetMinutes, precisionOf(match));
  }

  /** The UTC timestamp that is `count` units after 1970. Its fraction has 0, 3, 6 or 9 digits, as few as are exact. */
  static fromEpoch(count: bigint, unitsPerSecond: bigint): Timestamp {
    const units = ((count % unitsPerSecond) + unitsPerSecond) % unitsPerSecond;
    const nanoseconds = String((units * 1_000_000_000n) / unitsPerSecond).padStart(9, '0');
    return new Timestamp(Number((count - units) / unitsPerSecond), nanoseconds.replace(/(?:000)+$/, ''), 0, 'SECOND');
  }

  get nanoseconds(): number {
    return this.fraction === '' ? 0 : Number(this.fraction.padEnd(9, '0'));
  }

  /** The date and time at the timestamp's own offset. */
  fields(): CalendarFields {
    const seconds = this.epochSeconds + this.offsetMinutes * 60;
    const cycles = Math.floor(seconds / CYCLE_SECONDS);
    const date = new Date((seconds - cycles * CYCLE_SECONDS) * 1000);
    return {
      year: date.getUTCFullYear() + cycles * 400,
      month: date.getUTCMonth() + 1,
      day: date.getUTCDate(),
      hour: date.getUTCHours(),
      minute: date.getUTCMinutes(),
      second: date.getUTCSeconds(),
    };
  }

  compare(other: Timestamp): number {
    return this.epochSeconds - other.epochSeconds || this.nanoseconds - other.nanoseconds;
  }

  /** The UTC offset as text: `+07:00` if `separator` is a colon, and `+0700` if it is empty. */
  offsetText(separator: string): string {
    const minutes = Math.abs(this.offsetMinutes);
    return `${this.offsetMinutes < 0 ? '-' : '+'}${padded(Math.floor(minutes / 60))}${separator}${padded(minutes % 60)}`;
  }

  toString(): string {
    const { year, month, day, hour, minute, second } = this.fields();
    if (this.precision === 'YEAR') return `${padded(year, 4)}T`;
    if (this.precision === 'MONTH') return `${padded(year, 4)}-${padded(month)}T`;
    const date = `${padded(year, 4)}-${padded(month)}-${padded(day)}`;
    if (this.precision === 'DATE') return date;
    if (this.precision === 'DAY') return `${date}T`;
    const seconds = this.precision === 'MINUTE' ? '' : `:${padded(second)}${this.fraction && '.'}${this.fraction}`;
    return `${date}T${padded(hour)}:${padded(minute)}${seconds}${this.offsetMinutes === 0 ? 'Z' : this.offsetText(':')}`;
  }
}

function precisionOf([text, , month, day, hour, , second]: RegExpExecArray): Precision {
  if (hour !== undefined) return second === undefined ? 'MINUTE' : 'SECOND';
  if (day !== undefined) return text.length > 'YYYY-MM-DD'.length ? 'DAY' : 'DATE';
  return month === undefined ? 'YEAR' : 'MONTH';
}

/** Seconds since 1970 of a date and time in UTC. */
export function secondsOf({ year, month, day, hour, minute, second }: CalendarFields): number {
  const cycles = Math.floor((year - 2000) / 400);
  return Date.UTC(year - cycles * 400, month - 1, day, hour, minute, second) / 1000 + cycles * CYCLE_SECONDS;
}

export function daysInMonth(year: number, month: number): number {
  if (month !== 2) return [4, 6, 9, 11].includes(month) ? 30 : 31;
  return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 29 : 28;
}
