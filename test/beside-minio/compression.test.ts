/** Each server reads the compressed objects of the other, also encrypted ones, and completes the other's uploads. */
import { randomBytes } from 'node:crypto';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { IS_SOAK, sampled } from '../support/soak.js';
import { lookAtObjects, MINIO } from './servers.js';

const MIB = 1024 * 1024;
const Bucket = 'texts';
const SETTINGS = {
  MINIO_CI_CD: '1',
  MINIO_KMS_SECRET_KEY: `a-key:${Buffer.alloc(32, 5).toString('base64')}`,
};
const KINDS = { open: {}, sealed: { ServerSideEncryption: 'AES256' } } as const;
type Kind = keyof typeof KINDS;

interface Expected {
  readonly bytes: Buffer;
  readonly etag: string | undefined;
}

/** Compressible text of varied lines. Above 2 MiB, it includes a stretch of random, incompressible bytes. */
function textOf(size: number, seed: string): Buffer {
  const line = (i: number): string => `${seed} ${(i * 7919) % 10_007}: this is what happened then, in so many words\n`;
  const lines = Buffer.from(Array.from({ length: 2000 }, (_, i) => line(i)).join(''));
  const bytes = Buffer.alloc(size, lines);
  if (size > 2 * MIB) randomBytes(MIB + 17).copy(bytes, 700_001);
  return bytes;
}

/** Enables compression in the stored settings, which both servers read. */
function switchOn({ url }: ServerProcess): void {
  const env = { ...process.env, MC_HOST_here: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
  const words = ['admin', 'config', 'set', 'here', 'compression', 'enable=on', 'allow_encryption=on'];
  const { status, stderr } = spawnSync(process.execPath, [MTS, ...words], { env, encoding: 'utf8' });
  expect([status, stderr]).toEqual([0, '']);
}

async function upload(s3: S3Client, Key: string, kind: Kind): Promise<Expected> {
  const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key, ...KINDS[kind] }));
  const bodies = [textOf(5 * MIB + 3, Key), textOf(9 * MIB, Key), textOf(700, Key)];
  const Parts = [];
  for (const [i, Body] of bodies.entries()) {
    const { ETag } = await s3.send(new UploadPartCommand({ Bucket, Key, UploadId, PartNumber: 2 * i + 1, Body }));
    Parts.push({ PartNumber: 2 * i + 1, ETag });
  }
  const { ETag } = await s3.send(
    new CompleteMultipartUploadCommand({ Bucket, Key, UploadId, MultipartUpload: { Parts } }),
  );
  return { bytes: Buffer.concat(bodies), etag: ETag };
}

async function write(s3: S3Client, expected: Map<string, Expected>, writer: string): Promise<void> {
  for (const kind of Object.keys(KINDS) as Kind[]) {
    for (const size of [4097, 262_144, ...(IS_SOAK ? [3 * MIB + 1, 10 * MIB + 5] : [])]) {
      const Key = `${writer}/${kind}/${size}.txt`;
      const bytes = textOf(size, Key);
      const { ETag } = await s3.send(new PutObjectCommand({ Bucket, Key, Body: bytes, ...KINDS[kind] }));
      expected.set(Key, { bytes, etag: ETag });
    }
    const parts = `${writer}/${kind}/parts.txt`;
    expected.set(parts, await upload(s3, parts, kind));
    const copied = `${writer}/${kind}/copied.txt`;
    const CopySource = `${Bucket}/${parts}`;
    const copy = await s3.send(new CopyObjectCommand({ Bucket, Key: copied, CopySource, ...KINDS[kind] }));
    expected.set(copied, { bytes: expected.get(parts)!.bytes, etag: copy.CopyObjectResult?.ETag });
  }
}

async function expectAll(s3: S3Client, expected: ReadonlyMap<string, Expected>): Promise<void> {
  const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket }));
  const listed = new Map(Contents.map(({ Key, Size, ETag }) => [Key, { Size, ETag }]));
  const read = async (Key: string, Range?: string): Promise<Buffer> => {
    const { Body } = await s3.send(new GetObjectCommand({ Bucket, Key, Range }));
    return Buffer.from(await Body!.transformToByteArray());
  };
  for (const [Key, { bytes, etag }] of expected) {
    expect(listed.get(Key), Key).toEqual({ Size: bytes.length, ETag: etag });
    expect((await read(Key)).equals(bytes), Key).toBe(true);
    for (const from of [4000, 262_143, 5 * MIB, 6 * MIB + 2, 9 * MIB - 1, bytes.length - 3]) {
      if (from >= bytes.length) continue;
      const to = Math.min(bytes.length, from + 70_000);
      expect((await read(Key, `bytes=${from}-${to - 1}`)).equals(bytes.subarray(from, to)), `${Key} ${from}`).toBe(
        true,
      );
    }
  }
}

it("MinIO and mts read, copy and resume each other's compressed data, and MinIO finds nothing to heal", async () => {
  using folder = temporaryFolder('texts');
  const root = folder.toString();
  const expected = new Map<string, Expected>();
  const begun = new Map<Kind, { UploadId: string | undefined; bodies: Buffer[]; etags: (string | undefined)[] }>();

  for (const [turn, program] of sampled([undefined, MINIO, undefined], [MINIO]).entries()) {
    await using server = await ServerProcess.start(
      [join(root, 'd{1...4}')],
      SETTINGS,
      program === undefined ? {} : { program },
    );
    const s3 = new S3Client({
      endpoint: server.url,
      region: 'us-east-1',
      forcePathStyle: true,
      maxAttempts: 1,
      // For its own copies, MinIO reports the checksum of the compressed bytes.
      responseChecksumValidation: 'WHEN_REQUIRED',
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    });
    if (turn === 0) {
      await s3.send(new CreateBucketCommand({ Bucket }));
      switchOn(server);
    }
    await expectAll(s3, expected);
    const looked = lookAtObjects(server, { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
    expect(looked.filter(({ before }) => before.color !== 'green')).toEqual([]);
    if (turn < 2) await write(s3, expected, `turn ${turn}`);

    // Each server starts one multipart upload of each kind, which the other server continues and completes.
    for (const kind of Object.keys(KINDS) as Kind[]) {
      const Key = `shared ${turn - (turn % 2)} ${kind}.txt`;
      if (turn % 2 === 0) {
        const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key, ...KINDS[kind] }));
        begun.set(kind, { UploadId, bodies: [], etags: [] });
      }
      const { UploadId, bodies, etags } = begun.get(kind)!;
      const Body = textOf(9 * MIB, `${Key} ${turn}`);
      const PartNumber = bodies.push(Body);
      etags.push((await s3.send(new UploadPartCommand({ Bucket, Key, UploadId, PartNumber, Body }))).ETag);
      const { Parts = [] } = await s3.send(new ListPartsCommand({ Bucket, Key, UploadId }));
      expect(Parts.map(({ Size, ETag }) => [Size, ETag])).toEqual(etags.map((etag) => [9 * MIB, etag]));
      if (turn % 2 === 0) continue;
      const MultipartUpload = { Parts: etags.map((ETag, i) => ({ PartNumber: i + 1, ETag })) };
      const { ETag } = await s3.send(new CompleteMultipartUploadCommand({ Bucket, Key, UploadId, MultipartUpload }));
      expected.set(Key, { bytes: Buffer.concat(bodies), etag: ETag });
    }
    if (turn === 3) await expectAll(s3, expected);
    for (const Key of expected.keys())
      expect(readFileSync(join(root, 'd1', Bucket, Key, 'xl.meta')).includes('klauspost/compress/s2'), Key).toBe(true);
    console.log(`${program === undefined ? 'mts' : 'MinIO'}: ${looked.length} objects whole and read`);
    s3.destroy();
    expect(await server.end()).toBe(0);
  }
}, 600_000);
