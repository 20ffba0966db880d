/**
 * The summary at the top of every status display: whether the cluster works, how much more can fail, and what is
 * unknown.
 */
import { sum } from '../../base/values.js';
import type { ClusterState, SetView } from './cluster-views.js';
import { setsWithoutLocks } from './health-facts.js';
import { namesPhrase, phrase, type Phrase } from './phrases.js';
import { mayLackShards } from './replacement.js';
import { storedData } from './stored-data.js';

export interface Summary {
  readonly level: 'healthy' | 'warning' | 'degraded' | 'critical' | 'unknown';
  /** What clients experience. */
  readonly service: Phrase;
  /** How many more drives can fail, or how many must return. */
  readonly tolerance: Phrase;
}

/**
 * @param hasProblems if true, a healthy cluster gets the level `warning`, for example because a drive is nearly full
 */
export function summaryOf(state: ClusterState, hasProblems = false): Summary {
  const { health, waitingFor, isOutOfSpace, readFailuresLeft: reads, writeFailuresLeft: writes } = state;
  const sets = state.sets.filter(({ isRetired }) => isRetired !== true);
  const critical = (service: Phrase, tolerance: Phrase): Summary => ({ level: 'critical', service, tolerance });
  if (waitingFor !== undefined)
    return critical(
      phrase('readsFail'),
      phrase(waitingFor.length === 0 ? 'waitingForDrives' : 'waitingForNodes', { names: namesPhrase(waitingFor, 2) }),
    );
  if (sets.length === 0)
    return { level: 'unknown', service: phrase('noLayout'), tolerance: phrase('toleranceUnknown') };
  if (health === 'no-reads') {
    const short = sets.filter(({ readFailuresLeft }) => readFailuresLeft < 0);
    return critical(
      phrase(short.length === sets.length ? 'readsFail' : 'someReadsFail'),
      phrase(short.some(({ healing }) => healing > 0) ? 'belowReadQuorumRebuilding' : 'belowReadQuorum', {
        count: -sum(short.map(({ readFailuresLeft }) => readFailuresLeft)),
      }),
    );
  }
  if (health === 'no-writes') {
    const short = sets.filter(({ writeFailuresLeft }) => writeFailuresLeft < 0);
    const unlocked = setsWithoutLocks(state);
    if (short.length === 0 && unlocked.length > 0) {
      const isAll = unlocked.length === state.sets.filter(({ pool }) => pool === 0).length;
      return critical(phrase(isAll ? 'writesFail' : 'someWritesFail'), phrase('belowLockQuorum', { reads }));
    }
    const service = phrase(short.length === sets.length ? 'writesFail' : 'someWritesFail');
    if (isOutOfSpace) return critical(service, phrase('outOfSpace'));
    const isRefusing = short.some(({ drives }) =>
      drives.some(({ refusesWrites = 'full' }) => refusesWrites !== 'full'),
    );
    const values = { count: sum(short.map(lackingForWrites)), reads };
    return critical(service, phrase(isRefusing ? 'belowWriteQuorumRefusing' : 'belowWriteQuorum', values));
  }
  const isIncomplete = sets.some(mayLackShards);
  return {
    level: health === 'healthy' && hasProblems ? 'warning' : health,
    service: phrase(storedData(state).lost > 0 ? 'servingWithLosses' : isIncomplete ? 'someReadsMayFail' : 'serving'),
    tolerance: sets.every(({ parity }) => parity === 0) ? phrase('noParity') : phrase('tolerance', { reads, writes }),
  };
}

/** How many drives must return for writes to work. Full drives do not count, because they are reported separately. */
function lackingForWrites({ writeFailuresLeft, drives }: SetView): number {
  return Math.max(0, -writeFailuresLeft - drives.filter(({ refusesWrites }) => refusesWrites === 'full').length);
}

/** Recognizes MinIO by its version, which is a release date or starts with `DEVELOPMENT`. */
export const isMinio = ({ nodes }: ClusterState): boolean =>
  nodes.some(({ version }) => /^(?:\d{4}-\d\d-|DEVELOPMENT)/.test(version));

/**
 * True if the server supports `mts drive offline` and `mts node cordon`. MinIO and mts 0.6 do not. They do not report
 * `resources` either, so that field serves as the test.
 */
export const hasMaintenanceCalls = ({ nodes }: ClusterState): boolean =>
  nodes.some(({ resources }) => resources !== undefined);

/**
 * Notes on the limits of the summary and of the reported problems: the parity of the stored versions is unknown or not
 * yet counted, or some versions have reduced redundancy.
 */
export function caveatsOf(state: ClusterState): Phrase[] {
  const { parity, losses, waitingFor } = state;
  if (parity === 0 || waitingFor !== undefined || state.sets.length === 0) return [];
  if (losses === undefined) return [phrase(isMinio(state) ? 'unknownOnMinio' : 'unknownStoredData', { parity })];
  const { parities, sets, countedSets } = storedData(state);
  const reduced = sum(parities.flatMap(({ isReduced, versions }) => (isReduced ? versions : [])));
  return [
    ...(countedSets < sets ? [phrase('uncountedParity')] : []),
    ...(reduced > 0 ? [phrase('reducedRedundancy', { count: reduced })] : []),
  ];
}
