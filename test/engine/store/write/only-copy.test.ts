import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { NULL_VERSION_ID, SYSTEM_VOLUME } from '../../../../src/shared/format/index.js';
import { objectRef, withLock } from '../../../../src/engine/store/context.js';
import type { Store } from '../../../../src/engine/store/store.js';
import { putObject } from '../../../../src/engine/store/write/put.js';
import { writeOnlyCopy } from '../../../../src/engine/store/write/only-copy.js';
import { FaultyDrive } from '../../../support/doubles/faulty-drive.js';
import { FreshDeployment, poolOf, storeOver } from '../../../support/drives/deployment.js';
import { BUCKET, body, contextOver, finalizeWithMd5, md5 } from '../../../support/drives/test-set.js';

const put = { metaUser: new Map(), finalize: finalizeWithMd5 };
const suspended = Buffer.from('<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>');

const CHANGES: [string, (store: Store) => Promise<unknown>][] = [
  ['an overwrite', (store) => store.put(BUCKET, 'key', body(Buffer.from('new')), put)],
  [
    'a completed upload',
    async (store) => {
      const { uploadId } = await store.createUpload(BUCKET, 'key', { metaUser: new Map() });
      const part = Buffer.from('new');
      await store.putPart(BUCKET, 'key', uploadId, 1, body(part), { finalize: finalizeWithMd5 });
      const parts = [{ number: 1, etag: md5(part) }];
      await store.completeUpload(BUCKET, 'key', uploadId, parts, { finalize: () => ({ etag: 'e-1' }) });
    },
  ],
  [
    'changed metadata',
    (store) => store.updateMetadata(BUCKET, 'key', {}, ({ metaSys }) => ({ metaUser: new Map([['a', 'b']]), metaSys })),
  ],
  [
    'a marker in place of the version',
    async (store) => {
      await store.updateBucket(BUCKET, new Map([['VersioningConfigXML', suspended]]));
      await store.delete(BUCKET, 'key', {});
    },
  ],
];

it.each(CHANGES)(
  '%s leaves no older copy in another pool, which MinIO would restore when it decommissions that pool',
  async (_what, change) => {
    await using first = new FreshDeployment(1);
    await using second = new FreshDeployment(1);
    const { id } = first.deployment;
    const pools = [first, second].map(({ drives }, index) => poolOf([drives], id, index));
    // Like MinIO, write each copy to an arbitrary pool.
    for (const [index, pool] of pools.entries()) {
      const alone = storeOver({ deployment: { id, pools: [pool] } });
      await alone.makeBucket(BUCKET, {});
      await alone.put(BUCKET, 'key', body(Buffer.from(`old ${index}`)), put);
    }

    await change(storeOver({ deployment: { id, pools } }));
    const holders = [first, second].map(({ paths }) => existsSync(join(paths[0]!, BUCKET, 'key', 'xl.meta')));
    expect(holders).toEqual([false, true]);
  },
);

it('writing a file in .minio.sys fails if its older copy in another pool cannot be removed', async () => {
  await using first = new FreshDeployment(1);
  await using second = new FreshDeployment(1);
  const { id } = first.deployment;
  const faulty = new FaultyDrive(first.drives[0]!);
  const pools = [poolOf([[faulty]], id, 0), poolOf([second.drives], id, 1)];
  const context = contextOver({ id, pools });
  const ref = objectRef(SYSTEM_VOLUME, 'config/document.json');
  await putObject(context, ref.bucket, ref.key, body(Buffer.from('old')), { ...put, versioning: 'unversioned' });
  const moveToSecondPool = (): Promise<string> =>
    withLock(context, 'document', (lock) =>
      writeOnlyCopy(context, { ref, set: pools[1]!.sets[0]!, versionId: NULL_VERSION_ID, lock }, () =>
        Promise.resolve('written'),
      ),
    );
  faulty.misbehave('stage', { fail: 'drive-faulty' });
  await expect(moveToSecondPool()).rejects.toMatchObject({ code: 'write-quorum' });
  faulty.behave();
  expect(await moveToSecondPool()).toBe('written');
});
