/**
 * Objects that a real MinIO server moved to a tier. It restored some of them to the drives, and removed others, which
 * left free versions (records of tiered data to delete).
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { decodeVersion, parseXlMeta, type Version } from '../../../../src/shared/format/index.js';
import type { Store } from '../../../../src/engine/store/index.js';
import { FixtureDeployment, storeOver } from '../../../support/drives/deployment.js';
import { body, finalizeWithMd5 } from '../../../support/drives/test-set.js';

const NOT_THERE = 'object-not-found';
/** Keys that were transitioned and not restored, in an unversioned and in a versioned bucket. */
const MOVED = 'cold/1';

const versionsOn = (drive: string, bucket: string, key: string): Version[] => {
  const file = join(drive, bucket, key, 'xl.meta');
  return existsSync(file) ? parseXlMeta(readFileSync(file)).versions.map(decodeVersion) : [];
};

/** Returns the versions of each key on each drive. */
const allVersions = ({ fixture: { drives, manifest } }: FixtureDeployment): Map<string, Version[]> =>
  new Map(
    drives.flatMap((drive, i) =>
      Object.entries(manifest.buckets).flatMap(([bucket, { objects }]) =>
        [...Object.keys(objects), 'cold/0'].map(
          (key) => [`${i} ${bucket}/${key}`, versionsOn(drive, bucket, key)] as const,
        ),
      ),
    ),
  );

const read = async (store: Store, bucket: string, key: string, versionId?: string): Promise<string> => {
  const hash = createHash('sha256');
  const object = await store.open(bucket, key, versionId === undefined ? {} : { versionId });
  for await (const bytes of object.read()) hash.update(bytes);
  return hash.digest('hex');
};

const listed = async (store: Store, bucket: string): Promise<string[]> => {
  const options = { prefix: 'cold/', delimiter: '', after: '', limit: 100 };
  return (await store.listVersions(bucket, options)).versions.map(({ key }) => key);
};

const freeOn = (fixture: FixtureDeployment, bucket: string, key: string): Version[][] =>
  fixture.fixture.drives.map((drive) =>
    versionsOn(drive, bucket, key).filter((version) => version.kind === 'delete-marker' && version.isFree),
  );

describe('objects on a tier', () => {
  it('are healthy after each drive was emptied and healed in turn', async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    const before = allVersions(fixture);
    for (const drive of fixture.fixture.drives) {
      for (const bucket of Object.keys(fixture.fixture.manifest.buckets)) {
        rmSync(join(drive, bucket), { recursive: true });
        mkdirSync(join(drive, bucket));
      }
      const options = { recursive: true, isDryRun: false, scan: 'normal', remove: true } as const;
      for await (const item of store.healing.heal({ bucket: 'plainopen' }, options))
        expect(item.outcome, `${item.object}: ${item.reason}`).toMatch(/ok|healed/);
      for await (const item of store.healing.heal({ bucket: 'versionsopen' }, options))
        expect(item.outcome, `${item.object}: ${item.reason}`).toMatch(/ok|healed/);
      expect(allVersions(fixture)).toEqual(before);
    }
  });

  it('can be listed and have readable metadata, but reading their data from the drives fails with an error that names the tier', async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    const info = await store.stat('versionsopen', MOVED, {});
    expect(info.size).toBe(900);
    await expect(read(store, 'versionsopen', MOVED)).rejects.toMatchObject({
      code: 'object-on-tier',
      message: expect.stringContaining('tier WARM') as string,
    });
    expect(await listed(store, 'versionsopen')).toHaveLength(7);
  });

  it('are read where a copy was restored to the drives', async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    const { plainopen, versionsopen } = fixture.fixture.manifest.buckets;
    expect(await read(store, 'plainopen', 'cold/2')).toBe(plainopen?.objects['cold/2']?.[0]?.sha256);
    expect(await read(store, 'plainopen', 'cold/3')).toBe(plainopen?.objects['cold/3']?.[0]?.sha256);
    const old = versionsopen?.objects['cold/2']?.[0];
    expect(await read(store, 'versionsopen', 'cold/2', old?.versionId)).toBe(old?.sha256);
  });

  it('keep their metadata in a heal, and count as only on the tier again, if their restored copy on the drives is lost', async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    for (const drive of fixture.fixture.drives.slice(0, 3)) {
      const [version] = versionsOn(drive, 'plainopen', 'cold/3');
      if (version?.kind === 'object') rmSync(join(drive, 'plainopen/cold/3', version.dataDir), { recursive: true });
    }
    const options = { recursive: true, isDryRun: false, scan: 'normal', remove: true } as const;
    for await (const item of store.healing.heal({ bucket: 'plainopen', prefix: 'cold/3' }, options))
      expect(item.outcome, item.reason).toBe('ok');
    await expect(read(store, 'plainopen', 'cold/3')).rejects.toMatchObject({ code: 'object-on-tier' });
  });

  it("leave a free version (the record that the tier's data must be deleted) on all drives when they are removed or overwritten", async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    const [moved] = versionsOn(fixture.fixture.drives[0]!, 'versionsopen', MOVED);
    await store.delete('versionsopen', MOVED, { versionId: moved!.versionId });
    const [free, ...others] = freeOn(fixture, 'versionsopen', MOVED);
    expect(free).toHaveLength(1);
    for (const other of others) expect(other).toEqual(free);
    const status = 'x-minio-internal-transition-status';
    const names = [...moved!.metaSys].filter(([name]) => name.includes('-transition') && name !== status);
    expect(free![0]).toMatchObject({ modTimeNs: moved!.modTimeNs });
    expect(free![0]!.metaSys).toEqual(new Map([['x-minio-internal-free-version', new Uint8Array()], ...names]));
    expect(await listed(store, 'versionsopen')).toHaveLength(6);

    await store.put('plainopen', 'cold/3', body(Buffer.from('new')), {
      metaUser: new Map(),
      finalize: finalizeWithMd5,
    });
    expect(freeOn(fixture, 'plainopen', 'cold/3').map(({ length }) => length)).toEqual([1, 1, 1, 1]);
  });

  it('do not exist once only their free version (the record of tiered data to delete) is left', async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    await expect(store.stat('plainopen', 'cold/0', {})).rejects.toMatchObject({ code: NOT_THERE });
    const [[free]] = freeOn(fixture, 'plainopen', 'cold/0') as [[Version]];
    await expect(store.stat('plainopen', 'cold/0', { versionId: free.versionId })).rejects.toMatchObject({
      code: 'version-not-found',
    });
    expect(await listed(store, 'plainopen')).toEqual(['cold/1', 'cold/2', 'cold/3']);
    for (const key of ['cold/1', 'cold/2', 'cold/3']) await store.delete('plainopen', key, {});
    const page = await store.list('plainopen', { prefix: '', delimiter: '/', after: '', limit: 10 });
    expect(page.prefixes).toEqual(['warm-not/']);
  });

  it('stay on the tier when their metadata changes', async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    const before = await store.stat('versionsopen', MOVED, {});
    await store.updateMetadata('versionsopen', MOVED, {}, ({ metaUser, metaSys }) => ({
      metaUser: new Map([...metaUser, ['X-Amz-Tagging', 'a=b']]),
      metaSys,
    }));
    const after = await store.stat('versionsopen', MOVED, {});
    expect(after.metaUser.get('X-Amz-Tagging')).toBe('a=b');
    expect(new Map([...after.metaSys].filter(([name]) => !name.endsWith('-mts-revision')))).toEqual(before.metaSys);
    expect(freeOn(fixture, 'versionsopen', MOVED).flat()).toEqual([]);
  });

  it('do not prevent deleting their bucket once only their free versions (records of tiered data to delete) are left', async () => {
    await using fixture = new FixtureDeployment('2025-tiered');
    const store = storeOver(fixture);
    for (const key of Object.keys(fixture.fixture.manifest.buckets['plainopen']!.objects))
      await store.delete('plainopen', key, {});
    await store.deleteBucket('plainopen', { force: false });
    expect((await store.listBuckets()).map(({ name }) => name)).toEqual(['versionsopen']);
  });
});

it('a version whose deletion awaits replication makes its key read as deleted, and only the older versions are listed, as in MinIO', async () => {
  await using fixture = new FixtureDeployment('2025-tiered');
  const store = storeOver(fixture);
  const { versionId } = await store.stat('versionsopen', 'warm-not/1', {});
  await store.updateMetadata('versionsopen', 'warm-not/1', {}, ({ metaUser, metaSys }) => ({
    metaUser,
    metaSys: new Map([
      ...metaSys,
      ['x-minio-internal-purgestatus', Buffer.from('arn:minio:replication::1:b=PENDING;')],
    ]),
  }));
  for (const options of [{}, { versionId }])
    await expect(store.stat('versionsopen', 'warm-not/1', options)).rejects.toMatchObject({ code: 'delete-marker' });
  const page = { prefix: 'warm-not/1', delimiter: '', after: '', limit: 10 };
  expect((await store.list('versionsopen', page)).objects).toEqual([]);
  const { versions } = await store.listVersions('versionsopen', page);
  expect(versions.map(({ isLatest }) => isLatest)).toEqual([false]);
  expect(versions[0]?.versionId).not.toBe(versionId);
});
