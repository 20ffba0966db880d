import { parseDurationMs, UsageError } from '../../../shared/base/index.js';

/** The maximum is 24 days, because a Node.js timer cannot wait 2^31 ms (about 24.8 days) or longer. */
const INTERVAL_MS = { min: 10, max: 24 * 86_400_000 };

/** Parses the value of a flag that sets a timer. As in rclone, a number means seconds, and 0 turns the timer off. */
export function parseIntervalMs(text: string | undefined, flag: string): number | undefined {
  if (text === undefined) return undefined;
  const ms = parseDurationMs(/^[\d.]+$/.test(text) ? `${text}s` : text);
  if (ms === 0 || (ms !== undefined && ms >= INTERVAL_MS.min && ms <= INTERVAL_MS.max)) return ms;
  throw new UsageError(
    `Invalid ${flag} value \`${text}\`.`,
    'Use a duration from 10ms to 24d, such as 30s or 5m, or 0 to turn it off.',
  );
}
