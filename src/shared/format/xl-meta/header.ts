/**
 * The header of one version in xl.meta: a summary that can be read without decoding the version's record (its
 * full metadata). It is a msgpack array:
 *
 * | element | type   | meaning                                                            |
 * |---------|--------|--------------------------------------------------------------------|
 * | 0       | bin 16 | version id, zeros for the null version                             |
 * | 1       | int    | mod time, nanoseconds since 1970                                   |
 * | 2       | bin 4  | signature: a hash of the record, by which drives are compared      |
 * | 3       | uint   | type: 1 object, 2 delete marker, 3 legacy                          |
 * | 4       | uint   | flags: 1 free version, 2 uses a data dir, 4 inline data            |
 * | 5       | uint   | parity shards, 0 for what is not an object (header version 3 only) |
 * | 6       | uint   | data shards, likewise                                              |
 *
 * Version 2 headers omit the shard counts, which are taken from the record. In memory, all headers are version 3.
 */
import { corrupt } from '../corrupt.js';
import { MsgpackReader } from '../msgpack/reader.js';
import { MsgpackWriter } from '../msgpack/writer.js';
import { versionIdBytes, versionIdText } from '../uuid.js';
import type { XlVersionHeader, XlVersionType } from './types.js';

const FLAG_FREE = 1;
const FLAG_USES_DATA_DIR = 2;
const FLAG_INLINE = 4;
const TYPE_NAMES: readonly (XlVersionType | undefined)[] = [undefined, 'object', 'delete-marker', 'legacy'];
/** Length of a version 3 header as every release writes it, the "usual" layout. A version 2 header has `SHORT_SIZE`. */
const USUAL_SIZE = 38;
const SHORT_SIZE = 36;
/** Offset of the type in a header of the usual size. */
const TYPE_AT = 34;
const OBJECT_TYPE = 1;
/** Offsets of the shard counts in an object record, whose first members have fixed lengths. */
const DATA_SHARDS_AT = 72;
const PARITY_SHARDS_AT = 77;

const scratch = new DataView(new ArrayBuffer(8));
const writer = new MsgpackWriter(64);

/** The number that a type has on the drive. */
export function typeNumber(type: XlVersionType): number {
  return TYPE_NAMES.indexOf(type);
}

/** The type of a number found on a drive. Throws metadata-corrupt for an unknown one. */
export function typeOfNumber(value: number): XlVersionType {
  const type = TYPE_NAMES[value];
  if (type === undefined) throw corrupt(`a version has the unknown type ${value}`);
  return type;
}

/** Decodes a header of version 3 that lies in `bytes` from `start` to `end`. */
export function parseHeader(bytes: Buffer, start: number, end: number): XlVersionHeader {
  if (isUsual(bytes, start, end)) return headerAt(bytes, start);
  const reader = new MsgpackReader(bytes, start, end);
  const length = reader.arrayLength();
  if (length !== 7) throw corrupt(`a version header has ${length} elements, expected 7`);
  const versionId = reader.versionId();
  const modTimeNs = reader.int64();
  const at = reader.fixedBin(4);
  return makeHeader(
    versionId,
    modTimeNs,
    signatureAt(bytes, at),
    reader.size(),
    reader.size(),
    reader.size(),
    reader.size(),
  );
}

/** Encodes a header as MinIO's releases of 2025 do. */
export function encodeHeader(header: XlVersionHeader): Uint8Array {
  writer.reset();
  writer.arrayLength(7);
  writer.bin(versionIdBytes(header.versionId));
  writer.int64(header.modTimeNs);
  writer.bin(header.signature);
  writer.uint(typeNumber(header.type));
  writer.uint(
    (header.isFreeVersion ? FLAG_FREE : 0) |
      (header.usesDataDir ? FLAG_USES_DATA_DIR : 0) |
      (header.isInline ? FLAG_INLINE : 0),
  );
  writer.uint(header.parityShards);
  writer.uint(header.dataShards);
  return writer.toBytes();
}

/** Converts a version 2 header to version 3; undefined if its length is unusual or `fillShards` fails. */
export function lengthened(short: Uint8Array, record: Uint8Array): Buffer | undefined {
  if (short.length !== SHORT_SIZE || short[0] !== 0x95) return undefined;
  // Allocate from Node's pool: a separate buffer for each of thousands of versions would take most of the parsing time.
  const header = Buffer.allocUnsafe(USUAL_SIZE).fill(0, SHORT_SIZE);
  header.set(short);
  header[0] = 0x97;
  if (header[TYPE_AT] === OBJECT_TYPE && !fillShards(header, record)) return undefined;
  return isUsual(header, 0, USUAL_SIZE) ? header : undefined;
}

/**
 * Returns a copy of a version 3 header with the shard counts filled in from its record, because MinIO leaves them at 0
 * in headers that it converts from version 2. Undefined if they are already set, the version is not an object, or the
 * layout of the header or record is unusual.
 */
export function withShards(bare: Uint8Array, record: Uint8Array): Buffer | undefined {
  if (bare[USUAL_SIZE - 1] !== 0 || bare.length !== USUAL_SIZE || bare[TYPE_AT] !== OBJECT_TYPE) return undefined;
  const header = Buffer.from(bare);
  return fillShards(header, record) ? header : undefined;
}

/** Copies the shard counts from an object record to the end of a header. False if they are not at the usual offsets. */
function fillShards(header: Buffer, record: Uint8Array): boolean {
  if (!(isNamed(record, DATA_SHARDS_AT, 0x4d) && isNamed(record, PARITY_SHARDS_AT, 0x4e))) return false;
  header[USUAL_SIZE - 2] = record[PARITY_SHARDS_AT] ?? 0;
  header[USUAL_SIZE - 1] = record[DATA_SHARDS_AT] ?? 0;
  return true;
}

/** Converts a version 3 header to version 2, by dropping the shard counts. */
export function shortened(header: Uint8Array): Uint8Array {
  const short = new Uint8Array(header.subarray(0, -2));
  short[0] = 0x95;
  return short;
}

/** True if the member name `EcM` or `EcN` precedes the offset. */
function isNamed(record: Uint8Array, at: number, lastLetter: number): boolean {
  return record[at - 4] === 0xa3 && record[at - 3] === 0x45 && record[at - 2] === 0x63 && record[at - 1] === lastLetter;
}

/** Order of versions in xl.meta: newest first, with ties broken identically on every drive. */
export function compareHeaders(a: XlVersionHeader, b: XlVersionHeader): number {
  if (a.modTimeNs !== b.modTimeNs) return a.modTimeNs > b.modTimeNs ? -1 : 1;
  const byType = typeNumber(a.type) - typeNumber(b.type);
  if (byType !== 0) return byType;
  return (
    Buffer.compare(b.signature, a.signature) || Buffer.compare(versionIdBytes(b.versionId), versionIdBytes(a.versionId))
  );
}

/** Whether the header from `start` to `end` belongs to a free version; undefined if its layout is unusual. */
export function isFreeAt(bytes: Buffer, start: number, end: number): boolean | undefined {
  const isShort = end - start === SHORT_SIZE && bytes[start] === 0x95 && byteAt(bytes, start + 35) <= 0x7f;
  return isShort || isUsual(bytes, start, end) ? (byteAt(bytes, start + 35) & FLAG_FREE) !== 0 : undefined;
}

/** Where the 16 bytes of the version id are in a usual header. */
export function versionIdAt(start: number): number {
  return start + 3;
}

/** Where the 8 bytes of the mod time are in a usual header. */
export function modTimeAt(start: number): number {
  return start + 20;
}

function isUsual(bytes: Buffer, start: number, end: number): boolean {
  return (
    end - start === USUAL_SIZE &&
    bytes[start] === 0x97 &&
    bytes[start + 1] === 0xc4 &&
    bytes[start + 2] === 16 &&
    bytes[start + 19] === 0xd3 &&
    bytes[start + 28] === 0xc4 &&
    bytes[start + 29] === 4 &&
    (byteAt(bytes, start + 34) | byteAt(bytes, start + 35) | byteAt(bytes, start + 36) | byteAt(bytes, start + 37)) <=
      0x7f
  );
}

/** Decodes a header of the usual length. */
export function headerAt(bytes: Buffer, start: number): XlVersionHeader {
  for (let i = 0; i < 8; i++) scratch.setUint8(i, byteAt(bytes, start + 20 + i));
  return makeHeader(
    versionIdText(bytes, start + 3),
    scratch.getBigInt64(0),
    signatureAt(bytes, start + 30),
    byteAt(bytes, start + 34),
    byteAt(bytes, start + 35),
    byteAt(bytes, start + 36),
    byteAt(bytes, start + 37),
  );
}

function makeHeader(
  versionId: string,
  modTimeNs: bigint,
  signature: Uint8Array,
  type: number,
  flags: number,
  parityShards: number,
  dataShards: number,
): XlVersionHeader {
  return {
    versionId,
    modTimeNs,
    type: typeOfNumber(type),
    isFreeVersion: (flags & FLAG_FREE) !== 0,
    usesDataDir: (flags & FLAG_USES_DATA_DIR) !== 0,
    isInline: (flags & FLAG_INLINE) !== 0,
    dataShards,
    parityShards,
    signature,
  };
}

function signatureAt(bytes: Buffer, at: number): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset + at, 4);
}

function byteAt(bytes: Buffer, at: number): number {
  return bytes[at] ?? 0;
}
