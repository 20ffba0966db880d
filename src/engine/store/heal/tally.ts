/** The counters of a drive's rebuild, from the results of object heals. */
import type { HealingCounter } from '../../../shared/format/index.js';
import type { HealFailure, HealItem } from '../repair/types.js';

type Count = Partial<Record<HealingCounter, number>>;

export interface Tally {
  /** One entry for each version. */
  readonly counts: readonly Count[];
  /** The entries of `counts` for versions that were written to the drive, or that are in `failures`. */
  readonly changes: readonly Count[];
  readonly failures: readonly HealFailure[];
  /** Versions that no heal can restore. They count as failed, but are not retried. */
  readonly lost?: readonly HealFailure[];
}

export const NOTHING: Tally = { counts: [], changes: [], failures: [] };

/** Counts what the heal of one key did for the drive at position `slot` in its erasure set. */
export function tally(result: readonly HealItem[] | HealFailure, slot: number): Tally {
  if ('reason' in result) return { counts: [{ ItemsFailed: 1 }], changes: [{ ItemsFailed: 1 }], failures: [result] };
  const [unchanged, changes]: [Count[], Count[]] = [[], []];
  const failures: HealFailure[] = [];
  const lost: HealFailure[] = [];
  for (const { isLost, isRemains, isUndecided, drives, outcome, size, bucket, object, versionId, reason } of result) {
    const drive = drives[slot];
    if (isLost === true) {
      unchanged.push({ ItemsFailed: 1, BytesFailed: size });
      lost.push({ bucket, object, versionId, reason: `it is lost: ${reason}` });
    } else if (outcome === 'skipped' || isRemains === true || (outcome === 'dangling' && isUndecided !== true))
      unchanged.push({ ItemsSkipped: 1, BytesSkipped: size });
    else if (drive?.after === 'ok' && (outcome !== 'failed' || drive.before !== 'ok'))
      (drive.before === 'ok' ? unchanged : changes).push({ ItemsHealed: 1, BytesDone: size });
    else {
      changes.push({ ItemsFailed: 1, BytesFailed: size });
      failures.push({ bucket, object, versionId, reason: drive?.reason ?? reason });
    }
  }
  return { counts: [...unchanged, ...changes], changes, failures, lost };
}

/** The tally without the versions that needed no change, for a key that an earlier pass may already have counted. */
export function withoutUnchanged(result: Tally): Tally {
  return { ...result, counts: result.changes, lost: [] };
}
