/**
 * The object key: the key that encrypts an object's data (not the object's name). It is stored sealed (encrypted) in
 * the object's metadata, and is unsealed with the customer-provided key (SSE-C), or with a data key that the KMS
 * unseals (SSE-S3, SSE-KMS). The metadata names begin with `X-Minio-Internal-Server-Side-Encryption-`:
 *
 * | rest of the name                                | value                                                           |
 * |-------------------------------------------------|-----------------------------------------------------------------|
 * | `Sealed-Key`, `S3-Sealed-Key`, `Kms-Sealed-Key` | the sealed object key of SSE-C, SSE-S3 or SSE-KMS, respectively |
 * |                                                 | (base64 of 64 bytes)                                            |
 * | `Iv`, `Seal-Algorithm`                          | the IV and the algorithm with which the object key was sealed   |
 * | `S3-Kms-Key-Id`, `S3-Kms-Sealed-Key`            | the name of the KMS key, and the data key sealed with it        |
 * | `Context`                                       | the client's SSE-KMS encryption context, as base64 JSON         |
 */
import { createHash, createHmac } from 'node:crypto';
import { isRecord, StorageError, tryParseJson } from '../../shared/base/index.js';
import { findName } from '../../shared/format/index.js';
import { openSealed } from './dare.js';
import { keyMissing, plainKeyName, type Kms, type KmsContext } from './kms/kms.js';

export type EncryptionKind = 'SSE-C' | 'SSE-S3' | 'SSE-KMS';

/** The keys available for decrypting an object. */
export interface ContentKeys {
  readonly kms?: Kms | undefined;
  /** The SSE-C key, 32 bytes. */
  readonly customer?: Uint8Array | undefined;
  /**
   * Further KMS context of an SSE-S3 data key, besides the object's path. It is not stored with the object, so the
   * caller must supply the same context as for encryption.
   */
  readonly context?: KmsContext | undefined;
}

export interface ObjectName {
  readonly bucket: string;
  readonly key: string;
}

type Metadata = ReadonlyMap<string, Uint8Array>;

const PREFIX = 'x-minio-internal-server-side-encryption-';
const SEALED_KEY_NAMES: Readonly<Record<EncryptionKind, string>> = {
  'SSE-C': 'sealed-key',
  'SSE-S3': 's3-sealed-key',
  'SSE-KMS': 'kms-sealed-key',
};
/** Used to seal new keys. */
export const SEAL_ALGORITHM = 'DAREv2-HMAC-SHA256';
export const KEY_BYTES = 32;

/** How the object is encrypted; undefined where it is not. */
export function encryptionKind(metaSys: Metadata): EncryptionKind | undefined {
  for (const name of metaSys.keys()) {
    if (name.length < PREFIX.length || name.slice(0, PREFIX.length).toLowerCase() !== PREFIX) continue;
    for (const kind of ['SSE-S3', 'SSE-KMS', 'SSE-C'] as const)
      if (findName(metaSys, PREFIX + SEALED_KEY_NAMES[kind]) !== undefined) return kind;
    throw new StorageError(
      'content-unknown',
      'The object uses an unknown encryption format: its sealed key is missing',
    );
  }
  return undefined;
}

/** True where each part has a key of its own. */
export function isEncryptedInParts(metaSys: Metadata): boolean {
  return findName(metaSys, 'x-minio-internal-encrypted-multipart') !== undefined;
}

/** The name of the KMS key that an object needs; empty if it is not recorded. */
export function kmsKeyName(metaSys: Metadata): string {
  return textOf(metaSys, 's3-kms-key-id') ?? '';
}

/** The client's encryption context as base64 JSON; undefined if there was none. */
export function kmsContextText(metaSys: Metadata): string | undefined {
  return textOf(metaSys, 'context');
}

/**
 * Unseals the object key. Throws kms-key-missing, customer-key-missing, key-wrong, content-unknown, content-corrupt.
 */
export async function openObjectKey(
  kind: EncryptionKind,
  metaSys: Metadata,
  { bucket, key }: ObjectName,
  keys: ContentKeys,
): Promise<Uint8Array> {
  const path = objectPath({ bucket, key });
  const outer = kind === 'SSE-C' ? customerKey(keys, path) : await dataKey(kind, metaSys, { bucket, path }, keys);
  const sealed = bytesOf(metaSys, SEALED_KEY_NAMES[kind]);
  const iv = bytesOf(metaSys, 'iv');
  const algorithm = textOf(metaSys, 'seal-algorithm');
  let sealingKey: Uint8Array;
  if (algorithm === SEAL_ALGORITHM) sealingKey = sealingKeyOf(outer, iv, kind, path);
  else if (algorithm === 'DARE-SHA256') sealingKey = createHash('sha256').update(outer).update(iv).digest();
  else
    throw new StorageError(
      'content-unknown',
      `The object's key is sealed with the unknown algorithm "${algorithm ?? ''}"`,
    );
  try {
    const opened = openSealed(sealed, sealingKey);
    if (opened.length === KEY_BYTES) return opened;
  } catch (cause) {
    throw new StorageError('key-wrong', `The provided key is not the one that ${path} was encrypted with`, {
      bucket,
      key,
      cause,
    });
  }
  throw new StorageError('content-corrupt', `The key of ${path} has an invalid length`, { bucket, key });
}

/** The path that an object's keys are bound to. As with Go's path.Join, trailing slashes are removed. */
export function objectPath({ bucket, key }: ObjectName): string {
  return `${bucket}/${key}`.replace(/\/+$/, '');
}

/** Derives the key that seals an object key. `outer` is the SSE-C key or the data key. */
export function sealingKeyOf(outer: Uint8Array, iv: Uint8Array, kind: EncryptionKind, path: string): Uint8Array {
  return createHmac('sha256', outer).update(iv).update(kind).update(SEAL_ALGORITHM).update(path).digest();
}

/** The key of one part of an upload. */
export function partKey(objectKey: Uint8Array, partNumber: number): Uint8Array {
  const number = Buffer.alloc(4);
  number.writeUInt32LE(partNumber);
  return createHmac('sha256', objectKey).update(number).digest();
}

/**
 * Decrypts a small metadata value with a key that is derived from `name`, which is `SSE-etag`, `object-checksum` or
 * `compression-index`. Throws content-corrupt.
 */
export function openValue(objectKey: Uint8Array, name: string, sealed: Uint8Array): Uint8Array {
  return openSealed(sealed, createHmac('sha256', objectKey).update(name).digest());
}

function customerKey({ customer }: ContentKeys, path: string): Uint8Array {
  if (customer !== undefined) return customer;
  throw new StorageError(
    'customer-key-missing',
    `${path} is encrypted with a customer-provided key (SSE-C), which is required to read it`,
  );
}

function dataKey(
  kind: EncryptionKind,
  metaSys: Metadata,
  { bucket, path }: { readonly bucket: string; readonly path: string },
  { kms, context }: ContentKeys,
): Uint8Array | Promise<Uint8Array> {
  const keyName = plainKeyName(kmsKeyName(metaSys));
  if (kms === undefined) throw keyMissing(keyName, 'is not set');
  return kms.openDataKey(
    keyName,
    bytesOf(metaSys, 's3-kms-sealed-key'),
    kind === 'SSE-S3' ? { [bucket]: path, ...context } : boundContext(metaSys, bucket, path),
  );
}

function boundContext(metaSys: Metadata, bucket: string, path: string): KmsContext {
  const text = kmsContextText(metaSys);
  if (text === undefined) return { [bucket]: path };
  try {
    const document = JSON.parse(Buffer.from(text, 'base64').toString('utf8')) as unknown;
    if (
      typeof document === 'object' &&
      document !== null &&
      Object.values(document).every((value) => typeof value === 'string')
    )
      return { [bucket]: path, ...document };
  } catch {
    // Reported below.
  }
  throw new StorageError('content-corrupt', `The KMS context stored with ${path} cannot be read`);
}

function textOf(metaSys: Metadata, name: string): string | undefined {
  const value = findName(metaSys, PREFIX + name);
  return value === undefined ? undefined : Buffer.from(value).toString('utf8');
}

function bytesOf(metaSys: Metadata, name: string): Uint8Array {
  const text = textOf(metaSys, name);
  if (text === undefined)
    throw new StorageError('content-corrupt', `The metadata of an encrypted object is missing ${name}`);
  return Buffer.from(text, 'base64');
}

/** Parses a KMS context as clients send it: a base64-encoded JSON object with string values. */
export function parseKmsContext(text: string): KmsContext | undefined {
  const value = tryParseJson(Buffer.from(text, 'base64').toString());
  const isValid = isRecord(value) && Object.values(value).every((one) => typeof one === 'string');
  return isValid ? (value as KmsContext) : undefined;
}

export function storedKmsContext(metaSys: Metadata): KmsContext | undefined {
  const text = kmsContextText(metaSys);
  return text === undefined ? undefined : (JSON.parse(Buffer.from(text, 'base64').toString()) as KmsContext);
}
