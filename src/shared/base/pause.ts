/**
 * Waiting. Foreground code uses `setTimeout` of `node:timers/promises`, which keeps the process alive and rejects when
 * aborted. Background loops use `pause`, which does neither, and whose timer tests can replace.
 */

/** Calls back once after a delay; the result cancels the timer. */
export type Schedule = (callback: () => void, delayMs: number) => () => void;

export const scheduleByTimers: Schedule = (callback, delayMs) => {
  const timer = setTimeout(callback, delayMs);
  timer.unref();
  return () => clearTimeout(timer);
};

/** Timers can fire this much too early. */
const EARLY_MS = 5;

/**
 * For polls: calls back at the next multiple of the interval. All polls of a process then run at the same moment, so
 * the process wakes once, and their calls to another node or thread travel in one message instead of one each.
 */
export const scheduleAligned: Schedule = (callback, intervalMs) =>
  scheduleByTimers(
    callback,
    Math.min(intervalMs, intervalMs + EARLY_MS - ((performance.now() + EARLY_MS) % intervalMs)),
  );

/** Resolves after this time, or at once when the signal is or gets aborted. */
export function pause(ms: number, signal: AbortSignal | undefined, schedule = scheduleByTimers): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const abort = (): void => {
      cancel();
      resolve();
    };
    const cancel = schedule(() => {
      signal?.removeEventListener('abort', abort);
      resolve();
    }, ms);
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** Rejects with the error from `timedOut` if the work takes longer. The work is not canceled. */
export async function withTimeout<T>(work: Promise<T>, timeoutMs: number, timedOut: () => Error): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(timedOut()), timeoutMs);
  });
  try {
    return await Promise.race([work, timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/** Waits for a promise that never rejects, at most this long. */
export async function withLimit(promise: Promise<unknown>, limitMs: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const limit = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, limitMs);
  });
  await Promise.race([promise, limit]);
  clearTimeout(timer);
}
