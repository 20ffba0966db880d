/**
 * The shards of one block: reads any k intact ones, where k is the number of data shards, and reconstructs missing ones
 * from them.
 */
import { erasureCodec } from '../../../shared/erasure/index.js';
import type { ErasureLayout } from '../../../shared/format/index.js';
import type { Latency } from './latency.js';
import type { BlockMemory } from './block-memory.js';
import { raceShards } from './shard-race.js';
import type { PartBlock } from './shard-reader.js';
import type { ShardSource } from './shard-source.js';

/** The shards of one block by 0-based index, data shards first; undefined for a shard that is missing. */
export type Shards = (Uint8Array | undefined)[];

const LARGE_BLOCK_BYTES = 512 * 1024;

type Shape = Pick<ErasureLayout, 'dataShards' | 'parityShards'>;

/**
 * Reads k intact shards of each of several consecutive blocks of a part: one block for each of `memories`, starting at
 * `block`. The shards come from the first k sources that deliver all of these blocks. Throws read-quorum.
 */
export async function readShards(
  block: PartBlock,
  { dataShards, parityShards }: Shape,
  sources: readonly ShardSource[],
  memories: readonly BlockMemory[],
  latency: Latency,
): Promise<Shards[]> {
  const able = sources.filter((source) => source.mayHave(block.partNumber));
  const isLarge = dataShards * block.shardSize >= LARGE_BLOCK_BYTES;
  const good = await raceShards(dataShards, able, (source) => source.read(block, memories), latency, isLarge);
  return memories.map((_, index) => {
    const shards: Shards = new Array<Uint8Array | undefined>(dataShards + parityShards).fill(undefined);
    for (const { shard, pieces } of good) shards[shard] = pieces[index];
    return shards;
  });
}

/**
 * Reconstructs the missing data shards from any k present ones.
 * @param memoryFor the target buffer of a shard; it may be that of a present shard, which is then overwritten
 * @param isWanted false if the shard is not needed
 */
export function completeData(
  shards: Shards,
  { dataShards, parityShards }: Shape,
  memoryFor: (shard: number) => Uint8Array,
  isWanted: (shard: number) => boolean = () => true,
): void {
  const missing: number[] = [];
  for (let i = 0; i < dataShards; i++) if (shards[i] === undefined && isWanted(i)) missing.push(i);
  if (missing.length === 0) return;
  const made = missing.map(memoryFor);
  erasureCodec(dataShards, parityShards).reconstruct(shards, missing, made);
  missing.forEach((shard, at) => (shards[shard] = made[at]));
}
