/** V8's sampling profiler, on the event loop of this process. */
import { Session } from 'node:inspector/promises';
import { setTimeout as sleep } from 'node:timers/promises';

/** 100 samples a second, which keeps five minutes at a few megabytes. */
const SAMPLE_INTERVAL_US = 10_000;

/** The profile in the `.cpuprofile` format of Chrome's developer tools. */
export async function cpuProfile(durationMs: number, signal?: AbortSignal): Promise<string> {
  const session = new Session();
  session.connect();
  try {
    await session.post('Profiler.enable');
    await session.post('Profiler.setSamplingInterval', { interval: SAMPLE_INTERVAL_US });
    await session.post('Profiler.start');
    await sleep(durationMs, undefined, { signal, ref: false });
    return JSON.stringify((await session.post('Profiler.stop')).profile);
  } finally {
    session.disconnect();
  }
}
