/**
 * Reads a version stripe by stripe, with every intact shard, however few there are. This is the basis for comparing
 * data with parity, for finding out which drive holds which shard, and for saving the readable ranges of a lost object.
 *
 * A stripe is one block of the object with its parity. Each shard has one piece of it.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';
import { planBlocks, type BlockRead } from './block-plan.js';
import type { DriveShard, StoredVersion } from './drive-shard.js';
import { completeData, type Shards } from './good-shards.js';
import { ShardReader } from './shard-reader.js';

export interface HeldStripe {
  readonly block: BlockRead;
  /** Offset of the block from the first one that is read. */
  readonly start: number;
  /**
   * The pieces that match their bitrot hash, by `DriveShard.source`, which identifies the drive that they came from.
   */
  readonly pieces: ReadonlyMap<number, Uint8Array>;
  /** The same by shard index; undefined where no drive has an intact piece. */
  readonly shards: Readonly<Shards>;
}

/** The stripes of these blocks, in order; all by default. */
export async function* heldStripes(
  { version, volume, path, shards }: StoredVersion,
  blocks: Iterable<BlockRead> = planBlocks(version, { start: 0, length: version.size }),
): AsyncGenerator<HeldStripe, void> {
  const readers = shards.map((shard) => ({ source: shard.source, reader: new ShardReader(shard, volume, path) }));
  try {
    let start = 0;
    for (const block of blocks) {
      const pieces = new Map<number, Uint8Array>();
      await Promise.all(
        readers.map(async ({ source, reader }) => {
          const piece = await readPiece(reader, block);
          if (piece !== undefined) pieces.set(source, piece);
        }),
      );
      yield { block, start, pieces, shards: stripeOf(pieces, shards, version) };
      start += block.size;
    }
  } finally {
    for (const { reader } of readers) reader.close();
  }
}

/** Arranges pieces by the index of their shard. */
export function stripeOf(
  pieces: HeldStripe['pieces'],
  shards: readonly DriveShard[],
  { erasure }: ObjectVersion,
): Shards {
  const stripe: Shards = new Array<Uint8Array | undefined>(erasure.dataShards + erasure.parityShards).fill(undefined);
  for (const { source, index } of shards) stripe[index] ??= pieces.get(source);
  return stripe;
}

async function readPiece(reader: ShardReader, block: BlockRead): Promise<Uint8Array | undefined> {
  const piece = new Uint8Array(new SharedArrayBuffer(block.shardSize));
  try {
    await reader.read(block, [piece]);
    return piece;
  } catch (error) {
    if (error instanceof StorageError) return undefined;
    throw error;
  }
}

/** True where every stripe has enough intact shards, whichever drives they are on. */
export async function isDecodable(stored: StoredVersion): Promise<boolean> {
  for await (const { shards } of heldStripes(stored))
    if (countOf(shards) < stored.version.erasure.dataShards) return false;
  return true;
}

/** A range of an object; without bytes it is a hole. */
export interface SalvagedRange {
  readonly start: number;
  readonly length: number;
  readonly bytes: Uint8Array | undefined;
}

/** The whole object in order, as readable ranges and holes. */
export async function* salvagedRanges(stored: StoredVersion): AsyncGenerator<SalvagedRange, void> {
  for await (const stripe of heldStripes(stored)) yield* rangesOfStripe(stripe, stored.version);
}

/** One range per data shard. A stripe with too few shards still yields the data shards that are left. */
export function* rangesOfStripe(
  { block, start, shards }: HeldStripe,
  { erasure }: ObjectVersion,
): Generator<SalvagedRange, void> {
  const data = [...shards];
  if (countOf(shards) >= erasure.dataShards) completeData(data, erasure, () => new Uint8Array(block.shardSize));
  for (let i = 0; i < erasure.dataShards && i * block.shardSize < block.size; i++) {
    const length = Math.min(block.shardSize, block.size - i * block.shardSize);
    yield { start: start + i * block.shardSize, length, bytes: data[i]?.subarray(0, length) };
  }
}

function countOf(shards: Readonly<Shards>): number {
  return shards.filter((shard) => shard !== undefined).length;
}
