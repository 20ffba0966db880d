/**
 * Limits repeated log messages. A full drive makes every write fail, and an outage makes every request fail, so logging
 * each failure would fill the disk that holds the log.
 */
import type { Log } from '../../../shared/base/index.js';

/** The most lines per minute for each message and drive. */
const LINES_MAX = 10;
const PERIOD_MS = 60_000;

/**
 * Logs the first `LINES_MAX` warnings or errors with the same message and drive in a minute. At the end of that minute,
 * it logs how many more were suppressed.
 */
export function rateLimitedLog(log: Log): Log {
  const counts = new Map<string, number>();
  const sparing =
    (level: 'warn' | 'error') =>
    (message: string, fields?: Record<string, unknown>): void => {
      const drive = fields?.['drive'];
      const kind = JSON.stringify([level, message, drive]);
      const count = (counts.get(kind) ?? 0) + 1;
      counts.set(kind, count);
      if (count <= LINES_MAX) log[level](message, fields);
      if (count > 1) return;
      setTimeout(() => {
        const more = (counts.get(kind) ?? 0) - LINES_MAX;
        counts.delete(kind);
        if (more > 0) log[level](`${message}: ${more} more in a minute`, { drive });
      }, PERIOD_MS).unref();
    };
  return { info: (message, fields) => log.info(message, fields), warn: sparing('warn'), error: sparing('error') };
}
