/** Converts an object's checksum between its internal metadata record and its API form. */
import { unlessStorageError } from '../../../shared/base/index.js';
import {
  CHECKSUM_RECORD_KEY,
  decodeChecksumRecords,
  encodeChecksumRecord,
  findName,
  type ChecksumRecord,
} from '../../../shared/format/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { ALGORITHMS, type ChecksumName, type ChecksumScope } from '../parameters/checksums.js';

export interface ObjectChecksum {
  readonly name: ChecksumName;
  readonly raw: Uint8Array;
  readonly scope: ChecksumScope;
  /** Parts of a multipart object; 0 for a plain PUT. */
  readonly partCount: number;
  /** Raw checksums of the parts; empty if they were not stored. */
  readonly parts: readonly Uint8Array[];
}

/** The metadata entry that stores a checksum. */
export function checksumMetadata(checksum: ObjectChecksum | undefined): Map<string, Uint8Array> {
  if (!checksum) return new Map();
  const isMultipart = checksum.partCount > 0;
  const record: ChecksumRecord = {
    algorithm: checksum.name,
    checksum: checksum.raw,
    isTrailing: false,
    // The stored flag is set only for multipart objects. A single-part checksum always covers the full object, so it
    // needs no flag.
    isFullObject: isMultipart && checksum.scope === 'FULL_OBJECT',
    ...(isMultipart ? { partCount: checksum.partCount } : {}),
    ...(checksum.parts.length > 0 ? { parts: checksum.parts } : {}),
  };
  return new Map([[CHECKSUM_RECORD_KEY, encodeChecksumRecord(record)]]);
}

/** The stored checksum of an object; undefined if there is none or it is unreadable (encrypted). */
export function storedChecksum(info: ObjectInfo): ObjectChecksum | undefined {
  if (info.metaSys.size === 0) return undefined;
  const bytes = findName(info.metaSys, CHECKSUM_RECORD_KEY);
  return bytes && checksumOf(bytes);
}

/** Decodes a stored checksum record; undefined if it is unreadable. */
export function checksumOf(bytes: Uint8Array): ObjectChecksum | undefined {
  const record = unlessStorageError(() => decodeChecksumRecords(bytes)[0], 'metadata-corrupt');
  return record && fromRecord(record);
}

function fromRecord(record: ChecksumRecord): ObjectChecksum {
  const { algorithm: name, checksum: raw, partCount = 0, parts = [] } = record;
  const isWhole = partCount === 0 || record.isFullObject || name === 'CRC64NVME';
  return { name, raw, scope: isWhole ? 'FULL_OBJECT' : 'COMPOSITE', partCount, parts };
}

/** The form in headers and XML: base64, followed by a dash and the part count for a composite checksum. */
export function checksumText(checksum: ObjectChecksum): string {
  const base64 = checksumBase64(checksum);
  return checksum.scope === 'COMPOSITE' ? `${base64}-${checksum.partCount}` : base64;
}

export function checksumBase64(checksum: ObjectChecksum): string {
  return Buffer.from(checksum.raw).toString('base64');
}

/** x-amz-checksum-* and x-amz-checksum-type. */
export function checksumHeaders(checksum: ObjectChecksum | undefined): Record<string, string> {
  if (!checksum) return {};
  return { [ALGORITHMS[checksum.name].header]: checksumText(checksum), 'x-amz-checksum-type': checksum.scope };
}

/** The checksum of an object that was written in one piece. */
export function fullChecksum(name: ChecksumName, raw: Uint8Array): ObjectChecksum {
  return { name, raw, scope: 'FULL_OBJECT', partCount: 0, parts: [] };
}
