/**
 * Streams a body into part files: splits it into blocks, then encodes, hashes and writes them to all drives. Each block
 * is held in a slab (a buffer of the shared transfer memory). While the drives write one run of consecutive blocks, the
 * next run is filled from the socket, as far as there are slabs to spare.
 */
import { BLOCK_SIZE_BYTES } from '../../../shared/base/index.js';
import { erasureCodec, transferMemory, type Slab } from '../../../shared/erasure/index.js';
import type { ErasureLayout } from '../../../shared/format/index.js';
import { HIGHWAY_HASH_SIZE, createDigest, highwayHash256Into, type DigestValues } from '../../../shared/hash/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Body } from '../types.js';
import type { BodyReader } from './body-reader.js';
import { receiveBlock, type BlockSource, type ReceivedBlock } from './receive-block.js';
import type { ShardWriters } from './shard-writers.js';

/** Bodies up to this size are digested on the calling thread: another thread costs more than it saves. */
export const UNTHREADED_DIGEST_BYTES_MAX = 256 * 1024;

/** Each call to a drive has a fixed cost, so one call takes up to this many blocks. */
const RUN_BLOCKS_MAX = 5;
/** A run that is older than this takes no further block, so that slow clients and slow drives hold few slabs. */
const RUN_MS_MAX = 500;

interface StripeTarget {
  readonly set: Pick<ErasureSet, 'poolIndex' | 'setIndex'>;
  readonly layout: ErasureLayout;
  readonly writers: ShardWriters;
}

export interface StripedBody {
  readonly size: number;
  readonly digests: DigestValues;
}

/** The size of a block's data, parity and hashes. */
function stripeSize(blockSize: number, { dataShards, parityShards }: ErasureLayout): number {
  return (dataShards + parityShards) * (Math.ceil(blockSize / dataShards) + HIGHWAY_HASH_SIZE);
}

/** Hash and shard, by shard index (from 0). */
type Frames = readonly (readonly [Uint8Array, Uint8Array])[];

/** Encodes and hashes a block in its slab. */
function encode({ slab: { bytes }, size }: ReceivedBlock, { dataShards, parityShards }: ErasureLayout): Frames {
  const shardSize = Math.ceil(size / dataShards);
  bytes.fill(0, size, shardSize * dataShards);
  const shards = cut(bytes, dataShards + parityShards, shardSize);
  erasureCodec(dataShards, parityShards).encode(shards.slice(0, dataShards), shards.slice(dataShards));
  const hashes = bytes.subarray(shards.length * shardSize);
  return shards.map((shard, i) => {
    const hash = hashes.subarray(i * HIGHWAY_HASH_SIZE, (i + 1) * HIGHWAY_HASH_SIZE);
    highwayHash256Into(hash, shard);
    return [hash, shard];
  });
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
  { set, layout, writers }: StripeTarget,
): Promise<StripedBody> {
  const digest = createDigest(body.digests, {
    threaded: body.size === undefined || body.size > UNTHREADED_DIGEST_BYTES_MAX,
    prefersLanes: (body.size ?? 0) > RUN_BLOCKS_MAX * BLOCK_SIZE_BYTES,
    ranges: body.ranges,
  });
  const blockSize = Math.min(Math.max(body.size ?? BLOCK_SIZE_BYTES, 1), BLOCK_SIZE_BYTES);
  const share = `write ${set.poolIndex}/${set.setIndex}`;
  const source = { reader, share, blockSize, slabSize: stripeSize(blockSize, layout) };
  const runs = new Runs(layout, writers);
  try {
    for (;;) {
      const block = await runs.receive(source);
      const { slab, size } = block;
      if (size === 0) break;
      runs.add(digest.update(slab.bytes.subarray(0, size)), encode(block, layout));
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
  readonly slabs: Slab[] = [];
  readonly frames: Frames[] = [];
  /** The digest updates and the write, which read the slabs. */
  readonly uses: Promise<void>[] = [];

  use(call: Promise<void>): void {
    // The call is awaited later, while the next run is filled; until then a rejection must not count as unhandled.
    call.catch(() => undefined);
    this.uses.push(call);
  }
}

/** The run that is being filled and the one that is being written. Without spare slabs, a run is one block. */
class Runs {
  #filling = new Run();
  #writing: Promise<unknown> = Promise.resolve();
  #slabCount = 0;

  constructor(
    private readonly layout: ErasureLayout,
    private readonly writers: ShardWriters,
  ) {}

  /** Receives the next block. Throws what the reader throws, or the error of an earlier run that has failed. */
  async receive(source: BlockSource): Promise<ReceivedBlock> {
    const { frames, startedMs } = this.#filling;
    if (frames.length === RUN_BLOCKS_MAX || performance.now() - startedMs > RUN_MS_MAX) await this.#send();
    let slab = transferMemory.trySpare(source.share, source.slabSize, this.#slabCount);
    if (slab === undefined) {
      // Send the blocks held so far before waiting for a slab. Uploads that all hold slabs and wait for more would
      // deadlock.
      await this.#send();
      slab = await transferMemory.acquire(source.share, source.slabSize);
    }
    // If the client pauses within a block, the blocks before it are written, which frees their slabs.
    let previous: Promise<unknown> | undefined;
    const flush = (): void => void (previous = this.#send());
    const timer = this.#filling.frames.length > 0 ? setTimeout(flush, RUN_MS_MAX) : undefined;
    const block = await receiveBlock(slab, source).finally(() => clearTimeout(timer));
    this.#filling.slabs.push(block.slab);
    this.#slabCount++;
    await previous;
    return block;
  }

  add(digested: Promise<void> | void, frames: Frames): void {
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
  }

  /** Starts writing the blocks so far, and waits for the run before them. */
  #send(isLast = false): Promise<unknown> {
    const [run, previous] = [this.#filling, this.#writing];
    if (run.frames.length === 0) return previous;
    const { distribution } = this.layout;
    const written = this.writers.append(
      (slot) => run.frames.flatMap((frames) => frames[(distribution[slot] ?? 1) - 1] ?? []),
      isLast,
    );
    run.use(written);
    this.#filling = new Run();
    this.#writing = Promise.all(run.uses);
    this.#writing.catch(() => undefined);
    this.#retire(run);
    return previous;
  }

  #retire({ slabs, uses }: Run): void {
    void Promise.allSettled(uses).then(() => {
      this.#slabCount -= slabs.length;
      for (const slab of slabs) slab.release();
    });
  }
}
