/**
 * The tests that every ObjectStore must pass, as the comments in src/engine/store/types.ts specify. `describeReads`
 * applies to all stores, including read-only ones. `describeStore` applies to those that accept writes.
 */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { StorageError } from '../../../src/shared/base/index.js';
import { NEW_VERSIONING_DOCUMENTS, versioningDocument } from '../../../src/shared/bucket/index.js';
import type { Body, ListOptions, ObjectInfo, ObjectStore, PutOptions } from '../../../src/engine/store/index.js';
import { body, content, finalizeWithMd5, md5 } from '../drives/test-set.js';

interface StoreUnderTest {
  readonly store: ObjectStore;
  close(): Promise<void>;
}

const BUCKET = 'photos';
const ABSENT_VERSION = '11111111-2222-4333-8444-555555555555';
const NO_UPLOAD = '00000000-1111-4222-8333-444444444444';
const PART = 5 * 1024 * 1024;

/** What the store that `describeReads` is given holds in its only bucket, `photos`. */
export const OBJECTS: Readonly<Record<string, Buffer>> = {
  'a.txt': content(10),
  'albums/one/1.jpg': content(300_000, 2),
  'albums/one/2.jpg': content(5, 3),
  'albums/two.jpg': content(2_500_000, 4),
  empty: Buffer.alloc(0),
  'z/last': content(200_001, 5),
};

const page = (changes: Partial<ListOptions> = {}): ListOptions => ({
  prefix: '',
  delimiter: '',
  after: '',
  limit: 1000,
  ...changes,
});

const refusal = (work: Promise<unknown>, code: StorageError['code']): Promise<void> =>
  expect(work).rejects.toMatchObject({ name: 'StorageError', code });

async function bytesOf(
  store: ObjectStore,
  key: string,
  options: { readonly versionId?: string; readonly range?: { readonly start: number; readonly length: number } } = {},
): Promise<Buffer> {
  const { range, ...which } = options;
  const pieces: Buffer[] = [];
  // Each buffer is valid until the next one is asked for.
  for await (const piece of (await store.open(BUCKET, key, which)).read(range)) pieces.push(Buffer.from(piece));
  return Buffer.concat(pieces);
}

export function describeReads(name: string, make: () => Promise<StoreUnderTest>): void {
  describe(`${name} with existing objects`, () => {
    let under: StoreUnderTest;
    let store: ObjectStore;
    beforeAll(async () => {
      under = await make();
      store = under.store;
    });
    afterAll(() => under.close());

    it('finds its buckets, and reports any other as missing', async () => {
      expect((await store.listBuckets()).map((bucket) => bucket.name)).toEqual([BUCKET]);
      expect(await store.bucketNames()).toEqual([BUCKET]);
      expect(await store.bucketSettings(BUCKET)).toMatchObject({ versioning: 'unversioned', objectLockEnabled: false });
      const questions = [
        store.bucketSettings('nowhere'),
        store.stat('nowhere', 'a.txt', {}),
        store.open('nowhere', 'a.txt', {}),
      ];
      await Promise.all(questions.map((question) => refusal(question, 'bucket-not-found')));
    });

    it('distinguishes a missing object from a missing version', async () => {
      for (const ask of [store.stat.bind(store), store.open.bind(store)]) {
        await refusal(ask(BUCKET, 'nothing', {}), 'object-not-found');
        await refusal(ask(BUCKET, 'albums', {}), 'object-not-found');
        await refusal(ask(BUCKET, 'a.txt', { versionId: ABSENT_VERSION }), 'version-not-found');
      }
    });

    it('returns each object completely, by version ID and by range', async () => {
      for (const [key, bytes] of Object.entries(OBJECTS)) {
        expect(await store.stat(BUCKET, key, {})).toMatchObject({
          kind: 'object',
          key,
          size: bytes.length,
          isLatest: true,
        });
        expect((await bytesOf(store, key)).equals(bytes), key).toBe(true);
        expect((await bytesOf(store, key, { versionId: 'null' })).equals(bytes), key).toBe(true);
      }
      const [key, bytes] = ['albums/two.jpg', OBJECTS['albums/two.jpg']!];
      for (const [start, length] of [
        [0, 1],
        [1_048_570, 20],
        [2_499_999, 1],
        [70_000, 2_000_000],
      ] as const)
        expect(
          (await bytesOf(store, key, { range: { start, length } })).equals(bytes.subarray(start, start + length)),
        ).toBe(true);
    });

    it('lets a reader stop early, or never begin', async () => {
      const stopped = await store.open(BUCKET, 'albums/two.jpg', {});
      for await (const piece of stopped.read()) {
        expect(piece.length).toBeGreaterThan(0);
        break;
      }
      stopped.close();
      (await store.open(BUCKET, 'albums/two.jpg', {})).close();
    });

    it('lists keys in order: by prefix, after a key, with a delimiter, in pages of any size', async () => {
      const keys = Object.keys(OBJECTS);
      const keysOf = async (changes: Partial<ListOptions>): Promise<string[]> =>
        (await store.list(BUCKET, page(changes))).objects.map(({ key }) => key);
      expect(await keysOf({})).toEqual(keys);
      expect(await keysOf({ prefix: 'albums/o' })).toEqual(['albums/one/1.jpg', 'albums/one/2.jpg']);
      expect(await keysOf({ after: 'albums/one/1.jpg' })).toEqual(keys.slice(2));
      const rolledUp = await store.list(BUCKET, page({ delimiter: '/' }));
      expect([rolledUp.objects.map(({ key }) => key), rolledUp.prefixes]).toEqual([
        ['a.txt', 'empty'],
        ['albums/', 'z/'],
      ]);
      for (const delimiter of ['', '/']) {
        const seen: string[] = [];
        for (let after: string | undefined = ''; after !== undefined;) {
          const { objects, prefixes, isTruncated, next } = await store.list(
            BUCKET,
            page({ delimiter, after, limit: 1 }),
          );
          expect(objects.length + prefixes.length).toBe(1);
          seen.push(...objects.map(({ key }) => key), ...prefixes);
          after = isTruncated ? next! : undefined;
        }
        expect(seen).toEqual(delimiter === '' ? keys : ['a.txt', 'albums/', 'empty', 'z/']);
      }
    });

    it('lists the null version of each key that has no other versions', async () => {
      const { versions } = await store.listVersions(BUCKET, page());
      expect(versions.map(({ key, versionId, isLatest }) => [key, versionId, isLatest])).toEqual(
        Object.keys(OBJECTS).map((key) => [key, 'null', true]),
      );
      const next = await store.listVersions(BUCKET, page({ after: 'albums/two.jpg' }));
      expect(next.versions.map(({ key }) => key)).toEqual(['empty', 'z/last']);
    });

    it('reports an unknown upload as missing', async () => {
      expect((await store.listUploads(BUCKET, page())).uploads).toEqual([]);
      await refusal(store.uploadInfo(BUCKET, 'a.txt', NO_UPLOAD), 'upload-not-found');
      await refusal(store.listParts(BUCKET, 'a.txt', NO_UPLOAD), 'upload-not-found');
      await refusal(store.completedUpload(BUCKET, 'a.txt', NO_UPLOAD), 'upload-not-found');
    });
  });
}

export function describeStore(name: string, make: () => Promise<StoreUnderTest>): void {
  describeReads(name, async () => {
    const under = await make();
    await under.store.makeBucket(BUCKET, {});
    for (const [key, bytes] of Object.entries(OBJECTS).reverse()) await putInto(under.store, key, bytes);
    return under;
  });

  describe(`${name} with writes`, () => {
    let under: StoreUnderTest;
    let store: ObjectStore;
    beforeAll(async () => {
      under = await make();
      store = under.store;
    });
    afterAll(() => under.close());
    beforeEach(async () => {
      for (const bucket of await store.listBuckets()) await store.deleteBucket(bucket.name, { force: true });
      await store.makeBucket(BUCKET, {});
    });

    const put = (key: string, bytes: Buffer, more: Partial<PutOptions> = {}): Promise<ObjectInfo> =>
      putInto(store, key, bytes, more);
    const versionsOf = async (key: string): Promise<string[]> =>
      (await store.listVersions(BUCKET, page({ prefix: key }))).versions.map(({ versionId }) => versionId);

    const setVersioning = (to: 'enabled' | 'suspended'): Promise<void> =>
      store.updateBucket(BUCKET, new Map([['VersioningConfigXML', Buffer.from(NEW_VERSIONING_DOCUMENTS[to])]]));

    describe('buckets', () => {
      it('are created once, with a valid name, and removed when empty or by force', async () => {
        await refusal(store.makeBucket(BUCKET, {}), 'bucket-exists');
        await refusal(store.makeBucket('No', {}), 'bucket-name-invalid');
        await put('key', content(5));
        await refusal(store.deleteBucket(BUCKET, { force: false }), 'bucket-not-empty');
        await store.deleteBucket(BUCKET, { force: true });
        await refusal(store.deleteBucket(BUCKET, { force: false }), 'bucket-not-found');
      });

      it('store their configuration, such as a bucket policy, until it is replaced or cleared', async () => {
        const document = async (): Promise<string> =>
          Buffer.from((await store.bucketSettings(BUCKET)).documents.get('PolicyConfigJSON') ?? []).toString();
        for (const text of ['{"a":1}', '{"b":2}', '']) {
          await store.updateBucket(BUCKET, new Map([['PolicyConfigJSON', Buffer.from(text)]]));
          expect(await document()).toBe(text);
        }
        await store.makeBucket('versioned', { versioning: 'enabled' });
        expect((await store.bucketSettings('versioned')).versioning).toBe('enabled');
      });
    });

    describe('a PUT', () => {
      it('calls its finalize callback after the last byte, and stores the metadata that the callback adds', async () => {
        const bytes = content(200_000);
        const info = await put('key', bytes, {
          metaUser: new Map([['x-amz-meta-a', '1']]),
          finalize: (digests, size) => ({
            etag: Buffer.from(digests.get('md5')!).toString('hex'),
            metaUser: new Map([['x-amz-meta-size', String(size)]]),
            metaSys: new Map([['x-minio-internal-crc', Buffer.from('kept')]]),
          }),
        });
        expect(info.metaUser.get('etag')).toBe(md5(bytes));
        const found = await store.stat(BUCKET, 'key', {});
        expect([found.metaUser.get('x-amz-meta-a'), found.metaUser.get('x-amz-meta-size')]).toEqual(['1', '200000']);
        expect(Buffer.from(found.metaSys.get('x-minio-internal-crc')!).toString()).toBe('kept');
      });

      it('changes nothing if its declared size is wrong, or its finalize or precondition callback throws', async () => {
        const old = content(100, 9);
        await put('key', old);
        const refused = new StorageError('precondition-failed', 'no');
        const refuse = (): never => {
          throw refused;
        };
        for (const declared of [199_999, 200_001])
          await refusal(
            putInto(store, 'key', Buffer.alloc(0), {}, body(content(200_000), { declared })),
            'size-mismatch',
          );
        for (const more of [{ finalize: refuse }, { precondition: refuse }])
          await expect(putInto(store, 'key', content(200_000), more)).rejects.toBe(refused);
        expect((await bytesOf(store, 'key')).equals(old)).toBe(true);
      });

      it('passes the current object to its precondition callback, or undefined if the key is new or has a delete marker', async () => {
        const seen: (number | undefined)[] = [];
        const precondition = (current: ObjectInfo | undefined): void => void seen.push(current?.size);
        await put('key', content(5), { precondition });
        await put('key', content(6), { precondition });
        await setVersioning('enabled');
        await store.delete(BUCKET, 'key', {});
        await put('key', content(7), { precondition });
        expect(seen).toEqual([undefined, 5, undefined]);
      });
    });

    describe('versions', () => {
      it('are kept, newest first; a delete marker hides them until it is removed', async () => {
        await setVersioning('enabled');
        const one = await put('key', content(1));
        const two = await put('key', content(2));
        const marker = await store.delete(BUCKET, 'key', {});
        expect(marker.isDeleteMarker).toBe(true);
        await expect(store.stat(BUCKET, 'key', {})).rejects.toMatchObject({
          code: 'delete-marker',
          versionId: marker.versionId,
        });
        expect((await store.list(BUCKET, page())).objects).toEqual([]);
        expect(await versionsOf('key')).toEqual([marker.versionId, two.versionId, one.versionId]);
        expect((await bytesOf(store, 'key', { versionId: one.versionId })).length).toBe(1);
        expect(await store.delete(BUCKET, 'key', {})).toEqual(marker);
        expect(await versionsOf('key')).toHaveLength(3);
        expect(await store.delete(BUCKET, 'key', { versionId: marker.versionId! })).toEqual(marker);
        expect((await store.stat(BUCKET, 'key', {})).versionId).toBe(two.versionId);
      });

      it('include only one null version while versioning is suspended', async () => {
        await setVersioning('enabled');
        const kept = await put('key', content(1));
        await setVersioning('suspended');
        await put('key', content(2));
        await put('key', content(3));
        expect(await versionsOf('key')).toEqual(['null', kept.versionId]);
        expect(await store.delete(BUCKET, 'key', {})).toMatchObject({
          isDeleteMarker: true,
          versionId: 'null',
        });
        expect(await versionsOf('key')).toEqual(['null', kept.versionId]);
      });

      it('are not created for keys that are excluded from versioning', async () => {
        const rule = versioningDocument({ status: 'Enabled', excludedPrefixes: ['tmp/'], excludesFolders: false });
        await store.updateBucket(BUCKET, new Map([['VersioningConfigXML', Buffer.from(rule)]]));
        for (const key of ['tmp/key', 'folder/']) {
          expect((await put(key, content(0))).versionId).toBe('null');
          expect(await store.delete(BUCKET, key, {})).toEqual({ isDeleteMarker: false });
          expect(await versionsOf(key)).toEqual([]);
        }
        expect((await put('key', content(1))).versionId).not.toBe('null');
      });

      it('written before their key was excluded from versioning are kept behind a delete marker when the key is deleted', async () => {
        await setVersioning('enabled');
        const { versionId } = await put('tmp/key', content(1));
        const rule = versioningDocument({ status: 'Enabled', excludedPrefixes: ['tmp/'], excludesFolders: false });
        await store.updateBucket(BUCKET, new Map([['VersioningConfigXML', Buffer.from(rule)]]));
        await put('tmp/key', content(2));
        expect(await store.delete(BUCKET, 'tmp/key', {})).toEqual({ isDeleteMarker: true, versionId: 'null' });
        expect(await versionsOf('tmp/key')).toEqual(['null', versionId]);
      });

      it('that are imported keep their IDs, times and order', async () => {
        await setVersioning('enabled');
        const own = await put('key', content(1));
        const origin = { versionId: ABSENT_VERSION, modTimeNs: own.modTimeNs - 5_000_000_000n };
        expect(await put('key', content(2), { origin })).toMatchObject(origin);
        const marker = { versionId: NO_UPLOAD, modTimeNs: own.modTimeNs - 9_000_000_000n };
        expect(await store.delete(BUCKET, 'key', { marker })).toEqual({
          isDeleteMarker: true,
          versionId: NO_UPLOAD,
        });
        expect(await versionsOf('key')).toEqual([own.versionId, ABSENT_VERSION, NO_UPLOAD]);
        expect((await store.stat(BUCKET, 'key', {})).size).toBe(1);
      });

      it('are listed in pages that may end between two versions of one key', async () => {
        await setVersioning('enabled');
        for (const key of ['a', 'b']) for (const size of [1, 2, 3]) await put(key, content(size));
        const all = (await store.listVersions(BUCKET, page())).versions.map(({ versionId }) => versionId);
        expect(all).toHaveLength(6);
        const seen: string[] = [];
        for (let from: { after: string; afterVersionId?: string } | undefined = { after: '' }; from !== undefined;) {
          const found = await store.listVersions(BUCKET, { ...page({ limit: 2 }), ...from });
          seen.push(...found.versions.map(({ versionId }) => versionId));
          from = found.isTruncated ? { after: found.nextKey!, afterVersionId: found.nextVersionId! } : undefined;
        }
        expect(seen).toEqual(all);
      });
    });

    it('metadata can be replaced without the data', async () => {
      const { modTimeNs } = await put('key', content(300_000), { metaUser: new Map([['x-amz-meta-a', '1']]) });
      await store.updateMetadata(BUCKET, 'key', {}, ({ metaUser, metaSys }) => ({
        metaUser: new Map([...metaUser, ['x-amz-meta-a', '2']]),
        metaSys,
      }));
      expect(await store.stat(BUCKET, 'key', {})).toMatchObject({ modTimeNs, size: 300_000 });
      expect((await store.stat(BUCKET, 'key', {})).metaUser.get('x-amz-meta-a')).toBe('2');
      expect((await bytesOf(store, 'key')).equals(content(300_000))).toBe(true);
      await refusal(
        store.updateMetadata(BUCKET, 'nothing', {}, (current) => current),
        'object-not-found',
      );
    });

    it('deleting a missing object succeeds', async () => {
      const missing = { isDeleteMarker: false, wasMissing: true };
      expect(await store.delete(BUCKET, 'nothing', {})).toEqual(missing);
      expect(await store.delete(BUCKET, 'nothing', { versionId: ABSENT_VERSION })).toEqual({
        ...missing,
        versionId: ABSENT_VERSION,
      });
      for (const versioning of ['enabled', 'suspended'] as const) {
        await setVersioning(versioning);
        expect(await store.delete(BUCKET, 'nothing', {})).toEqual(missing);
        expect(await versionsOf('nothing')).toEqual([]);
      }
      await refusal(store.delete('nowhere', 'key', {}), 'bucket-not-found');
    });

    describe('an upload', () => {
      const begin = (key: string) => store.createUpload(BUCKET, key, { metaUser: new Map([['x-amz-meta-a', '1']]) });
      const send = (key: string, uploadId: string, number: number, bytes: Buffer) =>
        store.putPart(BUCKET, key, uploadId, number, body(bytes), { finalize: finalizeWithMd5 });
      const finalize = (): { readonly etag: string } => ({ etag: 'd41d8cd98f00b204e9800998ecf8427e-2' });

      it('becomes an object of the chosen parts, in order, and then no longer exists', async () => {
        const { uploadId } = await begin('key');
        expect((await store.listUploads(BUCKET, page())).uploads.map((upload) => upload.uploadId)).toEqual([uploadId]);
        const last = await send('key', uploadId, 7, content(9, 7));
        await send('key', uploadId, 3, content(5));
        const first = await send('key', uploadId, 2, content(PART, 2));
        expect((await store.listParts(BUCKET, 'key', uploadId)).parts.map(({ number }) => number)).toEqual([2, 3, 7]);
        await refusal(store.stat(BUCKET, 'key', {}), 'object-not-found');
        const info = await store.completeUpload(
          BUCKET,
          'key',
          uploadId,
          [first, last].map(({ number, etag }) => ({ number, etag })),
          { finalize },
        );
        expect(info.metaUser.get('x-amz-meta-a')).toBe('1');
        expect((await bytesOf(store, 'key')).equals(Buffer.concat([content(PART, 2), content(9, 7)]))).toBe(true);
        expect((await store.completedUpload(BUCKET, 'key', uploadId)).versionId).toBe(info.versionId);
        expect((await store.listUploads(BUCKET, page())).uploads).toEqual([]);
        await refusal(store.uploadInfo(BUCKET, 'key', uploadId), 'upload-not-found');
      });

      it('is refused with parts that are too small, missing or have another ETag, and stays open', async () => {
        const { uploadId } = await begin('key');
        const parts = [await send('key', uploadId, 1, content(5)), await send('key', uploadId, 2, content(6))];
        const complete = (chosen: readonly { readonly number: number; readonly etag: string }[]): Promise<ObjectInfo> =>
          store.completeUpload(BUCKET, 'key', uploadId, chosen, { finalize });
        await refusal(complete(parts.map(({ number, etag }) => ({ number, etag }))), 'part-too-small');
        await refusal(complete([{ number: 1, etag: md5(content(6)) }]), 'part-invalid');
        await refusal(complete([{ number: 4, etag: parts[0]!.etag }]), 'part-invalid');
        expect((await store.listParts(BUCKET, 'key', uploadId)).parts).toHaveLength(2);
      });

      it('is removed with its parts when aborted', async () => {
        const { uploadId } = await begin('key');
        await send('key', uploadId, 1, content(5));
        await refusal(store.abortUpload(BUCKET, 'another', uploadId), 'upload-not-found');
        await store.abortUpload(BUCKET, 'key', uploadId);
        await refusal(store.abortUpload(BUCKET, 'key', uploadId), 'upload-not-found');
        await refusal(send('key', uploadId, 2, content(5)), 'upload-not-found');
      });
    });
  });
}

function putInto(
  store: ObjectStore,
  key: string,
  bytes: Buffer,
  more: Partial<PutOptions> = {},
  sent: Body = body(bytes),
): Promise<ObjectInfo> {
  return store.put(BUCKET, key, sent, { metaUser: new Map(), finalize: finalizeWithMd5, ...more });
}
