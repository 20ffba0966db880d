/** A key whose versions are in two pools is never read from the pool with the older ones alone. */
import { randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';

import { setFor } from '../../../../src/engine/cluster/index.js';
import { objectRef } from '../../../../src/engine/store/context.js';
import { moveKey } from '../../../../src/engine/store/transfer/move-key.js';
import { storeOver } from '../../../support/drives/deployment.js';
import { content, contextOver } from '../../../support/drives/test-set.js';
import { BUCKET, put, TwoPools } from './two-pools.js';

/** The first pool has two versions of the key, of 1 and 2 bytes. */
async function begin(): Promise<TwoPools> {
  const pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, { versioning: 'enabled' });
  const own = pools.only(0);
  for (const size of [1, 2]) await put(own, 'key', content(size), { origin: { versionId: randomUUID() } });
  await own.idle();
  return pools;
}

/** The size of the latest version, or the error's code. */
async function latestWithout(pools: TwoPools, offline: number): Promise<unknown> {
  await pools.store.idle();
  for (const drive of pools.faulty[offline]!) drive.pretend('offline');
  const result = await pools.store.stat(BUCKET, 'key', {}).then(
    ({ size }) => size,
    (error: { code: string }) => error.code,
  );
  for (const drive of pools.faulty[offline]!) drive.pretend(undefined);
  return result;
}

async function moveOneVersion({ deployment }: TwoPools): Promise<void> {
  const onMoved = (): never => {
    throw new Error('stopped');
  };
  const from = setFor(deployment.pools[0]!, 'key');
  await expect(moveKey(contextOver(deployment), objectRef(BUCKET, 'key'), from, { onMoved })).rejects.toThrow(
    'stopped',
  );
}

it.each([false, true])('a stopped move exposes no older version (after an overwrite: %s)', async (isOverwritten) => {
  await using pools = await begin();
  pools.space[0]!.freeBytes = 0;
  if (isOverwritten) await put(pools.store, 'key', content(3));
  await moveOneVersion(pools);
  expect(await latestWithout(pools, 1)).toBe('read-quorum');
  expect(await latestWithout(pools, 0)).toBe(isOverwritten ? 3 : 2);
});

it('a canceled decommission exposes no version that was superseded during it', async () => {
  await using pools = await begin();
  await pools.record({ isFailed: true });
  await put(pools.store, 'key', content(3));
  await pools.record({ isCanceled: true });
  expect(await latestWithout(pools, 1)).toBe('read-quorum');
});

it('a late replica is not read in place of a newer version in the other pool', async () => {
  await using pools = await begin();
  pools.space[0]!.freeBytes = 0;
  const { modTimeNs } = await put(pools.store, 'key', content(3));
  await pools.store.idle();
  const origin = { versionId: randomUUID(), modTimeNs: modTimeNs + 2n };
  // Another node has not measured the pools yet.
  [pools.space[0], pools.space[1]] = [pools.space[1]!, pools.space[0]!];
  const node = storeOver(pools);
  await put(node, 'key', content(4), { origin });
  await put(node, 'key', content(5), { origin: { versionId: randomUUID(), modTimeNs: modTimeNs - 1n } });
  await node.delete(BUCKET, 'key', { versionId: origin.versionId });
  await node.idle();
  expect(await latestWithout(pools, 1)).toBe('read-quorum');
});

it('drops the mark when a move has brought all versions together', async () => {
  await using pools = await begin();
  pools.space[0]!.freeBytes = 0;
  const { versionId } = await put(pools.store, 'key', content(3));
  await moveKey(contextOver(pools.deployment), objectRef(BUCKET, 'key'), setFor(pools.deployment.pools[0]!, 'key'));
  await pools.store.delete(BUCKET, 'key', { versionId });
  expect(await latestWithout(pools, 0)).toBe(2);
});
