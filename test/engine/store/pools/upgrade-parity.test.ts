// @module-tag long
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Deployment } from '../../../../src/engine/cluster/index.js';
import type { JobStatus } from '../../../../src/engine/jobs/index.js';
import { exportVersion, type Store } from '../../../../src/engine/store/index.js';
import { upgradeVersion } from '../../../../src/engine/store/transfer/upgrade-parity.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { parseXlMeta } from '../../../../src/shared/format/index.js';
import { storeOver } from '../../../support/drives/deployment.js';
import { TestSet, body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { ALL, BUCKET, WAIT, put, read, snapshot } from './two-pools.js';

const REF = { bucket: BUCKET, key: 'key', path: 'key' };
const LARGE = content(1_200_000);

const setOf = ({ context }: TestSet) => context.deployment.pools[0]!.sets[0]!;

function setParity({ pools }: Deployment, defaultParity: number): void {
  for (const set of pools.flatMap(({ sets }) => sets)) Object.assign(set, { defaultParity });
}

/** Six drives. What `fill` writes has parity 1, and afterwards the setting is 3. */
async function begin(fill: (store: Store) => Promise<unknown>): Promise<{ drives: TestSet; store: Store }> {
  const drives = await TestSet.begin(6);
  onTestFinished(() => drives[Symbol.asyncDispose]());
  const store = open(drives);
  await store.deleteBucket(BUCKET, { force: false });
  await store.makeBucket(BUCKET, { objectLock: true });
  setParity(drives.context.deployment, 1);
  await fill(store);
  await store.idle();
  setParity(drives.context.deployment, 3);
  return { drives, store };
}

function open({ context }: TestSet): Store {
  const store = storeOver(context);
  onTestFinished(async () => {
    await store.jobs.close();
    await store.healing.close();
    await store.idle();
  });
  return store;
}

async function upgrade(store: Store, scope = {}): Promise<JobStatus> {
  store.jobs.open();
  const { id } = await (await store.pools.moves()).upgradeParity(scope, 'root');
  await expect.poll(async () => (await store.jobs.status(id)).endedMs, WAIT).toBeDefined();
  await store.idle();
  return store.jobs.status(id);
}

async function keysWithLowParity(store: Store): Promise<string[]> {
  const { versions } = await store.listVersions(BUCKET, ALL);
  return versions.flatMap((version) =>
    version.kind === 'object' && version.erasure.parityShards < 3 ? version.key : [],
  );
}

const filesOf = (path: string, pattern: RegExp): string[] =>
  readdirSync(path, { recursive: true, encoding: 'utf8' }).filter((name) => pattern.test(name));

it('a parity upgrade rewrites every kind of version in its scope, and the versions then survive the loss of three drives', async () => {
  const { drives, store } = await begin(async (store) => {
    for (const size of [0, 100, 70_000, LARGE.length])
      await put(store, 'a/versions', content(size), { lock: { legalHold: 'ON' }, metaUser: new Map([['a', 'b']]) });
    await store.delete(BUCKET, 'a/versions', {});
    await put(store, 'folder/', content(0));
    await put(store, 'reduced', content(100), { storageClass: 'REDUCED_REDUNDANCY' });
    const { uploadId } = await store.createUpload(BUCKET, 'parts', { metaUser: new Map() });
    const parts = [];
    for (const [number, size] of [
      [2, 5 << 20],
      [7, 9],
    ] as const)
      parts.push(
        await store.putPart(BUCKET, 'parts', uploadId, number, body(content(size)), { finalize: finalizeWithMd5 }),
      );
    await store.completeUpload(BUCKET, 'parts', uploadId, parts, { finalize: () => ({ etag: 'abc-2' }) });
    const tier = { 'transition-status': 'complete', 'transition-tier': 'COLD', 'transitioned-object': 'x' };
    const metaSys = new Map(
      Object.entries(tier).map(([name, text]) => [`x-minio-internal-${name}`, Buffer.from(text)]),
    );
    const tiered = { ...(await put(store, 'tiered', content(100))), metaSys };
    await store.importVersion(exportVersion(store, BUCKET, tiered), { inPlace: () => tiered });
  });
  const before = await snapshot(store);
  expect(await upgrade(store, { bucket: BUCKET, prefix: 'a/' })).toMatchObject({ done: { objects: 4 } });
  expect(await keysWithLowParity(store)).toEqual(['folder/', 'parts', 'reduced', 'tiered']);

  store.healing.start();
  await expect.poll(() => store.healing.scanner().cycle, WAIT).toBe(1);
  expect(await upgrade(store)).toMatchObject({ state: 'completed', done: { objects: 3 } });
  await expect.poll(() => store.healing.scanner().cycle, { timeout: 20_000 }).toBe(2);
  await store.healing.close();
  expect(await keysWithLowParity(store)).toEqual(['reduced']);
  expect(await snapshot(store)).toEqual(before);
  expect(filesOf(drives.paths[0]!, /part\.\d+$|parity-upgrade\/./)).toHaveLength(4);
  expect(parseXlMeta(readFileSync(join(drives.paths[0]!, BUCKET, 'tiered/xl.meta'))).versions).toHaveLength(1);

  await store.delete(BUCKET, 'reduced', { versionId: (await store.stat(BUCKET, 'reduced', {})).versionId });
  for (const drive of drives.faulty.slice(3)) drive.pretend('offline');
  expect(await snapshot(store)).toEqual(before.toSpliced(-2, 1));
});

it('a parity upgrade rewrites an object in the legacy xl.json format as xl.meta, and removes the legacy files', async () => {
  const { drives, store } = await begin((store) => put(store, 'key', LARGE));
  // No fixture has a legacy object with low parity, so build one. Part files had the same format in 2019 as today.
  const {
    dataDir,
    size,
    erasure: { distribution, blockSizeBytes: blockSize },
  } = await store.stat(BUCKET, 'key', {});
  for (const [slot, path] of drives.paths.map((drive) => join(drive, BUCKET, 'key')).entries()) {
    renameSync(join(path, dataDir, 'part.1'), join(path, 'part.1'));
    for (const name of [dataDir, 'xl.meta']) rmSync(join(path, name), { recursive: true });
    const checksum = [{ name: 'part.1', algorithm: 'highwayhash256S' }];
    const layout = { data: 5, parity: 1, blockSize, index: distribution[slot], distribution, checksum };
    const record = {
      version: '1.0.1',
      format: 'xl',
      stat: { size, modTime: '2019-06-01T00:00:00Z' },
      erasure: { algorithm: 'klauspost/reedsolomon/vandermonde', ...layout },
      meta: { etag: 'abc' },
      parts: [{ number: 1, name: 'part.1', etag: '', size, actualSize: size }],
    };
    writeFileSync(join(path, 'xl.json'), JSON.stringify(record));
  }
  const { versionId, modTimeNs, metaUser } = await store.stat(BUCKET, 'key', {});
  expect(await upgrade(store)).toMatchObject({ state: 'completed', done: { objects: 1 } });
  const after = await store.stat(BUCKET, 'key', {});
  expect(after).toMatchObject({ versionId, modTimeNs, metaUser, erasure: { parityShards: 3 } });
  expect(await read(store, 'key')).toEqual(LARGE);
  expect(readdirSync(join(drives.paths[0]!, BUCKET, 'key')).sort()).toEqual([after.dataDir, 'xl.meta']);
});

/** Upgrades a version until `count` drives have committed it. After that, every drive call fails. */
async function cutPower(drives: TestSet, versionId: string, count: number): Promise<void> {
  for (const [slot, drive] of drives.faulty.entries()) {
    let commits = 0;
    drive.commit = async (...request) => {
      // The first commit is that of the safety copy.
      if (++commits === 1) return drive.inner.commit(...request);
      drive.misbehave('every', { fail: 'drive-not-found' });
      if (slot < count) await drive.inner.commit(...request);
      throw new StorageError('drive-not-found', 'The power is off');
    };
  }
  await expect(upgradeVersion(drives.context, { ref: REF, set: setOf(drives) }, versionId, {})).rejects.toThrow();
  await drives.restart();
}

function removeStaged(drive: string): void {
  const tmp = join(drive, '.minio.sys/tmp');
  for (const name of readdirSync(tmp)) rmSync(join(tmp, name), { recursive: true });
}

const AFTER_THE_CUT: Record<string, (drives: TestSet, store: Store) => unknown> = {
  'a restart': () => undefined,
  'a start of MinIO': ({ paths }) => paths.forEach(removeStaged),
  'a write before recovery': async (drives, store) => {
    const { versionId } = await drives.put('key', content(5), { versioning: 'enabled' });
    await drives.idle();
    await store.delete(BUCKET, 'key', { versionId });
  },
  'a recovery without two drives': async (drives, store) => {
    for (const drive of drives.faulty.slice(0, 2)) drive.pretend('offline');
    await store.recover();
    for (const drive of drives.faulty) drive.behave();
  },
  'the loss of a drive': ({ paths }) => {
    for (const name of [`${BUCKET}/key`, '.minio.sys/mts']) rmSync(join(paths[5]!, name), { recursive: true });
    removeStaged(paths[5]!);
  },
};

for (const [event, happen] of Object.entries(AFTER_THE_CUT))
  for (const count of [0, 1, 2, 3, 4, 5, 6])
    for (const size of [0, 100, 200_000])
      it(
        `a parity upgrade keeps an object of ${size} bytes through a power cut after ${count} commits, followed by ${event}`,
        // After two commits, neither layout has a read quorum.
        { tags: count === 2 && size === 200_000 ? [] : ['soak'] },
        async () => {
          const { drives, store } = await begin((store) => put(store, 'key', content(size)));
          const before = await snapshot(store);
          await cutPower(drives, (await store.stat(BUCKET, 'key', {})).versionId, count);
          const restarted = open(drives);
          await happen(drives, restarted);
          await restarted.recover();
          expect(await upgrade(restarted)).toMatchObject({ state: 'completed' });
          expect(await snapshot(restarted)).toEqual(before);
          expect(await keysWithLowParity(restarted)).toEqual([]);
          expect(filesOf(drives.paths[0]!, /parity-upgrade\/./)).toEqual([]);
        },
      );

it('a parity upgrade does not bring back a version that was deleted after a power cut', async () => {
  const { drives, store } = await begin((store) => put(store, 'key', content(100)));
  const { versionId } = await store.stat(BUCKET, 'key', {});
  await cutPower(drives, versionId, 4);
  const restarted = open(drives);
  for (const drive of drives.faulty.slice(4)) drive.pretend('offline');
  await restarted.delete(BUCKET, 'key', { versionId });
  for (const drive of drives.faulty) drive.behave();
  expect(await upgrade(restarted)).toMatchObject({ state: 'completed' });
  expect(await snapshot(restarted)).toEqual([]);
});

it('a parity upgrade never serves the previous version while the drives are split between two layouts', async () => {
  const { drives, store } = await begin(async (store) => {
    for (const seed of [1, 2]) await put(store, 'key', content(100, seed));
  });
  await cutPower(drives, (await store.stat(BUCKET, 'key', {})).versionId, 2);
  drives.paths.forEach(removeStaged);
  await expect(drives.get('key')).rejects.toMatchObject({ code: 'read-quorum' });
});

it('a parity upgrade serves readers throughout a slow commit, also one that began before it', async () => {
  const { drives, store } = await begin(async (store) => {
    for (const bytes of [content(100), LARGE]) await put(store, 'key', bytes);
  });
  const early = await store.open(BUCKET, 'key', {});
  drives.faulty.forEach((drive, slot) => drive.misbehave('commit', { delayMs: slot * 15 }));
  let job: JobStatus | undefined;
  void upgrade(store).then((ended) => (job = ended));
  while (job === undefined) {
    expect(await read(store, 'key')).toEqual(LARGE);
    expect((await store.listVersions(BUCKET, ALL)).versions).toHaveLength(2);
  }
  expect(job).toMatchObject({ state: 'completed', done: { objects: 2 } });
  const chunks: Buffer[] = [];
  for await (const chunk of early.read()) chunks.push(Buffer.from(chunk));
  expect(Buffer.concat(chunks)).toEqual(LARGE);
});

it.each(['overwrite', 'tags'])(
  'a parity upgrade keeps a change that arrives while the data is copied: %s',
  async (change) => {
    const { drives, store } = await begin(() => Promise.resolve());
    setParity(drives.context.deployment, 1);
    await drives.put('key', LARGE);
    setParity(drives.context.deployment, 3);
    const metaUser = new Map([['changed', 'yes']]);
    let changed: Promise<unknown> | undefined;
    const pace = async (): Promise<void> =>
      void (await (changed ??=
        change === 'tags'
          ? store.updateMetadata(BUCKET, 'key', {}, ({ metaSys }) => ({ metaSys, metaUser }))
          : drives.put('key', content(5), { metaUser })));
    await upgradeVersion(drives.context, { ref: REF, set: setOf(drives) }, 'null', { pace }).catch(() => false);
    expect((await store.stat(BUCKET, 'key', {})).metaUser.get('changed')).toBe('yes');
    expect(await read(store, 'key')).toEqual(change === 'tags' ? LARGE : content(5));
    expect(await keysWithLowParity(store)).toEqual([]);
  },
);

it('a parity upgrade waits for an offline drive, and keeps the old shards if a drive is full', async () => {
  const { drives, store } = await begin((store) => put(store, 'key', LARGE));
  drives.faulty[0]!.misbehave('writePart', { fail: 'drive-full' }).pretend('offline');
  const ended = upgrade(store);
  await expect.poll(async () => (await store.jobs.list())[0]?.error, WAIT).toContain('needs every drive');
  drives.faulty[0]!.pretend(undefined);
  expect(await ended).toMatchObject({ state: 'failed', failures: [{ key: 'key' }] });
  expect(await keysWithLowParity(store)).toEqual(['key']);
  expect(filesOf(drives.paths[1]!, /part\.\d+$/)).toHaveLength(1);
});
