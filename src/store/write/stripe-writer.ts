/**
 * Streams a body into part files: splits it into blocks, then encodes, hashes and writes them to all drives. While
 * the drives write one run of blocks, the next is filled from the socket, as far as there are slabs to spare.
 */
import { BLOCK_SIZE_BYTES } from '../../base/index.js';
import { erasureCodec, trySpareSlab, type Codec, type Slab } from '../../erasure/index.js';
import type { ErasureLayout } from '../../format/index.js';
import { HIGHWAY_HASH_SIZE, createDigest, highwayHash256Into, type DigestValues } from '../../hash/index.js';
import { acquireSlab } from '../slabs.js';
import type { Body } from '../types.js';
import type { BodyReader } from './body-reader.js';
import type { ShardWriters } from './shard-writers.js';

/** Bodies up to this size are digested on the calling thread: another thread costs more than it saves. */
export const UNTHREADED_DIGEST_BYTES_MAX = 256 * 1024;

/** Each call to a drive has a fixed cost, so one call takes up to this many blocks. */
const RUN_BLOCKS_MAX = 5;
/** A run ends with the first block after this time, so that slow clients and slow drives hold few slabs. */
const RUN_MS_MAX = 500;

export interface StripedBody {
  readonly size: number;
  readonly digests: DigestValues;
}

/** One block's data, parity and hashes in one slab. */
class Stripe {
  readonly block: Uint8Array;
  readonly #parity: Uint8Array;
  readonly #hashes: Uint8Array;

  constructor(
    readonly slab: Slab,
    readonly blockSize: number,
    readonly layout: Pick<ErasureLayout, 'dataShards' | 'parityShards'>,
  ) {
    const { dataShards, parityShards } = layout;
    const shardSize = Math.ceil(blockSize / dataShards);
    const dataEnd = shardSize * dataShards;
    const parityEnd = dataEnd + shardSize * parityShards;
    this.block = slab.bytes.subarray(0, dataEnd);
    this.#parity = slab.bytes.subarray(dataEnd, parityEnd);
    this.#hashes = slab.bytes.subarray(parityEnd, parityEnd + HIGHWAY_HASH_SIZE * (dataShards + parityShards));
  }

  static slabSize(blockSize: number, layout: Pick<ErasureLayout, 'dataShards' | 'parityShards'>): number {
    const shardCount = layout.dataShards + layout.parityShards;
    return shardCount * (Math.ceil(blockSize / layout.dataShards) + HIGHWAY_HASH_SIZE);
  }

  /** Encodes and hashes the first `size` bytes of the block. Returns hash and shard by shard index (from 0). */
  encode(codec: Codec, size: number): (readonly [Uint8Array, Uint8Array])[] {
    const { dataShards, parityShards } = this.layout;
    const shardSize = Math.ceil(size / dataShards);
    this.block.fill(0, size, shardSize * dataShards);
    const data = cut(this.block, dataShards, shardSize);
    const parity = cut(this.#parity, parityShards, shardSize);
    codec.encode(data, parity);
    return [...data, ...parity].map((shard, i) => {
      const hash = this.#hashes.subarray(i * HIGHWAY_HASH_SIZE, (i + 1) * HIGHWAY_HASH_SIZE);
      highwayHash256Into(hash, shard);
      return [hash, shard] as const;
    });
  }
}

function cut(bytes: Uint8Array, count: number, size: number): Uint8Array[] {
  return Array.from({ length: count }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
}

/**
 * Writes the whole body. The caller then completes the part files with `ShardWriters.close`. Throws what
 * BodyReader and ShardWriters throw; the caller then aborts the writers.
 */
export async function writeStripes(
  reader: BodyReader,
  body: Body,
  layout: ErasureLayout,
  writers: ShardWriters,
): Promise<StripedBody> {
  const codec = erasureCodec(layout.dataShards, layout.parityShards);
  const digest = createDigest(body.digests, {
    threaded: body.size === undefined || body.size > UNTHREADED_DIGEST_BYTES_MAX,
    // Other bodies can join its MD5 in the SIMD lanes for as long as the drives need the blocks anyway.
    waitMs: (body.size ?? 0) > RUN_BLOCKS_MAX * BLOCK_SIZE_BYTES ? RUN_MS_MAX : 0,
  });
  const blockSize = Math.min(Math.max(body.size ?? BLOCK_SIZE_BYTES, 1), BLOCK_SIZE_BYTES);
  const own = new Stripe(await acquireSlab(Stripe.slabSize(blockSize, layout)), blockSize, layout);
  const runs = new Runs(own, layout, writers, (blockCount) => digest.hurry?.(blockCount));
  try {
    for (;;) {
      const stripe = await runs.nextStripe();
      const size = await runs.whileFilling(reader.fill(stripe.block.subarray(0, blockSize)));
      if (size === 0) break;
      runs.add(digest.update(stripe.block.subarray(0, size)), stripe.encode(codec, size));
      if (size < blockSize || reader.size === body.size) break;
    }
    await runs.finish();
    return { size: reader.size, digests: await digest.finish() };
  } finally {
    digest.close();
    runs.close();
  }
}

/** Blocks that go to each drive in one call. */
class Run {
  readonly startedMs = performance.now();
  readonly stripes: Stripe[] = [];
  readonly frames: ReturnType<Stripe['encode']>[] = [];
  /** The digest updates and the write, which read the stripes. */
  readonly uses: Promise<void>[] = [];

  use(call: Promise<void>): void {
    // Awaited before the next run but one; until then a rejection must not count as unhandled.
    call.catch(() => undefined);
    this.uses.push(call);
  }
}

/** The run that is being filled and the one that is being written. Without spare slabs, they take turns with one stripe. */
class Runs {
  #filling = new Run();
  #sentBlocks = 0;
  #writing: Promise<unknown> = Promise.resolve();
  /** Resolves when the writer's own stripe is free; undefined if it is. */
  #ownInUse: Promise<void> | undefined;

  constructor(
    private readonly own: Stripe,
    private readonly layout: ErasureLayout,
    private readonly writers: ShardWriters,
    private readonly onWritten: (blockCount: number) => void,
  ) {}

  /** Memory for the next block. Throws if an earlier run has failed. */
  async nextStripe(): Promise<Stripe> {
    const { own, layout } = this;
    const { frames, startedMs } = this.#filling;
    if (frames.length === RUN_BLOCKS_MAX || performance.now() - startedMs > RUN_MS_MAX) await this.#send();
    const isOwnFree = this.#ownInUse === undefined && !this.#filling.stripes.includes(own);
    // Waiting for a further slab while holding one could deadlock the writers.
    const spare = isOwnFree ? undefined : trySpareSlab(own.slab.bytes.length);
    if (!isOwnFree && spare === undefined) {
      await this.#send();
      await this.#ownInUse;
    }
    const stripe = spare === undefined ? own : new Stripe(spare, own.blockSize, layout);
    this.#filling.stripes.push(stripe);
    return stripe;
  }

  /** If the client pauses within a block, the blocks before it are written, which frees their slabs. */
  async whileFilling(filled: Promise<number>): Promise<number> {
    if (this.#filling.frames.length === 0) return filled;
    let previous: Promise<unknown> = Promise.resolve();
    const timer = setTimeout(() => {
      const incomplete = this.#filling.stripes.splice(-1);
      previous = this.#send();
      this.#filling.stripes.push(...incomplete);
    }, RUN_MS_MAX);
    // A failure is thrown only afterwards, because it frees the slab that is being filled.
    const size = await filled.finally(() => clearTimeout(timer));
    await previous;
    return size;
  }

  add(digested: Promise<void> | void, frames: ReturnType<Stripe['encode']>): void {
    this.#filling.frames.push(frames);
    this.#filling.use(Promise.resolve(digested));
  }

  async finish(): Promise<void> {
    await this.#send(true);
    await this.#writing;
  }

  /** Frees each slab as soon as nothing reads it. */
  close(): void {
    this.#retire(this.#filling);
    void Promise.resolve(this.#ownInUse).then(() => this.own.slab.release());
  }

  /** Starts writing the blocks so far, and waits for the run before them. */
  #send(isLast = false): Promise<unknown> {
    const [run, previous] = [this.#filling, this.#writing];
    if (run.frames.length === 0) return previous;
    const { distribution } = this.layout;
    const blockCount = (this.#sentBlocks += run.frames.length);
    const written = this.writers.append(
      (slot) => run.frames.flatMap((frames) => frames[(distribution[slot] ?? 1) - 1] ?? []),
      isLast,
    );
    run.use(written.then(() => this.onWritten(blockCount)));
    this.#filling = new Run();
    this.#writing = Promise.all(run.uses);
    this.#writing.catch(() => undefined);
    this.#retire(run);
    return previous;
  }

  #retire({ stripes, uses }: Run): void {
    const freed = Promise.allSettled(uses).then(() => {
      for (const stripe of stripes)
        if (stripe === this.own) this.#ownInUse = undefined;
        else stripe.slab.release();
    });
    if (stripes.includes(this.own)) this.#ownInUse = freed;
  }
}
