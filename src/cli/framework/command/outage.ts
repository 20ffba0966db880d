/** How long commands wait for a server that has become unavailable. */
import { monotonicMs, UsageError } from '../../../shared/base/index.js';
import type { S3Options } from '../../../shared/client/index.js';

const LIMIT_SECONDS_DEFAULT = 90;
/** A shorter outage is not worth a message. */
const NOTICE_AFTER_MS = 3_000;

/** Throws UsageError if MTS_OUTAGE_SECONDS is invalid. */
export function outageOptions(notify: (text: string) => void): S3Options['outage'] {
  const text = process.env['MTS_OUTAGE_SECONDS'] || String(LIMIT_SECONDS_DEFAULT);
  if (!/^\d{1,6}$/.test(text))
    throw new UsageError(
      `MTS_OUTAGE_SECONDS must be a number of seconds below 1,000,000, not ${JSON.stringify(text)}.`,
    );
  const limitMs = Number(text) * 1000;
  if (limitMs === 0) return undefined;
  let quietUntilMs = 0;
  const onWait = (url: string, elapsedMs: number): void => {
    if (elapsedMs < NOTICE_AFTER_MS || monotonicMs() < quietUntilMs) return;
    quietUntilMs = monotonicMs() + limitMs - elapsedMs;
    notify(`${url} is unavailable; retrying for up to ${text} s.`);
  };
  return { limitMs, onWait };
}
