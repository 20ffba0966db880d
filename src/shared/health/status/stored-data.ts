/**
 * What a cluster's state says about the stored object versions, for the commands, the terminal dashboard and the
 * console.
 */
import type { ParityUsage } from '../../client/admin/data-types.js';
import { sumParities } from '../stored-parity.js';
import { lowestParity } from '../tolerance.js';
import type { ClusterState } from './cluster-views.js';

export interface StoredData {
  /** The versions by parity, in the sets that the scanner has counted. */
  readonly parities: readonly ParityUsage[];
  readonly sets: number;
  readonly countedSets: number;
  /** The scanner counts each set separately. This is the start time of the oldest of those counts. */
  readonly countedMs: number | undefined;
  readonly lowestParity: number;
  /** At least this many versions are lost. */
  readonly lost: number;
}

export function storedData({ sets, parity, losses, unreadable = [] }: ClusterState): StoredData {
  const inUse = sets.filter(({ isRetired }) => isRetired !== true);
  const counts = inUse.flatMap(({ stored }) => stored?.counted ?? []);
  return {
    parities: sumParities(counts.flatMap(({ parities }) => parities)),
    sets: inUse.length,
    countedSets: counts.length,
    countedMs: counts.length === 0 ? undefined : Math.min(...counts.map(({ atMs }) => atMs)),
    lowestParity: Math.min(parity, ...inUse.map(lowestParity)),
    lost: Math.max(losses?.count ?? 0, unreadable.length),
  };
}
