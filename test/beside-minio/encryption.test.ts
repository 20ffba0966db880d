/** Each server reads the encrypted objects of the other, and completes the other's uploads. */
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { expect, it, onTestFinished, vi } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { one as certificate } from '../support/fixtures/test-certificates.js';
import { IS_SOAK } from '../support/soak.js';
import { KES, startKes } from './kes.js';
import { lookAtObjects, MINIO } from './servers.js';

const MIB = 1024 * 1024;
const Bucket = 'sealed';
const OWN_KEY = { MINIO_KMS_SECRET_KEY: `a-key:${Buffer.alloc(32, 5).toString('base64')}` };

const customerKey = Buffer.alloc(32, 'k');
const customer = {
  SSECustomerAlgorithm: 'AES256',
  SSECustomerKey: customerKey.toString('base64'),
  SSECustomerKeyMD5: createHash('md5').update(customerKey).digest('base64'),
};
const ofSource = {
  CopySourceSSECustomerAlgorithm: customer.SSECustomerAlgorithm,
  CopySourceSSECustomerKey: customer.SSECustomerKey,
  CopySourceSSECustomerKeyMD5: customer.SSECustomerKeyMD5,
};
/** For each kind of encryption, the parameters of a write and of a read. */
const KINDS = {
  s3: { write: { ServerSideEncryption: 'AES256' }, read: {} },
  kms: { write: { ServerSideEncryption: 'aws:kms', SSEKMSEncryptionContext: 'eyJhPCI6IjEifQ==' }, read: {} },
  customer: { write: customer, read: customer },
} as const;
type Kind = keyof typeof KINDS;

interface Expected {
  readonly kind: Kind;
  readonly bytes: Buffer;
  readonly etag: string | undefined;
}

function bytesOf(size: number, seed: string): Buffer {
  return Buffer.alloc(size, createHash('sha256').update(seed).digest());
}

async function write(s3: S3Client, expected: Map<string, Expected>, writer: string): Promise<void> {
  for (const kind of Object.keys(KINDS) as Kind[]) {
    const { write: asked, read } = KINDS[kind];
    for (const size of [0, 5, 300_000, ...(IS_SOAK ? [65_536, 3 * MIB + 1] : [])]) {
      const Key = `${writer}/${kind}/${size} <&>`;
      const bytes = bytesOf(size, Key);
      const { ETag } = await s3.send(new PutObjectCommand({ Bucket, Key, Body: bytes, ...asked }));
      expected.set(Key, { kind, bytes, etag: ETag });
    }
    const parts = `${writer}/${kind}/parts`;
    const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key: parts, ...asked }));
    const upload = { Bucket, Key: parts, UploadId };
    const bodies = [bytesOf(5 * MIB + 3, parts), bytesOf(70_000, parts)];
    const Parts = [];
    for (const [i, Body] of bodies.entries()) {
      const { ETag } = await s3.send(new UploadPartCommand({ ...upload, PartNumber: 2 * i + 1, Body, ...read }));
      Parts.push({ PartNumber: 2 * i + 1, ETag });
    }
    const { ETag } = await s3.send(
      new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts }, ...read }),
    );
    expected.set(parts, { kind, bytes: Buffer.concat(bodies), etag: ETag });
  }
}

/** Copies each object on the server, into the next kind of encryption. */
async function copyAll(s3: S3Client, expected: Map<string, Expected>, writer: string): Promise<void> {
  const next: Record<Kind, Kind> = { s3: 'kms', kms: 'customer', customer: 's3' };
  for (const [from, { kind, bytes }] of [...expected]) {
    const Key = `${writer} copied/${from}`;
    const source = { CopySource: encodeURI(`${Bucket}/${from}`), ...(kind === 'customer' && ofSource) };
    const copy = await s3.send(new CopyObjectCommand({ Bucket, Key, ...source, ...KINDS[next[kind]].write }));
    expected.set(Key, { kind: next[kind], bytes, etag: copy.CopyObjectResult?.ETag });
  }
}

async function expectAll(s3: S3Client, expected: ReadonlyMap<string, Expected>): Promise<void> {
  const listed = new Map(
    ((await s3.send(new ListObjectsV2Command({ Bucket }))).Contents ?? []).map(({ Key, Size, ETag }) => [
      Key,
      { Size, ETag },
    ]),
  );
  for (const [Key, { kind, bytes, etag }] of expected) {
    const { read } = KINDS[kind];
    const { Body, ETag, ContentLength } = await s3.send(new GetObjectCommand({ Bucket, Key, ...read }));
    expect(Buffer.from(await Body!.transformToByteArray()).equals(bytes), Key).toBe(true);
    expect([Key, ETag, ContentLength]).toEqual([Key, etag, bytes.length]);
    expect(listed.get(Key), Key).toEqual({ Size: bytes.length, ETag: etag });
    if (bytes.length < 10) continue;
    const Range = `bytes=${bytes.length - 7}-${bytes.length - 3}`;
    const end = await s3.send(new GetObjectCommand({ Bucket, Key, Range, ...read }));
    expect(Buffer.from(await end.Body!.transformToByteArray()).equals(bytes.subarray(-7, -2)), Key).toBe(true);
  }
}

it("MinIO and mts read, copy and resume each other's encrypted data, and MinIO finds nothing to heal", () =>
  takeTurns(OWN_KEY));

it.skipIf(KES === undefined)(
  "MinIO and mts read each other's data encrypted with the keys of a KES server",
  { tags: ['exhaustive'] },
  async () => {
    using folder = temporaryFolder('kes');
    await using kes = await startKes(KES ?? '', folder.toString());
    await takeTurns(kes.env);
  },
);

async function takeTurns(keys: Readonly<Record<string, string>>): Promise<void> {
  // The test certificate does not match the servers' address.
  vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
  onTestFinished(() => void vi.unstubAllEnvs());
  using folder = temporaryFolder('sealed');
  const root = folder.toString();
  const certificates = join(root, 'certificates');
  mkdirSync(certificates);
  writeFileSync(join(certificates, 'public.crt'), certificate.cert);
  writeFileSync(join(certificates, 'private.key'), certificate.key);
  const expected = new Map<string, Expected>();
  const begun: { UploadId: string | undefined; parts: { PartNumber: number; ETag: string | undefined }[] } = {
    UploadId: undefined,
    parts: [],
  };
  const upload = () => ({ Bucket, Key: 'shared', UploadId: begun.UploadId });

  for (const [turn, program] of [undefined, MINIO, undefined, MINIO].entries()) {
    const env = { ...keys, MINIO_CI_CD: '1' };
    await using server = await ServerProcess.start([join(root, 'd{1...4}')], env, {
      certificates,
      ...(program !== undefined && { program }),
    });
    const s3 = new S3Client({
      endpoint: server.url,
      region: 'us-east-1',
      forcePathStyle: true,
      maxAttempts: 1,
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    });
    if (turn === 0) {
      await s3.send(new CreateBucketCommand({ Bucket }));
      const create = new CreateMultipartUploadCommand({ Bucket, Key: 'shared', ...KINDS.kms.write });
      begun.UploadId = (await s3.send(create)).UploadId;
    }
    await expectAll(s3, expected);
    const looked = lookAtObjects(server, { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
    expect(looked.filter(({ before }) => before.color !== 'green')).toEqual([]);
    if (turn < 2) await write(s3, expected, `turn ${turn}`);
    if (turn === 1 || turn === 2) await copyAll(s3, expected, `turn ${turn}`);

    const Body = bytesOf(5 * MIB, `shared ${turn}`);
    const { ETag } = await s3.send(new UploadPartCommand({ ...upload(), PartNumber: turn + 1, Body }));
    begun.parts.push({ PartNumber: turn + 1, ETag });
    if (turn === 3) {
      await s3.send(new CompleteMultipartUploadCommand({ ...upload(), MultipartUpload: { Parts: begun.parts } }));
      const head = await s3.send(new HeadObjectCommand({ Bucket, Key: 'shared' }));
      expect(head).toMatchObject({ ContentLength: 20 * MIB, ServerSideEncryption: 'aws:kms' });
    }
    console.log(`${program === undefined ? 'mts' : 'MinIO'}: ${looked.length} objects whole and read`);
    s3.destroy();
    expect(await server.end()).toBe(0);
  }
}
