/** The client's view of compressed or encrypted objects: their ETags, part sizes and bytes. */
import { isStorageError } from '../../../shared/base/index.js';
import { clientEtag, Content, isTransformed, type ContentKeys } from '../../../engine/content/index.js';
import { CHECKSUM_RECORD_KEY, findName } from '../../../shared/format/index.js';
import type { ByteRange, ObjectInfo, OpenedObject, VersionInfo } from '../../../engine/store/index.js';
import type { S3Context } from '../handler.js';

/** The object with the ETag that clients see, which can differ from the stored one. Needs no SSE-C key. */
export async function presented(context: S3Context, bucket: string, info: ObjectInfo): Promise<ObjectInfo> {
  return isTransformed(info) ? { ...info, metaUser: await withEtag(context, bucket, info) } : info;
}

/**
 * Like `presented`, for listings. If the KMS is unreachable, the object is still listed, but its ETag is not decrypted.
 */
export async function listed<V extends VersionInfo>(context: S3Context, bucket: string, version: V): Promise<V> {
  if (version.kind !== 'object') return version;
  try {
    return { ...version, ...(await presented(context, bucket, version)) };
  } catch (error) {
    if (!isStorageError(error, 'kms-away')) throw error;
    return { ...version, ...(await presented({ ...context, kms: undefined }, bucket, version)) };
  }
}

/** Like `presented`, for a version that may be a delete marker. */
export async function presentedVersion(context: S3Context, bucket: string, version: VersionInfo): Promise<VersionInfo> {
  return version.kind === 'object' ? await presented(context, bucket, version) : version;
}

async function withEtag(context: S3Context, bucket: string, info: ObjectInfo): Promise<Map<string, string>> {
  const metaUser = new Map([...info.metaUser].filter(([name]) => name.toLowerCase() !== 'etag'));
  return metaUser.set('etag', await clientEtag(info, { bucket, key: info.key }, { kms: context.kms }));
}

/** An object that a client is about to read, with its decoder if the stored bytes differ from the client's. */
export interface Readable {
  readonly info: ObjectInfo;
  readonly content: Content | undefined;
}

/**
 * @throws StorageError kms-key-missing, customer-key-missing, customer-key-needless, key-wrong, content-unknown,
 * content-corrupt
 */
export async function readable(
  context: S3Context,
  bucket: string,
  info: ObjectInfo,
  customer: Uint8Array | undefined,
): Promise<Readable> {
  const keys: ContentKeys = { kms: context.kms, customer };
  if (!isTransformed(info) && customer === undefined) return { info, content: undefined };
  const content = await Content.open(info, { bucket, key: info.key }, keys);
  const parts = info.parts.map((part, i) => ({ ...part, actualSize: content.parts[i]?.size ?? part.actualSize }));
  return {
    info: { ...info, parts, metaUser: await withEtag(context, bucket, info), metaSys: withChecksum(info, content) },
    content,
  };
}

/**
 * Like `readable`, for metadata only. If the server lacks the KMS key or does not know the object's compression or
 * encryption format, it falls back to `presented`, which changes only the ETag.
 */
export async function visible(
  context: S3Context,
  bucket: string,
  info: ObjectInfo,
  customer: Uint8Array | undefined,
): Promise<ObjectInfo> {
  try {
    return (await readable(context, bucket, info, customer)).info;
  } catch (error) {
    if (isStorageError(error, 'kms-key-missing', 'content-unknown')) return presented(context, bucket, info);
    throw error;
  }
}

function withChecksum(info: ObjectInfo, content: Content): ObjectInfo['metaSys'] {
  if (content.encryption === undefined || findName(info.metaSys, CHECKSUM_RECORD_KEY) === undefined)
    return info.metaSys;
  const kept = [...info.metaSys].filter(([name]) => name.toLowerCase() !== CHECKSUM_RECORD_KEY);
  try {
    const record = content.checksumRecord();
    return new Map(record === undefined ? kept : [...kept, [CHECKSUM_RECORD_KEY, record]]);
  } catch (error) {
    // Omit a checksum that cannot be decrypted. Corrupt object data is still detected, because its encryption is
    // authenticated.
    if (isStorageError(error, 'content-corrupt')) return new Map(kept);
    throw error;
  }
}

/** Reads the decrypted and decompressed bytes of `range`, or of the whole object if no range is given. */
export function readBytes(
  object: OpenedObject,
  content: Content | undefined,
  range?: ByteRange,
): AsyncIterable<Uint8Array> {
  if (content !== undefined) return content.read((stored) => object.read(stored), range);
  return range === undefined ? object.read() : object.read(range);
}
