/**
 * Reads a version from its shards in runs of blocks, with read-ahead. Every frame is verified, and missing, corrupted or
 * late shards are reconstructed from the others.
 */
import { groupBy, isStorageError, StorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import {
  LARGE_SLAB_SIZE,
  SMALL_SLAB_SIZE,
  blockCount,
  shardSize as shardSizeOf,
  tryLeaseSlab,
} from '../../../shared/erasure/index.js';
import { parseXlMeta, type ObjectVersion } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import type { ByteRange } from '../types.js';
import { BlockCopier, COPIED_BLOCK_SIZE_MAX } from './block-copier.js';
import { BlockQueue, type BlockRead } from './block-plan.js';
import { describeShard, distinctShards, type DriveShard, type StoredVersion } from './drive-shard.js';
import { isEncoded, isMultipart } from './etag-check.js';
import { completeData, readShards, type Shards } from './good-shards.js';
import { identifyShards } from './identify-shards.js';
import type { Latency } from './latency.js';
import { PartCheck } from './part-check.js';
import { ReadMemory, type BlockMemory } from './read-memory.js';
import { raceShards } from './shard-race.js';
import { ShardReader } from './shard-reader.js';
import { ShardSource } from './shard-source.js';

/** Each call to a drive has a fixed cost, so one call fills up to this many slabs. */
const RUN_SLABS_MAX = 3;
/** A client that takes longer for a block gains nothing from spare slabs, and would hold them for long. */
const SLOW_BLOCK_MS = 200;
/** A read this short rarely needs its spare drives, and a message of its own to each would be much of its cost. */
const DEFERRED_PIN_BYTES_MAX = 12 * 1024 * 1024;

/** Decoded blocks, in memory that `release` frees. */
interface Run {
  readonly blocks: readonly BlockRead[];
  /** The wanted bytes of each block. */
  readonly slices: readonly (readonly Uint8Array[])[];
  readonly release: () => void;
}

/** A block, and the memory that it is read into. */
interface PlacedBlock {
  readonly block: BlockRead;
  memory: BlockMemory;
}

interface StripeReaderOptions {
  /** Called once per source and kind of damage: missing or corrupt files. */
  readonly onDamage?: (scan: 'normal' | 'deep') => void;
  /** Drives that are being healed are read last. */
  readonly isHealing?: (drive: Drive) => boolean;
}

export class StripeReader {
  readonly #version: ObjectVersion;
  readonly #isEncoded: boolean;
  readonly #stored: StoredVersion;
  readonly #sources: readonly ShardSource[];
  /** Only for multipart objects. */
  readonly #partCheck: PartCheck | undefined;
  readonly #latency: Latency;
  readonly #onDamage: StripeReaderOptions['onDamage'];
  /** The reader's own memory, from the first read on. */
  #memory: ReadMemory | undefined;
  /** Held for one run each. */
  readonly #spares = new Set<ReadMemory>();
  /** Used while there is no slab to lease. */
  #copier: BlockCopier | undefined;
  /** The first blocks, if they were prefetched. */
  #early: Run | undefined;
  #isClosed = false;

  /** Pins the version's data on every drive that may have it. */
  constructor(stored: StoredVersion, latency: Latency, { onDamage, isHealing }: StripeReaderOptions = {}) {
    const { version, volume, path } = stored;
    this.#onDamage = onDamage;
    this.#version = version;
    this.#isEncoded = isEncoded(version);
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
            reader: new ShardReader(shard, volume, path, version.size <= DEFERRED_PIN_BYTES_MAX),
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
      const queue = new BlockQueue(this.#version, { start: 0, length: size });
      const copier = this.#copierIfNeeded();
      if (copier === undefined) this.#early = await this.#readRun(queue, RUN_SLABS_MAX);
      else if (queue.next !== undefined) await copier.load(queue.next);
      return;
    }
    await raceShards(erasure.dataShards, this.#sources, (source) => source.find(part.number), this.#latency);
  }

  /** The bytes of a range; each slice is valid until the next is requested. Throws range-invalid, read-quorum. */
  async *read(range: ByteRange, signal: AbortSignal | undefined): AsyncGenerator<Uint8Array, void> {
    let slabCount = RUN_SLABS_MAX;
    try {
      const queue = new BlockQueue(this.#version, range);
      let next: Run | Promise<Run> | undefined = this.#takeEarly(queue);
      while (next !== undefined || queue.next !== undefined) {
        const copier = next === undefined ? this.#copierIfNeeded() : undefined;
        if (copier !== undefined) {
          for (const block of queue.take(1))
            for await (const copy of copier.copies(block)) yield unlessAborted(copy, signal);
          continue;
        }
        const run: Run = await (next ?? this.#readRun(queue, slabCount));
        next = slabCount > 1 ? this.#readAhead(queue) : undefined;
        const startedMs = performance.now();
        for (const slice of joinNeighbours(run.slices.flat())) yield unlessAborted(slice, signal);
        run.release();
        slabCount = performance.now() - startedMs > SLOW_BLOCK_MS * run.blocks.length ? 1 : RUN_SLABS_MAX;
      }
    } finally {
      this.close();
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#early = undefined;
    for (const source of this.#sources) source.close();
    for (const memory of this.#spares) memory.release();
    this.#memory?.release();
    this.#copier?.close();
  }

  /** Leases a slab if the reader needs a large one, and returns the copier if there is none. */
  #copierIfNeeded(): BlockCopier | undefined {
    if (this.#copier?.isLoaded === true) return this.#copier;
    const { dataShards, blockSizeBytes } = this.#version.erasure;
    const slabSize = dataShards * this.#shardSize * this.#bufferCount;
    const needsLease = slabSize > SMALL_SLAB_SIZE && blockSizeBytes <= COPIED_BLOCK_SIZE_MAX;
    if (this.#memory !== undefined || !needsLease) return undefined;
    this.#requireOpen();
    const slab = tryLeaseSlab(slabSize);
    if (slab === undefined)
      return (this.#copier ??= new BlockCopier(
        this.#dataShards(),
        (block, memory) => this.#readOne(block, memory),
        this.#isEncoded,
      ));
    this.#memory = new ReadMemory(slab, this.#dataShards(), this.#bufferCount);
    return undefined;
  }

  /** The prefetched blocks with which the queue begins, trimmed to its range. */
  #takeEarly(queue: BlockQueue): Run | undefined {
    const early = this.#early;
    this.#early = undefined;
    if (early === undefined) return undefined;
    const slices = early.blocks.map(({ partNumber, index }, at) => {
      const [wanted] = queue.take(queue.next?.partNumber === partNumber && queue.next.index === index ? 1 : 0);
      return wanted === undefined ? [] : cutSlices(early.slices[at] ?? [], wanted.from, wanted.to);
    });
    return { ...early, slices };
  }

  /** The next blocks, in the reader's own memory and in spare slabs. */
  async #readRun(queue: BlockQueue, slabCount: number): Promise<Run> {
    const own = (this.#memory ??= await ReadMemory.open(this.#dataShards(), this.#shardSize, this.#bufferCount));
    if (this.#isClosed) own.release();
    this.#requireOpen();
    return this.#readPlaced(this.#place(queue, own, slabCount));
  }

  async #readOne(block: BlockRead, memory: ReadMemory): Promise<Uint8Array[]> {
    const slices = await this.#readInPart([{ block, memory: memory.block(block.shardSize) }]);
    this.#requireOpen();
    return slices.flat();
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new StorageError('aborted', 'The read was closed');
  }

  /** With many readers there is no memory to spare for this, and the others fill the idle time. */
  #readAhead(queue: BlockQueue): Promise<Run> | undefined {
    if (queue.next === undefined || this.#isClosed) return undefined;
    const first = this.#memory?.isUnused === true ? this.#memory : this.#trySpare();
    const run = first && this.#readPlaced(this.#place(queue, first, RUN_SLABS_MAX));
    // Awaited by the caller; until then a rejection must not count as unhandled.
    run?.catch(() => undefined);
    return run;
  }

  #place(queue: BlockQueue, first: ReadMemory, slabCount: number): PlacedBlock[] {
    const placed: PlacedBlock[] = [];
    // The blocks of old releases are large enough by themselves.
    let left = this.#version.erasure.blockSizeBytes > LARGE_SLAB_SIZE ? 1 : slabCount;
    for (let slab: ReadMemory | undefined = first; slab !== undefined;) {
      for (const block of queue.take(slab.bufferCount)) placed.push({ block, memory: slab.block(block.shardSize) });
      slab = --left > 0 && queue.next !== undefined ? this.#trySpare() : undefined;
    }
    return placed;
  }

  #trySpare(): ReadMemory | undefined {
    const spare = this.#memory?.trySpare();
    if (spare !== undefined) this.#spares.add(spare);
    return spare;
  }

  /** All data shards in read order, followed by those that no drive has. */
  #dataShards(): number[] {
    const read = this.#sources.map(({ shard }) => shard);
    const all = [...Array(this.#version.erasure.dataShards).keys()];
    return [...read.filter((shard) => all.includes(shard)), ...all.filter((shard) => !read.includes(shard))];
  }

  /** Of the largest block. */
  get #shardSize(): number {
    const { size, erasure } = this.#version;
    return shardSizeOf(Math.min(size, erasure.blockSizeBytes), erasure.dataShards);
  }

  /** The number of blocks that a slab holds. Decryption and decompression need memory too, and gain little from long runs. */
  get #bufferCount(): number {
    if (this.#isEncoded) return 1;
    const { size, erasure } = this.#version;
    return Math.max(1, Math.min(Math.floor(LARGE_SLAB_SIZE / erasure.blockSizeBytes), blockCount(size, erasure)));
  }

  /** After a failure, `close` frees the memory. */
  async #readPlaced(placed: readonly PlacedBlock[]): Promise<Run> {
    const parts = [...groupBy(placed, ({ block }) => String(block.partNumber)).values()];
    const slices = (await Promise.all(parts.map((blocks) => this.#readInPart(blocks)))).flat();
    const release = (): void => {
      // The free list is LIFO: releasing in reverse keeps the next blocks adjacent.
      for (const { memory } of placed.toReversed()) {
        memory.release();
        if (this.#spares.delete(memory.memory)) memory.memory.release();
      }
    };
    return { blocks: placed.map(({ block }) => block), slices, release };
  }

  /** The wanted bytes of consecutive blocks of one part, with one call to each drive. */
  async #readInPart(placed: readonly PlacedBlock[]): Promise<Uint8Array[][]> {
    const { erasure } = this.#version;
    const first = placed[0]?.block;
    if (first === undefined) return [];
    const sources = this.#partCheck === undefined ? this.#sources : await this.#partCheck.sourcesOf(first);
    this.#requireOpen();
    const memories = placed.map(({ memory }) => memory);
    let stripes: Shards[];
    try {
      stripes = await readShards(first, erasure, sources, memories, this.#latency);
    } catch (error) {
      if (placed.length === 1 || !isStorageError(error, 'read-quorum')) throw error;
      // Drives can be corrupted in different blocks, so each block may still have enough shards.
      for (const one of placed) {
        one.memory.release();
        one.memory = one.memory.memory.block(one.block.shardSize);
      }
      return (await Promise.all(placed.map((one) => this.#readInPart([one])))).flat();
    }
    return placed.map(({ block, memory }, at) => {
      const shards = stripes[at] ?? [];
      completeData(
        shards,
        erasure,
        (shard) => memory.rebuilt(shard, shards),
        (shard) => isNeeded(block, shard),
      );
      return cutBlock(shards, erasure.dataShards, block);
    });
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

function unlessAborted(bytes: Uint8Array, signal: AbortSignal | undefined): Uint8Array {
  if (signal?.aborted === true) throw new StorageError('aborted', 'The client disconnected');
  return bytes;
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
