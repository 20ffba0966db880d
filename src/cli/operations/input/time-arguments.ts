/** Parses time arguments: a duration before now (`7d10h31s`), a date, or a timestamp as mts prints it. */
import { parseDurationMs, UsageError } from '../../../shared/base/index.js';

/** A date with optional time and zone: `2006.01.02`, `2006-01-02T15:04:05Z`, `2006-01-02 15:04:05 CET`. */
const TIME = /^(\d{4})([-.])(\d{2})\2(\d{2})(?:[T ](\d{2}):(\d{2})(?::(\d{2})(\.\d+)?)?(?: ?(\S+))?)?$/;
/** `Z`, `+01:00`, `UTC`, or `GMT+5:30`, which is how zones without an abbreviation are shown. */
const OFFSET = /^(?:Z|UTC|GMT)?(?:([+-])(\d{1,2}):?(\d{2})?)?$/;
const HOW_TO_WRITE =
  'Use a value such as 7d10h, 2006-01-02 or 2006-01-02T15:04:05, or a timestamp copied from a listing.';

/**
 * Reads the time of `--rewind`: a duration back from now, a day, a time of a day, RFC 3339, or a listing's
 * `2006-01-02 15:04:05 UTC`; without a zone it is local time. Throws UsageError.
 */
export function parseRewind(given: string, nowMs: number): Date {
  // A listing omits fractions of a second. So a time in its format means the end of that second, or the version whose
  // time the user copied would be too new to be selected.
  return new Date(parsePast(given, nowMs).getTime() + (/\d \d\d:\d\d:\d\d(?!\.)/.test(given) ? 999 : 0));
}

function parsePast(given: string, nowMs: number): Date {
  const text = given.trim().replace(/^\[(.*)\]$/, '$1');
  const duration = parseDurationMs(text);
  return duration === undefined ? parseMoment(text, given) : new Date(nowMs - duration);
}

/**
 * Parses an end time: a duration forward from now, or a date or timestamp as for `parseRewind`. Throws UsageError if
 * the time is in the past.
 */
export function parseEnd(given: string, nowMs: number): Date {
  const text = given.trim();
  const duration = parseDurationMs(text);
  const end = duration === undefined ? parseMoment(text, given) : new Date(nowMs + duration);
  if (end.getTime() <= nowMs)
    throw new UsageError(`\`${given}\` is in the past.`, 'Specify a future time, or a duration such as 7d.');
  return end;
}

function parseMoment(text: string, given: string): Date {
  const match = TIME.exec(text);
  if (match === null) throw new UsageError(`Unable to parse the time \`${given}\`: unknown format.`, HOW_TO_WRITE);
  const [, year = '', , month = '', day = '', hour = '00', minute = '00', second = '00', fraction = '', zone] = match;
  const asUtc = new Date(`${year}-${month}-${day}T${hour}:${minute}:${second}${fraction}Z`);
  // Compare the day too, because Date would accept 30 February as a day in March.
  if (Number.isNaN(asUtc.getTime()) || asUtc.getUTCDate() !== Number(day))
    throw new UsageError(`Unable to parse the time \`${given}\`: the date or time is out of range.`, HOW_TO_WRITE);
  return new Date(asUtc.getTime() - offsetMinutes(zone, asUtc, given) * 60_000);
}

/** The zone's UTC offset at this wall-clock time. */
function offsetMinutes(zone: string | undefined, clock: Date, given: string): number {
  const local = new Date(
    clock.getUTCFullYear(),
    clock.getUTCMonth(),
    clock.getUTCDate(),
    clock.getUTCHours(),
    clock.getUTCMinutes(),
  );
  if (zone === undefined) return -local.getTimezoneOffset();
  const match = OFFSET.exec(zone);
  if (match !== null) {
    const [, sign = '+', hours = '0', minutes = '0'] = match;
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  }
  // Abbreviations such as CST are ambiguous, so only this machine's standard and daylight saving names are accepted.
  const year = local.getFullYear();
  const named = [local, new Date(year, 0), new Date(year, 6)].find((date) => zoneName(date) === zone);
  if (named !== undefined) return -named.getTimezoneOffset();
  throw new UsageError(
    `Unable to parse the time \`${given}\`: ${zone} is not this machine's time zone.`,
    'Use a UTC offset instead: 2006-01-02T15:04:05+01:00.',
  );
}

/** The short name of the local zone at that time, as listings show it. */
export const zoneName = (date: Date): string =>
  new Intl.DateTimeFormat('en-US', { timeZoneName: 'short' })
    .formatToParts(date)
    .find(({ type }) => type === 'timeZoneName')?.value ?? 'UTC';

/** Reads `--older-than` and `--newer-than`: a duration back from now, or a time as for `--rewind`. Throws UsageError. */
export function parseCutoff(given: string, flag: string, nowMs: number): Date {
  if (/^\s*\[?\d{4}[-.]\d{2}[-.]/.test(given)) return parsePast(given, nowMs);
  const duration = parseDurationMs(given.trim());
  if (duration === undefined) throw new UsageError(`Unable to parse ${flag}=\`${given}\`.`, HOW_TO_WRITE);
  return new Date(nowMs - duration);
}

/** Reads a duration such as `--expire`; `flag` names it in the message. Throws UsageError. */
export function parseAgeMs(text: string, flag: string): number {
  const duration = parseDurationMs(text.trim());
  if (duration === undefined)
    throw new UsageError(`Unable to parse ${flag}=\`${text}\`.`, 'Use a duration such as 7d10h31s.');
  return duration;
}
