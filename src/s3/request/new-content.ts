/** How new objects and parts are kept: as their client asks, else as their bucket promises, else as the server does with all. */
import { isStorageError } from '../../base/index.js';
import { defaultEncryption, replicationRules, type BucketSettings } from '../../bucket/index.js';
import {
  encryptionKind,
  isCompressible,
  isTransformed,
  kmsContextText,
  kmsKeyName,
  NewContent,
  type Encryption,
  type ContentEncoding,
  type KmsContext,
} from '../../content/index.js';
import { findName } from '../../format/index.js';
import type { ObjectInfo, UploadInfo } from '../../store/index.js';
import { S3Error } from '../errors.js';
import type { S3Context } from '../handler.js';
import type { RequestedEncryption } from '../parameters/encryption.js';

/** Undefined where the object is kept as it comes. @throws StorageError document-malformed for a promise that cannot be read */
export function effectiveEncryption(
  { encryptsAll }: S3Context,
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
  /** Undefined where it is not known yet. */
  readonly size: number | undefined;
}

/** How a new object is kept that is encrypted so. */
export function contentEncodingFor(
  { compression }: S3Context,
  encryption: Encryption | undefined,
  { settings, key, metaUser, size }: NewObject,
): ContentEncoding {
  const rules = compression();
  // An SSE-C object is replicated as it is stored, and the protocol cannot say that it is compressed.
  if (rules === undefined || (encryption?.kind === 'SSE-C' && replicationRules(settings).length > 0))
    return { encryption };
  const contentType = findName(metaUser, 'content-type') ?? '';
  return {
    encryption,
    isCompressed: isCompressible(rules, { key, contentType, size, isEncrypted: encryption !== undefined }),
  };
}

/** As an object is kept that the server can open by itself: new metadata does not take its seal off. */
export function storedEncryption({ metaSys }: Pick<ObjectInfo, 'metaSys'>): Encryption | undefined {
  const kind = encryptionKind(metaSys);
  if (kind === undefined || kind === 'SSE-C') return undefined;
  if (kind === 'SSE-S3') return { kind };
  const context = kmsContextText(metaSys);
  return {
    kind,
    keyName: kmsKeyName(metaSys) || undefined,
    ...(context !== undefined && {
      context: JSON.parse(Buffer.from(context, 'base64').toString('utf8')) as KmsContext,
    }),
  };
}

/**
 * How the parts of an upload are kept is settled when it begins.
 *
 * @param asked by the request that brings a part
 * @throws S3Error InvalidRequest where it is not what the upload was begun with, NotImplemented; StorageError kms-key-missing
 */
export async function begunContent(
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
    NewContent.ofBegun(
      upload.metaSys,
      { bucket, key: upload.key },
      { kms, customer: asked?.kind === 'SSE-C' ? asked.key : undefined },
    ),
  );
}

/** To go on with an upload by another key is a mistake in the request, not a lack of rights. */
export async function continued<T>(opening: Promise<T>): Promise<T> {
  try {
    return await opening;
  } catch (error) {
    if (!isStorageError(error, 'key-wrong')) throw error;
    throw new S3Error('InvalidRequest', 'The provided encryption parameters did not match the ones used originally.');
  }
}

/** @throws S3Error NotImplemented for uploads that a MinIO server began and that would not be gone on with as it does */
export function refuseForeignUpload(upload: UploadInfo): void {
  // Their parts are written anew by their MD5s, which are not those of what is kept.
  if (isTransformed(upload) && upload.isOld === true)
    throw new S3Error(
      'NotImplemented',
      'This compressed or encrypted upload was initiated by a release before 2021 and cannot be resumed; abort ' +
        'it and start a new upload.',
    );
}
