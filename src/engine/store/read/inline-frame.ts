/**
 * Verifies one frame of a shard that is stored inline in xl.meta. A frame is a bitrot hash followed by its piece of
 * data.
 */
import { FRAME_HASH_SIZE } from '../../../shared/erasure/index.js';
import { highwayHash256 } from '../../../shared/hash/index.js';
import { sameBytes } from '../same-version.js';
import type { BlockRead } from './block-plan.js';

/** The piece of the frame at an offset of an inline stream; undefined where it does not match its hash. */
export function intactPiece(
  stream: Uint8Array | undefined,
  { frameOffset, shardSize }: Pick<BlockRead, 'frameOffset' | 'shardSize'>,
): Uint8Array | undefined {
  if (stream === undefined) return undefined;
  const hash = stream.subarray(frameOffset, frameOffset + FRAME_HASH_SIZE);
  const shard = stream.subarray(frameOffset + FRAME_HASH_SIZE, frameOffset + FRAME_HASH_SIZE + shardSize);
  return shard.length === shardSize && sameBytes(highwayHash256(shard), hash) ? shard : undefined;
}
