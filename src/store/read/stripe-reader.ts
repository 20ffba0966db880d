/**
 * Reads a version from its shards block by block, with read-ahead. Every frame is verified, and missing, corrupted or
 * late shards are reconstructed from the others.
 */
import { StorageError } from '../../base/index.js';
import type { Drive } from '../../drive/index.js';
import { LARGE_SLAB_SIZE, blockCount, shardSize as shardSizeOf } from '../../erasure/index.js';
import { parseXlMeta, type ObjectVersion } from '../../format/index.js';
import { outcomeOf } from '../outcomes.js';
import type { ByteRange } from '../types.js';
import { planBlocks, type BlockRead } from './block-plan.js';
import { describeShard, distinctShards, type DriveShard, type StoredVersion } from './drive-shard.js';
import { isMultipart } from './etag-check.js';
import { completeData, readShards, type Shards } from './good-shards.js';
import { identifyShards } from './identify-shards.js';
import type { Latency } from './latency.js';
import { PartCheck } from './part-check.js';
import { ReadMemory, type BlockMemory } from './read-memory.js';
import { raceShards } from './shard-race.js';
import { ShardReader } from './shard-reader.js';
import { ShardSource } from './shard-source.js';

/** Decoded bytes: slices of memory that `release` frees. */
interface ReadyBytes {
  readonly slices: readonly Uint8Array[];
  readonly release: () => void;
}

interface StripeReaderOptions {
  /** Called once per source and kind of damage: missing or corrupt files. */
  readonly onDamage?: (scan: 'normal' | 'deep') => void;
  /** Drives that are being healed are read last. */
  readonly isHealing?: (drive: Drive) => boolean;
}

export class StripeReader {
  readonly #version: ObjectVersion;
  readonly #stored: StoredVersion;
  readonly #sources: readonly ShardSource[];
  /** Only for multipart objects. */
  readonly #partCheck: PartCheck | undefined;
  readonly #latency: Latency;
  readonly #onDamage: StripeReaderOptions['onDamage'];
  /** Memory of the blocks in flight, from the first read on. */
  #memory: Promise<ReadMemory> | undefined;
  /** Blocks that were prefetched on open and not yet returned. */
  #early: (ReadyBytes & { readonly block: BlockRead })[] = [];
  #isClosed = false;

  /** Pins the version's data on every drive that may have it. */
  constructor(stored: StoredVersion, latency: Latency, { onDamage, isHealing }: StripeReaderOptions = {}) {
    const { version, volume, path } = stored;
    this.#onDamage = onDamage;
    this.#version = version;
    this.#stored = stored;
    this.#latency = latency;
    // Fetching a shard from another node costs more than rebuilding it from local parity.
    const rank = ({ drive, index }: DriveShard): number =>
      (isHealing?.(drive) === true ? 4000 : 0) +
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
            reader: new ShardReader(shard, volume, path),
            onDamage: (damage) => onDamage?.(damage === 'file-not-found' ? 'normal' : 'deep'),
            checkRecord: shard.meta === undefined ? () => this.#checkRecord(shard) : undefined,
          }),
      );
    if (isMultipart(version)) this.#partCheck = new PartCheck(stored, this.#sources, () => onDamage?.('deep'));
  }

  /**
   * Checks that the data exists; it stays available while the reader is open. Throws read-quorum.
   * @param readsAll prefetches the first blocks; a small object is always prefetched in full
   */
  async check(readsAll: boolean): Promise<void> {
    const { size, parts, erasure } = this.#version;
    const [part] = parts;
    if (size === 0 || part === undefined) return;
    if (readsAll || size <= erasure.blockSizeBytes) {
      const blocks = take(planBlocks(this.#version, { start: 0, length: size }), this.#bufferCount);
      this.#early = await Promise.all(blocks.map(async (block) => ({ ...(await this.#readBlock(block)), block })));
      return;
    }
    await raceShards(erasure.dataShards, this.#sources, (source) => source.find(part.number), this.#latency);
  }

  /** The bytes of a range; each slice is valid until the next is requested. Throws range-invalid, read-quorum. */
  async *read(range: ByteRange, signal: AbortSignal | undefined): AsyncGenerator<Uint8Array, void> {
    const plan = planBlocks(this.#version, range);
    let blocks = take(plan, this.#bufferCount);
    let next: Promise<ReadyBytes> | undefined;
    try {
      while (blocks.length > 0) {
        const { slices, release } = await (next ?? this.#readBlocks(blocks));
        blocks = take(plan, this.#bufferCount);
        // Read-ahead doubles the memory. With many readers there is none to spare, and the others fill the idle time.
        next =
          blocks.length > 0 && (await this.#memory)?.hasFreeBuffers() === true ? this.#readBlocks(blocks) : undefined;
        // Awaited above; until then a rejection must not count as unhandled.
        next?.catch(() => undefined);
        for (const slice of slices) {
          if (signal?.aborted === true) throw new StorageError('aborted', 'The client disconnected');
          yield slice;
        }
        release();
      }
    } finally {
      this.close();
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const { release } of this.#early) release();
    this.#early = [];
    for (const source of this.#sources) source.close();
    void this.#memory?.then((memory) => memory.release());
  }

  /** A prefetched block, trimmed to the requested range. */
  #takeEarly({ partNumber, index, from, to }: BlockRead): ReadyBytes | undefined {
    const at = this.#early.findIndex(({ block }) => block.partNumber === partNumber && block.index === index);
    const [early] = at < 0 ? [] : this.#early.splice(at, 1);
    return early && { slices: cutSlices(early.slices, from, to), release: early.release };
  }

  async #blockMemory(block: BlockRead): Promise<BlockMemory> {
    const { size, erasure } = this.#version;
    const { dataShards, blockSizeBytes } = erasure;
    this.#memory ??= ReadMemory.open(
      this.#dataShards(),
      shardSizeOf(Math.min(size, blockSizeBytes), dataShards),
      this.#bufferCount,
    );
    return (await this.#memory).block(block.shardSize);
  }

  /** All data shards in read order, followed by those that no drive has. */
  #dataShards(): number[] {
    const read = this.#sources.map(({ shard }) => shard);
    const all = [...Array(this.#version.erasure.dataShards).keys()];
    return [...read.filter((shard) => all.includes(shard)), ...all.filter((shard) => !read.includes(shard))];
  }

  /** How many blocks are read at once: as many as a slab holds. */
  get #bufferCount(): number {
    const { size, erasure } = this.#version;
    return Math.max(1, Math.min(Math.floor(LARGE_SLAB_SIZE / erasure.blockSizeBytes), blockCount(size, erasure)));
  }

  /** The blocks form a single slice unless a shard is late, missing or corrupted. */
  async #readBlocks(blocks: readonly BlockRead[]): Promise<ReadyBytes> {
    const ready = await Promise.all(blocks.map((block) => this.#readBlock(block)));
    return {
      slices: joinNeighbours(ready.flatMap(({ slices }) => slices)),
      // The free list is LIFO: releasing in reverse gives the next blocks their buffers in the same order.
      release: () => ready.reverse().forEach((block) => block.release()),
    };
  }

  async #readBlock(block: BlockRead): Promise<ReadyBytes> {
    const early = this.#takeEarly(block);
    if (early !== undefined) return early;
    const { erasure } = this.#version;
    const sources = this.#partCheck === undefined ? this.#sources : await this.#partCheck.sourcesOf(block);
    // Memory that is taken after `close` would never be released.
    if (this.#isClosed) throw new StorageError('aborted', 'The read was closed');
    const memory = await this.#blockMemory(block);
    try {
      const shards = await readShards(block, erasure, sources, memory, this.#latency);
      completeData(
        shards,
        erasure,
        (shard) => memory.rebuilt(shard, shards),
        (shard) => isNeeded(block, shard),
      );
      return { slices: cutBlock(shards, erasure.dataShards, block), release: () => memory.release() };
    } catch (error) {
      memory.release();
      throw error;
    }
  }

  /**
   * For a drive whose record has not been read yet. Rejects where it holds another shard than the one assumed, which
   * its bitrot hashes would not reveal. Without a readable record, the assumption stands.
   */
  async #checkRecord(assumed: DriveShard): Promise<ShardReader | undefined> {
    const { drive, source, index } = assumed;
    const { volume, path, entry } = this.#stored;
    const meta = await outcomeOf(drive.readXlMeta(volume, path, { inline: entry.header.isInline }).then(parseXlMeta));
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

/** Up to `count` further values. */
function take<T>(values: Iterator<T, void>, count: number): T[] {
  const taken: T[] = [];
  while (taken.length < count) {
    const step = values.next();
    if (step.done === true) break;
    taken.push(step.value);
  }
  return taken;
}

function cutSlices(slices: readonly Uint8Array[], from: number, to: number): Uint8Array[] {
  const cut: Uint8Array[] = [];
  let at = 0;
  for (const slice of slices) {
    const piece = slice.subarray(Math.max(0, from - at), Math.max(0, to - at));
    if (piece.length > 0) cut.push(piece);
    at += slice.length;
  }
  return cut;
}
