/**
 * Rebuilds the shards of a version that its drives keep in xl.meta.
 *
 * A shard is stored as a stream with one piece for each block of the object, and a bitrot hash before each piece.
 */
import { allocateBytes } from '../../../shared/base/index.js';
import { blocksOf, erasureCodec, FRAME_HASH_SIZE, framedFileSize, type Block } from '../../../shared/erasure/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';
import { highwayHash256Into } from '../../../shared/hash/index.js';
import type { Shards } from '../read/good-shards.js';
import { intactPiece } from '../read/inline-frame.js';
import type { CheckedShard } from './shard-check.js';

/** The streams of the `wanted` shards, by index from 0. Undefined if some block has too few intact pieces. */
export function rebuildInline(
  { size, erasure }: ObjectVersion,
  sources: readonly CheckedShard[],
  wanted: readonly number[],
): Map<number, Uint8Array> | undefined {
  const { dataShards, parityShards } = erasure;
  const streams = new Map(wanted.map((index) => [index, allocateBytes(framedFileSize(size, erasure))]));
  for (const block of blocksOf(size, 0, size, erasure)) {
    const pieces: Shards = new Array<Uint8Array | undefined>(dataShards + parityShards).fill(undefined);
    for (const source of sources) pieces[source.index] ??= verifiedPiece(source, block);
    if (pieces.filter((piece) => piece !== undefined).length < dataShards) return undefined;
    const targets = [...streams.values()].map((stream) => pieceOf(stream, block));
    erasureCodec(dataShards, parityShards).reconstruct(pieces, [...streams.keys()], targets);
    for (const stream of streams.values())
      highwayHash256Into(stream.subarray(block.frameOffset), pieceOf(stream, block));
  }
  return streams;
}

/** Takes a piece without hashing it again: `checkShard` has verified every hash of an inline shard that is `ok`. */
function verifiedPiece({ state, inline }: CheckedShard, block: Block): Uint8Array | undefined {
  return state === 'ok' && inline !== undefined ? pieceOf(inline, block) : intactPiece(inline, block);
}

function pieceOf(stream: Uint8Array, { frameOffset, shardSize }: Block): Uint8Array {
  const start = frameOffset + FRAME_HASH_SIZE;
  return stream.subarray(start, start + shardSize);
}
