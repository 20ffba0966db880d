/**
 * The brief form of an xl.meta: all that a listing shows of an ordinary object, in a quarter of the bytes. Drives
 * return it for listings; it is never stored. In an xl.meta, each version has a short header and a record (its full
 * metadata). The brief form can take the place of the whole file or of the record.
 *
 * | bytes    | meaning                                                             |
 * |----------|---------------------------------------------------------------------|
 * | 1        | the value 1, which is never the first byte of an xl.meta or record  |
 * | 8        | mod time, milliseconds since 1970: float64 BE                       |
 * | 8        | size: float64 BE                                                    |
 * | 1 + n    | the length n, then the version's header                             |
 * | 1 + n    | the length n, then the ETag                                         |
 * | the rest | the checksum record (checksum-record.ts), where there is one        |
 */
import { CHECKSUM_RECORD_KEY } from '../checksum-record.js';
import { bufferOf } from '../msgpack/reader.js';
import { nsToMs } from '../time.js';
import { decodeVersion } from './decode-record.js';
import { parseXlMetaIndex, versionCountOf } from './file.js';
import { parseHeader } from './header.js';
import { findName, INLINE_DATA_KEY } from './meta-sys.js';
import { REVISION_KEY } from './revision.js';
import type { XlVersionEntry, XlVersionHeader } from './types.js';

const MARK = 1;
const HEADER_AT = 17;
const TEXT_MAX = 255;

/** An object whose listing needs no other fields: it is unencrypted, uncompressed and of storage class STANDARD. */
export interface BriefObject {
  readonly modTimeMs: number;
  readonly size: number;
  readonly etag: string;
  /** As stored. */
  readonly checksum: Uint8Array | undefined;
}

/** The brief form of an xl.meta; undefined if a listing needs more than it holds. Throws metadata-corrupt. */
export function briefOf(xlMeta: Uint8Array): Uint8Array | undefined {
  if ((versionCountOf(xlMeta) ?? 1) > 1) return undefined;
  const { versions } = parseXlMetaIndex(xlMeta);
  const [entry] = versions;
  if (entry === undefined || versions.length > 1 || entry.header.type !== 'object') return undefined;
  const version = decodeVersion(entry);
  if (version.kind !== 'object') return undefined;
  for (const name of version.metaSys.keys())
    if (name !== INLINE_DATA_KEY && name !== CHECKSUM_RECORD_KEY && name !== REVISION_KEY) return undefined;
  if (findName(version.metaUser, 'x-amz-storage-class') !== undefined) return undefined;
  const etag = Buffer.from(findName(version.metaUser, 'etag') ?? '');
  const checksum = version.metaSys.get(CHECKSUM_RECORD_KEY) ?? new Uint8Array(0);
  const { headerBytes } = entry;
  if (etag.length > TEXT_MAX || headerBytes.length > TEXT_MAX) return undefined;
  const head = Buffer.allocUnsafe(HEADER_AT);
  head.writeUInt8(MARK);
  head.writeDoubleBE(nsToMs(version.modTimeNs), 1);
  head.writeDoubleBE(version.size, 9);
  return Buffer.concat([
    head,
    Uint8Array.of(headerBytes.length),
    headerBytes,
    Uint8Array.of(etag.length),
    etag,
    checksum,
  ]);
}

export function isBrief(record: Uint8Array): boolean {
  return record[0] === MARK;
}

/** The single version of a brief form, whose `record` is that form itself. Undefined if `bytes` is an xl.meta. */
export function entryInBrief(bytes: Uint8Array): XlVersionEntry | undefined {
  return isBrief(bytes) ? new BriefEntry(bytes) : undefined;
}

/**
 * Parses the header on demand. Listings rarely need it parsed, because `headerBytes` is usually equal on all drives.
 */
class BriefEntry implements XlVersionEntry {
  readonly record: Buffer;
  readonly headerBytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.record = bufferOf(bytes);
    this.headerBytes = this.record.subarray(HEADER_AT + 1, HEADER_AT + 1 + (bytes[HEADER_AT] ?? 0));
  }

  get header(): XlVersionHeader {
    return parseHeader(this.record, HEADER_AT + 1, HEADER_AT + 1 + this.headerBytes.length);
  }
}

/** Decodes a record in brief form; undefined for any other record. */
export function readBrief(record: Uint8Array): BriefObject | undefined {
  if (!isBrief(record)) return undefined;
  const bytes = bufferOf(record);
  const etagAt = HEADER_AT + 2 + (bytes[HEADER_AT] ?? 0);
  const etagEnd = etagAt + (bytes[etagAt - 1] ?? 0);
  return {
    modTimeMs: bytes.readDoubleBE(1),
    size: bytes.readDoubleBE(9),
    etag: bytes.toString('utf8', etagAt, etagEnd),
    checksum: etagEnd < bytes.length ? bytes.subarray(etagEnd) : undefined,
  };
}
