/** New objects that are encrypted: which requests ask for it, what clients see, and what is refused. */
import {
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteBucketEncryptionCommand,
  GetBucketEncryptionCommand,
  GetObjectAttributesCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  PutBucketEncryptionCommand,
  PutObjectCommand,
  UploadPartCommand,
  UploadPartCopyCommand,
  type S3Client,
  type ServerSideEncryptionByDefault,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isTransformed, parseKmsKeys } from '../../../../src/engine/content/index.js';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';

const kms = parseKmsKeys({ secret: `a-key:${Buffer.alloc(32, 7).toString('base64')}` });
const HELLO = '"5d41402abc4b2a76b9719d911017c592"';
const Bucket = 'photos';
let api: ApiFixture;
let s3: S3Client;
beforeAll(async () => {
  api = await openApi({ kms, realTime: true });
  s3 = api.client();
  await s3.send(new CreateBucketCommand({ Bucket }));
});
afterAll(() => api.close());

const refusal = (sent: Promise<unknown>): Promise<string> =>
  sent.then(
    () => 'taken',
    (error: Error) => error.name,
  );
const text = async (Key: string): Promise<string | undefined> =>
  (await s3.send(new GetObjectCommand({ Bucket, Key }))).Body?.transformToString();
const isStoredSealed = async (key: string): Promise<boolean> => isTransformed(await api.store.stat(Bucket, key, {}));

function promise(client: S3Client, bucket: string, rule: ServerSideEncryptionByDefault): Promise<unknown> {
  const ServerSideEncryptionConfiguration = { Rules: [{ ApplyServerSideEncryptionByDefault: rule }] };
  return client.send(new PutBucketEncryptionCommand({ Bucket: bucket, ServerSideEncryptionConfiguration }));
}

it.each([
  [{ ServerSideEncryption: 'AES256' }, { ServerSideEncryption: 'AES256', ETag: HELLO }],
  [{ ServerSideEncryption: 'aws:kms' }, { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: 'arn:aws:kms:a-key' }],
  [
    { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: 'a-key', SSEKMSEncryptionContext: 'eyJhIjoiMSJ9' },
    { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: 'arn:aws:kms:a-key' },
  ],
] as const)(
  'an object uploaded with %o reports its encryption, and is read back unchanged',
  async (asked, reported) => {
    const put = await s3.send(new PutObjectCommand({ Bucket, Key: 'one', Body: 'hello', ...asked }));
    expect(put).toMatchObject(reported);
    expect(await isStoredSealed('one')).toBe(true);
    const head = await s3.send(new HeadObjectCommand({ Bucket, Key: 'one', ChecksumMode: 'ENABLED' }));
    expect(head).toMatchObject({ ...reported, ETag: put.ETag, ContentLength: 5, ChecksumCRC32: put.ChecksumCRC32 });
    expect(await text('one')).toBe('hello');
    const listed = await s3.send(new ListObjectsV2Command({ Bucket, Prefix: 'one' }));
    expect(listed.Contents).toMatchObject([{ Size: 5, ETag: put.ETag }]);
    const attributes = new GetObjectAttributesCommand({ Bucket, Key: 'one', ObjectAttributes: ['ETag', 'ObjectSize'] });
    expect(await s3.send(attributes)).toMatchObject({ ObjectSize: 5, ETag: put.ETag?.replaceAll('"', '') });
  },
);

it.each([
  [{ SSEKMSKeyId: 'a-key' }, 'InvalidArgument'],
  [{ ServerSideEncryption: 'AES256', SSEKMSKeyId: 'a-key' }, 'InvalidArgument'],
  [{ ServerSideEncryption: 'aws:kms:dsse' }, 'InvalidArgument'],
  [{ ServerSideEncryption: 'aws:kms', SSEKMSEncryptionContext: 'eyJhIjoxfQ==' }, 'InvalidArgument'],
  [{ ServerSideEncryption: 'aws:kms', SSEKMSKeyId: 'other' }, 'kms:KeyNotFound'],
  [{ SSECustomerAlgorithm: 'AES256' }, 'InvalidRequest'],
] as const)(
  'a PUT with invalid or conflicting encryption headers is refused and stores nothing: %o',
  async (asked, code) => {
    expect(await refusal(s3.send(new PutObjectCommand({ Bucket, Key: 'refused', Body: 'hello', ...asked })))).toBe(
      code,
    );
    expect(await refusal(s3.send(new HeadObjectCommand({ Bucket, Key: 'refused' })))).toBe('NotFound');
  },
);

describe('a multipart upload', () => {
  it.each(['AES256', 'aws:kms'] as const)(
    'encrypted with %s becomes one object, even if some parts are copied',
    async (asked) => {
      const Key = `parts/${asked}`;
      const begun = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key, ServerSideEncryption: asked }));
      expect(begun.ServerSideEncryption).toBe(asked);
      const { UploadId } = begun;
      const upload = { Bucket, Key, UploadId };
      const Body = Buffer.alloc(5 * 1024 * 1024, 'x');
      const first = await s3.send(new UploadPartCommand({ ...upload, PartNumber: 1, Body }));
      expect(first.ServerSideEncryption).toBe(asked);
      await s3.send(new PutObjectCommand({ Bucket, Key: 'source', Body: 'hello', ServerSideEncryption: 'AES256' }));
      const copy = await s3.send(
        new UploadPartCopyCommand({
          ...upload,
          PartNumber: 4,
          CopySource: `${Bucket}/source`,
          CopySourceRange: 'bytes=1-3',
        }),
      );
      expect(copy.ServerSideEncryption).toBe(asked);
      const parts = [
        { PartNumber: 1, ETag: first.ETag },
        { PartNumber: 4, ETag: copy.CopyPartResult?.ETag },
      ];
      expect((await s3.send(new ListPartsCommand(upload))).Parts).toMatchObject([
        { ...parts[0], Size: Body.length },
        { ...parts[1], Size: 3 },
      ]);
      const completed = await s3.send(
        new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts: parts } }),
      );
      expect(completed.ServerSideEncryption).toBe(asked);
      expect(await isStoredSealed(Key)).toBe(true);
      expect(await text(Key)).toBe(`${Body.toString()}ell`);
    },
  );

  it('refuses an encrypted part if the upload is not encrypted', async () => {
    const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key: 'open' }));
    const part = new UploadPartCommand({ Bucket, Key: 'open', UploadId, PartNumber: 1, Body: 'x' });
    part.middlewareStack.add(
      (next) => (call) => {
        Object.assign((call.request as { headers: object }).headers, { 'x-amz-server-side-encryption': 'AES256' });
        return next(call);
      },
      { step: 'build' },
    );
    expect(await refusal(s3.send(part))).toBe('InvalidRequest');
  });
});

it('CopyObject encrypts the copy as the request specifies, however the source is encrypted, even if an object is copied onto itself', async () => {
  const copy = (Key: string, from: string, asked?: 'AES256' | 'aws:kms') =>
    s3.send(new CopyObjectCommand({ Bucket, Key, CopySource: `${Bucket}/${from}`, ServerSideEncryption: asked }));
  await s3.send(new PutObjectCommand({ Bucket, Key: 'plain', Body: 'hello' }));
  expect(await copy('sealed', 'plain', 'AES256')).toMatchObject({
    ServerSideEncryption: 'AES256',
    CopyObjectResult: { ETag: HELLO },
  });
  expect(await isStoredSealed('sealed')).toBe(true);
  await copy('sealed again', 'sealed', 'aws:kms');
  await copy('opened', 'sealed again');
  expect(await isStoredSealed('opened')).toBe(false);
  const before = await api.store.stat(Bucket, 'sealed', {});
  await copy('sealed', 'sealed', 'AES256');
  const after = await api.store.stat(Bucket, 'sealed', {});
  const keyName = 'X-Minio-Internal-Server-Side-Encryption-S3-Sealed-Key';
  expect(after.metaSys.get(keyName)).not.toEqual(before.metaSys.get(keyName));
  for (const key of ['sealed', 'sealed again', 'opened']) expect(await text(key)).toBe('hello');
  expect(await refusal(copy('plain', 'plain'))).toBe('InvalidRequest');
});

it('a bucket’s default encryption applies to requests without encryption headers, until it is removed', async () => {
  await s3.send(new CreateBucketCommand({ Bucket: 'sealed' }));
  const put = async () =>
    (await s3.send(new PutObjectCommand({ Bucket: 'sealed', Key: 'k', Body: 'x' }))).ServerSideEncryption;
  expect(await refusal(s3.send(new GetBucketEncryptionCommand({ Bucket: 'sealed' })))).toBe(
    'ServerSideEncryptionConfigurationNotFoundError',
  );
  await promise(s3, 'sealed', { SSEAlgorithm: 'AES256' });
  expect(await put()).toBe('AES256');
  const rule = { SSEAlgorithm: 'aws:kms', KMSMasterKeyID: 'arn:aws:kms:a-key' } as const;
  await promise(s3, 'sealed', rule);
  expect(await put()).toBe('aws:kms');
  const kept = await s3.send(new GetBucketEncryptionCommand({ Bucket: 'sealed' }));
  expect(kept.ServerSideEncryptionConfiguration?.Rules).toEqual([{ ApplyServerSideEncryptionByDefault: rule }]);
  for (const [wrong, code] of [
    [{ SSEAlgorithm: 'aws:kms' }, 'MalformedXML'],
    [{ SSEAlgorithm: 'AES256', KMSMasterKeyID: 'a-key' }, 'MalformedXML'],
    [{ SSEAlgorithm: 'ROT13' as 'AES256' }, 'MalformedXML'],
    [{ SSEAlgorithm: 'aws:kms', KMSMasterKeyID: 'other' }, 'kms:KeyNotFound'],
  ] as const)
    expect(await refusal(promise(s3, 'sealed', wrong))).toBe(code);
  await s3.send(new DeleteBucketEncryptionCommand({ Bucket: 'sealed' }));
  expect(await put()).toBeUndefined();
});

it('a server without a KMS key refuses writes that require encryption', async () => {
  const poor = await openApi({ realTime: true });
  const client = poor.client();
  try {
    await client.send(new CreateBucketCommand({ Bucket }));
    const put = { Bucket, Key: 'k', Body: 'x' };
    expect(await refusal(client.send(new PutObjectCommand({ ...put, ServerSideEncryption: 'AES256' })))).toBe(
      'NotImplemented',
    );
    expect(await refusal(promise(client, Bucket, { SSEAlgorithm: 'AES256' }))).toBe('NotImplemented');
    // Simulates the bucket setting that a MinIO server with a KMS has left.
    const document =
      '<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>';
    await poor.store.updateBucket(Bucket, new Map([['EncryptionConfigXML', Buffer.from(document)]]));
    for (const command of [
      new PutObjectCommand(put),
      new CreateMultipartUploadCommand({ Bucket, Key: 'k' }),
    ] as PutObjectCommand[])
      expect(await refusal(client.send(command))).toBe('NotImplemented');
    expect((await client.send(new ListObjectsV2Command({ Bucket }))).KeyCount).toBe(0);
  } finally {
    await poor.close();
  }
});

it('automatic encryption applies if neither the client nor the bucket specifies any', async () => {
  const strict = await openApi({ kms, encryptsAll: true, realTime: true });
  const client = strict.client();
  try {
    await client.send(new CreateBucketCommand({ Bucket }));
    const put = (asked?: 'AES256') =>
      client.send(new PutObjectCommand({ Bucket, Key: 'k', Body: 'x', ServerSideEncryption: asked }));
    expect((await put()).ServerSideEncryption).toBe('aws:kms');
    expect((await put('AES256')).ServerSideEncryption).toBe('AES256');
  } finally {
    await strict.close();
  }
});
