/**
 * A legacy version: the contents of the xl.json of an object of 2016 to 2020, which a newer release moved into xl.meta
 * when it added another version. Legacy versions are created only from an xl.json. Their parts are in
 * `<object>/legacy/` or in the object's directory.
 *
 * The version's record (its metadata in xl.meta) has a map `V1Obj`: `Version`, `Format`, `Stat` {Size, ModTime, Name,
 * Dir, Mode}, `Erasure` {Algorithm, DataBlocks, ParityBlocks, BlockSize, Index, Distribution, Checksums}, `Minio`
 * {Release}, `Meta`, `Parts`, `VersionID`, `DataDir`.
 * Checksums is [{PartNumber, Algorithm, Hash}]. The algorithms 1 (sha256), 2 (highwayhash256) and 4 (blake2b) hash the
 * whole part file. With 3 ("frames"), the part file has a bitrot hash before each block, and Hash is empty.
 */
import { FILE_HASH_SIZES, type FileHashAlgorithm } from '../../hash/index.js';
import { corrupt } from '../corrupt.js';
import { NULL_VERSION_ID, type ErasureLayout, type FileHash, type ObjectPart, type ObjectVersion } from '../model.js';
import { eachMember, MsgpackReader } from '../msgpack/reader.js';
import { MsgpackWriter } from '../msgpack/writer.js';
import { checkLayout } from './layout.js';
import { splitOldMetadata } from '../old-metadata.js';
import { ZERO_TIME_NS } from '../time.js';
import type { XlJson } from '../xl-json.js';
import { signatureOf } from './signature.js';

/** The name of a legacy version's data dir, which is not a UUID. */
export const LEGACY_DATA_DIR = 'legacy';

/** The bitrot algorithms by their stored numbers; undefined for frames, which have no whole-file hash. */
const HASH_ALGORITHMS: ReadonlyMap<number, FileHashAlgorithm | undefined> = new Map([
  [1, 'sha256'],
  [2, 'highwayhash256'],
  [3, undefined],
  [4, 'blake2b'],
]);
const FRAMED = 3;

/** Reads the V1Obj map that comes next. */
export function decodeLegacyObject(reader: MsgpackReader): ObjectVersion {
  let stat = { size: 0, modTimeNs: 0n };
  let coding: Coding | undefined;
  let parts: readonly ObjectPart[] = [];
  let meta = new Map<string, string>();
  eachMember(reader, (name) => {
    if (name === 'Stat') stat = decodeStat(reader);
    else if (name === 'Erasure') coding = decodeErasure(reader);
    else if (name === 'Parts') parts = decodeParts(reader);
    else if (name === 'Meta') meta = readMetaUser(reader);
    else return false;
    return true;
  });
  if (coding === undefined) throw corrupt('a legacy version has no erasure layout');
  const { erasure, hashes } = coding;
  const hashed = parts.map((part): ObjectPart => {
    const fileHash = hashes.get(part.number);
    return fileHash === undefined ? part : { ...part, fileHash };
  });
  const { size, modTimeNs } = stat;
  return {
    kind: 'object',
    versionId: NULL_VERSION_ID,
    modTimeNs,
    size,
    dataDir: LEGACY_DATA_DIR,
    erasure,
    parts: hashed,
    ...splitOldMetadata(meta),
  };
}

/** The record that a newer release makes of an xl.json. */
export function encodeLegacyRecord(object: XlJson, releaseSeconds: number): Uint8Array {
  const writer = new MsgpackWriter(1024);
  writer.mapLength(3);
  writer.member('Type').uint(3);
  writer.member('V1Obj').mapLength(9);
  writer.member('Version').text(object.version);
  writer.member('Format').text('xl');
  writer.text('Stat');
  writeStat(writer, object);
  writer.text('Erasure');
  writeErasure(writer, object);
  writer.member('Minio').mapLength(1);
  writer.member('Release').text(object.release);
  writer.member('Meta').textMap([...object.meta]);
  writer.text('Parts');
  writeParts(writer, object);
  writer.member('VersionID').text(NULL_VERSION_ID);
  writer.member('DataDir').text(LEGACY_DATA_DIR);
  writer.member('v').uint(releaseSeconds);
  return writer.toBytes();
}

/**
 * The same version's record for a drive that stores another shard. It lists no hashes of whole part files, because that
 * shard has a bitrot hash before each block ("frames").
 */
export function framedLegacyRecord(record: Uint8Array, shardIndex: number): Uint8Array {
  let numbers: readonly number[] = [];
  const decoder = new MsgpackReader(record);
  eachMember(decoder, (name) => {
    if (name !== 'V1Obj') return false;
    numbers = decodeLegacyObject(decoder).parts.map((part) => part.number);
    return true;
  });
  const reader = new MsgpackReader(record);
  const writer = new MsgpackWriter(record.length + 64);
  copyMap(reader, writer, (outer) => {
    if (outer !== 'V1Obj') return false;
    copyMap(reader, writer, (name) => {
      if (name !== 'Erasure') return false;
      copyMap(
        reader,
        writer,
        (inner) =>
          replace(reader, inner === 'Index', () => writer.int(shardIndex)) ||
          replace(reader, inner === 'Checksums', () =>
            writeChecksums(
              writer,
              numbers.map((number) => ({ number, fileHash: undefined })),
            ),
          ),
      );
      return true;
    });
    return true;
  });
  return writer.toBytes();
}

/** The same record with other metadata and another mod time. */
export function changedLegacyRecord(
  record: Uint8Array,
  { metaUser, metaSys, modTimeNs }: Pick<ObjectVersion, 'metaUser' | 'metaSys' | 'modTimeNs'>,
): Uint8Array {
  const meta = [...metaUser, ...[...metaSys].map(([name, value]) => [name, Buffer.from(value).toString()] as const)];
  const reader = new MsgpackReader(record);
  const writer = new MsgpackWriter(record.length + 512);
  copyMap(reader, writer, (outer) => {
    if (outer !== 'V1Obj') return false;
    copyMap(reader, writer, (name) => {
      if (name === 'Stat')
        copyMap(reader, writer, (inner) => replace(reader, inner === 'ModTime', () => writer.time(modTimeNs)));
      else return replace(reader, name === 'Meta', () => writer.textMap(meta));
      return true;
    });
    return true;
  });
  return writer.toBytes();
}

/** The 1-based index of the shard that the drive with this record holds. Throws metadata-corrupt. */
export function legacyShardIndex(record: Uint8Array): number {
  const reader = new MsgpackReader(record);
  let index = 0;
  eachMember(reader, (outer) => {
    if (outer !== 'V1Obj') return false;
    eachMember(reader, (name) => {
      if (name !== 'Erasure') return false;
      eachMember(reader, (inner) => {
        if (inner !== 'Index') return false;
        index = reader.size();
        return true;
      });
      return true;
    });
    return true;
  });
  return index;
}

/**
 * The signature of a legacy record: a short hash by which drives are compared. The shard index and the release name are
 * left out, and the metadata is hashed separately. The other members keep their encoding, so the signature is equal on
 * all drives that the same release wrote.
 */
export function legacySignature(record: Uint8Array): Uint8Array {
  const reader = new MsgpackReader(record);
  const writer = new MsgpackWriter(record.length + 64);
  let meta: ReadonlyMap<string, string> = new Map();
  eachMember(reader, (outer) => {
    if (outer !== 'V1Obj') return false;
    copyMap(reader, writer, (name) => {
      if (name === 'Erasure')
        copyMap(reader, writer, (inner) => replace(reader, inner === 'Index', () => writer.int(0)));
      else if (name === 'Minio')
        copyMap(reader, writer, (inner) => replace(reader, inner === 'Release', () => writer.text('')));
      else if (name === 'Meta') {
        meta = readMetaUser(reader);
        writer.mapLength(0);
      } else return false;
      return true;
    });
    return true;
  });
  return signatureOf(writer.view(), meta, undefined);
}

/**
 * Copies the next map from `reader` to `writer`. `replaced` is called with each member's name. If it returns true, it
 * has read the member's value and written a replacement; otherwise the value is copied.
 */
function copyMap(reader: MsgpackReader, writer: MsgpackWriter, replaced: (name: string) => boolean): void {
  const length = reader.mapLength();
  writer.mapLength(length);
  for (let left = length; left > 0; left--) {
    const name = reader.name();
    writer.text(name);
    if (!replaced(name)) writer.raw(reader.raw());
  }
}

function replace(reader: MsgpackReader, isWanted: boolean, write: () => void): boolean {
  if (!isWanted) return false;
  reader.skip();
  write();
  return true;
}

function decodeStat(reader: MsgpackReader): { size: number; modTimeNs: bigint } {
  const stat = { size: 0, modTimeNs: 0n };
  eachMember(reader, (name) => {
    if (name === 'Size') stat.size = reader.size();
    else if (name === 'ModTime') stat.modTimeNs = reader.time();
    else return false;
    return true;
  });
  return stat;
}

interface Coding {
  readonly erasure: ErasureLayout;
  /** By part number; parts in frames have none. */
  readonly hashes: ReadonlyMap<number, FileHash>;
}

function decodeErasure(reader: MsgpackReader): Coding {
  let dataShards = 0;
  let parityShards = 0;
  let blockSizeBytes = 0;
  let hashes: ReadonlyMap<number, FileHash> = new Map();
  const distribution: number[] = [];
  eachMember(reader, (name) => {
    if (name === 'DataBlocks') dataShards = reader.size();
    else if (name === 'ParityBlocks') parityShards = reader.size();
    else if (name === 'BlockSize') blockSizeBytes = reader.size();
    else if (name === 'Checksums') hashes = decodeChecksums(reader);
    else if (name === 'Distribution') {
      for (let left = reader.arrayLength(); left > 0; left--) distribution.push(reader.size());
    } else return false;
    return true;
  });
  return { erasure: checkLayout({ dataShards, parityShards, blockSizeBytes, distribution }), hashes };
}

function decodeChecksums(reader: MsgpackReader): Map<number, FileHash> {
  const hashes = new Map<number, FileHash>();
  if (reader.takeNil()) return hashes;
  for (let left = reader.arrayLength(); left > 0; left--) {
    let number = 0;
    let kind = 0;
    let hash = new Uint8Array();
    eachMember(reader, (name) => {
      if (name === 'PartNumber') number = reader.size();
      else if (name === 'Algorithm') kind = reader.size();
      else if (name === 'Hash') hash = reader.takeNil() ? hash : new Uint8Array(reader.bin());
      else return false;
      return true;
    });
    if (!HASH_ALGORITHMS.has(kind)) throw corrupt(`a legacy version has the unknown bitrot algorithm ${kind}`);
    const algorithm = HASH_ALGORITHMS.get(kind);
    if (algorithm === undefined) continue;
    if (hash.length !== FILE_HASH_SIZES[algorithm])
      throw corrupt(`a legacy version has a ${algorithm} hash of ${hash.length} bytes`);
    hashes.set(number, { algorithm, hash });
  }
  return hashes;
}

function decodeParts(reader: MsgpackReader): ObjectPart[] {
  return reader.array(() => {
    let number = 0;
    let size = 0;
    let actualSize = -1;
    let etag = '';
    eachMember(reader, (name) => {
      if (name === 'e') etag = reader.text();
      else if (name === 'n') number = reader.size();
      else if (name === 's') size = reader.size();
      else if (name === 'as') actualSize = reader.int();
      else return false;
      return true;
    });
    if (number < 1) throw corrupt('a legacy version has a part without a number');
    // Releases before 2018 did not record the actual size, which then reads as 0.
    return { number, size, actualSize: actualSize === 0 && size > 0 ? -1 : actualSize, ...(etag !== '' && { etag }) };
  });
}

export function readMetaUser(reader: MsgpackReader): Map<string, string> {
  const meta = new Map<string, string>();
  if (reader.takeNil()) return meta;
  for (let left = reader.mapLength(); left > 0; left--) meta.set(reader.name(), reader.text());
  return meta;
}

function writeStat(writer: MsgpackWriter, { size, modTimeNs }: XlJson): void {
  writer.mapLength(5);
  writer.member('Size').int(size);
  writer.member('ModTime').time(modTimeNs);
  writer.member('Name').text('');
  writer.member('Dir').bool(false);
  writer.member('Mode').uint(0);
}

function writeErasure(writer: MsgpackWriter, { algorithm, erasure, shardIndex, parts }: XlJson): void {
  writer.mapLength(7);
  writer.member('Algorithm').text(algorithm);
  writer.member('DataBlocks').int(erasure.dataShards);
  writer.member('ParityBlocks').int(erasure.parityShards);
  writer.member('BlockSize').int(erasure.blockSizeBytes);
  writer.member('Index').int(shardIndex);
  writer.member('Distribution').arrayLength(erasure.distribution.length);
  for (const index of erasure.distribution) writer.int(index);
  writer.text('Checksums');
  writeChecksums(writer, parts);
}

function writeChecksums(
  writer: MsgpackWriter,
  parts: readonly { readonly number: number; readonly fileHash?: FileHash | undefined }[],
): void {
  writer.arrayLength(parts.length);
  for (const { number, fileHash } of parts) {
    const kind = [...HASH_ALGORITHMS].find(([, algorithm]) => algorithm === fileHash?.algorithm)?.[0] ?? FRAMED;
    writer.mapLength(3);
    writer.member('PartNumber').int(number);
    writer.member('Algorithm').uint(kind);
    writer.member('Hash').bin(fileHash?.hash ?? new Uint8Array());
  }
}

function writeParts(writer: MsgpackWriter, { parts }: XlJson): void {
  writer.arrayLength(parts.length);
  for (const { etag, number, size, actualSize } of parts) {
    writer.mapLength(5);
    writer.member('e').text(etag);
    writer.member('n').int(number);
    writer.member('s').int(size);
    writer.member('as').int(Math.max(0, actualSize));
    writer.member('mt').time(ZERO_TIME_NS);
  }
}
