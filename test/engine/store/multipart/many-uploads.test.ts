import { createHash } from 'node:crypto';
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { removeUploads } from '../../../../src/engine/store/buckets/remove-uploads.js';
import { abortUpload } from '../../../../src/engine/store/multipart/abort.js';
import { completeUpload } from '../../../../src/engine/store/multipart/complete.js';
import { createUpload } from '../../../../src/engine/store/multipart/create.js';
import { listUploads } from '../../../../src/engine/store/multipart/list-uploads.js';
import { listParts } from '../../../../src/engine/store/multipart/list-parts.js';
import { putPart } from '../../../../src/engine/store/multipart/put-part.js';
import { findUpload, writeUploadRecord } from '../../../../src/engine/store/multipart/upload.js';
import type { ListOptions, UploadInfo } from '../../../../src/engine/store/types.js';
import { unshared } from '../../../../src/engine/cluster/index.js';
import { encodePartMeta } from '../../../../src/shared/format/index.js';
import type { FaultyCall } from '../../../support/doubles/faulty-drive.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';

/** Enough keys that a drive treats the directory of the uploads as large and watches it for changes. */
const KEYS = Array.from({ length: 300 }, (_, i) => `d${i % 3}/k${i}`).sort();
const versioning = (): Promise<'unversioned'> => Promise.resolve('unversioned');

let testSet: TestSet;
const begin = (key: string, bucket = BUCKET): Promise<UploadInfo> =>
  createUpload(testSet.context, bucket, key, { versioning: 'unversioned', metaUser: new Map() });
const list = (options: Partial<ListOptions> & { afterUploadId?: string }) =>
  listUploads(testSet.context, BUCKET, { prefix: '', delimiter: '', after: '', limit: 1000, ...options });
const keysOf = async (prefix: string): Promise<string[]> => (await list({ prefix })).uploads.map(({ key }) => key);
const foldersOf = (key: string): string[] =>
  testSet.paths.map((path) =>
    join(path, '.minio.sys/multipart', createHash('sha256').update(`${BUCKET}/${key}`).digest('hex')),
  );

/** How often the work makes these calls, on all drives together. */
async function callsOf(calls: readonly FaultyCall[], work: () => Promise<unknown>): Promise<number> {
  await testSet.idle();
  for (const drive of testSet.faulty) drive.counts.clear();
  await work();
  return testSet.faulty.flatMap(({ counts }) => calls.map((call) => counts.get(call) ?? 0)).reduce((a, b) => a + b);
}

/** An upload whose record lacks its key, as one that MinIO began. */
async function beginUnnamed(key: string): Promise<UploadInfo> {
  const upload = await findUpload(testSet.context, BUCKET, key, (await begin(key)).uploadId);
  const version = { ...upload.version, metaSys: new Map<string, Uint8Array>() };
  await writeUploadRecord(testSet.context, { ...upload, version }, unshared('the test is the only writer'));
  await testSet.idle();
  return upload.info;
}

beforeAll(async () => {
  testSet = await TestSet.begin(4);
  await Promise.all(KEYS.map((key) => begin(key)));
  expect(await keysOf('')).toEqual(KEYS);
});
afterAll(async () => {
  await testSet[Symbol.asyncDispose]();
});

describe('among many open uploads', () => {
  it('a listing looks up only those with its prefix', async () => {
    const calls = await callsOf(['readXlMeta', 'listDir'], async () =>
      expect(await keysOf('d1/k10')).toEqual(['d1/k10', 'd1/k100', 'd1/k103', 'd1/k106', 'd1/k109']),
    );
    expect(calls).toBeLessThanOrEqual(5 * 8);
  });

  it('one page of a listing looks up only a few of the uploads after it', async () => {
    expect(await callsOf(['listDir'], () => list({ limit: 2 }))).toBeLessThan(4 * 110);
  });

  it.each([
    ['', '', 140, KEYS],
    ['', '/', 1, ['d0/', 'd1/', 'd2/']],
    ['d2/k29', '/', 1, ['d2/k29', 'd2/k290', 'd2/k293', 'd2/k296', 'd2/k299']],
  ])('the pages of prefix "%s" and delimiter "%s" hold each entry once', async (prefix, delimiter, limit, expected) => {
    const seen: string[] = [];
    for (let page = await list({ prefix, delimiter, limit }); ;) {
      seen.push(...page.uploads.map(({ key }) => key), ...page.prefixes);
      if (!page.isTruncated) break;
      page = await list({ prefix, delimiter, limit, after: page.nextKey!, afterUploadId: page.nextUploadId ?? '' });
    }
    expect(seen).toEqual(expected);
  });

  it("the removal of a bucket's uploads looks up no others", async () => {
    await begin('key', `${BUCKET}2`);
    await begin('key', `${BUCKET}23`);
    expect(await callsOf(['listDir'], () => removeUploads(testSet.context, `${BUCKET}2`))).toBe(4);
    const left = async (bucket: string): Promise<number> =>
      (await listUploads(testSet.context, bucket, { prefix: '', delimiter: '', after: '', limit: 9 })).uploads.length;
    expect([await left(`${BUCKET}2`), await left(`${BUCKET}23`)]).toEqual([0, 1]);
  });

  it('an upload that MinIO began is listed only if the prefix is its whole key, and does not hide a later upload of that key', async () => {
    const unnamed = await beginUnnamed('mixed/key');
    expect([await keysOf('mixed/'), await keysOf('mixed/key')]).toEqual([[], ['mixed/key']]);
    expect(await removeUploads(testSet.context, 'another')).toBe(unnamed.initiatedMs);
    const named = await begin('mixed/key');
    expect([await keysOf('mixed/'), await keysOf('mixed/key')]).toEqual([['mixed/key'], ['mixed/key', 'mixed/key']]);
    await abortUpload(testSet.context, BUCKET, named.key, named.uploadId);
    expect(await removeUploads(testSet.context, 'another')).toBe(unnamed.initiatedMs);
    await abortUpload(testSet.context, BUCKET, unnamed.key, unnamed.uploadId);
    expect(await removeUploads(testSet.context, 'another')).toBeUndefined();
  });

  it('an upload that another program has put on the drives is listed', async () => {
    await begin('restored/key');
    await testSet.idle();
    const folders = foldersOf('restored/key').map((folder, i) => [folder, join(testSet.paths[i]!, '.kept')] as const);
    for (const [folder, kept] of folders) {
      cpSync(folder, kept, { recursive: true });
      rmSync(folder, { recursive: true });
    }
    expect(await keysOf('restored/')).toEqual([]);
    for (const [folder, kept] of folders) cpSync(kept, folder, { recursive: true });
    expect(await keysOf('restored/')).toEqual(['restored/key']);
  });

  it('an upload whose xl.meta is corrupted on one drive is listed', async () => {
    await begin('damaged/key');
    await testSet.idle();
    const folder = foldersOf('damaged/key')[0]!;
    writeFileSync(join(folder, readdirSync(folder)[0]!, 'xl.meta'), 'XL2 ');
    expect(await keysOf('damaged/')).toEqual(['damaged/key']);
  });
});

describe('an upload with many parts', () => {
  it('is listed and completed without a drive call for each part', async () => {
    const { key, uploadId } = await begin('parts');
    const options = { finalize: finalizeWithMd5, versioning };
    const first = await putPart(testSet.context, BUCKET, key, uploadId, 1, body(content(10)), options);
    await testSet.idle();
    const { directory, version } = await findUpload(testSet.context, BUCKET, key, uploadId);
    const parts = Array.from({ length: 300 }, (_, i) => ({ ...first, number: i + 1, actualSize: 5 << 20 }));
    for (const path of testSet.paths) {
      const folder = join(path, '.minio.sys', directory, version.dataDir);
      for (const part of parts) {
        if (part.number > 1) cpSync(join(folder, 'part.1'), join(folder, `part.${part.number}`));
        writeFileSync(join(folder, `part.${part.number}.meta`), encodePartMeta(part));
      }
    }
    const page = async (): Promise<void> => {
      const listed = await listParts(testSet.context, BUCKET, key, uploadId, { after: 200, limit: 2 });
      expect(listed.parts.map(({ number }) => number)).toEqual([201, 202, 203]);
    };
    expect(await callsOf(['listDir', 'readFile', 'readFiles'], page)).toBe(4);
    const complete = (): Promise<unknown> =>
      completeUpload(testSet.context, BUCKET, key, uploadId, parts.slice(1), {
        versioning,
        finalize: () => ({ etag: `${first.etag}-299` }),
      });
    expect(await callsOf(['readFile', 'readFiles', 'remove', 'removeFiles'], complete)).toBeLessThan(4 * 15);
    for (const path of testSet.paths)
      expect(readdirSync(join(path, BUCKET, key, version.dataDir)).sort()).toEqual(
        parts
          .slice(1)
          .map(({ number }) => `part.${number}`)
          .sort(),
      );
  });
});
