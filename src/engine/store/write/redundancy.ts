/** Heals a new version before it is acknowledged, if drives that are online lack it. */
import { withLimit } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';
import type { ObjectRef, StoreContext } from '../context.js';

/** How long the response waits for missing shards to be rebuilt; the heal of a large object continues afterwards. */
const HEAL_WAIT_MS = 2000;
/** Replaces `HEAL_WAIT_MS` for a version that would be unreadable after the loss of one more drive. */
const NO_SPARE_WAIT_MS = 10_000;

export interface WrittenVersion {
  readonly set: ErasureSet;
  readonly ref: ObjectRef;
  readonly erasure: ObjectVersion['erasure'];
  /** The positions in the set of the drives without a complete shard. */
  readonly lacking: readonly number[];
}

export function hasSpareShard({ erasure, lacking }: WrittenVersion): boolean {
  return lacking.length < erasure.parityShards;
}

/** True if the drive is online and keeps up with the others. */
export function isHealable({ driveQueues }: StoreContext, set: ErasureSet, slot: number): boolean {
  const drive = set.drives[slot];
  return drive?.state === 'online' && !driveQueues.isOverdue(drive);
}

/** The caller must not hold the object's lock. If the heal fails, it is repeated in the background. */
export function restoreRedundancy({ notices }: StoreContext, written: WrittenVersion): Promise<void> {
  const { set, ref } = written;
  const waitMs = hasSpareShard(written) ? HEAL_WAIT_MS : NO_SPARE_WAIT_MS;
  return withLimit(notices.healNow(set, ref.bucket, ref.path), waitMs);
}
