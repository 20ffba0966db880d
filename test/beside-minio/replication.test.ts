/** A real MinIO replicates a bucket to mts, and mts to a real MinIO. Needs MTS_MINIO, and MTS_MC or an mc on the PATH. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { S3, type CreateMultipartUploadRequest } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished, vi } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { one as certificate } from '../support/fixtures/test-certificates.js';
import { IS_SOAK } from '../support/soak.js';
import { MINIO } from './servers.js';

const Bucket = 'papers';
const MIB = 1024 * 1024;
const WAIT = { timeout: 60_000, interval: 250 };
const customerKey = Buffer.alloc(32, 'k');
const CUSTOMER = {
  SSECustomerAlgorithm: 'AES256',
  SSECustomerKey: customerKey.toString('base64'),
  SSECustomerKeyMD5: createHash('md5').update(customerKey).digest('base64'),
};

type WriteOptions = Pick<CreateMultipartUploadRequest, 'ServerSideEncryption' | 'ChecksumAlgorithm'> &
  Partial<typeof CUSTOMER>;
const KINDS: Readonly<Record<string, WriteOptions>> = {
  plain: { ChecksumAlgorithm: 'CRC32' },
  'sse-s3': { ServerSideEncryption: 'AES256' },
  'sse-kms': { ServerSideEncryption: 'aws:kms' },
  'sse-c': CUSTOMER,
};

const keyFor = (Key: string): Partial<typeof CUSTOMER> => (Key.startsWith('sse-c/') ? CUSTOMER : {});
const masterKey = (fill: number): Record<string, string> => ({
  MINIO_CI_CD: '1',
  MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, fill).toString('base64')}`,
});
const COMPRESSION = {
  MINIO_COMPRESSION_ENABLE: 'on',
  MINIO_COMPRESSION_ALLOW_ENCRYPTION: 'on',
  MINIO_COMPRESSION_EXTENSIONS: '*',
};
const withKeys = ({ url }: ServerProcess): string => url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`);

function clientOf({ url }: ServerProcess): S3 {
  const client = new S3({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: { httpsAgent: new Agent({ ca: certificate.cert, keepAlive: true }) },
  });
  onTestFinished(() => client.destroy());
  return client;
}

async function putParts(s3: S3, Key: string, options: WriteOptions): Promise<void> {
  const { UploadId } = await s3.createMultipartUpload({ Bucket, Key, ...options });
  const upload = { Bucket, Key, UploadId, ...keyFor(Key) };
  const Parts = [];
  for (const [index, size] of [5 * MIB + 1, 70_000].entries()) {
    const part = { PartNumber: index + 1, ChecksumAlgorithm: options.ChecksumAlgorithm };
    const { ETag, ChecksumCRC32 } = await s3.uploadPart({ ...upload, ...part, Body: Buffer.alloc(size, Key) });
    Parts.push({ PartNumber: part.PartNumber, ETag, ChecksumCRC32 });
  }
  await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } });
}

/**
 * Everything that must be equal on both servers. Starts from a listing, because MinIO proxies reads of objects that it
 * lacks to the other server.
 */
async function contents(s3: S3): Promise<object[]> {
  const { Versions = [], DeleteMarkers = [] } = await s3.listObjectVersions({ Bucket });
  const found: object[] = DeleteMarkers.map(({ Key, VersionId, LastModified }) => ({ Key, VersionId, LastModified }));
  for (const { Key = '', VersionId, LastModified, IsLatest, Size } of Versions) {
    const version = { Bucket, Key, VersionId };
    const object = await s3.getObject({ ...version, ...keyFor(Key), ChecksumMode: 'ENABLED' });
    const digest = createHash('md5')
      .update(await object.Body!.transformToByteArray())
      .digest('hex');
    const { TagSet } = await s3.getObjectTagging(version);
    const { ETag, ContentType, Metadata, ServerSideEncryption, ChecksumCRC32 } = object;
    const lock = [object.ObjectLockMode, object.ObjectLockRetainUntilDate, object.ObjectLockLegalHoldStatus];
    const headers = { ETag, ContentType, Metadata, ServerSideEncryption, ChecksumCRC32 };
    found.push({
      Key,
      VersionId,
      LastModified,
      IsLatest,
      Size,
      digest,
      TagSet,
      headers,
      lock: lock.map((value) => value || undefined),
    });
  }
  return found;
}

async function statuses(s3: S3): Promise<(string | undefined)[]> {
  const { Versions = [] } = await s3.listObjectVersions({ Bucket });
  const heads = Versions.map(({ Key = '', VersionId }) => s3.headObject({ Bucket, Key, VersionId, ...keyFor(Key) }));
  return [...new Set((await Promise.all(heads)).map(({ ReplicationStatus }) => ReplicationStatus))];
}

it.each(IS_SOAK ? ['MinIO', 'mts'] : ['MinIO'])(
  'bucket replication from %s delivers versions, encrypted objects, metadata changes and deletions to the other server',
  async (sender) => {
    // SSE-C needs TLS, so the servers' readiness probe must accept the test certificate.
    vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
    onTestFinished(() => void vi.unstubAllEnvs());
    using folder = temporaryFolder('replication');
    const root = folder.toString();
    const certificates = join(root, 'certs');
    mkdirSync(join(certificates, 'CAs'), { recursive: true });
    for (const name of ['public.crt', 'CAs/public.crt']) writeFileSync(join(certificates, name), certificate.cert);
    writeFileSync(join(certificates, 'private.key'), certificate.key);
    const launch = (isMinio: boolean) => ({ certificates, ...(isMinio && { program: MINIO }) });
    await using from = await ServerProcess.start(
      [join(root, 'source')],
      { ...masterKey(1), ...(sender === 'mts' && COMPRESSION) },
      launch(sender === 'MinIO'),
    );
    await using to = await ServerProcess.start([join(root, 'target{1...4}')], masterKey(2), launch(sender !== 'MinIO'));
    const [source, target] = [clientOf(from), clientOf(to)];
    for (const s3 of [source, target]) await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
    const rule = [
      '--remote-bucket',
      `${withKeys(to)}/${Bucket}`,
      '--replicate',
      'delete,delete-marker',
      '--priority',
      '1',
    ];
    await promisify(execFile)(
      process.env['MTS_MC'] ?? 'mc',
      ['--config-dir', root, 'replicate', 'add', `source/${Bucket}`, ...rule],
      {
        env: { PATH: process.env['PATH'], HOME: root, MC_HOST_source: withKeys(from) },
      },
    );
    const arrived = async (): Promise<void> => {
      await expect.poll(() => statuses(source), WAIT).toEqual(['COMPLETED']);
      // The source is read each time: while MinIO purges a version, its listing shows no version of the key as the latest.
      await vi.waitFor(async () => expect(await contents(target)).toEqual(await contents(source)), WAIT);
    };
    const put = async (Key: string, Body: string, options: object = {}) => {
      const { VersionId } = await source.putObject({ Bucket, Key, Body, ...options });
      return { Bucket, Key, VersionId };
    };

    const old = await put('note', 'old', { Tagging: 'state=new', Metadata: { draft: '1' }, ContentType: 'text/plain' });
    const newest = await put('note', 'new', { Tagging: 'state=new' });
    const deed = await put('deed', 'signed');
    await put('empty', '');
    const encrypted = [
      await put('sse-s3/empty', '', KINDS['sse-s3']),
      await put('sse-kms/empty', '', KINDS['sse-kms']),
    ];
    for (const [kind, options] of Object.entries(KINDS)) {
      encrypted.push(await put(`${kind}/small`, 'words', options));
      await putParts(source, `${kind}/parts`, options);
    }
    if (sender === 'mts')
      encrypted.push(
        await put('sse-c/empty', '', CUSTOMER),
        await put('sse-c/large', 'words'.repeat(20_000), CUSTOMER),
      );
    await arrived();
    expect(await statuses(target)).toEqual(['REPLICA']);

    const Tagging = { TagSet: [{ Key: 'state', Value: 'read' }] };
    for (const version of [old, ...encrypted]) await source.putObjectTagging({ ...version, Tagging });
    await source.deleteObjectTagging(newest);
    const Retention = { Mode: 'GOVERNANCE', RetainUntilDate: new Date(Date.now() + 86_400_000) } as const;
    for (const version of [old, deed]) await source.putObjectRetention({ ...version, Retention });
    await arrived();
    await source.putObjectLegalHold({ ...old, LegalHold: { Status: 'ON' } });
    await arrived();
    await source.putObjectRetention({ ...old, Retention: {}, BypassGovernanceRetention: true });
    await source.deleteObject({ ...deed, BypassGovernanceRetention: true });
    const { VersionId } = await source.deleteObject({ Bucket, Key: 'note' });
    await arrived();
    await source.deleteObject({ Bucket, Key: 'note', VersionId });
    await expect.poll(async () => (await source.listObjectVersions({ Bucket })).DeleteMarkers, WAIT).toBeUndefined();
    await arrived();
    expect(await (await target.getObject({ Bucket, Key: 'note' })).Body?.transformToString()).toBe('new');

    if (sender !== 'MinIO') return;
    // After a rollback MinIO reads the replicas, and knows that they are replicas.
    await to.end();
    await using successor = await ServerProcess.start(to.drives, to.env, { certificates, program: MINIO });
    const wanted = await contents(source);
    await expect.poll(() => contents(clientOf(successor)), WAIT).toEqual(wanted);
    expect(await statuses(clientOf(successor))).toEqual(['REPLICA']);
  },
);
