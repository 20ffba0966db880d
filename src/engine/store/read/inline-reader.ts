/** Decodes a small object from the shards that its drives store inline in xl.meta. */
import { allocateBytes } from '../../../shared/base/index.js';
import { planBlocks, type BlockRead } from './block-plan.js';
import type { StoredVersion } from './drive-shard.js';
import { completeData, type Shards } from './good-shards.js';
import { intactPiece } from './inline-frame.js';

/**
 * The whole object, verified; undefined where too few intact shards are inline. `onBad` is called for a corrupt shard,
 * and for a drive that has the version in its xl.meta but no inline shard of it.
 */
export function decodeInline(
  { version, shards }: Pick<StoredVersion, 'version' | 'shards'>,
  onBad?: () => void,
): Uint8Array | undefined {
  if (version.size === 0) return EMPTY;
  if (shards.every(({ inline }) => inline === undefined)) return undefined;
  const { dataShards, parityShards } = version.erasure;
  const streams = new Array<Uint8Array | undefined>(dataShards + parityShards).fill(undefined);
  for (const { index, inline, record } of shards) {
    streams[index] ??= inline;
    if (inline === undefined && record !== undefined) onBad?.();
  }
  const body = allocateBytes(version.size);
  let at = 0;
  for (const block of planBlocks(version, { start: 0, length: version.size })) {
    const data = decodeBlock(streams, block, { dataShards, parityShards, onBad });
    if (data === undefined) return undefined;
    for (let i = 0; i < dataShards && i * block.shardSize < block.size; i++) {
      body.set(data[i]?.subarray(0, block.size - i * block.shardSize) ?? EMPTY, at + i * block.shardSize);
    }
    at += block.size;
  }
  return body;
}

const EMPTY = new Uint8Array();

/** The data shards of one block, rebuilt where they are missing; undefined where too few shards are good. */
function decodeBlock(
  streams: readonly (Uint8Array | undefined)[],
  block: BlockRead,
  {
    dataShards,
    parityShards,
    onBad,
  }: { readonly dataShards: number; readonly parityShards: number; readonly onBad: (() => void) | undefined },
): (Uint8Array | undefined)[] | undefined {
  const shards: Shards = new Array<Uint8Array | undefined>(dataShards + parityShards).fill(undefined);
  let good = 0;
  for (let i = 0; i < dataShards + parityShards && good < dataShards; i++) {
    shards[i] = intactPiece(streams[i], block);
    if (shards[i] !== undefined) good++;
    else if (streams[i] !== undefined) onBad?.();
  }
  if (good < dataShards) return undefined;
  completeData(shards, { dataShards, parityShards }, () => new Uint8Array(block.shardSize));
  return shards;
}
