/**
 * The memory that one erasure block is read into: a slab (a buffer of the memory pool that all transfers share) with
 * the data shards in order. A piece is one shard's bytes of the block, and a data shard's place is its range of the
 * slab.
 */
import { transferMemory, type Lease } from '../../../shared/erasure/index.js';
import { HungCallError } from '../../drive/index.js';

export interface BlockShape {
  /** The name of the part of that memory pool that the read draws from. */
  readonly share: string;
  /** All data shard indexes (from 0) in read order; parity is read into the places of the last ones. */
  readonly dataShards: readonly number[];
  readonly shardSize: number;
}

export class BlockMemory {
  readonly #buffer: Uint8Array;
  /** The block's slab, and one for each piece that did not fit into it. */
  readonly #leases: Lease[];
  /** Data shards whose place is unclaimed. */
  readonly #unused: number[];
  #pending = 0;
  #isReleased = false;

  constructor(
    lease: Lease,
    private readonly shape: BlockShape,
  ) {
    this.#buffer = lease.bytes;
    this.#leases = [lease];
    this.#unused = [...shape.dataShards];
  }

  /**
   * The buffer to read a shard's piece into. A data shard gets its own place; a parity shard gets the place of a data
   * shard that it replaces. If that place is in use or released, an extra buffer is taken. The drive may write into the
   * buffer until `readEnded` is called.
   */
  lend(shard: number): Uint8Array {
    const { share, dataShards, shardSize } = this.shape;
    this.#pending++;
    const at = shard < dataShards.length ? this.#unused.indexOf(shard) : this.#unused.length - 1;
    const [taken] = at < 0 ? [] : this.#unused.splice(at, 1);
    if (taken !== undefined) return this.#placeOf(taken);
    const extra = transferMemory.take(share, shardSize);
    if (this.#isReleased) extra.abandon();
    this.#leases.push(extra);
    return extra.bytes;
  }

  /**
   * The buffer to reconstruct a data shard in. That is the shard's own place if the place is unclaimed or holds one of
   * the input `pieces`. Otherwise a drive may still be writing there, so a new buffer is returned.
   */
  rebuilt(shard: number, pieces: readonly (Uint8Array | undefined)[]): Uint8Array {
    const own = this.#placeOf(shard);
    const at = this.#unused.indexOf(shard);
    if (at >= 0) this.#unused.splice(at, 1);
    const isFree =
      at >= 0 || pieces.some((piece) => piece?.buffer === own.buffer && piece.byteOffset === own.byteOffset);
    return isFree ? own : new Uint8Array(own.length);
  }

  readEnded(failure: unknown): void {
    // A hung call may still write into the memory.
    if (failure instanceof HungCallError) return void failure.ended.then(() => this.readEnded(undefined));
    if (--this.#pending === 0 && this.#isReleased) this.release();
  }

  /**
   * Asks to keep the memory for as long as a socket write takes. If that is refused, the caller must copy the bytes.
   */
  tryPin(): boolean {
    return this.#leases.every((lease) => lease.tryPin());
  }

  /** Releases this memory, and returns another for a second attempt. */
  renew(): BlockMemory {
    this.release();
    return new BlockMemory(transferMemory.take(this.shape.share, this.#buffer.length), this.shape);
  }

  /** Frees the memory as soon as no drive writes into it. */
  release(): void {
    this.#isReleased = true;
    this.#unused.length = 0;
    for (const lease of this.#leases) {
      if (this.#pending === 0) lease.release();
      else lease.abandon();
    }
  }

  #placeOf(shard: number): Uint8Array {
    const { shardSize } = this.shape;
    return this.#buffer.subarray(shard * shardSize, (shard + 1) * shardSize);
  }
}
