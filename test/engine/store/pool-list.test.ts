import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { documentsOf } from '../../../src/engine/store/documents.js';
import { encodePoolBin } from '../../../src/shared/format/index.js';
import { MsgpackWriter } from '../../../src/shared/format/msgpack/writer.js';
import { FreshDeployment, poolOf, storeOver } from '../../support/drives/deployment.js';
import { body, contextOver, finalizeWithMd5 } from '../../support/drives/test-set.js';
import { TwoPools } from './pools/two-pools.js';
import { SETUP } from '../../support/doubles/held-lock.js';

/** MinIO's record of a pool that it is decommissioning. `member` names a further field that is set to true. */
function decommission(member: string | undefined): Uint8Array {
  const writer = new MsgpackWriter(64);
  writer.mapLength(member === undefined ? 1 : 2);
  writer.text('st');
  writer.time(5n);
  if (member !== undefined) {
    writer.text(member);
    writer.bool(true);
  }
  return writer.toBytes();
}

it.each([
  ['that is being emptied', undefined, false],
  ['that was emptied', 'cmp', false],
  ['whose emptying failed and goes on with the next MinIO', 'fl', false],
  ['that is to stay after all', 'cnl', true],
])(
  'a pool gets new objects and settings only if no decommission of it was started, or the decommission was canceled: a pool %s',
  async (_what, member, takes) => {
    await using first = new FreshDeployment(1);
    await using second = new FreshDeployment(1);
    const { id } = first.deployment;
    const pools = [first, second].map(({ drives }, index) => ({
      ...poolOf([drives], id, index),
      commandLine: `/pool${index}`,
    }));
    const state = { startedNs: 5n, isComplete: false, isFailed: false, isCanceled: false };
    const list = encodePoolBin([
      {
        index: 0,
        commandLine: '/pool0',
        lastUpdateNs: 1n,
        decommission: { ...state, encoded: decommission(member) },
      },
      { index: 1, commandLine: '/pool1', lastUpdateNs: 1n },
    ]);
    for (const pool of pools) await documentsOf(contextOver({ id, pools: [pool] })).write('pool.bin', list, SETUP);

    const store = storeOver({ deployment: { id, pools } });
    await store.rememberPools();
    await store.makeBucket('bucket', {});
    const keys = Array.from({ length: 20 }, (_, i) => `key${i}`);
    for (const key of keys)
      await store.put('bucket', key, body(Buffer.from(key)), { metaUser: new Map(), finalize: finalizeWithMd5 });
    const isIn = ({ paths }: FreshDeployment, path: string): boolean => existsSync(join(paths[0]!, path, 'xl.meta'));
    expect(keys.some((key) => isIn(first, `bucket/${key}`))).toBe(takes);
    const settings = '.minio.sys/buckets/bucket/.metadata.bin';
    expect([isIn(first, settings), isIn(second, settings)]).toEqual([takes, !takes]);
  },
);

it('an upload in a pool that MinIO has decommissioned is not found, because its object would be lost', async () => {
  await using first = new FreshDeployment(1);
  await using second = new FreshDeployment(1);
  const { id } = first.deployment;
  const pools = [first, second].map(({ drives }, index) => ({
    ...poolOf([drives], id, index),
    commandLine: `/pool${index}`,
  }));
  const alone = storeOver({ deployment: { id, pools: pools.slice(0, 1) } });
  await alone.makeBucket('bucket', {});
  const { uploadId } = await alone.createUpload('bucket', 'key', { metaUser: new Map() });
  await alone.put('bucket', 'left', body(Buffer.from('left')), { metaUser: new Map(), finalize: finalizeWithMd5 });
  const state = { startedNs: 5n, isComplete: true, isFailed: false, isCanceled: false };
  const list = encodePoolBin([
    { index: 0, commandLine: '/pool0', lastUpdateNs: 1n, decommission: { ...state, encoded: decommission('cmp') } },
    { index: 1, commandLine: '/pool1', lastUpdateNs: 1n },
  ]);
  for (const pool of pools) await documentsOf(contextOver({ id, pools: [pool] })).write('pool.bin', list, SETUP);

  const store = storeOver({ deployment: { id, pools } });
  await store.makeBucket('bucket', {}).catch(() => undefined);
  await expect(store.uploadInfo('bucket', 'key', uploadId)).rejects.toMatchObject({ code: 'upload-not-found' });
  const page = { prefix: '', delimiter: '', after: '', limit: 10 };
  expect((await store.listUploads('bucket', page)).uploads).toEqual([]);

  // An object that was left in that pool does not attract writes to it, but can be deleted.
  const again = await store.createUpload('bucket', 'left', { metaUser: new Map() });
  expect(await store.uploadInfo('bucket', 'left', again.uploadId)).toMatchObject({ key: 'left' });
  await store.put('bucket', 'left', body(Buffer.from('new')), { metaUser: new Map(), finalize: finalizeWithMd5 });
  const holders = [first, second].map(({ paths }) => existsSync(join(paths[0]!, 'bucket/left/xl.meta')));
  expect(holders).toEqual([false, true]);
});

it('a decommissioned pool is recognized by its drives, even if the two pools swap their paths on the command line', async () => {
  await using site = new TwoPools();
  await site.decommission(0);
  const pools = site.deployment.pools.map((pool) => ({ ...pool, commandLine: `/pool${1 - pool.index}` }));
  const store = storeOver({ deployment: { ...site.deployment, pools } });
  await store.rememberPools();
  expect([...(await store.pools.leaving())]).toEqual([[0, 'emptied']]);
  await store.idle();
});
