import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { systemRandom } from '../../../src/shared/base/index.js';
import { startHousekeeping } from '../../../src/server/main/upkeep/housekeeping.js';

const LOOK_MS = 10_000;
const ABANDONED = [{ abandonedMs: 60_000, signal: expect.any(AbortSignal) as AbortSignal }];

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('the server looks for abandoned writes (idle for a minute) every ten seconds, never runs two checks at once, and continues after a failed one', async () => {
  let end = (): void => undefined;
  const slow = new Promise<void>((resolve) => (end = resolve));
  const recover = vi
    .fn<(options: { readonly abandonedMs: number }) => Promise<unknown>>()
    .mockRejectedValueOnce(new Error('no quorum'))
    .mockResolvedValueOnce(undefined)
    .mockReturnValueOnce(slow)
    .mockResolvedValue(undefined);
  const warn = vi.fn();
  const stop = startHousekeeping(
    { recover, expireUploads: () => Promise.resolve() },
    { staleUploadMs: () => 1, random: systemRandom, log: { info: () => {}, warn, error: () => {} } },
  );
  await vi.advanceTimersByTimeAsync(2.5 * LOOK_MS);
  expect(recover.mock.calls).toEqual([ABANDONED, ABANDONED]);
  expect(warn).toHaveBeenCalledOnce();
  await vi.advanceTimersByTimeAsync(5 * LOOK_MS);
  expect(recover).toHaveBeenCalledTimes(3);
  end();
  await vi.advanceTimersByTimeAsync(LOOK_MS);
  expect(recover).toHaveBeenCalledTimes(4);
  await stop();
  await vi.advanceTimersByTimeAsync(5 * LOOK_MS);
  expect(recover).toHaveBeenCalledTimes(4);
});
