/**
 * Creates the encryption key of a new object, and the metadata that stores this key in sealed (encrypted) form.
 * `../object-key.ts` reads that metadata.
 */
import { randomBytes } from 'node:crypto';
import { contextText, plainKeyName, requireKms, type Kms, type KmsContext } from '../kms/kms.js';
import {
  KEY_BYTES,
  objectPath,
  SEAL_ALGORITHM,
  sealingKeyOf,
  type EncryptionKind,
  type ObjectName,
} from '../object-key.js';
import { sealBytes } from './packages.js';

/** The prefix of the metadata names, capitalized as MinIO writes it. */
const PREFIX = 'X-Minio-Internal-Server-Side-Encryption-';
const SEALED_KEY_NAMES: Readonly<Record<EncryptionKind, string>> = {
  'SSE-C': 'Sealed-Key',
  'SSE-S3': 'S3-Sealed-Key',
  'SSE-KMS': 'Kms-Sealed-Key',
};

/** How a new object is to be encrypted. */
export type Encryption =
  | { readonly kind: 'SSE-S3'; readonly context?: KmsContext | undefined }
  | {
      readonly kind: 'SSE-KMS';
      /** Undefined for the default key. */
      readonly keyName?: string | undefined;
      /** The client's encryption context, which the data key is bound to. */
      readonly context?: KmsContext | undefined;
    }
  | { readonly kind: 'SSE-C'; readonly key: Uint8Array };

export interface NewKey {
  readonly objectKey: Uint8Array;
  readonly metaSys: ReadonlyMap<string, Uint8Array>;
}

/**
 * Throws kms-key-missing if no KMS is configured, kms-key-unknown if the named key does not exist.
 * @param objectKey an existing key, to seal it again
 */
export async function newObjectKey(
  encryption: Encryption,
  name: ObjectName,
  kms: Kms | undefined,
  objectKey: Uint8Array = randomBytes(KEY_BYTES),
): Promise<NewKey> {
  const path = objectPath(name);
  const { plain, metadata } =
    encryption.kind === 'SSE-C'
      ? { plain: encryption.key, metadata: {} }
      : await dataKey(encryption, name.bucket, path, kms);
  const iv = randomBytes(KEY_BYTES);
  const sealed = sealBytes(objectKey, sealingKeyOf(plain, iv, encryption.kind, path));
  const all = {
    'Seal-Algorithm': SEAL_ALGORITHM,
    Iv: iv.toString('base64'),
    [SEALED_KEY_NAMES[encryption.kind]]: sealed.toString('base64'),
    ...metadata,
  };
  return {
    objectKey,
    metaSys: new Map(Object.entries(all).map(([key, value]) => [PREFIX + key, Buffer.from(value)])),
  };
}

async function dataKey(
  encryption: Exclude<Encryption, { kind: 'SSE-C' }>,
  bucket: string,
  path: string,
  kms: Kms | undefined,
): Promise<{ readonly plain: Uint8Array; readonly metadata: Readonly<Record<string, string>> }> {
  const { keyName, context } = encryption.kind === 'SSE-KMS' ? encryption : {};
  const { sealedBy, plain, sealed } = await requireKms(kms).newDataKey(
    { [bucket]: path, ...encryption.context },
    keyName === undefined ? undefined : plainKeyName(keyName),
  );
  return {
    plain,
    metadata: {
      'S3-Kms-Key-Id': sealedBy,
      'S3-Kms-Sealed-Key': Buffer.from(sealed).toString('base64'),
      ...(context !== undefined &&
        Object.keys(context).length > 0 && { Context: Buffer.from(contextText(context)).toString('base64') }),
    },
  };
}
