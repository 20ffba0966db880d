/** Memory for reading: a slab divided into a buffer per block in flight, each with its data shards contiguous. */
import { getOrInsert } from '../../../shared/base/index.js';
import { HungCallError } from '../../drive/index.js';
import { trySpareSlab, type Slab } from '../../../shared/erasure/index.js';
import { acquireSlab, pooledSlab } from '../slabs.js';

export class ReadMemory {
  readonly #free: Uint8Array[] = [];
  /** Pieces that did not fit into the buffer of their block. */
  readonly #extras = new Map<BlockMemory, Slab[]>();
  #pending = 0;
  #isReleased = false;

  constructor(
    private readonly slab: Slab,
    readonly dataShards: readonly number[],
    readonly bufferCount: number,
  ) {
    const bufferSize = slab.bytes.length / bufferCount;
    for (let end = slab.bytes.length; end > 0; end -= bufferSize)
      this.#free.push(slab.bytes.subarray(end - bufferSize, end));
  }

  /**
   * Memory for `bufferCount` blocks with pieces of up to `shardSize` bytes.
   * @param dataShards all data shard indexes (from 0) in read order; parity is read into the buffers of the last ones
   */
  static async open(dataShards: readonly number[], shardSize: number, bufferCount: number): Promise<ReadMemory> {
    return new ReadMemory(await acquireSlab(dataShards.length * shardSize * bufferCount), dataShards, bufferCount);
  }

  get isReleased(): boolean {
    return this.#isReleased;
  }

  /** True if no block is in flight. */
  get isUnused(): boolean {
    return this.#free.length === this.bufferCount;
  }

  /** As much memory again, if there is a slab to spare. */
  trySpare(): ReadMemory | undefined {
    const slab = trySpareSlab(this.slab.bytes.length);
    return slab && new ReadMemory(slab, this.dataShards, this.bufferCount);
  }

  /** A buffer for one block. At most `bufferCount` blocks are in flight, but a late call may still occupy a buffer. */
  block(shardSize: number): BlockMemory {
    return new BlockMemory(this, this.#free.pop(), shardSize);
  }

  /** Memory for one more piece, which is freed together with the block's buffer. */
  extra(block: BlockMemory): Uint8Array {
    const slab = pooledSlab(block.shardSize);
    getOrInsert(this.#extras, block, () => []).push(slab);
    return slab.bytes;
  }

  /** Frees the memory of a block once nothing writes into it. */
  giveBack(block: BlockMemory): void {
    if (block.buffer !== undefined) this.#free.push(block.buffer);
    this.#releaseExtras(block);
  }

  /** Keeps the memory until `readEnded`. */
  readStarted(): void {
    this.#pending++;
  }

  readEnded(): void {
    this.#pending--;
    this.#releaseUnused();
  }

  release(): void {
    this.#isReleased = true;
    this.#releaseUnused();
  }

  #releaseUnused(): void {
    if (!this.#isReleased || this.#pending > 0) return;
    this.slab.release();
    for (const block of this.#extras.keys()) this.#releaseExtras(block);
  }

  #releaseExtras(block: BlockMemory): void {
    for (const slab of this.#extras.get(block) ?? []) slab.release();
    this.#extras.delete(block);
  }
}

/** The pieces of one block. */
export class BlockMemory {
  /** Data shards whose buffer is unclaimed. */
  readonly #unused: number[];
  #pending = 0;
  #isReleased = false;
  #isGivenBack = false;

  constructor(
    readonly memory: ReadMemory,
    readonly buffer: Uint8Array | undefined,
    readonly shardSize: number,
  ) {
    this.#unused = buffer === undefined ? [] : [...memory.dataShards];
  }

  /**
   * The buffer to read a shard's piece into: a data shard's own, or for a parity shard that of a data shard it
   * replaces. Takes an extra one if it is taken or released. The drive has it until `readEnded`.
   */
  lend(shard: number): Uint8Array {
    this.#pending++;
    this.memory.readStarted();
    if (this.#isReleased || this.memory.isReleased) this.#unused.length = 0;
    const at = shard < this.memory.dataShards.length ? this.#unused.indexOf(shard) : this.#unused.length - 1;
    const [taken] = at < 0 ? [] : this.#unused.splice(at, 1);
    return this.#ownPlace(taken) ?? this.memory.extra(this);
  }

  /** The buffer to reconstruct a data shard in: its own, which may hold one of the input pieces. */
  rebuilt(shard: number, pieces: readonly (Uint8Array | undefined)[]): Uint8Array {
    const own = this.#ownPlace(shard);
    const at = this.#unused.indexOf(shard);
    if (at >= 0) this.#unused.splice(at, 1);
    const isFree =
      at >= 0 ||
      pieces.some(
        (piece) => piece !== undefined && piece.buffer === own?.buffer && piece.byteOffset === own.byteOffset,
      );
    // Once released, the memory may belong to another request.
    return own !== undefined && isFree && !this.memory.isReleased ? own : new Uint8Array(this.shardSize);
  }

  #ownPlace(shard: number | undefined): Uint8Array | undefined {
    return shard === undefined
      ? undefined
      : this.buffer?.subarray(shard * this.shardSize, (shard + 1) * this.shardSize);
  }

  readEnded(failure: unknown): void {
    // A hung call may still write into the memory.
    if (failure instanceof HungCallError) return void failure.ended.then(() => this.readEnded(undefined));
    this.#pending--;
    this.memory.readEnded();
    this.#giveBack();
  }

  release(): void {
    this.#isReleased = true;
    this.#giveBack();
  }

  #giveBack(): void {
    if (!this.#isReleased || this.#pending > 0 || this.#isGivenBack) return;
    this.#isGivenBack = true;
    this.memory.giveBack(this);
  }
}
