import { afterEach, expect, it, vi } from 'vitest';
import type { ErasureSet } from '../../../../src/engine/cluster/index.js';
import type { WalkEntry } from '../../../../src/engine/drive/index.js';
import { SetListing } from '../../../../src/engine/store/list/set-listing.js';

afterEach(() => void vi.useRealTimers());

it.each([
  ['waits for drives that report progress', true, 2],
  ['turns to other drives if they are silent', false, 4],
])('if the drives need ten seconds to find the first key, a listing %s', async (_, reportsProgress, walkCount) => {
  vi.useFakeTimers();
  const walk = vi.fn(async function* (): AsyncGenerator<WalkEntry[]> {
    for (let step = 0; step < 20; step++) {
      await new Promise((resolve) => setTimeout(resolve, 500));
      if (reportsProgress) yield [];
    }
    yield [{ key: 'a/', isPrefix: true }];
  });
  const drives = Array.from({ length: 4 }, () => ({ state: 'online', walk }));
  const set = { size: 4, drives, isHealing: () => false } as unknown as ErasureSet;
  const first = new SetListing(set, 'bucket', { prefix: '', from: '', recursive: false, rotation: 0 }).next();
  await vi.advanceTimersByTimeAsync(20_000);
  expect((await first)?.key).toBe('a/');
  expect(walk).toHaveBeenCalledTimes(walkCount);
});
