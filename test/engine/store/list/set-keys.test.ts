import { expect, it } from 'vitest';

import { StorageError } from '../../../../src/shared/base/index.js';
import type { ErasureSet } from '../../../../src/engine/cluster/index.js';
import type { Drive, WalkOptions } from '../../../../src/engine/drive/index.js';
import { keysOfSet } from '../../../../src/engine/store/list/set-keys.js';

it('a listing of sixteen remote drives causes no Node.js warning about leaked abort listeners', async () => {
  const warnings: string[] = [];
  const listen = (warning: Error): void => void warnings.push(warning.message);
  process.on('warning', listen);
  const { signal } = new AbortController();
  const drive = {
    state: 'online',
    async *walk(_volume: string, options: WalkOptions) {
      options.signal?.addEventListener('abort', () => {});
      yield await Promise.resolve([]);
    },
  };
  const drives = Array.from({ length: 16 }, () => drive as unknown as Drive);
  const set = {
    id: 'set',
    poolIndex: 0,
    setIndex: 0,
    size: 16,
    defaultParity: 4,
    reducedParity: 2,
    drives,
    isHealing: () => false,
    isHealingUnknown: () => false,
    setHealing: () => {},
  };
  for await (const { key } of keysOfSet(set, 'bucket', { prefix: '', from: '', signal })) expect.unreachable(key);
  await new Promise(setImmediate);
  process.off('warning', listen);
  expect(warnings).toEqual([]);
});

it.each([
  ['empty empty faulty offline', 'listed'],
  ['empty faulty faulty offline', 'read-quorum'],
  ['offline offline offline offline', 'read-quorum'],
])(
  'a bucket is listed as empty only if half of the drives respond, and otherwise the listing fails with a quorum error: %s',
  async (states, expected) => {
    const drives = states.split(' ').map((state) => ({
      state: state === 'offline' ? state : 'online',
      async *walk() {
        yield await (state === 'empty' ? Promise.resolve([]) : Promise.reject(new StorageError('drive-faulty', 'EIO')));
      },
    }));
    const set = { setIndex: 0, size: 4, drives } as unknown as ErasureSet;
    const outcome = await keysOfSet(set, 'bucket', { prefix: '', from: '' })
      .next()
      .then(
        () => 'listed',
        (error: StorageError) => error.code,
      );
    expect(outcome).toBe(expected);
  },
);
