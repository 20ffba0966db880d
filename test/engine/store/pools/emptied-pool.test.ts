import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { ALL, BUCKET, TwoPools, put, read } from './two-pools.js';
import { until } from '../../../support/wait.js';

it.each([0, 1])('nothing depends on the drives of pool %d once it is decommissioned', async (emptied) => {
  await using pools = new TwoPools([1, 1]);
  const { store } = pools;
  await store.makeBucket(BUCKET, { versioning: 'enabled' });
  await store.makeBucket('deleted', {});
  const { versionId } = await put(pools.only(emptied), 'before', content(10));
  expect(await pools.decommission(emptied)).toMatchObject({ state: 'completed' });
  for (const drive of pools.faulty[emptied]!) drive.misbehave('every', { fail: 'drive-not-found' }).pretend('offline');

  await put(store, 'before', content(20));
  await store.delete(BUCKET, 'before', { versionId });
  await expect(store.stat(BUCKET, 'missing', {})).rejects.toMatchObject({ code: 'object-not-found' });
  const { uploadId } = await store.createUpload(BUCKET, 'after', { metaUser: new Map() });
  const part = await store.putPart(BUCKET, 'after', uploadId, 1, body(content(30)), { finalize: finalizeWithMd5 });
  expect((await store.listUploads(BUCKET, ALL)).uploads).toHaveLength(1);
  await store.completeUpload(BUCKET, 'after', uploadId, [part], { finalize: () => ({ etag: 'etag-1' }) });
  expect(await read(store, 'after')).toEqual(content(30));
  expect((await store.list(BUCKET, ALL)).objects.map(({ size }) => size)).toEqual([30, 20]);
  expect((await store.listVersions(BUCKET, ALL)).versions).toHaveLength(2);
  await store.makeBucket('created', {});
  await store.deleteBucket('deleted', { force: false });
  store.healing.start();
  await until(() => store.healing.scanner().cycle > 0).finally(() => store.healing.close());
  expect(store.healing.usage().buckets.get(BUCKET)).toMatchObject({ objects: 2 });

  // The pool returns with the directory of the deleted bucket.
  for (const drive of pools.faulty[emptied]!) drive.behave();
  expect((await store.listBuckets()).map(({ name }) => name)).toEqual([BUCKET, 'created']);
  expect((await store.list('created', ALL)).objects).toEqual([]);
  expect(await store.delete('created', 'key', {})).toMatchObject({ wasMissing: true });
  const options = { recursive: false, isDryRun: false, scan: 'normal', remove: false } as const;
  for await (const { outcome } of store.healing.heal({ bucket: 'deleted' }, options))
    expect(outcome).not.toBe('healed');
  expect(existsSync(join(pools.paths(1 - emptied)[0]!, 'deleted'))).toBe(false);
});
