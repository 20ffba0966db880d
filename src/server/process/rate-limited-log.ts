/** A full drive misses each change, and an outage fails each request: told one by one, they would fill the disk that keeps the log. */
import type { Log } from '../../base/index.js';

/** Of the same message about the same drive. */
const LINES_MAX = 10;
const PERIOD_MS = 60_000;

/** Passes on the first warnings and errors of a kind, and how many more there were in a minute. */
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
