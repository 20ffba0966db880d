/**
 * Single members of a version's record (its metadata in xl.meta), found without decoding the rest. A legacy version is
 * one that was converted from the xl.json of a MinIO release before 2020.
 */
import { assert, unlessStorageError } from '../../base/index.js';
import { corrupt } from '../corrupt.js';
import { MsgpackReader } from '../msgpack/reader.js';
import { framedLegacyRecord, LEGACY_DATA_DIR, legacyShardIndex, legacySignature } from './legacy-record.js';
import type { XlVersionEntry } from './types.js';

/** What this file needs of an entry. */
type TypedRecord = Pick<XlVersionEntry, 'record'> & { readonly header: Pick<XlVersionEntry['header'], 'type'> };

/** The 1-based shard index that the drive holds of a version; 0 for what is not an object. Throws metadata-corrupt. */
export function entryShardIndex(entry: TypedRecord): number {
  if (entry.header.type === 'legacy') return legacyShardIndex(entry.record);
  const reader = seek(entry, 'EcIndex');
  return reader === undefined ? 0 : reader.size();
}

/**
 * The name of the directory with the version's part files, `legacy` for a legacy version; undefined for a delete
 * marker. Throws metadata-corrupt.
 */
export function entryDataDir(entry: TypedRecord): string | undefined {
  if (entry.header.type === 'legacy') return LEGACY_DATA_DIR;
  return seek(entry, 'DDir')?.uuid();
}

/** 0 for a delete marker and for a legacy version. Throws metadata-corrupt. */
export function entryPartCount(entry: TypedRecord): number {
  return seek(entry, 'PartNums')?.arrayLength() ?? 0;
}

/**
 * Converts a version's entry into the entry for the drive that holds shard `shardIndex`. A legacy version may list
 * hashes of whole part files, which are unknown for the other shard, so its new entry declares a bitrot hash before
 * each block instead. A delete marker is returned unchanged.
 */
export function withShardIndex(entry: XlVersionEntry, shardIndex: number): XlVersionEntry {
  assert(shardIndex >= 1 && shardIndex <= 127, 'a shard index takes one byte');
  if (entry.header.type === 'legacy') return { ...entry, record: framedLegacyRecord(entry.record, shardIndex) };
  const reader = seek(entry, 'EcIndex');
  if (reader === undefined) return entry;
  const at = reader.offset;
  reader.size();
  assert(reader.offset === at + 1, 'records that we wrote keep the shard index in one byte');
  const record = entry.record.slice();
  record[at] = shardIndex;
  return { ...entry, record };
}

/**
 * Four bytes that are equal on all drives for the same version. Normally they are the signature in its header, a hash
 * of the record. A legacy version's stored signature can cover the drive's own part file hashes, so it is recomputed
 * without them, unless the record is unreadable.
 */
export function entryIdentity(entry: XlVersionEntry): Uint8Array {
  if (entry.header.type !== 'legacy') return entry.header.signature;
  return unlessStorageError(() => legacySignature(framedLegacyRecord(entry.record, 1))) ?? entry.header.signature;
}

/**
 * The record's member `v`: the date of the MinIO release that wrote it, in Unix seconds; 0 if absent. It is read from
 * the end of the record, because it is the last member and always 32 bits wide.
 */
export function releaseOfRecord({ buffer, byteOffset, length }: Uint8Array): number {
  if (length < 7) return 0;
  const end = new DataView(buffer, byteOffset + length - 7, 7);
  return end.getUint16(0) === 0xa176 && end.getUint8(2) === 0xce ? end.getUint32(3) : 0;
}

/** A reader positioned at a member of the object; undefined if the entry is not an object. */
function seek(entry: TypedRecord, wanted: string): MsgpackReader | undefined {
  if (entry.header.type !== 'object') return undefined;
  const reader = new MsgpackReader(entry.record);
  if (!seekMember(reader, 'V2Obj') || !seekMember(reader, wanted)) throw corrupt(`an object version has no ${wanted}`);
  return reader;
}

function seekMember(reader: MsgpackReader, wanted: string): boolean {
  for (let left = reader.mapLength(); left > 0; left--) {
    if (reader.name() === wanted) return true;
    reader.skip();
  }
  return false;
}
