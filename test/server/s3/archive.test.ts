import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { CreateBucketCommand, GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import { pack } from 'tar-stream';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';

import { StorageError } from '../../../src/shared/base/index.js';
import { encodeChunk, STREAM_BEGIN } from '../../../src/engine/content/write/s2/chunk.js';
import { openApi, type ApiFixture } from '../../support/servers/api-fixture.js';

let api: ApiFixture;
beforeAll(async () => {
  api = await openApi({ realTime: true });
});
afterAll(() => api.close());

async function archiveOf(files: Readonly<Record<string, string>>, pax?: object): Promise<Buffer> {
  const archive = pack();
  archive.entry({ name: 'folder/', type: 'directory' });
  archive.entry({ name: 'link', type: 'symlink', linkname: 'a' });
  for (const [name, content] of Object.entries(files)) archive.entry({ name, ...(pax && { pax }) }, content);
  archive.finalize();
  const pieces: Buffer[] = [];
  for await (const piece of archive) pieces.push(piece as Buffer);
  return Buffer.concat(pieces);
}

/** Uploads an archive to a new bucket, and returns the bucket's keys. */
async function keysAfter(bucket: string, Body: Buffer, more: Record<string, string> = {}): Promise<unknown> {
  const s3 = api.client();
  await s3.send(new CreateBucketCommand({ Bucket: bucket }));
  const Metadata = { 'snowball-auto-extract': 'true', colour: 'red', ...more };
  await s3.send(new PutObjectCommand({ Bucket: bucket, Key: 'files.tar', Body, Metadata }));
  return (await s3.send(new ListObjectsV2Command({ Bucket: bucket }))).Contents?.map(({ Key }) => Key);
}

it('files of an archive become objects with the metadata of the request', async () => {
  const large = 'x'.repeat(300_000);
  const archive = await archiveOf({ './a.txt': 'first', 'folder/b.txt': large, 'folder/empty': '' });
  expect(await keysAfter('plain', archive)).toEqual(['a.txt', 'folder/', 'folder/b.txt', 'folder/empty']);
  const { Body, Metadata } = await api.client().send(new GetObjectCommand({ Bucket: 'plain', Key: 'folder/b.txt' }));
  expect([await Body?.transformToString(), Metadata]).toEqual([large, { colour: 'red' }]);
  const options = { 'minio-snowball-prefix': 'in/here', 'minio-snowball-ignore-dirs': 'true' };
  expect(await keysAfter('packed', gzipSync(archive), options)).toEqual([
    'in/here/a.txt',
    'in/here/folder/b.txt',
    'in/here/folder/empty',
  ]);
});

it('the extraction of a tar archive reports entries that cannot be stored or read, unless errors are ignored', async () => {
  const archive = await archiveOf({ 'a/../../b': 'x', c: 'y' });
  await expect(keysAfter('strict', archive)).rejects.toMatchObject({ name: 'XMinioInvalidObjectName' });
  expect(await keysAfter('lenient', archive, { 'minio-snowball-ignore-errors': 'true' })).toEqual(['c', 'folder/']);
  await expect(keysAfter('broken', Buffer.alloc(2000, 'no archive'))).rejects.toThrow('tar archive');
});

it('an object that is extracted from a tar archive gets the content type, metadata and tags in its PAX records', async () => {
  const pax = { 'minio.metadata.Content-Type': 'text/plain', 'minio.metadata.X-Amz-Meta-Owner': 'anna' };
  await keysAfter('pax', await archiveOf({ a: 'x' }, { ...pax, 'minio.metadata.X-Amz-Tagging': 'k=v' }));
  expect(await api.client().send(new GetObjectCommand({ Bucket: 'pax', Key: 'a' }))).toMatchObject({
    ContentType: 'text/plain',
    Metadata: { colour: 'red', owner: 'anna' },
    TagCount: 1,
  });
});

it('an uncompressed tar archive is extracted even if its first file name looks like the start of a compressed stream', async () => {
  const archive = pack();
  archive.entry({ name: 'BZh9.csv' }, 'x');
  archive.finalize();
  expect(await keysAfter('names', await buffer(archive))).toEqual(['BZh9.csv']);
});

it('an archive may be compressed with S2, as minio-go does', async () => {
  const chunk = await encodeChunk(await archiveOf({ a: 'x' }), false);
  expect(await keysAfter('s2-packed', Buffer.concat([STREAM_BEGIN, ...chunk]))).toEqual(['a', 'folder/']);
});

it.each([{}, { 'minio-snowball-ignore-errors': 'true' }])(
  'a truncated archive is a client error (%j)',
  async (more) => {
    const archive = await archiveOf({ a: randomBytes(4096).toString('hex') });
    for (const cut of [archive.subarray(0, 3000), gzipSync(archive).subarray(0, 2000)])
      await expect(keysAfter(`cut-${randomBytes(4).toString('hex')}`, cut, more)).rejects.toMatchObject({
        name: 'InvalidArgument',
      });
  },
);

it('a sparse file is refused instead of stored with wrong content', async () => {
  const archive = await archiveOf({ a: 'x' }, { 'GNU.sparse.major': '1' });
  await expect(keysAfter('sparse', archive)).rejects.toThrow('sparse file');
});

it('names that are not UTF-8 are refused instead of stored under one key', async () => {
  const archive = await archiveOf({ 'M~~': 'x' });
  // These bytes have the same sum, so the header's checksum still holds.
  archive.set([0xc4, 0x38], archive.indexOf('~~'));
  await expect(keysAfter('latin1', archive)).rejects.toThrow('not valid UTF-8');
});

it('no file is stored from an archive that fails the checksum of gzip', async () => {
  const archive = gzipSync(await archiveOf({ a: 'x'.repeat(5000), b: 'y'.repeat(3_000_000) }), { level: 0 });
  archive[3000]! ^= 1;
  await expect(keysAfter('damaged', archive)).rejects.toMatchObject({ name: 'InvalidArgument' });
  expect((await api.client().send(new ListObjectsV2Command({ Bucket: 'damaged' }))).KeyCount).toBe(0);
});

it.each(['storage-full', 'write-quorum'] as const)(
  'the extraction of a tar archive reports %s even if errors are to be ignored',
  async (code) => {
    using _put = vi.spyOn(api.store, 'put').mockRejectedValue(new StorageError(code, 'The write failed'));
    const upload = keysAfter(code, await archiveOf({ a: 'x' }), { 'minio-snowball-ignore-errors': 'true' });
    await expect(upload).rejects.toMatchObject({ $metadata: { httpStatusCode: code === 'storage-full' ? 507 : 503 } });
  },
);

it('a tar directory entry that states a size is read as having no content', async () => {
  const archive = await archiveOf({ a: 'x' });
  // One digit of the size rises and one of the mode falls, so the header's checksum still holds.
  archive[130]!++;
  archive[105]!--;
  expect(await keysAfter('sized', archive)).toEqual(['a', 'folder/']);
});

it.each([1, 512, 3_000_000])(
  'the extraction of a tar archive accepts %i zero bytes after a gzip member only at the end',
  async (count) => {
    const archive = await archiveOf({ a: 'x' });
    const [first, second] = [gzipSync(archive.subarray(0, 1024)), gzipSync(archive.subarray(1024))];
    const zeros = Buffer.alloc(count);
    expect(await keysAfter(`padded-${count}`, Buffer.concat([first, second, zeros]))).toEqual(['a', 'folder/']);
    await expect(keysAfter(`gap-${count}`, Buffer.concat([first, zeros, second]))).rejects.toThrow('tar archive');
  },
);
