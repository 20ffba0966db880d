import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import fc from 'fast-check';
import { setBurst, StorageError } from '../../../src/shared/base/index.js';
import { deleteObject } from '../../../src/engine/store/write/delete.js';
import { openObject, statObject } from '../../../src/engine/store/get.js';
import { importVersion } from '../../../src/engine/store/write/import-version.js';
import { putObject } from '../../../src/engine/store/write/put.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import {
  BUCKET,
  TestSet,
  body,
  content,
  finalizeWithMd5,
  leftovers,
  md5,
  readAll,
} from '../../support/drives/test-set.js';
import { scaled } from '../../support/soak.js';

describe.each([1, 4, 6])('objects on a set of %i drives', (driveCount) => {
  let testSet: TestSet;
  beforeAll(async () => {
    testSet = await TestSet.begin(driveCount);
  });
  afterEach(() => {
    for (const drive of testSet.faulty) drive.behave();
  });
  afterAll(async () => {
    await testSet[Symbol.asyncDispose]();
  });

  it.each([0, 1, 33, 4096, 131072, 131073, 400_000, 1048575, 1048576, 1048577, 3_500_001])(
    'are read back unchanged: %i bytes',
    async (size) => {
      const bytes = content(size, size);
      const info = await testSet.put(`size/${size}`, bytes, { metaUser: new Map([['X-Amz-Meta-A', 'b']]) });
      const stat = await statObject(testSet.context, BUCKET, `size/${size}`, {});
      const plain = (version: typeof stat): unknown => ({
        ...version,
        writtenBy: 0,
        metaSys: [...version.metaSys].map(([name, value]) => [name, Buffer.from(value).toString()]),
      });
      expect(plain(stat)).toEqual(plain(info));
      expect(stat).toMatchObject({ size, versionId: 'null', isLatest: true });
      expect(stat.metaUser.get('etag')).toBe(md5(bytes));
      expect(stat.metaUser.get('X-Amz-Meta-A')).toBe('b');
      expect((await testSet.get(`size/${size}`)).equals(bytes)).toBe(true);
      await testSet.idle();
      expect(leftovers(testSet)).toEqual([]);
    },
  );

  it.each([20_000, 131072, 3_500_001])(
    'are read back unchanged while the process allocates memory as in a burst of load: %i bytes',
    async (size) => {
      setBurst(true);
      onTestFinished(() => setBurst(false));
      const objects = Array.from({ length: 6 }, (_, index) => content(size, index));
      await Promise.all(
        objects.map(async (bytes, index) => {
          expect((await testSet.put(`burst/${index}`, bytes)).metaUser.get('etag')).toBe(md5(bytes));
          expect((await testSet.get(`burst/${index}`)).equals(bytes)).toBe(true);
        }),
      );
    },
  );

  it('whose parts are each smaller than an erasure block, as in compressed uploads, are read correctly in ranges', async () => {
    const bytes = content(9000, 11);
    const { versionId, erasure, dataDir } = await testSet.put('parts/model', content(500_000, 12));
    const parts = [
      [1, 3000],
      [2, 5500],
      [7, 500],
    ].map(([number, size]) => ({ number: number!, size: size!, actualSize: size! }));
    await importVersion(testSet.context, {
      bucket: BUCKET,
      key: 'parts/small',
      version: {
        kind: 'object',
        versionId,
        modTimeNs: 1n,
        size: bytes.length,
        dataDir,
        erasure,
        parts,
        metaUser: new Map([['etag', `${md5(bytes)}-3`]]),
        metaSys: new Map(),
      },
      read: ({ start, length }) => body(bytes.subarray(start, start + length)).stream,
    });
    for (const [start, length] of [
      [0, 9000],
      [3000, 6000],
      [8500, 500],
      [2999, 2],
      [8400, 200],
      [10, 20],
    ] as const) {
      expect(
        (await testSet.get('parts/small', { range: { start, length } })).equals(bytes.subarray(start, start + length)),
        `${start}+${length}`,
      ).toBe(true);
    }
  });

  it('are read in ranges', async () => {
    const small = content(5000, 3);
    const large = content(2_600_003, 4);
    await testSet.put('range/small', small);
    await testSet.put('range/large', large);
    const range = fc.tuple(
      fc.double({ min: 0, max: 1, noNaN: true }),
      fc.double({ min: 0, max: 1, noNaN: true }),
      fc.boolean(),
    );
    await fc.assert(
      fc.asyncProperty(range, async ([a, b, isSmall]) => {
        const bytes = isSmall ? small : large;
        const start = Math.floor(a * bytes.length);
        const length = Math.floor(b * (bytes.length - start));
        const got = await testSet.get(isSmall ? 'range/small' : 'range/large', { range: { start, length } });
        expect(got.equals(bytes.subarray(start, start + length))).toBe(true);
      }),
      { numRuns: scaled(10, 25) },
    );
    await expect(testSet.get('range/large', { range: { start: 2_600_000, length: 4 } })).rejects.toMatchObject({
      code: 'range-invalid',
    });
    await expect(testSet.get('range/small', { range: { start: 4999, length: 2 } })).rejects.toMatchObject({
      code: 'range-invalid',
    });
  });

  it('of unknown length are accepted, and are never inline', async () => {
    for (const size of [0, 10, 1048576, 1_500_000]) {
      const bytes = content(size, 5);
      const info = await putObject(testSet.context, BUCKET, `unknown/${size}`, body(bytes, { declared: 'unknown' }), {
        versioning: 'unversioned',
        metaUser: new Map(),
        finalize: finalizeWithMd5,
      });
      expect(info.size).toBe(size);
      expect(info.metaSys.has('x-minio-internal-inline-data')).toBe(size === 0);
      expect((await testSet.get(`unknown/${size}`)).equals(bytes)).toBe(true);
    }
  });

  it('are replaced by an overwrite without versioning, and are kept as older versions with versioning', async () => {
    const [first, second, third] = [content(100, 1), content(700_000, 2), content(50, 3)];
    await testSet.put('v', first);
    await testSet.put('v', second);
    expect((await testSet.get('v')).equals(second)).toBe(true);
    const versioned = await testSet.put('v', third, { versioning: 'enabled' });
    expect((await testSet.get('v')).equals(third)).toBe(true);
    expect((await testSet.get('v', { versionId: 'null' })).equals(second)).toBe(true);
    await testSet.put('v', first, { versioning: 'suspended' });
    expect((await testSet.get('v')).equals(first)).toBe(true);
    expect((await testSet.get('v', { versionId: versioned.versionId })).equals(third)).toBe(true);
    expect((await statObject(testSet.context, BUCKET, 'v', { versionId: versioned.versionId })).isLatest).toBe(false);
    await expect(testSet.get('v', { versionId: '11111111-2222-4333-8444-555555555555' })).rejects.toMatchObject({
      code: 'version-not-found',
    });
  });

  it('become the latest version even with less parity than the previous one', async () => {
    const thin = { versioning: 'enabled', storageClass: 'REDUCED_REDUNDANCY' } as const;
    await testSet.put('thin', content(40, 1));
    const { versionId } = await testSet.put('thin', content(300_000, 2), thin);
    expect((await testSet.get('thin')).equals(content(300_000, 2))).toBe(true);
    expect(await statObject(testSet.context, BUCKET, 'thin', {})).toMatchObject({ versionId, isLatest: true });
    await testSet.put('thin', content(50, 3), thin);
    expect((await testSet.get('thin')).equals(content(50, 3))).toBe(true);
  });

  it('that do not exist are deleted with one call to each drive', async () => {
    const calls = (): number[] =>
      testSet.drives.map((drive) => Object.values(drive.calls.total).reduce((sum, { count }) => sum + count, 0));
    await testSet.idle();
    const before = calls();
    await deleteObject(testSet.context, BUCKET, 'never/was', { versioning: 'unversioned' });
    await testSet.idle();
    expect(calls()).toEqual(before.map((count) => count + 1));
  });

  it("are deleted according to the bucket's versioning", async () => {
    const remove = (versioning: 'unversioned' | 'enabled' | 'suspended', versionId?: string) =>
      deleteObject(testSet.context, BUCKET, 'del', { versioning, ...(versionId !== undefined && { versionId }) });
    expect(await remove('unversioned')).toEqual({ isDeleteMarker: false, wasMissing: true });
    await testSet.put('del', content(10));
    expect(await remove('unversioned')).toEqual({ isDeleteMarker: false });
    await expect(testSet.get('del')).rejects.toMatchObject({ code: 'object-not-found' });

    const { versionId } = await testSet.put('del', content(300_000), { versioning: 'enabled' });
    const marker = await remove('enabled');
    expect(marker).toMatchObject({ isDeleteMarker: true });
    await expect(testSet.get('del')).rejects.toMatchObject({ code: 'delete-marker', versionId: marker.versionId });
    expect((await testSet.get('del', { versionId })).length).toBe(300_000);
    await expect(statObject(testSet.context, BUCKET, 'del', { versionId: marker.versionId! })).rejects.toMatchObject({
      code: 'delete-marker',
    });

    expect(await remove('suspended')).toEqual(marker);
    expect(await remove('enabled', marker.versionId)).toEqual({ isDeleteMarker: true, versionId: marker.versionId });
    expect((await testSet.get('del')).length).toBe(300_000);
    expect(await remove('enabled', versionId)).toEqual({ isDeleteMarker: false, versionId });
    expect(await remove('enabled', versionId)).toEqual({ isDeleteMarker: false, versionId, wasMissing: true });
    await expect(testSet.get('del')).rejects.toMatchObject({ code: 'object-not-found' });
    await testSet.idle();
    for (const path of testSet.paths) expect(readdirSync(join(path, BUCKET))).not.toContain('del');
    expect(leftovers(testSet)).toEqual([]);
  });

  it('get new metadata without their data being touched', async () => {
    for (const size of [500, 600_000]) {
      const bytes = content(size, 9);
      const before = await testSet.put('tags', bytes);
      const info = await updateMetadata(testSet.context, BUCKET, 'tags', {}, ({ metaUser, metaSys }) => ({
        metaUser: new Map([...metaUser, ['X-Amz-Tagging', 'a=b']]),
        metaSys,
      }));
      expect(info.modTimeNs).toBe(before.modTimeNs);
      expect((await statObject(testSet.context, BUCKET, 'tags', {})).metaUser.get('X-Amz-Tagging')).toBe('a=b');
      expect((await testSet.get('tags')).equals(bytes)).toBe(true);
    }
    await testSet.idle();
    expect(leftovers(testSet)).toEqual([]);
  });

  it('are refused if the precondition fails, and nothing changes', async () => {
    const refuse = (): never => {
      throw new StorageError('precondition-failed', 'no');
    };
    await testSet.put('pre', content(10, 1));
    for (const size of [10, 600_000]) {
      await expect(testSet.put('pre', content(size, 2), { precondition: refuse })).rejects.toMatchObject({
        code: 'precondition-failed',
      });
    }
    let seen: unknown = 'nothing';
    await testSet.put('pre', content(10, 3), {
      precondition: (current) => void (seen = current?.metaUser.get('etag')),
    });
    expect(seen).toBe(md5(content(10, 1)));
    await testSet.put('pre-new', content(10), { precondition: (current) => void (seen = current) });
    expect(seen).toBeUndefined();
    await testSet.idle();
    expect(leftovers(testSet)).toEqual([]);
  });

  it('leave nothing behind when the body fails', async () => {
    const broken = async function* (): AsyncGenerator<Uint8Array, void> {
      await Promise.resolve();
      yield content(1_200_000);
      throw new Error('socket hang up');
    };
    const options = {
      versioning: 'unversioned',
      metaUser: new Map<string, string>(),
      finalize: finalizeWithMd5,
    } as const;
    const put = (sent: Parameters<typeof putObject>[3], more = {}) =>
      putObject(testSet.context, BUCKET, 'broken', sent, { ...options, ...more });
    for (const size of [1000, 2_000_000]) {
      await expect(put(body(content(size), { declared: size + 1 }))).rejects.toMatchObject({ code: 'size-mismatch' });
      await expect(put(body(content(size), { declared: size - 1 }))).rejects.toMatchObject({ code: 'size-mismatch' });
      const finalize = (): never => {
        throw new StorageError('checksum-mismatch', 'no');
      };
      await expect(put(body(content(size)), { finalize })).rejects.toMatchObject({ code: 'checksum-mismatch' });
      const gone = AbortSignal.abort();
      await expect(put(body(content(size)), { signal: gone })).rejects.toMatchObject({ code: 'aborted' });
    }
    await expect(put({ size: 2_000_000, stream: broken(), digests: ['md5'] })).rejects.toThrow('socket hang up');
    await expect(testSet.get('broken')).rejects.toMatchObject({ code: 'object-not-found' });
    await testSet.idle();
    expect(leftovers(testSet)).toEqual([]);
  });

  it('are read to their end when they are overwritten or removed meanwhile', async () => {
    const old = content(5_000_000, 1);
    await testSet.put('pinned', old);
    const opened = await openObject(testSet.context, BUCKET, 'pinned', {});
    const chunks: Buffer[] = [];
    let isFirst = true;
    for await (const chunk of opened.read()) {
      chunks.push(Buffer.from(chunk));
      if (!isFirst) continue;
      isFirst = false;
      await testSet.put('pinned', content(10));
      await deleteObject(testSet.context, BUCKET, 'pinned', { versioning: 'unversioned' });
    }
    expect(Buffer.concat(chunks).equals(old)).toBe(true);
    await expect(testSet.get('pinned')).rejects.toMatchObject({ code: 'object-not-found' });
  });

  it.each(['', 'a//b', '/a', '../a', 'a/./b', 'a\0b', '\ud800'])(
    'are refused if their key is empty, has an empty, "." or ".." element, a NUL or invalid Unicode: %j',
    async (key) => {
      await expect(testSet.put(key, content(1))).rejects.toMatchObject({ code: 'object-name-invalid' });
    },
  );

  it('may have any name that a drive can store, and no other', async () => {
    await expect(testSet.put('x'.repeat(1025), content(1))).rejects.toMatchObject({ code: 'object-name-too-long' });
    await expect(testSet.put('x'.repeat(256), content(1))).rejects.toMatchObject({ code: 'object-name-too-long' });
    for (const key of ['dir/', 'dir', 'dir/file', 'ünï/文件 %+&"<>', `${'y'.repeat(255)}/${'z'.repeat(255)}`]) {
      await testSet.put(key, content(7, key.length));
      expect((await testSet.get(key)).equals(content(7, key.length))).toBe(true);
    }
    await expect(readAll(testSet.context, 'no-such-bucket', 'k')).rejects.toMatchObject({ code: 'bucket-not-found' });
    await expect(
      putObject(testSet.context, 'no-such-bucket', 'k', body(content(9)), {
        versioning: 'unversioned',
        metaUser: new Map(),
        finalize: finalizeWithMd5,
      }),
    ).rejects.toMatchObject({
      code: 'bucket-not-found',
    });
  });
});
