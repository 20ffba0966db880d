/**
 * Encrypts (seals) and decrypts (opens) a bucket configuration document that contains secrets: the bucket's replication
 * targets. With a KMS, MinIO encrypts it like an SSE-S3 object whose path is just the bucket's name, and keeps the
 * sealed key as JSON in a second document. Without a KMS, MinIO and mts store it unencrypted.
 */
import { StorageError } from '../../shared/base/index.js';
import { openSealed } from './dare.js';
import type { Kms } from './kms/kms.js';
import { encryptionKind, openObjectKey } from './object-key.js';
import { newObjectKey } from './write/object-key.js';
import { sealBytes } from './write/packages.js';

export interface SealedBucketDocument {
  readonly bytes: Uint8Array;
  /** The second document, with the sealed key. Empty if `bytes` are unencrypted. */
  readonly metadata: Uint8Array;
}

interface DocumentName {
  readonly bucket: string;
  /** The document's file name, `bucket-targets.json`. */
  readonly file: string;
}

/** Throws what the KMS throws. */
export async function sealBucketDocument(
  bytes: Uint8Array,
  { bucket, file }: DocumentName,
  kms: Kms | undefined,
): Promise<SealedBucketDocument> {
  if (kms === undefined) return { bytes, metadata: new Uint8Array() };
  const encryption = { kind: 'SSE-S3', context: { [file]: file } } as const;
  const { objectKey, metaSys } = await newObjectKey(encryption, { bucket, key: '' }, kms);
  const members = [...metaSys].map(([name, value]) => [name, Buffer.from(value).toString()]);
  return { bytes: sealBytes(bytes, objectKey), metadata: Buffer.from(JSON.stringify(Object.fromEntries(members))) };
}

/** Throws a StorageError: kms-key-missing, kms-away (the KMS is unreachable), key-wrong or content-corrupt. */
export async function openBucketDocument(
  { bytes, metadata }: SealedBucketDocument,
  { bucket, file }: DocumentName,
  kms: Kms | undefined,
): Promise<Uint8Array> {
  if (metadata.length === 0) return bytes;
  let metaSys: Map<string, Uint8Array>;
  try {
    const members = JSON.parse(Buffer.from(metadata).toString()) as Record<string, string> | null;
    metaSys = new Map(Object.entries(members ?? {}).map(([name, value]) => [name, Buffer.from(value)]));
  } catch (cause) {
    throw new StorageError('content-corrupt', `The key of ${bucket}/${file} cannot be read`, { bucket, cause });
  }
  if (encryptionKind(metaSys) === undefined) return bytes;
  return openSealed(
    bytes,
    await openObjectKey('SSE-S3', metaSys, { bucket, key: '' }, { kms, context: { [file]: file } }),
  );
}
