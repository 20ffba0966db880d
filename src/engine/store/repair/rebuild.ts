/**
 * Rebuilds a version's shards onto the drives that lack them, stripe by stripe from any intact shards. The next stripe
 * is read while the previous one is written. Every frame that is read is verified.
 *
 * A stripe is one block of the object with its parity. A frame is one shard's piece of a stripe, preceded by its bitrot
 * hash. A slot is a drive's position in the set, and a slab is a buffer of the memory that all transfers share.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { Drive, ShardWriter } from '../../drive/index.js';
import { blocksOf, erasureCodec, FRAME_HASH_SIZE, transferMemory } from '../../../shared/erasure/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';
import { highwayHash256Into } from '../../../shared/hash/index.js';
import { BlockMemory } from '../read/block-memory.js';
import { distinctShards } from '../read/drive-shard.js';
import { readShards } from '../read/good-shards.js';
import type { Latency } from '../read/latency.js';
import { ShardReader, type PartBlock } from '../read/shard-reader.js';
import { ShardSource } from '../read/shard-source.js';
import type { CheckedShard } from './shard-check.js';

export interface RebuildJob {
  readonly volume: string;
  /** The object's directory. */
  readonly path: string;
  readonly version: ObjectVersion;
  readonly sources: readonly CheckedShard[];
  readonly targets: ReadonlyMap<number, Drive>;
  readonly transaction: string;
  readonly latency: Latency;
  readonly signal?: AbortSignal | undefined;
}

export interface Rebuilt {
  /** The errors of targets whose part files are incomplete. */
  readonly failures: ReadonlyMap<number, unknown>;
  /** Slots of sources with frames that do not match their hash. */
  readonly damaged: ReadonlySet<number>;
}

/** A rebuilt stripe, which holds a slab until `release`. */
interface Stripe {
  /** Hash and piece of the wanted shards, by 0-based index. */
  readonly frames: ReadonlyMap<number, Uint8Array>;
  readonly release: () => void;
}

/**
 * Writes `<dataDir>/part.N` of every part into the transaction's temporary directory on all targets. The files are
 * synced later, when the caller commits the version. Throws read-quorum if too few shards are intact, aborted.
 */
export async function rebuildParts(job: RebuildJob): Promise<Rebuilt> {
  const { version, volume, path, sources, targets } = job;
  const shardOf = (slot: number): number => (version.erasure.distribution[slot] ?? 1) - 1;
  const failures = new Map<number, unknown>();
  const damaged = new Set<number>();
  // A corrupt shard is read only for stripes that the intact ones cannot supply.
  const readers = distinctShards(sources.toSorted((a, b) => b.goodParts.size - a.goodParts.size)).map(
    (shard) =>
      new ShardSource({
        drive: shard.drive,
        shard: shard.index,
        reader: new ShardReader(shard, volume, path),
        onDamage: (damage) => {
          if (damage === 'frame-corrupt' && shard.state === 'ok') damaged.add(shard.source);
        },
      }),
  );
  try {
    for (const part of version.parts) {
      const writers = new PartTargets(job, part.number, failures);
      try {
        await rebuildPart(job, part, readers, writers, shardOf);
        await writers.close();
      } catch (error) {
        await writers.abort();
        throw error;
      }
      if (failures.size === targets.size) break;
    }
    return { failures, damaged };
  } finally {
    for (const reader of readers) reader.close();
  }
}

async function rebuildPart(
  job: RebuildJob,
  part: ObjectVersion['parts'][number],
  readers: readonly ShardSource[],
  writers: PartTargets,
  shardOf: (slot: number) => number,
): Promise<void> {
  const { erasure } = job.version;
  const wanted = [...job.targets.keys()].map(shardOf);
  const blocks = blocksOf(part.size, 0, part.size, erasure);
  const readNext = (): Promise<Stripe> | undefined => {
    const step = blocks.next();
    if (step.done === true) return undefined;
    const stripe = rebuildStripe(job, { ...step.value, partNumber: part.number }, readers, wanted);
    // Awaited below; until then a rejection must not count as unhandled.
    stripe.catch(() => undefined);
    return stripe;
  };
  let next = readNext();
  try {
    while (next !== undefined && !writers.isEmpty) {
      if (job.signal?.aborted === true) throw new StorageError('aborted', 'The heal was stopped');
      const { frames, release } = await next;
      next = readNext();
      // The slab is released even if a write has timed out. The hung drive may then write another transfer's bytes, but
      // that is harmless, because a target whose write failed commits nothing.
      await writers.write((slot) => frames.get(shardOf(slot)) ?? new Uint8Array()).finally(release);
    }
  } finally {
    void next?.then(
      ({ release }) => release(),
      () => undefined,
    );
  }
}

/**
 * Rebuilds one stripe. The rebuilt frames are placed after the block in the same slab, so the drives write them without
 * a copy.
 */
async function rebuildStripe(
  { version: { erasure }, latency }: RebuildJob,
  block: PartBlock,
  readers: readonly ShardSource[],
  wanted: readonly number[],
): Promise<Stripe> {
  const shape = { share: 'heal', dataShards: [...Array(erasure.dataShards).keys()], shardSize: block.shardSize };
  const blockSize = erasure.dataShards * block.shardSize;
  const frameSize = FRAME_HASH_SIZE + block.shardSize;
  const lease = await transferMemory.acquire(shape.share, blockSize + wanted.length * frameSize);
  const buffer = new BlockMemory(lease, shape);
  try {
    const [shards = []] = await readShards(block, erasure, readers, [buffer], latency);
    const frames = new Map<number, Uint8Array>();
    const targets = wanted.map((shard, at) => {
      const start = blockSize + at * frameSize;
      const frame = lease.bytes.subarray(start, start + frameSize);
      frames.set(shard, frame);
      return frame.subarray(FRAME_HASH_SIZE);
    });
    erasureCodec(erasure.dataShards, erasure.parityShards).reconstruct(shards, wanted, targets);
    for (const frame of frames.values())
      highwayHash256Into(frame.subarray(0, FRAME_HASH_SIZE), frame.subarray(FRAME_HASH_SIZE));
    return { frames, release: () => buffer.release() };
  } catch (error) {
    buffer.release();
    throw error;
  }
}

/** Writes the same part on every target drive. A drive that fails is left out from then on. */
class PartTargets {
  readonly #writers = new Map<number, ShardWriter>();

  constructor(
    { targets, transaction, version }: RebuildJob,
    partNumber: number,
    readonly failures: Map<number, unknown>,
  ) {
    for (const [slot, drive] of targets)
      if (!failures.has(slot)) this.#writers.set(slot, drive.createPart(transaction, version.dataDir, partNumber));
  }

  get isEmpty(): boolean {
    return this.#writers.size === 0;
  }

  write(bytesFor: (slot: number) => Uint8Array): Promise<void> {
    return this.#each((writer, slot) => writer.write([bytesFor(slot)]));
  }

  /** Closing also creates the file of an empty part, for which `write` is never called. */
  close(): Promise<void> {
    return this.#each((writer) => writer.close());
  }

  async abort(): Promise<void> {
    await Promise.all([...this.#writers.values()].map((writer) => writer.abort()));
  }

  async #each(call: (writer: ShardWriter, slot: number) => Promise<void>): Promise<void> {
    await Promise.all(
      [...this.#writers].map(async ([slot, writer]) => {
        try {
          await call(writer, slot);
        } catch (error) {
          this.failures.set(slot, error);
          this.#writers.delete(slot);
          await writer.abort();
        }
      }),
    );
  }
}
