/**
 * An object version in the form in which it is sent to another server: decrypted and decompressed. An SSE-C object is
 * the exception, and is sent as ciphertext.
 */
import { isStorageError, PUT_SIZE_MAX } from '../../../shared/base/index.js';
import {
  clientEtag,
  clientSize,
  Content,
  encryptionKind,
  isCompressed,
  isTransformed,
  kmsContextText,
  kmsKeyName,
  plainKeyName,
  type Kms,
} from '../../../engine/content/index.js';
import {
  describeMetadata,
  evenParts,
  TransferRefusal,
  type VersionContent,
  type VersionDescription,
  type VersionPart,
} from '../../../shared/client/index.js';
import {
  CHECKSUM_RECORD_KEY,
  decodeChecksumRecords,
  findName,
  type ChecksumRecord,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import type { VersionSource } from '../../../engine/store/index.js';

export interface OutgoingObject extends VersionContent {
  readonly version: ObjectVersion;
  readonly encryption: ReturnType<typeof encryptionKind>;
}

export function describeStored({
  version,
  encryption: kind,
}: Pick<OutgoingObject, 'version' | 'encryption'>): VersionDescription {
  const { metaUser, metaSys } = version;
  const key = kind === 'SSE-KMS' && {
    kmsKey: `arn:aws:kms:${plainKeyName(kmsKeyName(metaSys))}`,
    kmsContext: kmsContextText(metaSys),
  };
  return { ...describeMetadata(metaUser), encryption: kind === 'SSE-C' ? undefined : kind && { kind, ...key } };
}

/**
 * Prepares a version for sending, without reading its data. Throws TransferRefusal and the errors of `Content.open`.
 */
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
  // Amazon S3 accepts at most PUT_SIZE_MAX in one request, so a larger object is sent in parts.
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

function laidOut(parts: readonly { readonly number: number; readonly size: number }[]): VersionPart[] {
  let end = 0;
  return parts.map(({ number, size }) => ({ number, start: (end += size) - size, length: size }));
}

/** The object's checksum. A stored checksum that cannot be read is left out, as in responses to clients. */
export function checksumOf(version: ObjectVersion, content: Content | undefined): ChecksumRecord | undefined {
  try {
    const bytes = content === undefined ? findName(version.metaSys, CHECKSUM_RECORD_KEY) : content.checksumRecord();
    return bytes && decodeChecksumRecords(bytes)[0];
  } catch (error) {
    if (isStorageError(error, 'metadata-corrupt', 'content-corrupt')) return undefined;
    throw error;
  }
}
