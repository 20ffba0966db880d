/**
 * Retries: which failures are transient, and how long to back off.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { systemRandom, type Random } from '../../base/index.js';

export interface RetryPolicy {
  /** Attempts after the first. */
  readonly retryCountMax: number;
  /** Delay before the first retry. It doubles with each retry, and jitter subtracts up to half. */
  readonly delayMs: number;
  readonly delayMsMax: number;
}

/** In addition to the S3 client's own retries. Covers interrupted bodies and brief server outages. */
export const RETRY_DEFAULT: RetryPolicy = { retryCountMax: 3, delayMs: 400, delayMsMax: 10_000 };

/** Status codes of transient failures. */
const TRANSIENT_STATUS = new Set([408, 429, 500, 502, 503, 504]);
const TRANSIENT_CODES = new Set([
  'ECONNRESET',
  'ECONNREFUSED',
  'ECONNABORTED',
  'EPIPE',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENETDOWN',
  'EAI_AGAIN',
  'ERR_STREAM_PREMATURE_CLOSE',
  'RequestTimeout',
  'SlowDown',
  'SlowDownRead',
  'SlowDownWrite',
  'ServerBusy',
  'InternalError',
  'ServiceUnavailable',
  'BadDigest',
  'IncompleteBody',
]);

/** A response body that is shorter or longer than its declared length, or whose hash does not match its ETag. */
export class ShortBody extends Error {
  override readonly name = 'ShortBody';
}

/** True when the same request may well succeed a little later. Looks through `cause` chains. */
export function isTransient(error: unknown): boolean {
  for (let level: unknown = error, depth = 0; level instanceof Error && depth < 5; level = level.cause, depth += 1) {
    if (level.name === 'AbortError') return false;
    const { code, status } = level as { code?: unknown; status?: unknown };
    if (typeof code === 'string' && TRANSIENT_CODES.has(code)) return true;
    if (typeof status === 'number' && TRANSIENT_STATUS.has(status)) return true;
    if (level instanceof ShortBody) return true;
  }
  return false;
}

/** The wait before retry number `attempt` (from 1), in milliseconds. */
export function retryDelayMs(attempt: number, policy: RetryPolicy, random: Random): number {
  const full = Math.min(policy.delayMs * 2 ** (attempt - 1), policy.delayMsMax);
  return full * (1 - random.fraction() / 2);
}

/**
 * Calls `attempt` until it succeeds, fails permanently or runs out of retries, in which case the last error is thrown.
 * `onRetry` is called for each failure that is retried.
 */
export async function withRetry<T>(
  attempt: () => Promise<T>,
  signal: AbortSignal,
  policy: RetryPolicy = RETRY_DEFAULT,
  onRetry: (error: unknown) => void = () => {},
): Promise<T> {
  for (let retry = 1; ; retry += 1) {
    try {
      signal.throwIfAborted();
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      if (retry > policy.retryCountMax || !isTransient(error)) throw error;
      onRetry(error);
      await sleep(retryDelayMs(retry, policy, systemRandom), undefined, { signal });
    }
  }
}
