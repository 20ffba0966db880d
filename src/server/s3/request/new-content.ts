/**
 * Chooses the encryption and compression of new objects and parts. The encryption is the one in the request, else the
 * bucket's default, else the server's. Compression follows the server's rules.
 */
import { isStorageError } from '../../../shared/base/index.js';
import { defaultEncryption, replicationRules, type BucketSettings } from '../../../shared/bucket/index.js';
import {
  encryptionKind,
  isCompressible,
  isTransformed,
  kmsKeyName,
  NewContent,
  storedKmsContext,
  type ContentEncoding,
  type Encryption,
} from '../../../engine/content/index.js';
import { findName } from '../../../shared/format/index.js';
import type { ObjectInfo, UploadInfo } from '../../../engine/store/index.js';
import { S3Error } from '../errors.js';
import type { S3Context } from '../handler.js';
import type { RequestedEncryption } from '../parameters/encryption.js';

/**
 * Undefined if the object is not encrypted. @throws StorageError document-malformed for an unparsable bucket default
 */
export function effectiveEncryption(
  { encryptsAll }: Pick<S3Context, 'encryptsAll'>,
  settings: BucketSettings,
  asked: RequestedEncryption | undefined,
): Encryption | undefined {
  if (asked !== undefined) return asked;
  const promised = defaultEncryption(settings);
  if (promised !== undefined)
    return promised.algorithm === 'AES256' ? { kind: 'SSE-S3' } : { kind: 'SSE-KMS', keyName: promised.keyId };
  return encryptsAll ? { kind: 'SSE-KMS' } : undefined;
}

interface NewObject {
  readonly settings: BucketSettings;
  readonly key: string;
  readonly metaUser: ReadonlyMap<string, string>;
  /** Undefined if not yet known. */
  readonly size: number | undefined;
}

/** How a new object is stored: with the given encryption, and compressed if the server's rules select it. */
export function contentEncodingFor(
  { compression }: S3Context,
  encryption: Encryption | undefined,
  { settings, key, metaUser, size }: NewObject,
): ContentEncoding {
  const rules = compression();
  // Do not compress an SSE-C object in a bucket with replication. It is replicated as it is stored, and the protocol
  // cannot tell the target that it is compressed.
  if (rules === undefined || (encryption?.kind === 'SSE-C' && replicationRules(settings).length > 0))
    return { encryption };
  const contentType = findName(metaUser, 'content-type') ?? '';
  return {
    encryption,
    isCompressed: isCompressible(rules, { key, contentType, size, isEncrypted: encryption !== undefined }),
  };
}

/** The SSE-S3 or SSE-KMS encryption of a stored object, which replacing its metadata must not remove. */
export function storedEncryption({ metaSys }: Pick<ObjectInfo, 'metaSys'>): Encryption | undefined {
  const kind = encryptionKind(metaSys);
  if (kind === undefined || kind === 'SSE-C') return undefined;
  if (kind === 'SSE-S3') return { kind };
  const context = storedKmsContext(metaSys);
  return { kind, keyName: kmsKeyName(metaSys) || undefined, ...(context !== undefined && { context }) };
}

/**
 * The encryption and compression for a new part of a multipart upload. Both were fixed when the upload was created.
 *
 * @param asked the encryption in the part's request
 * @throws S3Error InvalidRequest if `asked` conflicts with the upload's encryption, NotImplemented; StorageError
 * kms-key-missing
 */
export async function uploadContent(
  { kms }: S3Context,
  bucket: string,
  upload: UploadInfo,
  asked: RequestedEncryption | undefined,
): Promise<NewContent> {
  refuseForeignUpload(upload);
  const kind = encryptionKind(upload.metaSys);
  if ((kind === 'SSE-C') !== (asked?.kind === 'SSE-C') || (asked !== undefined && kind === undefined)) {
    throw new S3Error(
      'InvalidRequest',
      kind === undefined
        ? 'The multipart upload was initiated without encryption, so its parts cannot be encrypted.'
        : 'The multipart upload initiate requested encryption. Subsequent part requests must include the appropriate encryption parameters.',
    );
  }
  return continued(
    NewContent.resumeUpload(
      upload.metaSys,
      { bucket, key: upload.key },
      { kms, customer: asked?.kind === 'SSE-C' ? asked.key : undefined },
    ),
  );
}

/**
 * Awaits `opening`, which unseals the key of a multipart upload. If the request has a different SSE-C key than the one
 * that the upload was created with, this reports InvalidRequest instead of a permission error.
 */
export async function continued<T>(opening: Promise<T>): Promise<T> {
  try {
    return await opening;
  } catch (error) {
    if (!isStorageError(error, 'key-wrong')) throw error;
    throw new S3Error('InvalidRequest', 'The provided encryption parameters did not match the ones used originally.');
  }
}

/** @throws S3Error NotImplemented for uploads created by MinIO that this server cannot continue compatibly */
export function refuseForeignUpload(upload: UploadInfo): void {
  // mts rewrites the parts of an upload that MinIO began before 2021 in the current format, and checks each against its
  // ETag. That check would fail for compressed or encrypted parts, whose ETag is not the MD5 of the stored bytes.
  if (isTransformed(upload) && upload.isOld === true)
    throw new S3Error(
      'NotImplemented',
      'This compressed or encrypted upload was initiated by a release before 2021 and cannot be resumed; abort ' +
        'it and start a new upload.',
    );
}
