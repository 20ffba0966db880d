/**
 * Encrypts (seals) and decrypts (opens) the system documents on the drives: settings, users, policies. They are stored
 * unencrypted, encrypted with the root credentials (MinIO from 2019 to early 2021), or encrypted with a KMS data key
 * (since 2021, if a KMS is configured). The layout of the KMS form:
 *
 * | offset     | size     | meaning                                                                                  |
 * |------------|----------|------------------------------------------------------------------------------------------|
 * | 0          | 1        | always 1                                                                                 |
 * | 1          | 4        | length of the JSON header, little-endian                                                 |
 * | 5          | length   | JSON header: `keyid` (KMS key name), `kmskey` (sealed data key), `algorithm` and `nonce` |
 * | 5 + length | the rest | the document, encrypted with the data key in the chunk format of MinIO's admin API       |
 */
import { isStorageError } from '../../shared/base/index.js';
import { openChunks, sealChunks, UnsealError, unsealPayload } from '../../shared/encoding/index.js';
import type { Kms } from './kms/kms.js';

export interface DocumentKeys {
  readonly kms?: Kms | undefined;
  /** `USER:PASSWORD` of the root user. */
  readonly rootCredential?: string | undefined;
  /** The previous root credentials. */
  readonly formerRootCredential?: string | undefined;
}

interface KmsHeader {
  readonly keyid?: string;
  readonly kmskey: string;
  readonly algorithm: string;
  readonly nonce: string;
}

/** Detects how a document is encrypted. */
export function sealOf(bytes: Uint8Array): 'nothing' | 'kms' | 'root credential' {
  if (bytes[0] === 1 && bytes[5] === 0x7b) return 'kms';
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return 'nothing';
  } catch {
    return 'root credential';
  }
}

/** Returns undefined if the key is missing or wrong. @param path below `.minio.sys/` */
export async function openDocument(
  bytes: Uint8Array,
  path: string,
  { kms, rootCredential, formerRootCredential }: DocumentKeys,
): Promise<Uint8Array | undefined> {
  try {
    switch (sealOf(bytes)) {
      case 'nothing':
        return bytes;
      case 'kms':
        return kms === undefined ? undefined : await openWithKms(bytes, path, kms);
      case 'root credential':
        return (await openWith(rootCredential, bytes)) ?? (await openWith(formerRootCredential, bytes));
    }
  } catch (error) {
    if (error instanceof UnsealError || isStorageError(error, 'key-wrong', 'kms-key-missing', 'content-corrupt'))
      return undefined;
    throw error;
  }
}

async function openWith(credential: string | undefined, bytes: Uint8Array): Promise<Uint8Array | undefined> {
  try {
    return credential === undefined ? undefined : await unsealPayload(credential, bytes);
  } catch (error) {
    if (error instanceof UnsealError) return undefined;
    throw error;
  }
}

/** Encrypts a document if a KMS is configured, as MinIO does. @param path below `.minio.sys/` */
export async function sealDocument(bytes: Uint8Array, path: string, kms: Kms | undefined): Promise<Uint8Array> {
  if (kms === undefined) return bytes;
  const { sealedBy, plain, sealed } = await kms.newDataKey({ '.minio.sys': `.minio.sys/${path}` });
  const header = Buffer.from(
    JSON.stringify({
      keyid: sealedBy,
      kmskey: Buffer.from(sealed).toString('base64'),
      algorithm: 'AES-256-GCM',
      nonce: Buffer.alloc(8).toString('base64'),
    } satisfies KmsHeader),
  );
  const start = Buffer.alloc(5);
  start[0] = 1;
  start.writeUInt32LE(header.length, 1);
  return Buffer.concat([start, header, sealChunks(plain, bytes)]);
}

async function openWithKms(bytes: Uint8Array, path: string, kms: Kms): Promise<Uint8Array> {
  const end = 5 + Buffer.from(bytes).readUInt32LE(1);
  const header = JSON.parse(Buffer.from(bytes.subarray(5, end)).toString('utf8')) as KmsHeader;
  const key = await kms.openDataKey(header.keyid ?? '', Buffer.from(header.kmskey, 'base64'), {
    '.minio.sys': `.minio.sys/${path}`,
  });
  return openChunks(key, bytes.subarray(end), {
    kind: header.algorithm === 'ChaCha20-Poly1305' ? 'argon2id-chacha' : 'argon2id-aes',
    nonce: Buffer.from(header.nonce, 'base64'),
  });
}
