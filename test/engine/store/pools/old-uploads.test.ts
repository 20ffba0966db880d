// @module-tag long
/** The open uploads that MinIO releases before 2021 left on the drives of the fixtures. */
import { expect, it } from 'vitest';

import type { Deployment } from '../../../../src/engine/cluster/index.js';
import type { Store } from '../../../../src/engine/store/index.js';
import { FixtureDeployment, FreshDeployment, poolOf, storeOver } from '../../../support/drives/deployment.js';
import { body, content, finalizeWithMd5, md5 } from '../../../support/drives/test-set.js';
import { ALL, WAIT } from './two-pools.js';

function uploadOf({ fixture }: FixtureDeployment): readonly [bucket: string, key: string, uploadId: string] {
  const [bucket, { unfinishedUploads }] = Object.entries(fixture.manifest.buckets).find(
    ([, one]) => one.unfinishedUploads?.length === 1,
  )!;
  return [bucket, unfinishedUploads![0]!.key, unfinishedUploads![0]!.uploadId];
}

/** Decommissions the fixture's pool, and returns the deployment without it. */
async function decommission(
  old: FixtureDeployment,
  sets: Parameters<typeof poolOf>[0],
  warnings?: string[],
): Promise<{ readonly deployment: Deployment }> {
  const { id, pools } = old.deployment;
  const added = { ...poolOf(sets, id, 1), commandLine: '/new' };
  const store = storeOver({ deployment: { id, pools: [...pools, added] } }, warnings);
  store.jobs.open();
  try {
    await (await store.pools.moves()).startDecommission([0], 'root');
    await expect.poll(async () => (await store.jobs.list())[0]?.endedMs, WAIT).toBeDefined();
    expect(await store.jobs.list()).toMatchObject([{ state: 'completed' }]);
  } finally {
    await store.jobs.close();
    await store.idle();
  }
  return { deployment: { id, pools: [poolOf(sets, id)] } };
}

async function bytesOf(store: Store, bucket: string, key: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of (await store.open(bucket, key, {})).read()) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

it.each([
  ['2017-xl4', 'after'],
  ['2020-xl4', 'before'],
  ['2020-xl4', 'after'],
])(
  'an open upload of an old MinIO survives a decommission and can be completed: %s, last part sent %s the move',
  async (name, when) => {
    await using old = new FixtureDeployment(name);
    await using fresh = new FreshDeployment(4);
    const upload = uploadOf(old);
    const [bucket, key, uploadId] = upload;
    const sendPart = (store: Store): Promise<unknown> =>
      store.putPart(...upload, 2, body(content(100)), { finalize: finalizeWithMd5 });
    const before = storeOver(old);
    const [first] = (await before.listParts(...upload)).parts;
    if (when === 'before') await sendPart(before);
    await before.idle();

    const store = storeOver(await decommission(old, [fresh.drives]));
    expect(await store.expireUploads(0)).toBe(0);
    expect((await store.listUploads(bucket, { ...ALL, prefix: key })).uploads).toMatchObject([{ key, uploadId }]);
    if (when === 'after') await sendPart(store);
    await store.completeUpload(...upload, (await store.listParts(...upload)).parts, {
      finalize: () => ({ etag: 'etag-2' }),
    });
    const bytes = await bytesOf(store, bucket, key);
    expect([md5(bytes.subarray(0, -100)), bytes.subarray(-100)]).toEqual([first!.etag, content(100)]);
    await store.idle();
  },
);

it('an open upload of an old MinIO can be aborted after a decommission has moved it', async () => {
  await using old = new FixtureDeployment('2020-xl4');
  await using fresh = new FreshDeployment(4);
  const store = storeOver(await decommission(old, [fresh.drives]));
  await store.abortUpload(...uploadOf(old));
  await expect(store.listParts(...uploadOf(old))).rejects.toMatchObject({ code: 'upload-not-found' });
});

it('an open upload of an old MinIO stays in the decommissioned pool, with a warning, if its erasure set in the new pool cannot be determined', async () => {
  await using old = new FixtureDeployment('2020-xl4');
  await using fresh = new FreshDeployment(4);
  const warnings: string[] = [];
  await decommission(old, [fresh.drives.slice(0, 2), fresh.drives.slice(2)], warnings);
  expect(warnings.join()).toContain('stays in the decommissioned pool');
  expect((await storeOver(old).listParts(...uploadOf(old))).parts).toHaveLength(1);
});

it.each(['2017-xl4', '2020-xl4', '2025-xl4'])(
  'a bucket that is deleted and created again does not inherit the open uploads that MinIO began: %s',
  async (name) => {
    await using old = new FixtureDeployment(name);
    const [bucket, key, uploadId] = uploadOf(old);
    const store = storeOver(old);
    await store.deleteBucket(bucket, { force: true });
    await store.makeBucket(bucket, {});
    await expect(store.listParts(bucket, key, uploadId)).rejects.toMatchObject({ code: 'upload-not-found' });
    const own = await store.createUpload(bucket, key, { metaUser: new Map() });
    expect((await store.listUploads(bucket, { ...ALL, prefix: key })).uploads).toMatchObject([
      { uploadId: own.uploadId },
    ]);
    await store.idle();
  },
);
