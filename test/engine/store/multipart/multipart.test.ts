import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { settingsOf } from '../../../../src/shared/bucket/index.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { statObject } from '../../../../src/engine/store/get.js';
import { partsAfter } from '../../../../src/engine/store/multipart/resume.js';
import { selectParts, completeUpload } from '../../../../src/engine/store/multipart/complete.js';
import { abortUpload } from '../../../../src/engine/store/multipart/abort.js';
import { expireUploads, listUploads } from '../../../../src/engine/store/multipart/list-uploads.js';
import { agreeOnPart, readParts, type AgreedPart } from '../../../../src/engine/store/multipart/part-metas.js';
import { putPart } from '../../../../src/engine/store/multipart/put-part.js';
import { createUpload } from '../../../../src/engine/store/multipart/create.js';
import { completedUpload, findUpload } from '../../../../src/engine/store/multipart/upload.js';
import type { PartInfo, UploadInfo } from '../../../../src/engine/store/types.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5, leftovers, md5 } from '../../../support/drives/test-set.js';

const FULL = 5 * 1024 * 1024;
let testSet: TestSet;
beforeAll(async () => {
  testSet = await TestSet.begin(4);
});
afterEach(async () => {
  for (const drive of testSet.faulty) drive.behave();
  await testSet.idle();
});
afterAll(async () => {
  await testSet[Symbol.asyncDispose]();
});

const begin = (key: string, metaUser: readonly [string, string][] = []): Promise<UploadInfo> =>
  createUpload(testSet.context, BUCKET, key, { versioning: 'unversioned', metaUser: new Map(metaUser) });
const UNVERSIONED = (): Promise<'unversioned'> => Promise.resolve('unversioned');
const send = (upload: UploadInfo, number: number, bytes: Uint8Array): Promise<PartInfo> =>
  putPart(testSet.context, BUCKET, upload.key, upload.uploadId, number, body(bytes), {
    finalize: finalizeWithMd5,
    versioning: UNVERSIONED,
  });
const complete = (upload: UploadInfo, parts: readonly { number: number; etag: string }[]) =>
  completeUpload(testSet.context, BUCKET, upload.key, upload.uploadId, parts, {
    versioning: UNVERSIONED,
    finalize: (chosen) => ({
      etag: `${createHash('md5')
        .update(Buffer.concat(chosen.map(({ etag }) => Buffer.from(etag, 'hex'))))
        .digest('hex')}-${chosen.length}`,
    }),
  });
/** Uploads and parts of uploads on all drives. */
const uploadFolders = (): string[] =>
  testSet.paths.flatMap((path) => {
    try {
      return readdirSync(join(path, '.minio.sys/multipart'));
    } catch {
      return [];
    }
  });

describe('a multipart upload', () => {
  it('becomes one object, whatever the numbers and the order of its parts', async () => {
    const upload = await begin('deep/er/object', [
      ['X-Amz-Meta-A', 'b'],
      ['x-minio-multipart-checksum', 'CRC32C'],
    ]);
    const [one, two, last] = [content(FULL, 1), content(FULL + 1, 2), content(77, 3)];
    const [, , unused, ...kept] = [
      await send(upload, 7, content(100)),
      await send(upload, 9, last),
      await send(upload, 8, content(9)),
      await send(upload, 3, one),
      await send(upload, 7, two),
    ];
    expect(unused.number).toBe(8);
    const parts = [
      ...(
        await readParts(testSet.context, await findUpload(testSet.context, BUCKET, upload.key, upload.uploadId))
      ).values(),
    ].map(({ info }) => info);
    expect(parts.map(({ number, size }) => [number, size])).toEqual([
      [3, one.length],
      [7, two.length],
      [8, 9],
      [9, 77],
    ]);
    const info = await complete(upload, [...kept, { number: 9, etag: `"${md5(last)}"` }]);
    expect(info.metaUser.get('etag')).toMatch(/^[0-9a-f]{32}-3$/);
    expect([...info.metaUser.keys()].sort()).toEqual(['X-Amz-Meta-A', 'etag']);
    expect([...info.metaSys.keys()]).toEqual(['X-Minio-Internal-actual-size']);
    expect(info.parts.map(({ number }) => number)).toEqual([3, 7, 9]);
    const whole = Buffer.concat([one, two, last]);
    expect((await testSet.get(upload.key)).equals(whole)).toBe(true);
    const range = { start: FULL - 10, length: FULL + 30 };
    expect(
      (await testSet.get(upload.key, { range })).equals(whole.subarray(range.start, range.start + range.length)),
    ).toBe(true);
    expect(await statObject(testSet.context, BUCKET, upload.key, {})).toMatchObject({ size: whole.length });
    await testSet.idle();
    expect(leftovers(testSet)).toEqual([]);
    expect(uploadFolders()).toEqual([]);
    for (const path of testSet.paths)
      expect(readdirSync(join(path, BUCKET, upload.key, info.dataDir)).sort()).toEqual(['part.3', 'part.7', 'part.9']);
    await expect(complete(upload, kept)).rejects.toMatchObject({ code: 'upload-not-found' });
  });

  it('lists its parts page by page, across gaps, and reads only the records of each page', async () => {
    const { key, uploadId } = await begin('pages');
    const upload = await findUpload(testSet.context, BUCKET, key, uploadId);
    for (const number of [1, 2, 1001, 10_000]) await send(upload.info, number, content(10, number));
    const after = async (marker: number, limit: number): Promise<number[]> =>
      (await partsAfter(testSet.context, upload, { after: marker, limit })).map(({ number }) => number);
    expect((await after(0, 1)).slice(0, 2)).toEqual([1, 2]);
    expect((await after(1, 2)).slice(0, 3)).toEqual([2, 1001, 10_000]);
    expect(await after(2000, 1000)).toEqual([10_000]);
    expect(await after(10_000, 1000)).toEqual([]);
    expect([...(await readParts(testSet.context, upload, { first: 2, last: 1001 })).keys()]).toEqual([2, 1001]);
    await abortUpload(testSet.context, BUCKET, key, uploadId);
  });

  it('that was completed is still found by its upload ID, until its object is overwritten or deleted', async () => {
    const known = (upload: UploadInfo) => completedUpload(testSet.context, BUCKET, upload.key, upload.uploadId);
    const [upload, twin] = [await begin('again'), await begin('again')];
    const [part] = [await send(upload, 1, content(10)), await send(twin, 1, content(10))];
    await expect(known(upload)).rejects.toMatchObject({ code: 'upload-not-found', uploadId: upload.uploadId });
    const info = await complete(upload, [part]);
    expect(await known(upload)).toMatchObject({ modTimeNs: info.modTimeNs, dataDir: info.dataDir });
    await expect(known(twin)).rejects.toMatchObject({ code: 'upload-not-found' });
    await expect(known({ ...upload, uploadId: 'x' })).rejects.toMatchObject({ code: 'upload-not-found' });
    // Another writer stores the same bytes.
    await complete(twin, [part]);
    await expect(known(upload)).rejects.toMatchObject({ code: 'upload-not-found' });
    await deleteObject(testSet.context, BUCKET, 'again', { versioning: 'enabled' });
    await expect(known(twin)).rejects.toMatchObject({ code: 'upload-not-found' });
  });

  it('is recognized as completed if its server was killed before removing it', async () => {
    const upload = await begin('cut-off');
    const part = await send(upload, 1, content(1000));
    for (const drive of testSet.faulty) drive.misbehave('remove', { fail: 'drive-faulty' });
    await complete(upload, [part]);
    for (const drive of testSet.faulty) drive.behave();
    expect(uploadFolders()).not.toEqual([]);
    await expect(complete(upload, [part])).rejects.toMatchObject({ code: 'upload-not-found' });
    expect(await completedUpload(testSet.context, BUCKET, 'cut-off', upload.uploadId)).toMatchObject({ size: 1000 });
    expect(uploadFolders()).toEqual([]);
  });

  it('replaces the object only when it is completed, and is removed when it is aborted', async () => {
    await testSet.put('replaced', content(10));
    const upload = await begin('replaced');
    await send(upload, 1, content(50, 4));
    expect((await testSet.get('replaced')).equals(content(10))).toBe(true);
    await abortUpload(testSet.context, BUCKET, 'replaced', upload.uploadId);
    await expect(abortUpload(testSet.context, BUCKET, 'replaced', upload.uploadId)).rejects.toMatchObject({
      code: 'upload-not-found',
    });
    await expect(send(upload, 2, content(5))).rejects.toMatchObject({ code: 'upload-not-found' });
    for (const id of ['', 'x', '../../../etc', 'AAAA', `${upload.uploadId}A`]) {
      await expect(findUpload(testSet.context, BUCKET, 'replaced', id)).rejects.toMatchObject({
        code: 'upload-not-found',
      });
    }
    expect((await testSet.get('replaced')).equals(content(10))).toBe(true);
    expect(leftovers(testSet)).toEqual([]);
  });

  it('is not completed with missing, unordered, undersized or mismatched parts, and can still be completed afterwards', async () => {
    const upload = await begin('wrong');
    const [one, two] = [await send(upload, 1, content(100, 1)), await send(upload, 2, content(100, 2))];
    await expect(complete(upload, [])).rejects.toMatchObject({ code: 'part-invalid' });
    await expect(complete(upload, [two, one])).rejects.toMatchObject({ code: 'part-order-invalid' });
    await expect(complete(upload, [one, one])).rejects.toMatchObject({ code: 'part-order-invalid' });
    await expect(complete(upload, [one, two])).rejects.toMatchObject({ code: 'part-too-small', partNumber: 1 });
    await expect(complete(upload, [{ number: 1, etag: two.etag }])).rejects.toMatchObject({
      code: 'part-invalid',
      partNumber: 1,
    });
    await expect(complete(upload, [one, { number: 3, etag: one.etag }])).rejects.toMatchObject({
      code: 'part-invalid',
      partNumber: 3,
    });
    await expect(send(upload, 0, content(1))).rejects.toMatchObject({ code: 'part-number-invalid' });
    await expect(send(upload, 10_001, content(1))).rejects.toMatchObject({ code: 'part-number-invalid' });
    await expect(testSet.get('wrong')).rejects.toMatchObject({ code: 'object-not-found' });
    await complete(upload, [two]);
    expect((await testSet.get('wrong')).equals(content(100, 2))).toBe(true);
  });

  it('survives drives that fail at any step', async () => {
    for (const [slot, call] of (['stage', 'writePart', 'commitPart', 'closePart'] as const).entries()) {
      testSet.faulty[slot]!.misbehave(call, { fail: 'drive-faulty' });
      const upload = await begin(`fail/${call}`);
      const parts = [await send(upload, 1, content(FULL, slot)), await send(upload, 2, content(1000, slot))];
      testSet.faulty[slot]!.behave();
      await complete(upload, parts);
      const whole = Buffer.concat([content(FULL, slot), content(1000, slot)]);
      for (const away of [0, 1, 2, 3].filter((other) => other !== slot)) {
        testSet.faulty[away]!.pretend('offline');
        expect((await testSet.get(upload.key)).equals(whole)).toBe(true);
        testSet.faulty[away]!.behave();
      }
    }
    const upload = await begin('fail/two');
    for (const slot of [0, 2]) testSet.faulty[slot]!.misbehave('commitPart', { fail: 'drive-faulty' });
    await expect(send(upload, 1, content(100))).rejects.toMatchObject({ code: 'write-quorum' });
    for (const drive of testSet.faulty) drive.behave();
    const part = await send(upload, 1, content(200));
    for (const slot of [0, 2]) testSet.faulty[slot]!.misbehave('stage', { fail: 'drive-faulty' });
    await expect(complete(upload, [part])).rejects.toMatchObject({ code: 'write-quorum' });
    for (const drive of testSet.faulty) drive.behave();
    await complete(upload, [part]);
    expect((await testSet.get('fail/two')).equals(content(200))).toBe(true);
    await testSet.idle();
    expect(leftovers(testSet)).toEqual([]);
  });

  it('waits for a drive that stores a part slightly later than the others', async () => {
    const upload = await begin('patient');
    testSet.faulty[2]!.misbehave('commitPart', { delayMs: 1200 });
    await send(upload, 1, content(100));
    const parts = await readParts(
      testSet.context,
      await findUpload(testSet.context, BUCKET, upload.key, upload.uploadId),
    );
    expect(parts.get(1)?.slots).toEqual([0, 1, 2, 3]);
    await abortUpload(testSet.context, BUCKET, upload.key, upload.uploadId);
  });

  it('never reports an acknowledged part as missing if offline drives may have it', async () => {
    const away = (...slots: number[]): void =>
      testSet.faulty.forEach((drive, slot) => (slots.includes(slot) ? drive.pretend('offline') : drive.behave()));
    const upload = await begin('away');
    away(3);
    const part = await send(upload, 1, content(FULL));
    await testSet.idle();
    away(0, 1);
    await expect(complete(upload, [part])).rejects.toMatchObject({ code: 'read-quorum' });
    away();
    expect((await complete(upload, [part])).size).toBe(FULL);
  });

  it('is listed with its key until it is finished or expires', async () => {
    const uploads: UploadInfo[] = [];
    for (const key of ['l/a', 'l/b/1', 'l/b/2', 'l/c', 'l/c', 'other']) uploads.push(await begin(key));
    const list = (options = {}) =>
      listUploads(testSet.context, BUCKET, { prefix: 'l/', delimiter: '', after: '', limit: 1000, ...options });
    const all = await list();
    expect(all.uploads.map(({ key, uploadId }) => [key, uploadId])).toEqual(
      uploads.slice(0, 5).map(({ key, uploadId }) => [key, uploadId]),
    );
    const rolled = await list({ delimiter: '/' });
    expect([rolled.prefixes, rolled.uploads.map(({ key }) => key)]).toEqual([['l/b/'], ['l/a', 'l/c', 'l/c']]);
    const seen: string[] = [];
    let page = await list({ limit: 2 });
    for (;;) {
      seen.push(...page.uploads.map(({ uploadId }) => uploadId));
      if (!page.isTruncated) break;
      page = await list({ limit: 2, after: page.nextKey, afterUploadId: page.nextUploadId });
    }
    expect(seen).toEqual(uploads.slice(0, 5).map(({ uploadId }) => uploadId));
    expect(
      (await listUploads(testSet.context, 'elsewhere', { prefix: '', delimiter: '', after: '', limit: 10 })).uploads,
    ).toEqual([]);

    // An upload that only one drive still has expires with the others, although no listing shows it.
    const folder = (await findUpload(testSet.context, BUCKET, 'other', uploads[5]!.uploadId)).directory;
    for (const drive of testSet.drives.slice(1)) await drive.remove('.minio.sys', folder);
    await expect(findUpload(testSet.context, BUCKET, 'other', uploads[5]!.uploadId)).rejects.toMatchObject({
      code: 'upload-not-found',
    });
    const withoutRules = () => Promise.resolve(settingsOf(undefined));
    expect(await expireUploads(testSet.context, 3_600_000, withoutRules)).toBe(0);
    expect(await expireUploads(testSet.context, -1000, withoutRules)).toBe(6);
    expect((await list()).uploads).toEqual([]);
    expect(uploadFolders()).toEqual([]);
  });

  it('accepts concurrent parts, and the last of the same number wins', async () => {
    const upload = await begin('parallel');
    const sent = await Promise.all(Array.from({ length: 12 }, (_, i) => send(upload, 1 + (i % 4), content(FULL, i))));
    const parts = await readParts(
      testSet.context,
      await findUpload(testSet.context, BUCKET, 'parallel', upload.uploadId),
    );
    expect([...parts.keys()]).toEqual([1, 2, 3, 4]);
    for (const [number, { info }] of parts)
      expect(sent.filter((part) => part.number === number).map(({ etag }) => etag)).toContain(info.etag);
    const info = await complete(
      upload,
      [...parts.values()].map(({ info: part }) => part),
    );
    expect((await testSet.get('parallel')).length).toBe(info.size);
  });
});

describe('the selection of the parts that complete an upload', () => {
  const meta = (number: number, etag: string, size = FULL) => ({
    number,
    etag,
    size,
    actualSize: size,
    modTimeNs: 1n,
    checksums: new Map<string, string>(),
  });
  const part = (number: number, etag: string): AgreedPart => ({
    meta: meta(number, etag),
    info: meta(number, etag),
    slots: [0, 1, 2, 3],
  });
  const upload = {
    ref: { bucket: 'b', key: 'k', path: 'k' },
    info: {
      key: 'k',
      uploadId: 'u',
      initiatedMs: 0,
      metaUser: new Map<string, string>(),
      metaSys: new Map<string, Uint8Array>(),
    },
  };

  it('accepts 10,000 parts', () => {
    const all = new Map(Array.from({ length: 10_000 }, (_, i) => [i + 1, part(i + 1, `e${i}`)] as const));
    const wanted = [...all.values()].map(({ info }) => ({ number: info.number, etag: info.etag }));
    expect(selectParts(upload, wanted, all)).toHaveLength(10_000);
  });

  it('refuses a part whose stored checksum differs from the one that the client sent', () => {
    const one = { ...part(1, 'e'), info: { ...meta(1, 'e'), checksums: new Map([['CRC32C', 'AAAA']]) } };
    const parts = new Map([[1, one]]);
    expect(
      selectParts(upload, [{ number: 1, etag: 'e', checksums: new Map([['crc32c', 'AAAA']]) }], parts),
    ).toHaveLength(1);
    expect(() =>
      selectParts(upload, [{ number: 1, etag: 'e', checksums: new Map([['crc32c', 'BBBB']]) }], parts),
    ).toThrow(expect.objectContaining({ code: 'part-invalid' }) as Error);
  });

  it('uses the parts that a quorum of drives has', () => {
    const [a, b] = [meta(1, 'a'), meta(1, 'b')];
    expect(agreeOnPart([a, b, b, b], 2)).toMatchObject({ slots: [1, 2, 3], info: { etag: 'b' } });
    expect(agreeOnPart([a, b, undefined, undefined], 2)).toBeUndefined();
    expect(agreeOnPart([undefined, undefined], 1)).toBeUndefined();
  });
});
