/** Durations as text: a sequence of numbers with units, such as `1h30m`. Parsers return undefined for other text. */

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  y: 31_536_000_000,
};

const GO_COMPONENT = /(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h)/gy;
/** A spelled-out unit counts as its first letter. A space may separate components. */
const COMPONENT =
  /(\d+(?:\.\d+)?) ?(?:(ns|us|µs|ms|s|m|h|d|w|y)|(sec|min|second|minute|hour|day|week|year)s?)(?![a-z])(?: (?!$))?/gy;

/** Go's syntax, for values that MinIO must read too: an optional sign, then `0` or components with units up to `h`. */
export function parseGoDurationMs(text: string): number | undefined {
  const unsigned = text.replace(/^[-+]/, '');
  const ms = unsigned === '0' ? 0 : sumOf(unsigned, GO_COMPONENT);
  return ms !== undefined && text.startsWith('-') ? -ms : ms;
}

/**
 * The syntax for durations that users type: `7d10h31s` or `7 days 10 hours`, with w for 7 days and y for 365. A sign or
 * a number without a unit is invalid: these durations select objects for deletion by their age, so a misread value
 * could delete the wrong objects.
 */
export const parseDurationMs = (text: string): number | undefined => sumOf(text, COMPONENT);

function sumOf(text: string, component: RegExp): number | undefined {
  let [ms, length] = [0, 0];
  for (const [match, count, unit, word = ''] of text.matchAll(component)) {
    ms += Number(count) * (UNIT_MS[unit ?? word.charAt(0)] ?? 0);
    length += match.length;
  }
  return length > 0 && length === text.length ? ms : undefined;
}
