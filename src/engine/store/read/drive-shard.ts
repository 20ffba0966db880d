/**
 * One drive's shard of a version, as that drive's own record describes it. Drives can store one version in different,
 * equally valid forms: inline on one and in part files on another, under different data directories, with a bitrot hash
 * per block or per file, and with a record that names the true shard index or the slot number. Read, heal, verify and
 * rescue (reading objects from drives without a server) all use this model.
 *
 * A record is the version's entry in a drive's xl.meta. A drive's slot is its position in the erasure set.
 */
import { unlessStorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { framedFileSize } from '../../../shared/erasure/index.js';
import {
  LEGACY_DATA_DIR,
  decodeVersion,
  entryShardIndex,
  type ObjectVersion,
  type XlMeta,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { entriesWithId, sameBytes } from '../same-version.js';

/** A drive that may hold a shard. */
export interface ShardHolder {
  readonly drive: Drive;
  /** Its position in the erasure set; undefined where a rescue cannot tell. */
  readonly slot: number | undefined;
  /** Its xl.meta of the object; undefined where it has none or was not queried. */
  readonly meta: XlMeta | undefined;
}

export interface DriveShard extends ShardHolder {
  /** Position of the drive among the holders. In a running server this equals `slot`. */
  readonly source: number;
  /** The shard that the drive holds, from 0, data shards first. Provisional until `identifyShards` has confirmed it. */
  readonly index: number;
  /** The drive's record of this data. Without one, only part files in the version's data directory can be used. */
  readonly record: XlVersionEntry | undefined;
  /** The shard that the record names, from 0. */
  readonly recordedIndex: number | undefined;
  /** The version according to that record: its data directory and its bitrot hashes. */
  readonly own: ObjectVersion;
  /** The shard, where this drive keeps it in xl.meta. */
  readonly inline: Uint8Array | undefined;
  /** Parts that have valid hashes on this drive but belong to another write. Reading them fails. */
  readonly outdatedParts?: ReadonlySet<number>;
}

/** An object version and the record that it was decoded from. */
export interface RecordedVersion {
  readonly entry: XlVersionEntry;
  readonly version: ObjectVersion;
}

/** A version and the shards that it can be read from. */
export interface StoredVersion extends RecordedVersion {
  readonly volume: string;
  /** The object's directory in the volume. */
  readonly path: string;
  readonly shards: readonly DriveShard[];
}

/** The shards of all holders that can have one. */
export function describeShards(recorded: RecordedVersion, holders: readonly (ShardHolder | undefined)[]): DriveShard[] {
  const shards: DriveShard[] = [];
  for (const [source, holder] of holders.entries()) {
    const shard = holder && describeShard(recorded, holder, source);
    if (shard !== undefined) shards.push(shard);
  }
  return shards;
}

/**
 * The shard of one holder, or undefined if nothing on the drive can be used. The part files of a legacy (xl.json)
 * version are usable only if the drive also has its record, which holds their bitrot hashes.
 */
export function describeShard(
  { entry, version }: RecordedVersion,
  { drive, slot, meta }: ShardHolder,
  source: number,
): DriveShard | undefined {
  const held = meta && entriesWithId(meta.versions, version.versionId)[0];
  const own = held && ownVersion(held, entry, version);
  if (own === undefined && version.dataDir === LEGACY_DATA_DIR) return undefined;
  const record = own && held;
  const named = record === undefined ? 0 : entryShardIndex(record);
  const recordedIndex = named >= 1 && named <= version.erasure.distribution.length ? named - 1 : undefined;
  const index = recordedIndex ?? indexOfSlot(version, slot);
  if (index === undefined) return undefined;
  const inline = own && record && inlineStream(meta, record, own);
  return { drive, slot, meta, source, index, record, recordedIndex, own: own ?? version, inline };
}

/** The shard that belongs in a slot, from 0. */
export function indexOfSlot({ erasure }: ObjectVersion, slot: number | undefined): number | undefined {
  const number = slot === undefined ? undefined : erasure.distribution[slot];
  return number === undefined ? undefined : number - 1;
}

/** False for a shard that is known to belong on another drive. */
export function isOnExpectedDrive({ index, slot }: DriveShard, version: ObjectVersion): boolean {
  return slot === undefined || index === indexOfSlot(version, slot);
}

/** The first shard of each index. Two drives have the same index if an object's directory was copied between them. */
export function distinctShards<Shard extends Pick<DriveShard, 'index'>>(shards: readonly Shard[]): Shard[] {
  return shards.filter(({ index }, at) => shards.findIndex((other) => other.index === index) === at);
}

/** The version according to a drive's record, where that record describes the same stored bytes. */
function ownVersion(held: XlVersionEntry, entry: XlVersionEntry, version: ObjectVersion): ObjectVersion | undefined {
  if (held.header.type === 'object' && sameBytes(held.headerBytes, entry.headerBytes)) return version;
  const own = decodeObject(held);
  if (own === undefined) return undefined;
  const isSameTime = own.modTimeNs === version.modTimeNs;
  if (version.size === 0 && own.size === 0) return isSameTime ? own : undefined;
  if (layoutOf(own) !== layoutOf(version)) return undefined;
  if (own.dataDir === LEGACY_DATA_DIR && version.dataDir === LEGACY_DATA_DIR) return isSameTime ? own : undefined;
  if (partsOf(own) !== partsOf(version)) return undefined;
  // Every write gets a new data directory, so the same directory means the same bytes, even if a CopyObject onto the
  // same key has changed the mod time. With different directories, the time, compression and encryption must all be
  // equal.
  return own.dataDir === version.dataDir || (isSameTime && encodingOf(own) === encodingOf(version)) ? own : undefined;
}

function layoutOf({ erasure }: ObjectVersion): string {
  return `${erasure.dataShards}+${erasure.parityShards} ${erasure.blockSizeBytes} ${erasure.distribution.join()}`;
}

function partsOf({ parts }: ObjectVersion): string {
  return parts.map(({ number, size }) => `${number}:${size}`).join();
}

/** Two writes of the same content store the same bytes only with the same compression and encryption key. */
function encodingOf({ metaSys }: ObjectVersion): string {
  return [...metaSys]
    .filter(([name]) => /-(compression|sealed-key|iv)$/i.test(name))
    .map(([name, value]) => `${name.toLowerCase()}=${Buffer.from(value).toString('hex')}`)
    .sort()
    .join();
}

/**
 * The drive's shard, if it is stored in xl.meta. The record's inline flag alone does not show that: MinIO copies the
 * flag from a small source object to a copy that has part files.
 */
function inlineStream(meta: XlMeta | undefined, record: XlVersionEntry, own: ObjectVersion): Uint8Array | undefined {
  // MinIO releases of early 2021 stored the shard under the data directory's name, and did not set the flag.
  const stream = meta?.inline.get(own.versionId) ?? meta?.inline.get(own.dataDir);
  if (stream === undefined || (record.header.isInline && stream.length > 0)) return stream;
  return stream.length === framedFileSize(own.size, own.erasure) ? stream : undefined;
}

function decodeObject(entry: XlVersionEntry): ObjectVersion | undefined {
  const version = unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt');
  return version?.kind === 'object' ? version : undefined;
}
