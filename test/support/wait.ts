/** Waiting for what another process, thread or timer does. */
import { setTimeout as sleep } from 'node:timers/promises';

/** How long a test waits for an event. It only ends a test that has failed, so it allows for a very busy machine. */
export const WAIT_MS = 60_000;

const FIRST_INTERVAL_MS = 10;
const INTERVAL_MS_MAX = 50;

interface WaitOptions {
  readonly limitMs?: number | undefined;
  /** More text for the failure, such as the servers' logs. */
  readonly details?: () => string;
}

/** Polls until the condition returns neither false nor undefined, and returns that value. Its errors are not retried. */
export async function until<T>(
  condition: () => Promise<T | undefined | false> | T | undefined | false,
  description: string = condition.toString(),
  { limitMs = WAIT_MS, details }: WaitOptions = {},
): Promise<T> {
  const deadlineMs = performance.now() + limitMs;
  for (let intervalMs = FIRST_INTERVAL_MS; ; intervalMs = Math.min(intervalMs + 1, INTERVAL_MS_MAX)) {
    const result = await condition();
    if (result !== undefined && result !== false) return result;
    if (performance.now() > deadlineMs)
      throw new Error(`Not seen within ${limitMs} ms: ${description}\n${details?.() ?? ''}`.trimEnd());
    await sleep(intervalMs);
  }
}
