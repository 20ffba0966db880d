/** The retry policy of S3 requests and of the transfers that consist of them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs, isTransientCode, isTransientStatus, withJitter, type Backoff } from '../base/index.js';

/**
 * What to do after a failure: stop, or retry after a delay between `minMs` and `maxMs`. Without `isCounted`, the
 * failure does not use up an attempt.
 */
export type RetryDecision = 'give-up' | { readonly isCounted: boolean; readonly minMs: number; readonly maxMs: number };

export interface RetryPolicy extends Backoff {
  /** The most attempts to make, including the first. */
  readonly attempts: number;
  /** Limits the transient errors that are retried. */
  readonly isRetried?: (error: unknown) => boolean;
  /** Decides what to do about a failure during a server outage. If it returns undefined, the usual rules apply. */
  readonly judge?: ((error: unknown) => RetryDecision | undefined) | undefined;
  /** Called before the delay that precedes each further attempt. */
  readonly onRetry?: ((error: Error) => void) | undefined;
}

export const RETRY_DEFAULT: RetryPolicy = { attempts: 5, firstMs: 200, maxMs: 10_000 };

const CAUSES_MAX = 5;

/**
 * The attempts that were used up before an error was thrown. If a transfer retries around requests that retry too, it
 * counts their attempts as its own, so that it makes five attempts in all and not five times five.
 */
const attemptsBefore = new WeakMap<Error, number>();

/** The error and its causes. */
function chainOf(error: unknown): Error[] {
  const chain: Error[] = [];
  for (let level = error; level instanceof Error && chain.length < CAUSES_MAX; level = level.cause) chain.push(level);
  return chain;
}

/** True if the same request may succeed a little later. */
export function isTransient(error: unknown): boolean {
  const chain: readonly (Error & { readonly code?: unknown; readonly status?: unknown })[] = chainOf(error);
  return (
    chain.every(({ name }) => name !== 'AbortError') &&
    chain.some(({ code, status }) => isTransientCode(code) || isTransientStatus(status))
  );
}

/** Calls `attempt` until it succeeds, fails permanently or has used all attempts. Throws the last error. */
export async function withRetry<T>(
  attempt: (isRepeated: boolean) => Promise<T>,
  signal: AbortSignal | undefined,
  policy: RetryPolicy = RETRY_DEFAULT,
): Promise<T> {
  for (let [failures, retries] = [0, 0]; ;) {
    try {
      signal?.throwIfAborted();
      return await attempt(retries > 0);
    } catch (error) {
      signal?.throwIfAborted();
      if (!(error instanceof Error)) throw error;
      const decision = policy.judge?.(error);
      if (decision === undefined && !isTransient(error)) throw error;
      const before = Math.max(1, ...chainOf(error).map((level) => attemptsBefore.get(level) ?? 0));
      if (decision === 'give-up') failures = Infinity;
      else if (decision?.isCounted !== false) failures += before;
      const isRefused = decision === undefined && policy.isRetried?.(error) === false;
      if (decision === 'give-up' || failures >= policy.attempts || isRefused) {
        attemptsBefore.set(error, failures);
        throw error;
      }
      policy.onRetry?.(error);
      const delayMs = withJitter(backoffMs((retries += before), policy), Math.random());
      const { minMs = 0, maxMs = Infinity } = decision ?? {};
      await sleep(Math.min(Math.max(delayMs, minMs), maxMs), undefined, { signal });
    }
  }
}
