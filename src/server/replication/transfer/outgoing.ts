/** An object version in the form in which it travels: decrypted and decompressed, except SSE-C, which stays ciphertext. */
import { isStorageError, PUT_SIZE_MAX } from '../../../shared/base/index.js';
import {
  clientEtag,
  clientSize,
  Content,
  encryptionKind,
  isCompressed,
  isTransformed,
  type Kms,
} from '../../../engine/content/index.js';
import {
  CHECKSUM_RECORD_KEY,
  decodeChecksumRecords,
  findName,
  type ChecksumRecord,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import type { ByteRange, VersionSource } from '../../../engine/store/index.js';
import { TransferRefusal } from './destination.js';

const SPLIT_BYTES = 1024 ** 3;

export interface OutgoingPart extends ByteRange {
  readonly number: number;
}

export interface OutgoingObject {
  readonly key: string;
  readonly version: ObjectVersion;
  readonly encryption: ReturnType<typeof encryptionKind>;
  /** The one that clients see; for SSE-C the stored one. */
  readonly etag: string;
  /** The size that clients see. */
  readonly size: number;
  /** The bytes that are sent. */
  readonly length: number;
  /** Undefined for an object that is sent in one request. */
  readonly parts: readonly OutgoingPart[] | undefined;
  readonly checksum: ChecksumRecord | undefined;
  /** Each buffer is valid until the next. */
  readonly read: (range: ByteRange) => AsyncIterable<Uint8Array>;
}

/** Reads no data. Throws TransferRefusal, and what `Content.open` throws. */
export async function openOutgoing(
  source: VersionSource<ObjectVersion>,
  kms: Kms | undefined,
): Promise<OutgoingObject> {
  const { bucket, key, version } = source;
  const encryption = encryptionKind(version.metaSys);
  const isSealed = encryption === 'SSE-C';
  if (isSealed && isCompressed(version))
    throw new TransferRefusal(
      'an object that is both compressed and encrypted with SSE-C cannot be transferred: upload it again',
    );
  const content =
    isTransformed(version) && !isSealed ? await Content.open(version, { bucket, key }, { kms }) : undefined;
  const etag = isSealed ? (findName(version.metaUser, 'etag') ?? '') : await clientEtag(version, source, { kms });
  const length = content?.size ?? version.size;
  const own = content?.parts ?? version.parts;
  const isMultipart = own.length > 1 || (own.length === 1 && /-\d+$/.test(etag));
  // S3's limit for one request. MinIO accepts more, so larger objects of one part exist.
  const isSplit = !isMultipart && !isSealed && length > PUT_SIZE_MAX;
  return {
    key,
    version,
    encryption,
    etag,
    size: clientSize(version),
    length,
    parts: isMultipart ? laidOut(own) : isSplit ? evenParts(length) : undefined,
    checksum: isSealed || isSplit ? undefined : checksumOf(version, content),
    read: content === undefined ? source.read : (range) => content.read(source.read, range),
  };
}

function laidOut(parts: readonly { readonly number: number; readonly size: number }[]): OutgoingPart[] {
  let end = 0;
  return parts.map(({ number, size }) => ({ number, start: (end += size) - size, length: size }));
}

/** A record that cannot be read is left out, as in responses to clients. */
function checksumOf(version: ObjectVersion, content: Content | undefined): ChecksumRecord | undefined {
  try {
    const bytes = content === undefined ? findName(version.metaSys, CHECKSUM_RECORD_KEY) : content.checksumRecord();
    return bytes && decodeChecksumRecords(bytes)[0];
  } catch (error) {
    if (isStorageError(error, 'metadata-corrupt', 'content-corrupt')) return undefined;
    throw error;
  }
}

export function evenParts(length: number): OutgoingPart[] {
  return Array.from({ length: Math.ceil(length / SPLIT_BYTES) }, (_, index) => ({
    number: index + 1,
    start: index * SPLIT_BYTES,
    length: Math.min(SPLIT_BYTES, length - index * SPLIT_BYTES),
  }));
}
