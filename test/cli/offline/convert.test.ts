// @module-tag long
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import { settingsOf } from '../../../src/shared/bucket/index.js';
import { findName, type BucketDocumentName } from '../../../src/shared/format/index.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';
import { convertDrives } from '../../../src/cli/offline/convert/index.js';
import { openSource, openTarget } from '../../../src/cli/offline/convert/open-drives.js';
import { LocalDrive } from '../../../src/engine/drive/index.js';
import type { Store } from '../../../src/engine/store/index.js';
import { ofFixture, unpackFixture, type Fixture } from '../../support/fixtures/fixture.js';
import { snapshotOf } from '../../support/fixtures/snapshot.js';
import { contentKeys } from '../../support/fixtures/content-keys.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';
import { snapshot } from '../../engine/store/pools/two-pools.js';
import { convertListener } from '../../support/doubles/convert-listener.js';

let root: string;

beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'mts-test-convert-'))));
afterEach(() => rmSync(root, { recursive: true }));

function run(
  fixture: Pick<Fixture, 'layout'>,
  target: string,
  more: {
    readonly isDryRun?: boolean;
    readonly keys?: Parameters<typeof contentKeys>[0];
    readonly rootCredential?: string;
    readonly signal?: AbortSignal;
    readonly onVersion?: () => void;
  } = {},
): ReturnType<typeof convertDrives> {
  const { isDryRun = false, signal = new AbortController().signal, onVersion = () => undefined } = more;
  return convertDrives({
    sources: fixture.layout,
    target: [target],
    isDryRun,
    keysFor: contentKeys(more.keys ?? {}),
    rootCredential: more.rootCredential,
    log: silentLog,
    listener: convertListener(onVersion),
    signal,
  });
}

/** Checks the target's drives against the fixture's manifest. */
async function expectAll(fixture: Fixture, target: string): Promise<void> {
  const opened = await openSource([target], silentLog);
  const { store } = opened;
  const source = await openSource(fixture.layout, silentLog);
  try {
    expect((await store.listBuckets()).map(({ name }) => name)).toEqual(Object.keys(fixture.manifest.buckets).sort());
    for (const [bucket, { objects, versioning }] of Object.entries(fixture.manifest.buckets)) {
      const policy = (await source.store.bucketSettings(bucket)).documents.get('PolicyConfigJSON');
      expect(Buffer.from((await store.bucketSettings(bucket)).documents.get('PolicyConfigJSON') ?? [])).toEqual(
        Buffer.from(policy ?? []),
      );
      for (const [key, versions] of Object.entries(objects)) {
        for (const version of versioning === undefined ? versions.slice(-1) : versions) {
          if (version.deleteMarker === true) continue;
          const options = version.versionId === undefined ? {} : { versionId: version.versionId };
          const object = await store.open(bucket, key, options);
          const hash = createHash('sha256');
          for await (const chunk of object.read()) hash.update(chunk);
          expect(hash.digest('hex'), `${bucket}/${key}`).toBe(version.sha256);
          expect(findName(object.info.metaUser, 'etag'), `${bucket}/${key}`).toBe(version.etag);
          const before = await source.store.open(bucket, key, options);
          before.close();
          expect(object.info.modTimeNs, `${bucket}/${key}`).toBe(before.info.modTimeNs);
          expect(new Map(object.info.metaUser), `${bucket}/${key}`).toEqual(new Map(before.info.metaUser));
        }
      }
    }
  } finally {
    await source.close();
    await opened.close();
  }
}

for (const [name, count] of [
  ['2017-fs', 4],
  ['2020-fs', 8],
  ['2018-xl4', 8],
  ['2021-xl4', 4],
  // The erasure sets of this fixture have another size than a server would choose for eight drives.
  ['2020-sets', 8],
  // This fixture has multipart objects that are smaller in total than one erasure block of the release that wrote them.
  ['life-xl6', 4],
] as const)
  describe(`the drives of ${name}`, ofFixture(name), () => {
    it(`are converted to ${count} drives with every version, time and ETag, and stay unchanged`, async () => {
      const fixture = unpackFixture(name, root, { isWhole: true });
      const before = fixture.drives.map(snapshotOf);
      const target = join(root, `new{1...${count}}`);
      const dry = await run(fixture, target, { isDryRun: true });
      expect(readdirSync(root)).toEqual([name]);
      const report = await run(fixture, target);
      expect(report.failures).toEqual([]);
      expect(report).toMatchObject({
        doneCount: dry.versionCount,
        foundCount: 0,
        versionCount: dry.versionCount,
        sizeBytes: dry.sizeBytes,
      });
      expect(report.doneCount).toBeGreaterThan(10);
      await expectAll(fixture, target);
      fixture.drives.forEach((drive, i) => expect(snapshotOf(drive)).toEqual(before[i]));
    });
  });

it('an interrupted conversion is completed by the same command, which writes nothing twice', async () => {
  const fixture = unpackFixture('2017-fs', root);
  const target = join(root, 'new{1...4}');
  let seen = 0;
  await expect(
    run(fixture, target, {
      onVersion: () => {
        if (++seen >= 6) throw new Error('killed');
      },
    }),
  ).rejects.toThrow('killed');
  const report = await run(fixture, target);
  expect(report.failures).toEqual([]);
  expect(report.foundCount).toBeGreaterThan(0);
  expect(report.doneCount).toBe(report.versionCount);
  await expectAll(fixture, target);
  // What is removed from the target afterwards stays removed, until the source changes.
  expect((await run(fixture, target)).completed).toBeDefined();
  writeFileSync(join(fixture.drives[0]!, 'kryvf-empty/new.txt'), 'hello');
  const later = await run(fixture, target);
  expect(later).toMatchObject({ failures: [], versionCount: report.versionCount + 1, foundCount: report.versionCount });
  expect(later.completed).toBeUndefined();
});

it('convert copies every object although as many source drives are lost as the parity allows, and causes no Node.js warning', async () => {
  const fixture = unpackFixture('2018-xl4', root);
  for (const drive of fixture.drives.slice(1, 3))
    for (const bucket of Object.keys(fixture.manifest.buckets)) rmSync(join(drive, bucket), { recursive: true });
  const warnings: Error[] = [];
  const keep = (warning: Error): void => void warnings.push(warning);
  process.on('warning', keep);
  try {
    const target = join(root, 'new{1...4}');
    expect(await run(fixture, target)).toMatchObject({ failures: [], doneCount: 13 });
    await expectAll(fixture, target);
  } finally {
    process.off('warning', keep);
  }
  expect(warnings).toEqual([]);
});

it('convert refuses fewer drives than the erasure set had, and accepts a nonexistent path for a lost drive', async () => {
  const fixture = unpackFixture('2025-xl4', join(root, 'left-out'));
  const [first = '', second = '', third = ''] = fixture.drives;
  const target = join(root, 'left-out-new');
  await expect(run({ ...fixture, layout: [first, second, third] }, target)).rejects.toThrow(
    /erasure sets of 4 drives, but 3 are specified/,
  );
  const layout = [first, second, third, join(root, 'nowhere')];
  expect(await run({ ...fixture, layout }, target)).toMatchObject({ failures: [] });
});

it('convert does not copy data that fails to match its ETag', async () => {
  const fixture = unpackFixture('2020-fs', root);
  const [drive = ''] = fixture.drives;
  const [bucket, key] = anyObject(fixture);
  const file = join(drive, bucket, key);
  const bytes = readFileSync(file);
  bytes[bytes.length >> 1]! ^= 1;
  writeFileSync(file, bytes);
  const target = join(root, 'new{1...4}');
  const report = await run(fixture, target);
  expect(report.failures).toEqual([
    { bucket, key, versionId: 'null', reason: expect.stringContaining('ETag') as string },
  ]);
  const opened = await openSource([target], silentLog);
  try {
    const { versions } = await opened.store.listVersions(bucket, { prefix: '', delimiter: '', limit: 1000, after: '' });
    expect(versions.map((version) => version.key)).not.toContain(key);
    expect(versions.length).toBeGreaterThan(0);
  } finally {
    await opened.close();
  }
});

describe('a key with many versions', () => {
  const SIZES = Array.from({ length: 40 }, (_, i) => (i % 10 === 3 ? 70_000 : i));

  async function using<T>(name: string, work: (store: Store) => Promise<T>): Promise<T> {
    const opened = await openTarget([join(root, name)], silentLog);
    return work(opened.store).finally(() => opened.close());
  }

  /** Returns the snapshot of the source, in which the version of `wrongSize` does not match its ETag. */
  function fill(wrongSize?: number): Promise<object[]> {
    return using('old{1...4}', async (store) => {
      await store.makeBucket('bucket', { versioning: 'enabled' });
      for (const size of SIZES) {
        const finalize = size === wrongSize ? () => ({ etag: '0'.repeat(32) }) : finalizeWithMd5;
        await store.put('bucket', 'key', body(content(size, size + 1)), { metaUser: new Map(), finalize });
        if (size === 20) await store.delete('bucket', 'key', {});
      }
      return snapshot(store);
    });
  }

  const convert = (): ReturnType<typeof run> => run({ layout: [join(root, 'old{1...4}')] }, join(root, 'new{1...4}'));

  it('is converted with one metadata write for each drive, and without a metadata read for each version', async () => {
    const before = await fill();
    const [stage, read] = [vi.spyOn(LocalDrive.prototype, 'stage'), vi.spyOn(LocalDrive.prototype, 'readXlMeta')];
    onTestFinished(() => void vi.restoreAllMocks());
    expect(await convert()).toMatchObject({ failures: [], doneCount: 41, foundCount: 0 });
    expect(stage.mock.calls.filter(([, volume]) => volume === 'bucket')).toHaveLength(4);
    expect(read.mock.calls.filter(([volume]) => volume === 'bucket').length).toBeLessThan(30);
    expect(await using('new{1...4}', snapshot)).toEqual(before);
  });

  it('is converted except for a damaged version, and a second run finds the other versions already present', async () => {
    const before = await fill(17);
    // Without a spare shard, parity cannot confirm that data which differs from its ETag is intact.
    for (const drive of ['old1', 'old2']) rmSync(join(root, drive, 'bucket/key'), { recursive: true });
    const failures = [{ reason: expect.stringContaining('ETag') as string }];
    expect(await convert()).toMatchObject({ failures, doneCount: 40, foundCount: 0 });
    expect(await convert()).toMatchObject({ failures, doneCount: 40, foundCount: 40 });
    expect(await using('new{1...4}', snapshot)).toEqual(before.filter((one) => !('size' in one && one.size === 17)));
  });
});

/** The bucket and key of a non-empty object that was uploaded with a single PUT. */
function anyObject({ manifest }: Fixture): [string, string] {
  for (const [bucket, { objects }] of Object.entries(manifest.buckets)) {
    for (const [key, versions] of Object.entries(objects)) {
      const version = versions.at(-1);
      if (version !== undefined && version.size > 1000 && !version.etag.includes('-')) return [bucket, key];
    }
  }
  throw new Error('there is no such object');
}

describe('users and policies', () => {
  const iamOf = async (target: string): Promise<Map<string, string>> => {
    const opened = await openSource([target], silentLog);
    const found = new Map<string, string>();
    try {
      for await (const { path } of opened.system.list('config/iam/'))
        found.set(path, Buffer.from((await opened.system.read(path))!).toString());
    } finally {
      await opened.close();
    }
    return found;
  };

  it('are converted from erasure-coded drives, and a dry run finds them all present', { tags: ['long'] }, async () => {
    const fixture = unpackFixture('2025-xl4', root);
    const target = join(root, 'new{1...6}');
    expect((await run(fixture, target)).notes).toEqual([]);
    const source = await iamOf(fixture.drives[0]!.replace(/d1$/, 'd{1...4}'));
    const brought = await iamOf(target);
    source.delete('config/iam/format.json');
    expect(source.size).toBeGreaterThan(2);
    expect(brought).toEqual(source);
    const before = snapshotOf(join(root, 'new1'));
    expect((await run(fixture, target, { isDryRun: true })).completed).toMatch(/^20/);
    expect(snapshotOf(join(root, 'new1'))).toEqual(before);
  });

  it(
    'that are encrypted with the root credentials are reported as not converted until a run is given those credentials',
    { tags: ['long'] },
    async () => {
      const fixture = unpackFixture('2020-fs', root);
      const folder = join(fixture.drives[0]!, '.minio.sys/config/iam/users/alice');
      const identity = JSON.stringify({
        version: 1,
        credentials: { accessKey: 'alice', secretKey: 'alice-secret', status: 'enabled' },
      });
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'identity.json'), await sealPayload('admin:admin123', Buffer.from(identity)));
      const target = join(root, 'new{1...4}');
      expect((await run(fixture, target)).notes).toMatchObject([
        {
          document: 'config/iam/users/alice/identity.json',
          reason: expect.stringContaining('MINIO_ROOT_USER') as string,
        },
      ]);
      expect((await run(fixture, target, { rootCredential: 'admin:wrong' })).notes).toHaveLength(1);
      expect((await run(fixture, target, { rootCredential: 'admin:admin123' })).notes).toEqual([]);
      expect(await iamOf(target)).toEqual(new Map([['config/iam/users/alice/identity.json', identity]]));
      expect((await run(fixture, target)).completed).toMatch(/^20/);
    },
  );
});

describe('target drives that are already in use', () => {
  const put = (store: Store, key: string, text: string): Promise<unknown> => {
    const bytes = Buffer.from(text);
    const etag = createHash('md5').update(bytes).digest('hex');
    const body = { size: bytes.length, stream: Readable.from([bytes]), digests: [] };
    return store.put('photos', key, body, { metaUser: new Map(), finalize: () => ({ etag }) });
  };
  const tagged = (owner: string): Map<BucketDocumentName, Uint8Array> =>
    new Map([
      [
        'TaggingConfigXML',
        Buffer.from(`<Tagging><TagSet><Tag><Key>owner</Key><Value>${owner}</Value></Tag></TagSet></Tagging>`),
      ],
    ]);

  /** A drive with one bucket, whose objects and tag hold the name of the drive. */
  async function driveWith(name: string, keys: readonly string[]): Promise<string> {
    const drive = join(root, name);
    const opened = await openTarget([drive], silentLog);
    await opened.store.importBucket('photos', { ...settingsOf(undefined), createdMs: 1000, documents: tagged(name) });
    for (const key of keys) await put(opened.store, key, name);
    await opened.close();
    return drive;
  }

  it('keep their objects and bucket settings, and the conflicts are reported', async () => {
    const [source, target] = [await driveWith('old', ['both', 'only-old']), await driveWith('new', ['both'])];
    const report = await run({ layout: [source] }, target);
    expect(report).toMatchObject({
      doneCount: 1,
      failures: [{ key: 'both', reason: expect.stringContaining('not overwritten') as string }],
      notes: [{ bucket: 'photos', document: 'TaggingConfigXML' }],
    });
    const opened = await openSource([target], silentLog);
    try {
      let text = '';
      for await (const chunk of (await opened.store.open('photos', 'both', {})).read())
        text += Buffer.from(chunk).toString();
      expect(text).toBe('new');
      const { documents } = await opened.store.bucketSettings('photos');
      expect(Buffer.from(documents.get('TaggingConfigXML')!).toString()).toContain('<Value>new<');
    } finally {
      await opened.close();
    }
  });
});
