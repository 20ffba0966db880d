// @module-tag long
import { createHash } from 'node:crypto';
import { createServer, request, type Server } from 'node:http';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import type { S3 } from '../../../src/shared/client/index.js';
import { Session, type RemoteLocation } from '../../../src/cli/operations/index.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { ensureBucket } from '../../../src/cli/offline/content/bucket.js';
import { convertDrives } from '../../../src/cli/offline/convert/index.js';
import { openSource } from '../../../src/cli/offline/convert/open-drives.js';
import { openServerTarget } from '../../../src/cli/offline/convert/server-target.js';
import { etagOf } from '../../../src/engine/store/index.js';
import { ofFixture, unpackFixture, type Fixture } from '../../support/fixtures/fixture.js';
import { snapshotOf } from '../../support/fixtures/snapshot.js';
import { encryptingServer, keyHeadersFor, sseOf } from '../../support/servers/encrypting-server.js';
import { IS_SOAK, sampled } from '../../support/soak.js';
import { contentKeys } from '../../support/fixtures/content-keys.js';
import { convertListener } from '../../support/doubles/convert-listener.js';
import { asOtherService } from '../../support/doubles/fake-server.js';

let root: string;
let server: RunningServer;
/**
 * The same mts server twice: as itself, and disguised as another S3 service, which gets versions without their IDs and
 * times.
 */
let exactLocation: RemoteLocation;
let location: RemoteLocation;
let proxy: Server;

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-convert-server-'));
  server = await startServer();
  proxy = createServer((asked, answered) => {
    const { method, headers, url } = asked;
    const passed = request(new URL(url!, server.url), { method, headers }, (answer) => {
      answered.writeHead(answer.statusCode!, asOtherService(answer.headers));
      answer.pipe(answered);
    });
    asked.pipe(passed);
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  const locationAt = (url: string): RemoteLocation => {
    return { kind: 'remote', text: 'new', alias: 'new', s3: clientOf({ ...server, url }), bucket: '', key: '' };
  };
  location = locationAt(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  exactLocation = locationAt(server.url);
});
afterEach(async () => {
  proxy.closeAllConnections();
  proxy.close();
  await server.close();
  rmSync(root, { recursive: true });
});

const clientOf = ({ url, accessKey, secretKey }: Pick<RunningServer, 'url' | 'accessKey' | 'secretKey'>): S3 =>
  new Session({ configDir: root }).s3Of({
    name: 'new',
    url,
    accessKey,
    secretKey,
    api: 's3v4',
    path: 'on',
    source: '',
  });

function run(
  fixture: Pick<Fixture, 'layout'>,
  more: {
    readonly isDryRun?: boolean;
    readonly keys?: Parameters<typeof contentKeys>[0];
    readonly rootCredential?: string;
    readonly target?: RemoteLocation;
    readonly onVersion?: () => void;
  } = {},
): ReturnType<typeof convertDrives> {
  const { isDryRun = false, target = location, onVersion = () => undefined } = more;
  const listener = convertListener(onVersion);
  return convertDrives({
    sources: fixture.layout,
    target,
    isDryRun,
    keysFor: contentKeys(more.keys ?? {}),
    rootCredential: more.rootCredential,
    log: silentLog,
    listener,
    signal: new AbortController().signal,
  });
}

/** Checks the server against the fixture's manifest. Versions are matched by their order. */
async function expectAll({ manifest }: Fixture, withOtherEtag: readonly string[] = []): Promise<number> {
  const { s3 } = location;
  let seen = 0;
  expect((await s3.listBuckets()).map(({ name }) => name)).toEqual(Object.keys(manifest.buckets).sort());
  for (const [bucket, { objects, versioning }] of Object.entries(manifest.buckets)) {
    expect(await s3.versioningOf(bucket)).toBe(versioning ?? '');
    for (const [key, all] of Object.entries(objects)) {
      const wanted = versioning === undefined ? all.slice(-1) : all;
      const there = (await s3.listVersions(bucket, { prefix: key })).entries
        .filter((entry) => entry.key === key)
        .reverse();
      expect(
        there.map(({ isDeleteMarker, sizeBytes }) => [isDeleteMarker, sizeBytes]),
        key,
      ).toEqual(wanted.map(({ deleteMarker = false, size }) => [deleteMarker, deleteMarker ? 0 : size]));
      for (const [index, version] of wanted.entries()) {
        seen++;
        if (version.deleteMarker === true) continue;
        const { versionId } = there[index]!;
        const got = await s3.get(bucket, key, { versionId });
        const hash = createHash('sha256');
        for await (const chunk of got.body) hash.update(chunk as Buffer);
        expect(hash.digest('hex'), key).toBe(version.sha256);
        if (withOtherEtag.includes(key)) expect(got.etag, key).toMatch(/^[0-9a-f]{32}$/);
        else expect(got.etag, key).toBe(version.etag);
        if (version.contentType !== undefined) expect(got.contentType).toBe(version.contentType);
        for (const [name, value] of Object.entries(version.metadata ?? {}))
          expect(got.headers[`x-amz-meta-${name}`]).toBe(value);
        if (version.tagging !== undefined)
          expect(await s3.tagsOf(bucket, key, versionId)).toEqual(
            Object.fromEntries(new URLSearchParams(version.tagging)),
          );
      }
    }
  }
  return seen;
}

for (const { name, unknownParts } of [
  // An FS drive of 2017 does not record part sizes, and those of these objects cannot be guessed.
  { name: '2017-fs', unknownParts: ['multi/three-parts'] },
  { name: '2020-xl4', unknownParts: [] },
  // Here the part sizes can be guessed.
  { name: 'life-fs', unknownParts: [] },
])
  describe(`the drives of ${name}`, ofFixture(name), () => {
    it('are copied to another S3 server with all bytes and, if the part sizes are known, the same ETags; a second run copies nothing, and the drives stay unchanged', async () => {
      const fixture = unpackFixture(name, root);
      const before = fixture.drives.map(snapshotOf);
      expect(await run(fixture, { isDryRun: true })).toMatchObject({ isExact: false, doneCount: 0 });
      expect(await location.s3.listBuckets()).toEqual([]);
      const report = await run(fixture);
      expect(report.failures).toEqual([]);
      expect(report).toMatchObject({
        doneCount: report.versionCount,
        foundCount: 0,
        differences: { time: report.versionCount },
      });
      expect(report.differences).toEqual({
        time: report.versionCount,
        ...(unknownParts.length > 0 && { etag: unknownParts.length }),
      });
      expect(await expectAll(fixture, unknownParts)).toBe(report.versionCount);
      const again = await run(fixture);
      expect(again).toMatchObject({ doneCount: report.versionCount, foundCount: report.versionCount, failures: [] });
      expect(await expectAll(fixture, unknownParts)).toBe(report.versionCount);
      fixture.drives.forEach((drive, i) => expect(snapshotOf(drive)).toEqual(before[i]));
    });
  });

it('versions and delete markers are copied in order, even if a run stopped between two versions', async () => {
  const fixture = unpackFixture('2021-xl4', root);
  const total = (await run(fixture, { isDryRun: true })).versionCount;
  for (const stopAt of sampled([3], [8])) {
    let count = 0;
    const onVersion = (): void => {
      if (++count >= stopAt) throw new Error('killed');
    };
    await expect(run(fixture, { onVersion })).rejects.toThrow('killed');
  }
  const report = await run(fixture);
  expect(report).toMatchObject({ failures: [], doneCount: total });
  expect(report.foundCount).toBeGreaterThan(0);
  expect(await expectAll(fixture)).toBeGreaterThan(20);
});

it('existing objects on the server are not overwritten, and everything else is copied', async () => {
  const fixture = unpackFixture('2017-fs', root);
  await location.s3.createBucket('lsdgys-photos');
  await location.s3.put('lsdgys-photos', 'docs.txt', Buffer.from('somebody else wrote this'));
  const report = await run(fixture);
  expect(report.failures).toMatchObject([
    { bucket: 'lsdgys-photos', key: 'docs.txt', reason: expect.stringContaining('not overwritten') as string },
  ]);
  expect(report.doneCount).toBe(report.versionCount - 1);
  const { body } = await location.s3.get('lsdgys-photos', 'docs.txt');
  expect(Buffer.concat((await body.toArray()) as Buffer[]).toString()).toBe('somebody else wrote this');
});

it.each([
  { source: 'enabled', present: 'Suspended', after: 'Suspended' },
  { source: 'enabled', present: 'Enabled', after: 'Enabled' },
  { source: 'suspended', present: undefined, after: 'Suspended' },
] as const)(
  'with versioning $source on the source and $present on the server, the bucket ends with versioning $after',
  async (row) => {
    const { s3 } = exactLocation;
    const excludedPrefixes = row.present === 'Enabled' ? ['cache/'] : [];
    await ensureBucket(s3, 'photos', false);
    if (row.present !== undefined) await s3.setVersioning('photos', row.present, { excludedPrefixes });
    const source = await openSource(unpackFixture('2021-xl4', root).layout, silentLog);
    try {
      const [first] = await source.store.listBuckets();
      const settings = { ...(await source.store.bucketSettings(first!.name)), documents: new Map() };
      const options = { keysFor: contentKeys({}), signal: new AbortController().signal };
      const target = await openServerTarget(source.store, exactLocation, options);
      const notes = await target.beginBucket('photos', { ...settings, versioning: row.source });
      expect(await s3.versioningOf('photos')).toBe('Enabled');
      await target.endBucket('photos');
      expect(await s3.versioningState('photos')).toMatchObject({ status: row.after, excludedPrefixes });
      const isDifferent = row.after.toLowerCase() !== row.source;
      expect(notes.map(({ document }) => document)).toEqual(isDifferent ? ['VersioningConfigXML'] : []);
    } finally {
      await source.close();
    }
  },
);

it('a file added to an FS drive manually gets the ETag of its content, and is reported', async () => {
  const fixture = unpackFixture('2017-fs', root); // has one more with another ETag
  writeFileSync(join(fixture.drives[0]!, 'kryvf-empty/by-hand.txt'), 'hello');
  expect(existsSync(join(fixture.drives[0]!, '.minio.sys/buckets/kryvf-empty/by-hand.txt'))).toBe(false);
  const report = await run(fixture);
  expect(report.differences).toEqual({ time: report.versionCount, etag: 2 });
  expect((await location.s3.head('kryvf-empty', 'by-hand.txt')).etag).toBe('5d41402abc4b2a76b9719d911017c592');
});

for (const name of ['2017-fs', '2021-xl4', 'life-xl4'])
  it(
    `the drives of ${name} are copied to mts with the IDs, times and ETags of all versions, and a second run copies nothing`,
    ofFixture(name),
    async () => {
      const fixture = unpackFixture(name, root);
      const report = await run(fixture, { target: exactLocation });
      expect(report).toMatchObject({
        isExact: true,
        failures: [],
        foundCount: 0,
        differences: {},
        doneCount: report.versionCount,
      });
      const source = await openSource(fixture.layout, silentLog);
      try {
        for (const { name: bucket } of await source.store.listBuckets()) {
          const { versions } = await source.store.listVersions(bucket, {
            prefix: '',
            delimiter: '',
            after: '',
            limit: 1000,
          });
          const there = (await exactLocation.s3.listVersions(bucket, {})).entries;
          expect(
            there.map(({ key, versionId, isDeleteMarker, etag, modifiedAt }) => [
              key,
              versionId ?? 'null',
              isDeleteMarker,
              isDeleteMarker ? '' : etag,
              modifiedAt.getTime(),
            ]),
          ).toEqual(
            versions.map((version) => [
              version.key,
              version.versionId,
              version.kind === 'delete-marker',
              version.kind === 'object' ? etagOf(version) : '',
              Number(version.modTimeNs / 1_000_000n),
            ]),
          );
        }
      } finally {
        await source.close();
      }
      const again = await run(fixture, { target: exactLocation });
      expect(again).toMatchObject({ foundCount: report.doneCount, doneCount: report.doneCount });
    },
  );

it.each(['2025-content', ...(IS_SOAK ? ['2025-sse'] : [])])(
  'objects of the fixture %s stay encrypted when copied, and are reported if the keys, a KMS or TLS are missing',
  async (name) => {
    const fixture = unpackFixture(name, root);
    const { env, customerKey, buckets } = fixture.manifest;
    const keys = {
      kms: env['MINIO_KMS_SECRET_KEY'],
      customer: customerKey === undefined ? [] : [`content/ssec=${customerKey}`],
    };
    const without = await run(fixture, { target: exactLocation });
    const sealed = Object.values(buckets)
      .flatMap(({ objects }) => Object.values(objects).flat())
      .filter(({ sse }) => sse !== undefined);
    expect(without.failures).toHaveLength(sealed.length);
    for (const { reason } of without.failures) expect(reason).toMatch(/MINIO_KMS_SECRET_KEY|customer-provided key/);
    const refused = await run(fixture, { target: exactLocation, keys });
    expect(refused).toMatchObject({ doneCount: without.doneCount, foundCount: without.doneCount });
    for (const { reason } of refused.failures) expect(reason).toMatch(/KMS|https:/);

    const target = { ...exactLocation, s3: await encryptingServer(fixture, join(root, 'encrypting')) };
    for (const foundCount of [0, without.versionCount])
      expect(await run(fixture, { target, keys })).toMatchObject({
        failures: [],
        doneCount: without.versionCount,
        foundCount,
      });
    for (const [bucket, { objects }] of Object.entries(buckets)) {
      for (const [key, versions] of Object.entries(objects)) {
        const { size, sha256, etag, sse } = versions.at(-1)!;
        const got = await target.s3.get(bucket, key, { headers: keyHeadersFor(fixture, sse) });
        const hash = createHash('sha256');
        for await (const chunk of got.body) hash.update(chunk as Buffer);
        expect([hash.digest('hex'), got.sizeBytes, sseOf(got)], key).toEqual([sha256, size, sse]);
        if (sse === undefined || sse === 'AES256') expect(got.etag, key).toBe(etag);
      }
    }
  },
);

it('convert copies non-ASCII metadata, and reports an object that fails without blocking the others', async () => {
  const drives = join(root, 'source');
  const source = await startServer({ drives: [drives] });
  const from = clientOf(source);
  await from.createBucket('songs');
  const artists = { a: '張學友', b: 'Björk', c: 'a=b; "c"' };
  for (const [key, artist] of Object.entries(artists))
    await from.put('songs', key, Buffer.from(key), { headers: { 'x-amz-meta-artist': artist } });
  await from.put('songs', 'odd', Buffer.from('odd'), { headers: { 'content-type': 'text/plain' } });
  await source.close();
  await exactLocation.s3.createBucket('songs');
  await exactLocation.s3.put('songs', 'odd', Buffer.from('something else'));
  const failures: string[] = [];
  const report = await convertDrives({
    sources: [drives],
    target: exactLocation,
    isDryRun: false,
    keysFor: contentKeys({}),
    rootCredential: undefined,
    log: silentLog,
    listener: {
      ...convertListener(),
      onFailure: ({ key }) => void failures.push(key),
    },
    signal: new AbortController().signal,
  });
  expect(failures).toEqual(['odd']);
  expect(report.doneCount).toBe(3);
  for (const [key, artist] of Object.entries(artists))
    expect((await exactLocation.s3.head('songs', key)).headers['x-amz-meta-artist']).toBe(artist);
});

it('a bucket setting that the server already has is reported and not overwritten', async () => {
  const setPolicy = async (s3: S3, bucket: string, prefix: string): Promise<void> => {
    const Resource = [`arn:aws:s3:::${bucket}/${prefix}*`];
    const Statement = [{ Effect: 'Allow', Principal: { AWS: ['*'] }, Action: ['s3:GetObject'], Resource }];
    const body = Buffer.from(JSON.stringify({ Version: '2012-10-17', Statement }));
    (await s3.request({ method: 'PUT', bucket, query: { policy: '' }, body })).body.resume();
  };
  const { s3 } = exactLocation;
  const policyOf = async (bucket: string): Promise<string> =>
    (await (await s3.request({ method: 'GET', bucket, query: { policy: '' } })).body.toArray()).join('');
  const drive = join(root, 'source');
  const source = await startServer({ drives: [drive] });
  for (const bucket of ['with-policy', 'without-policy']) {
    await clientOf(source).createBucket(bucket);
    await setPolicy(clientOf(source), bucket, 'old/');
    await s3.createBucket(bucket);
  }
  await source.close();
  await setPolicy(s3, 'with-policy', 'new/');
  for (let i = 0; i < 2; i++) {
    const { notes } = await run({ layout: [drive] }, { target: exactLocation });
    expect(notes).toMatchObject([{ bucket: 'with-policy', document: 'PolicyConfigJSON' }]);
    expect(await policyOf('with-policy')).toContain('/new/*');
    expect(await policyOf('without-policy')).toContain('/old/*');
  }
});
