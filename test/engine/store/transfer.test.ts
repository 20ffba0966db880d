import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Drive } from '../../../src/engine/drive/index.js';
import { parseXlMeta } from '../../../src/shared/format/index.js';
import { exportVersion, type ObjectInfo, type Store } from '../../../src/engine/store/index.js';
import { FreshDeployment, storeOver } from '../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';

/** Drives of the target that damage each part file before it is verified. */
let damagingDrives = 0;
let from: FreshDeployment;
let to: FreshDeployment;
let source: Store;
let target: Store;

function damaging(drive: Drive): Drive {
  const verifyPart = drive.verifyPart.bind(drive);
  drive.verifyPart = (volume, path, dataDir, number, frames) => {
    if (to.drives.findIndex((other) => other === drive) < damagingDrives) {
      const file = join(drive.endpoint, volume, path, dataDir, `part.${number}`);
      writeFileSync(file, readFileSync(file).fill(7, 100, 110));
    }
    return verifyPart(volume, path, dataDir, number, frames);
  };
  return drive;
}

beforeAll(async () => {
  [from, to] = [new FreshDeployment(2), new FreshDeployment(4, damaging)];
  [source, target] = [storeOver(from), storeOver(to)];
  for (const store of [source, target]) await store.makeBucket('bucket', { objectLock: true });
});

afterAll(async () => {
  await Promise.all([source.idle(), target.idle()]);
  await Promise.all([from[Symbol.asyncDispose](), to[Symbol.asyncDispose]()]);
});

const put = (store: Store, key: string, size: number): Promise<ObjectInfo> =>
  store.put('bucket', key, body(content(size)), {
    metaUser: new Map([['X-Amz-Tagging', 'a=b']]),
    metaSys: new Map([['x-minio-internal-unknown', Buffer.from('kept')]]),
    lock: { legalHold: 'ON' },
    finalize: finalizeWithMd5,
  });

async function bytesOf(store: Store, key: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of (await store.open('bucket', key, {})).read()) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

it.each([0, 100, 1_200_000])(
  'a version of %i bytes that is copied to an erasure set of another size keeps its ID, time and metadata',
  async (size) => {
    const key = `size-${size}`;
    const { versionId, modTimeNs, metaUser } = await put(source, key, size);
    await target.importVersion(exportVersion(source, 'bucket', await source.stat('bucket', key, {})));
    const copy = await target.stat('bucket', key, {});
    expect(copy).toMatchObject({ versionId, modTimeNs, metaUser, size, erasure: { dataShards: 2 } });
    expect(Buffer.from(copy.metaSys.get('x-minio-internal-unknown')!).toString()).toBe('kept');
    expect((await bytesOf(target, key)).equals(content(size))).toBe(true);
  },
);

it('a copy that too few drives stored intact never becomes visible', async () => {
  const exported = exportVersion(source, 'bucket', await put(source, 'damaged', 300_000));
  damagingDrives = 2;
  await expect(target.importVersion(exported)).rejects.toMatchObject({ code: 'write-quorum' });
  damagingDrives = 0;
  await expect(target.stat('bucket', 'damaged', {})).rejects.toMatchObject({ code: 'object-not-found' });
  const staged = to.paths.flatMap((path) =>
    readdirSync(join(path, '.minio.sys/tmp'), { recursive: true, encoding: 'utf8' }),
  );
  expect(staged.filter((name) => name.includes('part.'))).toEqual([]);
});

it('restoring a tiered version in place keeps its legal hold and any metadata that changed during the copy, and leaves no free version', async () => {
  const written = await put(target, 'tiered', 300_000);
  const tier = Object.entries({
    'transition-status': 'complete',
    'transition-tier': 'COLD',
    'transitioned-object': 'x',
  });
  const metaSys = new Map(tier.map(([name, value]) => [`x-minio-internal-${name}`, Buffer.from(value)]));
  const onTier = { ...written, metaSys };
  await target.importVersion(exportVersion(target, 'bucket', onTier), { inPlace: () => onTier });
  expect(readdirSync(join(to.paths[0]!, 'bucket/tiered'))).toContain('xl.meta');
  await expect(bytesOf(target, 'tiered')).rejects.toMatchObject({ code: 'object-on-tier' });

  const restored = ['x-amz-restore', 'ongoing-request="false", expiry-date="Fri, 21 Dec 2012 00:00:00 GMT"'] as const;
  await target.importVersion(
    {
      bucket: 'bucket',
      key: 'tiered',
      version: { ...onTier, metaUser: new Map([restored]) },
      async *read() {
        await target.updateMetadata('bucket', 'tiered', {}, () => ({ metaSys, metaUser: new Map([['new', 'value']]) }));
        yield content(300_000);
      },
    },
    { inPlace: (current) => ({ metaSys, metaUser: new Map([...current.metaUser, restored]) }) },
  );
  const { metaUser } = await target.stat('bucket', 'tiered', {});
  expect([metaUser.get('new'), metaUser.get('x-amz-object-lock-legal-hold')]).toEqual(['value', 'ON']);
  expect((await bytesOf(target, 'tiered')).equals(content(300_000))).toBe(true);
  expect(parseXlMeta(readFileSync(join(to.paths[0]!, 'bucket/tiered/xl.meta'))).versions).toHaveLength(1);
});

it('a version that was overwritten is neither exported nor rewritten in place', async () => {
  await source.makeBucket('plain', {});
  const write = () => source.put('plain', 'key', body(content(10)), { metaUser: new Map(), finalize: finalizeWithMd5 });
  const exported = exportVersion(source, 'plain', await write());
  await write();
  await expect(source.importVersion(exported)).rejects.toMatchObject({ code: 'precondition-failed' });
  await expect(source.importVersion(exported, { inPlace: (current) => current })).rejects.toMatchObject({
    code: 'precondition-failed',
  });
});
