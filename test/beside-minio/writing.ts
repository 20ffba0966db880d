/** Writes objects in every on-disk form, through either server. */
import { createHash } from 'node:crypto';
import {
  CompleteMultipartUploadCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
  UploadPartCommand,
  type S3Client,
  type StorageClass,
} from '@aws-sdk/client-s3';
import type { FixtureVersion } from '../support/fixtures/fixture.js';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The objects that must be read back, in the form of a fixture's manifest. */
export type Written = Record<string, { versioning?: 'Enabled'; objects: Record<string, FixtureVersion[]> }>;

/** Empty, inline up to the limit, one block, several blocks, and keys that are hard to store as folders. */
const SIZES: Readonly<Record<string, number>> = {
  empty: 0,
  'one-byte': 1,
  'inline/100k': 100 * KIB,
  'edge/128k': 128 * KIB,
  'edge/128k-plus': 128 * KIB + 1,
  'edge/1m': MIB,
  'edge/1m-plus': MIB + 1,
  'many-blocks': 11 * MIB + 7,
  'folder/below/another': 300 * KIB,
  'ünï/code + % & 名前.txt': 5000,
};

const md5 = (bytes: Uint8Array): Buffer => createHash('md5').update(bytes).digest();
const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** Bytes that differ from block to block and from seed to seed. */
function bytesOf(size: number, seed: string): Buffer {
  const blocks = Array.from({ length: Math.ceil(size / (64 * KIB)) }, (_, i) =>
    Buffer.alloc(64 * KIB, createHash('sha256').update(`${seed} ${i}`).digest()),
  );
  return Buffer.concat(blocks).subarray(0, size);
}

export async function put(
  s3: S3Client,
  bucket: string,
  key: string,
  size: number,
  seed: string,
  StorageClass?: StorageClass,
): Promise<FixtureVersion> {
  const Body = bytesOf(size, `${seed} ${key}`);
  const [contentType, metadata] = ['text/x-test', { writer: seed }];
  const { VersionId } = await s3.send(
    new PutObjectCommand({
      Bucket: bucket,
      Key: key,
      Body,
      ContentType: contentType,
      Metadata: metadata,
      StorageClass,
    }),
  );
  return {
    size,
    sha256: sha256(Body),
    etag: md5(Body).toString('hex'),
    contentType,
    metadata,
    ...(VersionId !== undefined && { versionId: VersionId }),
  };
}

/** Part numbers with gaps, the last part small. */
async function putParts(s3: S3Client, Bucket: string, Key: string, seed: string): Promise<FixtureVersion> {
  const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key }));
  const parts = [
    [1, 5 * MIB],
    [3, 6 * MIB + 1],
    [7, 100],
  ].map(([number = 0, size = 0]) => ({ PartNumber: number, Body: bytesOf(size, `${seed} ${Key} ${number}`) }));
  for (const part of parts) await s3.send(new UploadPartCommand({ Bucket, Key, UploadId, ...part }));
  const Parts = parts.map(({ PartNumber, Body }) => ({ PartNumber, ETag: md5(Body).toString('hex') }));
  await s3.send(new CompleteMultipartUploadCommand({ Bucket, Key, UploadId, MultipartUpload: { Parts } }));
  const whole = Buffer.concat(parts.map(({ Body }) => Body));
  return {
    size: whole.length,
    sha256: sha256(whole),
    etag: `${md5(Buffer.concat(parts.map(({ Body }) => md5(Body)))).toString('hex')}-${parts.length}`,
  };
}

/**
 * Writes objects in every on-disk form to a new bucket. Also writes overwrites, versions and a delete marker to the
 * buckets that both servers share.
 */
export async function write(s3: S3Client, written: Written, turn: number): Promise<void> {
  const [bucket, writer] = [`turn-${turn}`, `turn ${turn}`];
  const objects: Record<string, FixtureVersion[]> = {};
  written[bucket] = { objects };
  await s3.send(new CreateBucketCommand({ Bucket: bucket }));
  for (const [key, size] of Object.entries(SIZES)) objects[key] = [await put(s3, bucket, key, size, writer)];
  objects['parts'] = [await putParts(s3, bucket, 'parts', writer)];

  if (written['shared'] === undefined) {
    written['shared'] = { objects: {} };
    written['versions'] = { versioning: 'Enabled', objects: {} };
    for (const Bucket of ['shared', 'versions']) await s3.send(new CreateBucketCommand({ Bucket }));
    // Written before versioning is enabled, so its version ID is null.
    written['versions'].objects['kept'] = [{ ...(await put(s3, 'versions', 'kept', 3000, writer)), versionId: 'null' }];
    await s3.send(
      new PutBucketVersioningCommand({ Bucket: 'versions', VersioningConfiguration: { Status: 'Enabled' } }),
    );
  }
  // The overwrites change one object from inline data to part files, and the other from part files to inline data.
  const sizes = turn % 2 === 0 ? [20, 2 * MIB] : [2 * MIB, 20];
  for (const [i, size] of sizes.entries())
    written['shared'].objects[`over ${i}`] = [await put(s3, 'shared', `over ${i}`, size, writer)];
  const { objects: versions } = written['versions']!;
  for (const size of [10, 2 * MIB])
    versions['kept']!.push(await put(s3, 'versions', 'kept', size, `${writer} ${size}`));
  const gone = `gone/${turn}`;
  versions[gone] = [await put(s3, 'versions', gone, 200 * KIB, writer)];
  const { VersionId = '' } = await s3.send(new DeleteObjectCommand({ Bucket: 'versions', Key: gone }));
  versions[gone].push({ size: 0, sha256: '', etag: '', versionId: VersionId, deleteMarker: true });
}

/** Removes every second object and version, and the delete markers, which uncovers the versions below them. */
export async function removeHalf(s3: S3Client, written: Written): Promise<void> {
  for (const [Bucket, { versioning, objects }] of Object.entries(written)) {
    for (const [i, [Key, all]] of Object.entries(objects).entries()) {
      if (versioning === undefined) {
        if (i % 2 === 1) continue;
        await s3.send(new DeleteObjectCommand({ Bucket, Key }));
        delete objects[Key];
        continue;
      }
      const removed = all.filter(({ deleteMarker }, at) => deleteMarker === true || (all.length > 2 && at % 2 === 1));
      for (const { versionId } of removed)
        await s3.send(new DeleteObjectCommand({ Bucket, Key, VersionId: versionId }));
      objects[Key] = all.filter((version) => !removed.includes(version));
    }
  }
}
