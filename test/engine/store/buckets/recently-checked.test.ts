import { expect, it, vi } from 'vitest';

import { RecentlyChecked } from '../../../../src/engine/store/buckets/recently-checked.js';

function open() {
  const clock = { ms: 0, now: () => 0, monotonicMs: (): number => clock.ms, nextModTimeNs: () => 0n };
  const onDrives = vi.fn<(bucket: string) => Promise<void>>(() => Promise.resolve());
  return { clock, onDrives, checked: new RecentlyChecked(onDrives, clock) };
}

it('for one second after listing the buckets, the store assumes that a listed bucket exists and does not look it up on the drives', async () => {
  const { clock, onDrives, checked } = open();
  await checked.checkAll(() => Promise.resolve([{ name: 'listed' }]));
  for (const bucket of ['listed', 'other']) await checked.check(bucket);
  expect(onDrives.mock.calls).toEqual([['other']]);
  clock.ms = 1000;
  await checked.check('listed');
  expect(onDrives).toHaveBeenLastCalledWith('listed');
});

it('a bucket that was deleted while the buckets were being listed is looked up on the drives again, not assumed to exist', async () => {
  const { onDrives, checked } = open();
  await checked.checkAll(() => Promise.resolve([{ name: 'deleted' }]).finally(() => checked.invalidate('deleted')));
  await checked.check('deleted');
  expect(onDrives).toHaveBeenCalledOnce();
});
