/**
 * The file xl.meta.
 *
 * | offset | bytes         | meaning                                                                      |
 * |--------|---------------|------------------------------------------------------------------------------|
 * | 0      | `XL2 `        | magic                                                                        |
 * | 4      | u16 LE        | major version, 1 (the text `1   ` at 4..7 is version 1.0)                    |
 * | 6      | u16 LE        | minor version, 0 to 3                                                        |
 * | 8      | bin           | the index; in minor 0 not in a bin, and to the end of the file               |
 * | ...    | uint          | CRC: low 32 bits of XXH64 of the index (without bin head); since minor 2     |
 * | ...    | section       | inline data, to the end of the file (inline-data.ts); since minor 1          |
 *
 * The index lists the object's versions. A version's record is its full metadata, and its header is a short summary.
 * Index of minor 3 (late 2021 onwards): header version uint, metadata version uint, number of versions int, then for
 * each version bin(header), bin(record), newest first. Index of minor 0 to 2: map {`Versions`: array of records}, not
 * sorted. The header version and the metadata version are the formats of the headers and of the records:
 *
 * | header, metadata version | first MinIO release that writes and reads it |
 * |--------------------------|----------------------------------------------|
 * | 2, 1                     | RELEASE.2021-11-24                           |
 * | 2, 2                     | RELEASE.2022-10-29                           |
 * | 3, 2                     | RELEASE.2024-04-28                           |
 * | 3, 3                     | RELEASE.2025-01-18                           |
 *
 * A MinIO release cannot read an object whose file has a newer format. So mts writes 2, 1, which lets users who try mts
 * roll back to an old release. It writes 3, 3 (the "current format") only for a file that contains a version written by
 * RELEASE.2025-01-18 or later.
 *
 * An object of 2016 to 2020 has an xl.json instead (xl-json.ts), which releases of 2020 and later may have renamed to
 * xl.meta. Such JSON is read here as an xl.meta with a single version of type `legacy`.
 */
import { unlessStorageError } from '../../base/index.js';
import { xxh64Low32 } from '../../hash/index.js';
import { corrupt } from '../corrupt.js';
import { decodeXlJson } from '../xl-json.js';
import { bufferOf, eachMember, MsgpackReader } from '../msgpack/reader.js';
import { MsgpackWriter } from '../msgpack/writer.js';
import { entryOfRecord, entryOfXlJson, withoutFaultyIndexes } from './encode-record.js';
import { compareHeaders, lengthened, parseHeader, shortened, withShards } from './header.js';
import { inlineDataSizeMax, parseInlineData, writeInlineData, writeInlineHead } from './inline-data.js';
import { entryDataDir, releaseOfRecord } from './record-members.js';
import type { XlMeta, XlVersionEntry } from './types.js';

const MAGIC = 0x584c_3220;
const MAJOR_1_0_AS_TEXT = 0x3120_2020;
const MINOR = 3;
const HEADER_VERSION = 3;
const METADATA_VERSION = 3;
/** RELEASE.2025-01-18T00-31-37Z in Unix seconds, the first that writes header version 3 with metadata version 3. */
const CURRENT_FORMAT_SINCE = 1_737_160_297;
const OLD_HEADER_VERSION = 2;
const OLD_METADATA_VERSION = 1;
/** Magic, versions and the head of the bin, as we write them. */
const HEAD_SIZE = 13;
const CRC_SIZE = 5;
const NO_INLINE: ReadonlyMap<string, Uint8Array> = new Map();

/** Offsets of the sections of a file. */
interface Sections {
  readonly bytes: Buffer;
  readonly minor: number;
  readonly indexStart: number;
  readonly indexEnd: number;
  readonly inlineStart: number;
}

/**
 * Versions and inline data of an xl.meta of any minor version; records stay encoded. All byte strings are views of `bytes`.
 * Damaged inline data is left out, anything else that is wrong throws metadata-corrupt.
 */
export function parseXlMeta(bytes: Uint8Array): XlMeta {
  if (isXlJson(bytes)) return ofXlJson(bytes);
  const sections = checkedSections(bytes);
  const versions = parseVersions(sections);
  if (sections.inlineStart >= bytes.length) return { versions, inline: NO_INLINE };
  const inline = parseInlineData(sections.bytes, sections.inlineStart);
  if (sections.minor < MINOR) renameByDataDir(inline, versions);
  return { versions, inline };
}

/** As parseXlMeta without the inline data, which may have been cut off. */
export function parseXlMetaIndex(bytes: Uint8Array): XlMeta {
  if (isXlJson(bytes)) return ofXlJson(bytes);
  return { versions: parseVersions(checkedSections(bytes)), inline: NO_INLINE };
}

/**
 * Length of the file up to the inline data: all that parseXlMetaIndex needs. `bytes` may be a prefix of at least 16
 * bytes. If the prefix ends before the checksum, that is assumed to take 5 bytes, as MinIO and mts write it. Infinity
 * for xl.json and xl.meta 1.0, which must be read to the end.
 */
export function xlMetaIndexLength(bytes: Uint8Array): number {
  if (isXlJson(bytes)) return Infinity;
  return findSections(bytes).inlineStart;
}

/** The version of the file's layout, `1.0` to `1.3`, or `xl.json 1.0.1`. Throws metadata-corrupt. */
export function xlMetaFileVersion(bytes: Uint8Array): string {
  if (isXlJson(bytes)) return `xl.json ${decodeXlJson(bytes).version}`;
  return `1.${findSections(bytes).minor}`;
}

/** The encoded headers of all versions, one after the other: equal where two drives hold the same versions. Throws metadata-corrupt. */
export function versionHeadersOf(bytes: Uint8Array): Uint8Array {
  const { versions } = parseXlMetaIndex(bytes);
  const first = versions[0];
  if (versions.length === 1 && first !== undefined) return first.headerBytes;
  return Buffer.concat(versions.map((entry) => entry.headerBytes));
}

/** Parsing and serializing a file of RELEASE.2025-10-15 gives the same bytes. */
export function serializeXlMeta({ versions, inline }: XlMeta): Uint8Array {
  const isCurrentFormat = versions.some(({ record }) => releaseOfRecord(record) >= CURRENT_FORMAT_SINCE);
  let sizeMax = inlineDataSizeMax(inline);
  for (const { headerBytes, record } of versions) sizeMax += headerBytes.length + record.length + 10;
  return writeXlMeta({
    format: writtenFormat(isCurrentFormat),
    sizeMax,
    count: versions.length,
    writeVersions: (writer) => {
      for (const { headerBytes, record } of versions) {
        writer.bin(isCurrentFormat ? headerBytes : shortened(headerBytes));
        writer.bin(record);
      }
    },
    inlineCount: inline.size,
    writeInline: (writer) => writeInlineData(writer, inline),
  });
}

/** The format versions of an index: its header version and its metadata version. */
type IndexFormat = readonly [header: number, metadata: number];

export const writtenFormat = (isCurrent: boolean): IndexFormat =>
  isCurrent ? [HEADER_VERSION, METADATA_VERSION] : [OLD_HEADER_VERSION, OLD_METADATA_VERSION];

/** The contents of a file; the callbacks write its sections. */
interface Contents {
  readonly format: IndexFormat;
  /** Approximate size of the versions and inline data together. */
  readonly sizeMax: number;
  readonly count: number;
  readonly writeVersions: (writer: MsgpackWriter) => void;
  readonly inlineCount: number;
  readonly writeInline: (writer: MsgpackWriter) => void;
}

export function writeXlMeta({ format, sizeMax, count, writeVersions, inlineCount, writeInline }: Contents): Uint8Array {
  const writer = new MsgpackWriter(HEAD_SIZE + CRC_SIZE + 64 + sizeMax);
  writer.raw(Uint8Array.of(0x58, 0x4c, 0x32, 0x20, 1, 0, MINOR, 0));
  writer.bin32Length(0);
  for (const version of format) writer.uint(version);
  writer.int(count);
  writeVersions(writer);
  const index = writer.view().subarray(HEAD_SIZE);
  writer.patchU32(HEAD_SIZE - 4, index.length);
  writer.uint32(xxh64Low32(index));
  if (inlineCount > 0) {
    writeInlineHead(writer, inlineCount);
    writeInline(writer);
  }
  return writer.view();
}

/**
 * For a file in one of the two formats that we write, returns a reader positioned at the version count, and the offset
 * of the inline data; undefined for any other file. Throws metadata-corrupt.
 */
export function indexAsWritten(source: Uint8Array): WrittenIndex | undefined {
  const index = openIndex(source);
  if (index === undefined) return undefined;
  const { reader, inlineStart } = index;
  const [header, metadata] = index.format;
  const isCurrentFormat = header === HEADER_VERSION && metadata === METADATA_VERSION;
  if (!isCurrentFormat && !(header === OLD_HEADER_VERSION && metadata === OLD_METADATA_VERSION)) return undefined;
  return { reader, inlineStart, isCurrentFormat };
}

interface OpenIndex {
  /** Positioned at the version count. */
  readonly reader: MsgpackReader;
  readonly inlineStart: number;
  readonly format: IndexFormat;
}

interface WrittenIndex extends Omit<OpenIndex, 'format'> {
  readonly isCurrentFormat: boolean;
}

/** Undefined for a file without version headers, from before late 2021. Throws metadata-corrupt. */
export function openIndex(source: Uint8Array): OpenIndex | undefined {
  if (isXlJson(source)) return undefined;
  const { bytes, minor, indexStart, indexEnd, inlineStart } = checkedSections(source);
  if (minor !== MINOR) return undefined;
  const reader = new MsgpackReader(bytes, indexStart, indexEnd);
  return { reader, inlineStart, format: [reader.size(), reader.size()] };
}

/**
 * The number of versions that a file claims in its first 32 bytes, which no checksum has confirmed. Undefined for a file
 * without version headers, and for one that does not begin like an xl.meta.
 */
export function versionCountOf(start: Uint8Array): number | undefined {
  if (isXlJson(start)) return undefined;
  return unlessStorageError(() => {
    const { bytes, minor, indexStart } = findSections(start);
    if (minor !== MINOR) return undefined;
    const reader = new MsgpackReader(bytes, indexStart);
    reader.skip();
    reader.skip();
    return reader.size();
  });
}

/** True for a JSON document: no xl.meta begins with `{`. */
function isXlJson(bytes: Uint8Array): boolean {
  return bytes[0] === 0x7b;
}

function ofXlJson(bytes: Uint8Array): XlMeta {
  return { versions: [entryOfXlJson(decodeXlJson(bytes))], inline: NO_INLINE };
}

function findSections(source: Uint8Array): Sections {
  const bytes = bufferOf(source);
  if (bytes.length < 8 || bytes.readUInt32BE(0) !== MAGIC) throw notXlMeta(bytes);
  const isTextual = bytes.readUInt32BE(4) === MAJOR_1_0_AS_TEXT;
  const major = isTextual ? 1 : bytes.readUInt16LE(4);
  const minor = isTextual ? 0 : bytes.readUInt16LE(6);
  if (major !== 1 || minor > MINOR)
    throw corrupt(`xl.meta has the unsupported version ${major}.${minor}; expected 1.0 to 1.${MINOR}`);
  if (minor === 0) return { bytes, minor, indexStart: 8, indexEnd: bytes.length, inlineStart: Infinity };
  const { start, length } = binHead(bytes);
  const indexEnd = start + length;
  const inlineStart = minor === 1 ? indexEnd : indexEnd + uintSize(bytes[indexEnd] ?? 0xce);
  return { bytes, minor, indexStart: start, indexEnd, inlineStart };
}

/** The head of the bin at byte 8, whose content need not be there. */
function binHead(bytes: Buffer): { readonly start: number; readonly length: number } {
  const tag = bytes[8];
  if (tag === 0xc4 && bytes.length >= 10) return { start: 10, length: bytes.readUInt8(9) };
  if (tag === 0xc5 && bytes.length >= 11) return { start: 11, length: bytes.readUInt16BE(9) };
  if (tag === 0xc6 && bytes.length >= 13) return { start: 13, length: bytes.readUInt32BE(9) };
  throw corrupt('xl.meta has no index after its first 8 bytes');
}

/** Bytes that an unsigned integer takes, by its tag. */
function uintSize(tag: number): number {
  if (tag <= 0x7f) return 1;
  const size = [2, 3, 5, 9][tag - 0xcc];
  if (size === undefined) throw corrupt('xl.meta has no checksum after its index');
  return size;
}

function checkedSections(source: Uint8Array): Sections {
  const sections = findSections(source);
  const { bytes, minor, indexStart, indexEnd } = sections;
  if (indexEnd > bytes.length || (minor >= 2 && sections.inlineStart > bytes.length)) {
    throw corrupt(
      `xl.meta is truncated: it has ${bytes.length} bytes, but its index alone requires ${sections.inlineStart}`,
    );
  }
  if (minor >= 2) {
    const stored = new MsgpackReader(bytes, indexEnd).int();
    if (stored !== xxh64Low32(bytes.subarray(indexStart, indexEnd)))
      throw corrupt('the checksum of xl.meta does not match its contents');
  }
  return sections;
}

function notXlMeta(bytes: Buffer): Error {
  return corrupt(
    bytes.length === 0
      ? 'xl.meta is empty'
      : `xl.meta does not begin with "XL2 " but with "${bytes.toString('latin1', 0, 4).replace(/[^ -~]/g, '.')}"`,
  );
}

function parseVersions({ bytes, minor, indexStart, indexEnd }: Sections): XlVersionEntry[] {
  const reader = new MsgpackReader(bytes, indexStart, indexEnd);
  return minor === MINOR ? parseIndexed(reader) : parseUnindexed(reader);
}

function parseIndexed(reader: MsgpackReader): XlVersionEntry[] {
  const headerVersion = reader.size();
  const metadataVersion = reader.size();
  if (headerVersion < 1 || headerVersion > HEADER_VERSION)
    throw corrupt(`xl.meta has the unsupported header version ${headerVersion}; expected 1 to ${HEADER_VERSION}`);
  if (metadataVersion < 1 || metadataVersion > METADATA_VERSION) {
    throw corrupt(`xl.meta has the unsupported record version ${metadataVersion}; expected 1 to ${METADATA_VERSION}`);
  }
  const versions: XlVersionEntry[] = [];
  for (let left = reader.size(); left > 0; left--) {
    const headerBytes = reader.bin();
    const headerEnd = reader.offset;
    const record = reader.bin();
    if (headerVersion === HEADER_VERSION && metadataVersion === METADATA_VERSION) {
      const whole = withShards(headerBytes, record);
      versions.push(
        whole === undefined
          ? { header: parseHeader(reader.bytes, headerEnd - headerBytes.length, headerEnd), headerBytes, record }
          : { header: parseHeader(whole, 0, whole.length), headerBytes: whole, record },
      );
    } else versions.push(entryOfOld(headerVersion, metadataVersion, headerBytes, record));
  }
  return versions;
}

function entryOfOld(
  headerVersion: number,
  metadataVersion: number,
  headerBytes: Uint8Array,
  record: Uint8Array,
): XlVersionEntry {
  // Some MinIO releases that wrote metadata version 2 stored wrong seek offsets for small compressed parts, which
  // `withoutFaultyIndexes` removes. Version 1 is older than that bug, so its records need not be decoded here.
  const sound = metadataVersion === OLD_METADATA_VERSION ? record : withoutFaultyIndexes(record);
  const longer = headerVersion === OLD_HEADER_VERSION && sound === record ? lengthened(headerBytes, record) : undefined;
  if (longer === undefined) return entryOfRecord(sound);
  return { header: parseHeader(longer, 0, longer.length), headerBytes: longer, record };
}

function parseUnindexed(reader: MsgpackReader): XlVersionEntry[] {
  const versions: XlVersionEntry[] = [];
  eachMember(reader, (name) => {
    if (name !== 'Versions') return false;
    if (reader.takeNil()) return true;
    for (let left = reader.arrayLength(); left > 0; left--)
      versions.push(entryOfRecord(withoutFaultyIndexes(reader.raw())));
    return true;
  });
  return versions.sort((a, b) => compareHeaders(a.header, b.header));
}

/** Builds of early 2021 kept inline data under the data dir's name. */
function renameByDataDir(inline: Map<string, Uint8Array>, versions: readonly XlVersionEntry[]): void {
  for (const entry of versions) {
    const { versionId } = entry.header;
    const dataDir = entry.header.isInline && !inline.has(versionId) ? entryDataDir(entry) : undefined;
    const data = dataDir === undefined ? undefined : inline.get(dataDir);
    if (dataDir === undefined || data === undefined) continue;
    inline.delete(dataDir);
    inline.set(versionId, data);
  }
}
