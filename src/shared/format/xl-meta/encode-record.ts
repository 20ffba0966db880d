/**
 * Encodes one version in xl.meta as RELEASE.2025-10-15 does. A version's entry consists of a short header and a record,
 * which has its full metadata. The record of an object has these members, in this order:
 *
 * | member       | type                | meaning                                                                |
 * |--------------|---------------------|------------------------------------------------------------------------|
 * | `ID`         | bin 16              | version id, zeros for the null version                                 |
 * | `DDir`       | bin 16              | data dir; set for inline data too                                      |
 * | `EcAlgo`     | uint                | 1: Reed-Solomon with MinIO's Vandermonde matrix                        |
 * | `EcM` `EcN`  | int                 | data shards, parity shards                                             |
 * | `EcBSize`    | int                 | block size, bytes                                                      |
 * | `EcIndex`    | int                 | this drive's shard index from 1: all that differs between drives       |
 * | `EcDist`     | array of uint       | the shard index of each drive of the set, in the drives' order         |
 * | `CSumAlgo`   | uint                | 1: a HighwayHash-256 bitrot hash before each block of a shard          |
 * | `PartNums`   | array of int        | part numbers, ascending                                                |
 * | `PartETags`  | nil, array of str   | unfinished uploads of 2021 only                                        |
 * | `PartSizes`  | array of int        | stored size of each part                                               |
 * | `PartASizes` | array of int        | size of each part before compression and encryption, -1 where unknown  |
 * | `PartIdx`    | array of bin        | compression indexes; absent where no part has one                      |
 * | `Size`       | int                 | sum of PartSizes                                                       |
 * | `MTime`      | int                 | nanoseconds since 1970                                                 |
 * | `MetaSys`    | map of str to bin   | internal metadata                                                      |
 * | `MetaUsr`    | map of str to str   | the client's metadata                                                  |
 */
import { assert } from '../../base/index.js';
import { NULL_VERSION_ID, type DeleteMarker, type ObjectVersion, type Version } from '../model.js';
import { bufferOf } from '../msgpack/reader.js';
import { MsgpackWriter } from '../msgpack/writer.js';
import { uuidBytes, versionIdBytes } from '../uuid.js';
import { decodeVersion } from './decode-record.js';
import { encodeHeader, typeNumber } from './header.js';
import type { XlJson } from '../xl-json.js';
import { changedLegacyRecord, encodeLegacyRecord, LEGACY_DATA_DIR, legacySignature } from './legacy-record.js';
import { isInlineData, usesDataDir } from './meta-sys.js';
import { entryShardIndex } from './record-members.js';
import { signatureOf } from './signature.js';
import type { XlVersionEntry, XlVersionHeader } from './types.js';

/**
 * The release time that mts writes into its records: RELEASE.2021-11-24T23-19-33Z in Unix seconds, the first MinIO
 * release that reads them. A file with only such records is written in that release's format (`serializeXlMeta`).
 */
const RELEASE_SECONDS = 1_637_795_973;

/** True if mts created the version. A record that MinIO created keeps its `writtenBy` when mts changes or moves it. */
export const isWrittenByMts = ({ writtenBy }: Version): boolean => writtenBy === RELEASE_SECONDS;

const FAULTY_INDEX_BYTES_MAX = 8 * 1024 * 1024;
const INDEX_MEMBER = 'PartIdx';

const writer = new MsgpackWriter(4096);

/**
 * Encodes a version for the drive that stores shard `shardIndex` (from 1; ignored for a delete marker). For the other
 * drives of the set, withShardIndex derives their entries from this one. It must not be called for a legacy version
 * (one converted from xl.json).
 */
export function encodeVersion(version: Version, options: { readonly shardIndex: number }): XlVersionEntry {
  assert(version.kind !== 'object' || version.dataDir !== LEGACY_DATA_DIR, 'a legacy version is never re-encoded');
  const header = headerOf(version, signatureOfVersion(version));
  writer.reset();
  writer.mapLength(3);
  writer.text('Type');
  writer.uint(typeNumber(header.type));
  if (version.kind === 'object') {
    writer.text('V2Obj');
    writeObject(version, options.shardIndex, true);
  } else {
    writer.text('DelObj');
    writeDeleteMarker(version, true);
  }
  writer.text('v');
  writer.uint(version.writtenBy ?? RELEASE_SECONDS);
  return { header, headerBytes: encodeHeader(header), record: writer.toBytes() };
}

/**
 * Builds the entry of a record, and computes its header. Files before xl.meta 1.3 have no headers, and the headers of
 * early 1.3 files lack fields.
 */
export function entryOfRecord(record: Uint8Array): XlVersionEntry {
  const version = decodeVersion({ record });
  const isLegacy = version.kind === 'object' && version.dataDir === LEGACY_DATA_DIR;
  const header = isLegacy ? legacyHeader(version, record) : headerOf(version, signatureOfVersion(version));
  return { header, headerBytes: encodeHeader(header), record };
}

/**
 * The entry that an xl.json becomes in an xl.meta. Its header has a signature, a short hash of the record. MinIO
 * releases of 2021 to 2025 compute that signature over the hashes of the drive's part files too, so it differs on every
 * drive. This function leaves those hashes out of the signature, so that drives can be compared by their headers.
 */
export function entryOfXlJson(object: XlJson): XlVersionEntry {
  const record = encodeLegacyRecord(object, RELEASE_SECONDS);
  const isFramed = object.parts.every((part) => part.fileHash === undefined);
  const signed = isFramed
    ? record
    : encodeLegacyRecord(
        { ...object, parts: object.parts.map((part) => ({ ...part, fileHash: undefined })) },
        RELEASE_SECONDS,
      );
  const header = legacyHeader({ versionId: NULL_VERSION_ID, modTimeNs: object.modTimeNs }, signed);
  return { header, headerBytes: encodeHeader(header), record };
}

/** Replaces the metadata and time of a legacy version (one converted from xl.json) in one drive's entry. */
export function withLegacyMetadata(
  entry: XlVersionEntry,
  changed: Pick<ObjectVersion, 'metaUser' | 'metaSys' | 'modTimeNs'>,
): XlVersionEntry {
  return entryOfRecord(changedLegacyRecord(entry.record, changed));
}

/**
 * Upgrades a record of metadata version 1 or 2 to version 3 by removing the compression index of each part of up to 8
 * MiB. Releases of 2023-12 to 2024-10 wrote wrong indexes for such parts, and version 3 guarantees that a record has no
 * wrong index. A part can be read without its index.
 */
export function withoutFaultyIndexes(record: Uint8Array): Uint8Array {
  if (!bufferOf(record).includes(INDEX_MEMBER)) return record;
  const version = decodeVersion({ record });
  if (version.kind !== 'object' || version.dataDir === LEGACY_DATA_DIR) return record;
  if (!version.parts.some(({ index, actualSize }) => index !== undefined && actualSize <= FAULTY_INDEX_BYTES_MAX))
    return record;
  const parts = version.parts.map(({ index, ...part }) =>
    index === undefined || part.actualSize <= FAULTY_INDEX_BYTES_MAX ? part : { ...part, index },
  );
  const shardIndex = entryShardIndex({ header: { type: 'object' }, record });
  return encodeVersion({ ...version, parts }, { shardIndex }).record;
}

function headerOf(version: Version, signature: Uint8Array): XlVersionHeader {
  const { versionId, modTimeNs } = version;
  if (version.kind === 'delete-marker') {
    const none = { usesDataDir: false, isInline: false, dataShards: 0, parityShards: 0 };
    return { versionId, modTimeNs, type: 'delete-marker', isFreeVersion: version.isFree, ...none, signature };
  }
  const { erasure, metaSys, metaUser } = version;
  return {
    versionId,
    modTimeNs,
    type: 'object',
    isFreeVersion: false,
    usesDataDir: usesDataDir(metaUser, metaSys),
    isInline: isInlineData(metaSys),
    dataShards: erasure.dataShards,
    parityShards: erasure.parityShards,
    signature,
  };
}

function legacyHeader(
  { versionId, modTimeNs }: Pick<ObjectVersion, 'versionId' | 'modTimeNs'>,
  record: Uint8Array,
): XlVersionHeader {
  const none = { isFreeVersion: false, usesDataDir: false, isInline: false, dataShards: 0, parityShards: 0 };
  return { versionId, modTimeNs, type: 'legacy', ...none, signature: legacySignature(record) };
}

/** The four-byte hash of the record that a version's header carries. It is the same on all drives of the set. */
export function signatureOfVersion(version: Version): Uint8Array {
  writer.reset();
  if (version.kind === 'object') {
    writeObject(version, 0, false);
    return signatureOf(writer.view(), version.metaUser, version.metaSys);
  }
  writeDeleteMarker(version, false);
  return signatureOf(writer.view(), undefined, version.metaSys);
}

/** Writes the V2Obj map. `withMetadata` is false when the encoding is only used to compute the signature. */
function writeObject(version: ObjectVersion, shardIndex: number, withMetadata: boolean): void {
  const { erasure, parts } = version;
  const hasIndex = parts.some((part) => part.index !== undefined);
  writer.mapLength(hasIndex ? 18 : 17);
  writer.text('ID');
  writer.bin(versionIdBytes(version.versionId));
  writer.text('DDir');
  writer.bin(uuidBytes(version.dataDir));
  writer.text('EcAlgo');
  writer.uint(1);
  writer.text('EcM');
  writer.int(erasure.dataShards);
  writer.text('EcN');
  writer.int(erasure.parityShards);
  writer.text('EcBSize');
  writer.int(erasure.blockSizeBytes);
  writer.text('EcIndex');
  writer.int(shardIndex);
  writer.text('EcDist');
  writer.arrayLength(erasure.distribution.length);
  for (const index of erasure.distribution) writer.uint(index);
  writer.text('CSumAlgo');
  writer.uint(1);
  writeParts(version, withMetadata, hasIndex);
  writer.text('Size');
  writer.int(version.size);
  writer.text('MTime');
  writer.int64(version.modTimeNs);
  writer.text('MetaSys');
  if (withMetadata) writeMetaSys(version.metaSys);
  else writer.nil();
  writer.text('MetaUsr');
  if (withMetadata) writeMetaUser(version.metaUser);
  else writer.nil();
}

function writeParts({ parts }: ObjectVersion, withMetadata: boolean, hasIndex: boolean): void {
  writer.text('PartNums');
  writer.arrayLength(parts.length);
  for (const part of parts) writer.int(part.number);
  writer.text('PartETags');
  if (parts.some((part) => part.etag !== undefined)) {
    writer.arrayLength(parts.length);
    for (const part of parts) writer.text(part.etag ?? '');
  } else writer.nil();
  writer.text('PartSizes');
  writer.arrayLength(parts.length);
  for (const part of parts) writer.int(part.size);
  writer.text('PartASizes');
  if (parts.length === 0 && !withMetadata) writer.nil();
  else {
    writer.arrayLength(parts.length);
    for (const part of parts) writer.int(part.actualSize);
  }
  if (!hasIndex) return;
  writer.text('PartIdx');
  writer.arrayLength(parts.length);
  for (const part of parts) writer.bin(part.index ?? new Uint8Array(0));
}

function writeDeleteMarker(version: DeleteMarker, withMetadata: boolean): void {
  writer.mapLength(withMetadata ? 3 : 2);
  writer.text('ID');
  writer.bin(versionIdBytes(version.versionId));
  writer.text('MTime');
  writer.int64(version.modTimeNs);
  if (!withMetadata) return;
  writer.text('MetaSys');
  writeMetaSys(version.metaSys);
}

function writeMetaSys(map: ReadonlyMap<string, Uint8Array>): void {
  writer.mapLength(map.size);
  for (const [name, value] of map) {
    writer.text(name);
    writer.bin(value);
  }
}

function writeMetaUser(map: ReadonlyMap<string, string>): void {
  writer.mapLength(map.size);
  for (const [name, value] of map) {
    writer.text(name);
    writer.text(value);
  }
}
