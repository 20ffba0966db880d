/** Starts a heal unless an overlapping one runs on any node. */
import { whileHeld } from '../../shared/base/index.js';
import type { Locker } from '../../engine/cluster/index.js';
import type { HealTarget } from '../../engine/store/index.js';
import {
  overlapRefusal,
  type HealSequences,
  type RunningSequence,
  type SequenceOptions,
  type SequenceStart,
} from './heal-sequences.js';
import type { Nodes } from './node-report.js';

/** Held while querying the other nodes and starting the heal, so that one of two concurrent starts sees the other. */
const START_LOCK = '.minio.sys/mts/heal-start';
const LOCK_WAIT_MS = 10_000;

export interface HealStarter {
  readonly sequences: HealSequences;
  readonly nodes: Pick<Nodes, 'queryHeal'>;
  readonly locker: Locker;
}

/**
 * If any node is already healing the same path, returns that heal, unless `isForced` stops it first.
 * @throws AdminError XMinioHealOverlappingPaths; StorageError if the cluster has no lock quorum
 */
export async function startHeal(
  { sequences, nodes, locker }: HealStarter,
  target: HealTarget,
  options: SequenceOptions,
  settings: unknown,
  isForced: boolean,
): Promise<SequenceStart> {
  return whileHeld(locker.acquire([START_LOCK], 'write', { timeoutMs: LOCK_WAIT_MS }), async () => {
    const other = (await nodes.queryHeal({ kind: 'overlap', target, token: '' })) as RunningSequence | undefined;
    if (other !== undefined) {
      if (!other.isSamePath) throw overlapRefusal(other, target);
      if (!isForced) return other;
      await nodes.queryHeal({ kind: 'stop', target, token: '' });
    }
    return sequences.start(target, options, settings, isForced);
  });
}
