/**
 * Reads a version from its shards. Every piece is verified by its bitrot hash, and missing, corrupted or late shards
 * are reconstructed from the others.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import type { ByteRange } from '../types.js';
import type { BlockRead } from './block-plan.js';
import { describeShard, distinctShards, type DriveShard, type StoredVersion } from './drive-shard.js';
import { readVersions } from './drive-versions.js';
import { isMultipart } from './etag-check.js';
import { completeData, readShards, type Shards } from './good-shards.js';
import { identifyShards } from './identify-shards.js';
import type { Latency } from './latency.js';
import { PartCheck } from './part-check.js';
import { runningReadCount } from './read-delays.js';
import { ReadWindow, type PlacedBlock } from './read-window.js';
import { raceShards } from './shard-race.js';
import { ShardReader } from './shard-reader.js';
import { ShardSource } from './shard-source.js';

/**
 * For an object up to this size, remote drives may open its files slightly later, or with their first read. The read of
 * such an object rarely needs more drives than it has data shards, and a separate message to each of the others would
 * be much of its cost. The risk: if the object is replaced before those drives have opened it, and a drive in use then
 * fails, the response ends early and the client must repeat its request.
 */
const DEFERRED_PIN_BYTES_MAX = 12 * 1024 * 1024;

interface StripeReaderOptions {
  /**
   * Called once per drive and kind of damage, with the heal scan mode that finds it: `normal` for a missing file or
   * another drive's shard, otherwise `deep`.
   */
  readonly onDamage?: (scan: 'normal' | 'deep') => void;
  /** The erasure set. Its healing drives are read last, and each set's downloads have their own share of the memory. */
  readonly set?: ErasureSet;
  /** The time that the drives took to return the metadata. */
  readonly lookupMs?: number;
}

export class StripeReader {
  readonly #version: ObjectVersion;
  readonly #stored: StoredVersion;
  readonly #sources: readonly ShardSource[];
  /** Only for multipart objects. */
  readonly #partCheck: PartCheck | undefined;
  readonly #latency: Latency;
  readonly #onDamage: StripeReaderOptions['onDamage'];
  readonly #window: ReadWindow;
  #isClosed = false;

  /** Opens the version's data on every drive that may have it, so that it stays readable if the object is replaced. */
  constructor(stored: StoredVersion, latency: Latency, { onDamage, set, lookupMs = 0 }: StripeReaderOptions = {}) {
    const { version, volume, path } = stored;
    this.#onDamage = onDamage;
    this.#version = version;
    this.#stored = stored;
    this.#latency = latency;
    // Fetching a shard from another node costs more than rebuilding it from local parity.
    const rank = ({ drive, index }: DriveShard): number =>
      (set?.isHealing(drive) === true ? 4000 : 0) +
      (drive.isLocal ? 0 : 2000) +
      (index >= version.erasure.dataShards ? 1000 : 0) +
      index;
    this.#sources = distinctShards(stored.shards)
      .sort((a, b) => rank(a) - rank(b))
      .map(
        (shard) =>
          new ShardSource({
            drive: shard.drive,
            shard: shard.index,
            reader: new ShardReader(shard, volume, path, version.size <= DEFERRED_PIN_BYTES_MAX),
            onDamage: (damage) => onDamage?.(damage === 'file-not-found' ? 'normal' : 'deep'),
            checkRecord: shard.meta === undefined ? () => this.#checkRecord(shard) : undefined,
          }),
      );
    if (isMultipart(version)) this.#partCheck = new PartCheck(stored, this.#sources, () => onDamage?.('deep'));
    const remote = this.#sources.slice(0, version.erasure.dataShards).find(({ drive }) => !drive.isLocal);
    this.#window = new ReadWindow({
      version,
      share: set === undefined ? 'read' : `read ${set.poolIndex}/${set.setIndex}`,
      dataShards: this.#dataShards(),
      // Divide the round trip among the running reads. They share the link and have delayed the lookup, so reading
      // further ahead would only lengthen their queue.
      roundTripMs: remote === undefined ? 0 : lookupMs / (1 + runningReadCount(remote.drive)),
      readRun: (run) => this.#readRun(run),
    });
  }

  /**
   * Checks that the data exists; it stays available while the reader is open. Throws read-quorum.
   * @param readsAll prefetches the first blocks; a small object is always prefetched in full
   */
  async check(readsAll: boolean): Promise<void> {
    const { size, parts, erasure } = this.#version;
    const [part] = parts;
    if (size === 0 || part === undefined) return;
    if (readsAll || size <= erasure.blockSizeBytes) return this.#window.load();
    await raceShards(erasure.dataShards, this.#sources, (source) => source.find(part.number), this.#latency);
  }

  /** The bytes of a range; each slice is valid until the next is requested. Throws range-invalid, read-quorum. */
  async *read(range: ByteRange, signal: AbortSignal | undefined): AsyncGenerator<Uint8Array, void> {
    try {
      for await (const slice of this.#window.read(range)) {
        if (signal?.aborted === true) throw new StorageError('aborted', 'The client disconnected');
        yield slice;
      }
    } finally {
      this.close();
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const source of this.#sources) source.close();
    this.#window.close();
  }

  /** The indexes of all data shards: first those that a drive has, in read order, then the others. */
  #dataShards(): number[] {
    const read = this.#sources.map(({ shard }) => shard);
    const all = [...Array(this.#version.erasure.dataShards).keys()];
    return [...read.filter((shard) => all.includes(shard)), ...all.filter((shard) => !read.includes(shard))];
  }

  /** The wanted bytes of consecutive blocks of one part, with one call to each drive. */
  async #readRun(placed: readonly PlacedBlock[]): Promise<Uint8Array[][]> {
    const { erasure } = this.#version;
    const first = placed[0]?.block;
    if (first === undefined) return [];
    let stripes: Shards[];
    try {
      stripes = await this.#readChecked(first, placed);
    } catch (error) {
      if (placed.length === 1 || !isStorageError(error, 'read-quorum')) throw error;
      // Read the blocks one by one. Different drives can be corrupted in different blocks, so each block may have
      // enough intact shards although too few drives have the whole run intact.
      const slices: Uint8Array[][] = [];
      for (const one of placed) {
        one.memory = one.memory.renew();
        slices.push(...(await this.#readRun([one])));
      }
      return slices;
    }
    return placed.map(({ block, memory }, at) => {
      const shards = stripes[at] ?? [];
      completeData(
        shards,
        erasure,
        (shard) => memory.rebuilt(shard, shards),
        (shard) => isNeeded(block, shard),
      );
      return joinNeighbours(cutBlock(shards, erasure.dataShards, block));
    });
  }

  /**
   * Reads the blocks' shards. The first read of a part runs at the same time as its `PartCheck`, which saves a round
   * trip. It is repeated if it has used a source that the check rejected, or that was too slow to be checked.
   */
  async #readChecked(first: BlockRead, placed: readonly PlacedBlock[]): Promise<Shards[]> {
    const read = async (sources: readonly ShardSource[]): Promise<Shards[]> => {
      if (this.#isClosed) throw new StorageError('aborted', 'The read was closed');
      const memories = placed.map(({ memory }) => memory);
      return readShards(first, this.#version.erasure, sources, memories, this.#latency);
    };
    const check = this.#partCheck?.sourcesOf(first) ?? this.#sources;
    if (!(check instanceof Promise)) return read(check);
    const [sources, stripes] = await Promise.all([check, read(this.#sources)]);
    const used = this.#sources.filter(({ shard }) => stripes[0]?.[shard] !== undefined);
    if (used.every((source) => sources.includes(source) && !source.isSlow)) return stripes;
    for (const one of placed) one.memory = one.memory.renew();
    return read(sources);
  }

  /**
   * For a drive that the metadata lookup did not query, the shard index was assumed from the drive's position. This
   * reads the drive's xl.meta, and rejects if the drive holds another shard, which bitrot hashes would not reveal. If
   * the file is unreadable, the assumption stands. Returns a new reader if the shard is inline or in another data
   * directory.
   */
  async #checkRecord(assumed: DriveShard): Promise<ShardReader | undefined> {
    const { drive, source, index } = assumed;
    const { volume, path, entry } = this.#stored;
    const { isInline, versionId } = entry.header;
    const meta = await outcomeOf(readVersions(drive, volume, path, isInline, { versionIds: [versionId] }));
    const shard = meta.ok ? describeShard(this.#stored, { ...assumed, meta: meta.value }, source) : undefined;
    if (shard === undefined) return undefined;
    if (shard.index !== index) {
      const shards = this.#stored.shards.map((other) => (other === assumed ? shard : other));
      const identified = await identifyShards({ ...this.#stored, shards });
      if (!identified.shards.some((other) => other.source === source && other.index === index)) {
        this.#onDamage?.('normal');
        throw new StorageError('frame-corrupt', `Drive ${drive.endpoint} contains the data of another drive`);
      }
    }
    const isAsAssumed = shard.inline === undefined && shard.own.dataDir === assumed.own.dataDir;
    return isAsAssumed ? undefined : new ShardReader(shard, volume, path);
  }
}

/** True where the wanted bytes of the block reach into a data shard. */
function isNeeded({ from, to, shardSize }: BlockRead, shard: number): boolean {
  return from < (shard + 1) * shardSize && to > shard * shardSize;
}

/** The wanted bytes of a block's data shards, empty slices left out. */
function cutBlock(shards: Shards, dataShards: number, { from, to, shardSize }: BlockRead): Uint8Array[] {
  const slices: Uint8Array[] = [];
  for (let i = 0; i < dataShards; i++) {
    const slice = shards[i]?.subarray(Math.max(0, from - i * shardSize), Math.max(0, to - i * shardSize));
    if (slice !== undefined && slice.length > 0) slices.push(slice);
  }
  return slices;
}

/** Merges slices that are adjacent in memory, because each slice is a separate socket write. */
function joinNeighbours(slices: readonly Uint8Array[]): Uint8Array[] {
  const joined: Uint8Array[] = [];
  for (const slice of slices) {
    const last = joined.at(-1);
    if (last?.buffer === slice.buffer && last.byteOffset + last.length === slice.byteOffset) {
      joined[joined.length - 1] = new Uint8Array(last.buffer, last.byteOffset, last.length + slice.length);
    } else joined.push(slice);
  }
  return joined;
}
