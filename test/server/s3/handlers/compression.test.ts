/** Compression of new objects: clients read back what they sent, whichever operation wrote it. */
import { createHash } from 'node:crypto';
import {
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  GetObjectAttributesCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  PutObjectCommand,
  UploadPartCommand,
  UploadPartCopyCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { pack } from 'tar-stream';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parseKmsKeys, transformations, type CompressionRules } from '../../../../src/engine/content/index.js';
import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { onEachStore, openApiOn, type ApiFixture } from '../../../support/servers/api-fixture.js';

const MIB = 1024 * 1024;
const Bucket = 'texts';
const kms = parseKmsKeys({ secret: `a-key:${Buffer.alloc(32, 7).toString('base64')}` });
const text = (size: number, word = 'word'): Buffer => Buffer.alloc(size, `a line with a ${word} in it\n`);
const md5 = (bytes: Uint8Array): string => createHash('md5').update(bytes).digest('hex');

onEachStore((backend) => {
  let rules: CompressionRules | undefined;
  let api: ApiFixture<ObjectStore>;
  let s3: S3Client;
  beforeAll(async () => {
    rules = { extensions: ['.txt'], types: ['text/*'], includesEncrypted: false };
    api = await openApiOn(backend, { kms, compression: () => rules });
    s3 = api.client();
    await s3.send(new CreateBucketCommand({ Bucket }));
  });
  afterAll(() => api.close());

  const kept = async (key: string) => {
    const info = await api.store.stat(Bucket, key, {});
    return { how: transformations(info), size: info.size, indexes: info.parts.filter(({ index }) => index).length };
  };

  /** Checks the object as clients see it, in full and in ranges. */
  async function expectObject(Key: string, bytes: Buffer, ETag = `"${md5(bytes)}"`): Promise<void> {
    const shown = { ContentLength: bytes.length, ETag };
    const got = await s3.send(new GetObjectCommand({ Bucket, Key }));
    expect(Buffer.from(await got.Body!.transformToByteArray()).equals(bytes), Key).toBe(true);
    expect(got).toMatchObject(shown);
    expect(await s3.send(new HeadObjectCommand({ Bucket, Key }))).toMatchObject(shown);
    const listed = await s3.send(new ListObjectsV2Command({ Bucket, Prefix: Key, MaxKeys: 1 }));
    expect(listed.Contents).toMatchObject([{ Size: bytes.length, ETag }]);
    const from = bytes.length - 2000;
    const range = await s3.send(new GetObjectCommand({ Bucket, Key, Range: `bytes=${from}-${from + 99}` }));
    expect(await range.Body!.transformToString()).toBe(bytes.toString('latin1', from, from + 100));
  }

  it('only objects with a matching name or content type are compressed', async () => {
    const put = (Key: string, Body: Buffer, ContentType?: string) =>
      s3.send(new PutObjectCommand({ Bucket, Key, Body, ContentType, ChecksumAlgorithm: 'CRC32C' }));
    const body = text(100_000);
    const { ETag, ChecksumCRC32C } = await put('by name.txt', body);
    expect(ETag).toBe(`"${md5(body)}"`);
    await put('by type', body, 'text/csv');
    await put('other', body);
    await put('tiny.txt', text(4096));
    for (const key of ['by name.txt', 'by type']) {
      const { how, size } = await kept(key);
      expect(how).toEqual(['compressed']);
      expect(size).toBeLessThan(10_000);
      await expectObject(key, body);
    }
    for (const key of ['other', 'tiny.txt']) expect((await kept(key)).how).toEqual([]);
    const asked = { Bucket, Key: 'by name.txt', ObjectAttributes: ['Checksum', 'ObjectSize'] } as const;
    expect(
      await s3.send(new GetObjectAttributesCommand({ ...asked, ObjectAttributes: [...asked.ObjectAttributes] })),
    ).toMatchObject({ ObjectSize: body.length, Checksum: { ChecksumCRC32C } });
  });

  it('a body that does not match its Content-MD5 is not stored', async () => {
    const ContentMD5 = createHash('md5').update('other').digest('base64');
    await expect(
      s3.send(new PutObjectCommand({ Bucket, Key: 'wrong.txt', Body: text(300_000), ContentMD5 })),
    ).rejects.toMatchObject({ name: 'BadDigest' });
    await expect(api.store.stat(Bucket, 'wrong.txt', {})).rejects.toMatchObject({ code: 'object-not-found' });
  });

  it('each part of an upload is compressed separately, copied ones too, and large ones get an index', async () => {
    const Key = 'parts.txt';
    const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key }));
    const upload = { Bucket, Key, UploadId };
    // The compression settings at the start of the upload apply to all its parts.
    const before = rules;
    rules = undefined;
    const bodies = [text(5 * MIB, 'first'), text(9 * MIB, 'second'), text(90_000).subarray(10, 60_010)];
    const Parts: { PartNumber: number; ETag: string | undefined }[] = [];
    for (const [i, Body] of bodies.slice(0, 2).entries()) {
      const { ETag } = await s3.send(new UploadPartCommand({ ...upload, PartNumber: i + 1, Body }));
      Parts.push({ PartNumber: i + 1, ETag });
    }
    await s3.send(new PutObjectCommand({ Bucket, Key: 'source', Body: text(90_000) }));
    const source = { CopySource: `${Bucket}/source`, CopySourceRange: 'bytes=10-60009' };
    const copy = await s3.send(new UploadPartCopyCommand({ ...upload, PartNumber: 3, ...source }));
    Parts.push({ PartNumber: 3, ETag: copy.CopyPartResult?.ETag });
    rules = before;
    expect(Parts.map(({ ETag }) => ETag)).toEqual(bodies.map((bytes) => `"${md5(bytes)}"`));
    const listed = await s3.send(new ListPartsCommand(upload));
    expect(listed.Parts).toMatchObject(bodies.map((bytes) => ({ Size: bytes.length })));
    const { ETag } = await s3.send(new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } }));
    expect(await kept(Key)).toMatchObject({ how: ['compressed'], indexes: 1 });
    expect((await kept(Key)).size).toBeLessThan(2 * MIB);
    await expectObject(Key, Buffer.concat(bodies), ETag);
  });

  it('a copy is compressed according to its own name', async () => {
    const body = text(200_000);
    await s3.send(new PutObjectCommand({ Bucket, Key: 'from', Body: body }));
    const copy = (Key: string, source: string) =>
      s3.send(new CopyObjectCommand({ Bucket, Key, CopySource: `${Bucket}/${source}` }));
    await copy('to.txt', 'from');
    await copy('back', 'to.txt');
    expect((await kept('to.txt')).how).toEqual(['compressed']);
    expect((await kept('back')).how).toEqual([]);
    for (const key of ['to.txt', 'back']) await expectObject(key, body);
  });

  it('encrypted objects are compressed only if that is enabled', async () => {
    const body = text(300_000);
    const put = (Key: string) =>
      s3.send(new PutObjectCommand({ Bucket, Key, Body: body, ServerSideEncryption: 'AES256' }));
    await put('sealed.txt');
    expect((await kept('sealed.txt')).how).toEqual(['SSE-S3']);
    const before = rules;
    rules = { extensions: [], types: [], includesEncrypted: true };
    await put('sealed and small.txt');
    rules = before;
    const { how, size } = await kept('sealed and small.txt');
    expect(how).toEqual(['SSE-S3', 'compressed']);
    expect(size).toBeLessThan(20_000);
    await expectObject('sealed and small.txt', body);
  });

  it('each file of an archive is compressed according to its own name', async () => {
    const archive = pack();
    for (const name of ['in/a.txt', 'in/b']) archive.entry({ name }, text(50_000, name));
    archive.finalize();
    const command = new PutObjectCommand({
      Bucket,
      Key: 'in.tar',
      Body: await buffer(archive),
      Metadata: { 'snowball-auto-extract': 'true' },
    });
    await s3.send(command);
    expect((await kept('in/a.txt')).how).toEqual(['compressed']);
    expect((await kept('in/b')).how).toEqual([]);
    for (const key of ['in/a.txt', 'in/b']) await expectObject(key, text(50_000, key));
  });
});
