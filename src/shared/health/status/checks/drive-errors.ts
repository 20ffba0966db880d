/** The check `drive-errors`: a disk that still works, but whose error counts suggest that it is failing. */
import { sum } from '../../../base/values.js';
import type { DriveView } from '../cluster-views.js';
import { isOnline } from '../health-facts.js';
import { phrase, type PhraseId } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';
import { isFailing, needsFailingDrives } from '../replacement.js';
import { hasMaintenanceCalls } from '../summary.js';
import { readSmart } from './drives.js';
import { driveCommand } from './maintenance.js';
import { allDrives, byCause, diskEffects, driveNames, setsWith } from './subjects.js';

const REPEATED_ERRORS = 5;
/** Timeouts are reported only from this number on, because a busy machine or a snapshot also causes some. */
const REPEATED_TIMEOUTS = 10;
/**
 * A drive is reported until its last error is this old. The error counts never fall, so without this limit a disk would
 * be reported forever, even after its faulty cable was replaced.
 */
const REPORTED_MS = 30 * 86_400_000;

function hasRepeatedErrors({ record }: DriveView): boolean {
  if (record === undefined || (record.lastErrorAgeMs ?? 0) >= REPORTED_MS) return false;
  return record.corruptShards + record.ioErrors >= REPEATED_ERRORS || record.timeouts >= REPEATED_TIMEOUTS;
}

export function driveErrorProblems(context: ProblemContext): Problem[] {
  const { alias } = context;
  const dying = allDrives(context.state).filter(hasRepeatedErrors);
  return byCause(dying, context, (drive) => String(isOnline(drive))).map((drives) => {
    const counts = (['corruptShards', 'ioErrors', 'timeouts'] as const).flatMap((kind) => {
      const count = sum(drives.map(({ record }) => record?.[kind] ?? 0));
      return count === 0 ? [] : phrase(kind, { count });
    });
    const errors = counts.reduce((first, second) => phrase('pair', { first, second }));
    const cause = phrase('hadErrors', { names: driveNames(drives, context), errors });
    return problem('warning', cause, readSmart(drives[0]), {
      subjects: drives.map(({ endpoint }) => endpoint),
      effects: [phrase('dyingEffect'), ...diskEffects(drives, context)],
      remedy: phrase(remedyFor(drives, context), {
        alias,
        offline: driveCommand('offline', drives[0], alias),
        online: driveCommand('online', drives[0], alias),
      }),
      // `mts cluster status` omits this problem for an offline drive, which the check `drives` already reports.
      isImplied: !isOnline(drives[0]),
    });
  });
}

/**
 * Chooses the advice for drives with repeated errors. A replacement drive is rebuilt from the set's other drives, so
 * replacing is safe only if those have every object version. Their shards can be corrupt without a recorded error,
 * which is why each advice to replace a disk tells the operator to run a deep heal first.
 */
function remedyFor(drives: readonly DriveView[], { state }: ProblemContext): PhraseId {
  const sets = setsWith(drives, state).map((set) => ({
    ...set,
    drives: set.drives.map((drive) => (hasRepeatedErrors(drive) ? { ...drive, isHindered: true } : drive)),
  }));
  if (sets.some(({ parity }) => parity === 0)) return 'copyDisk';
  const hasOtherFaults = sets.some((set) => set.drives.filter(isFailing).length > 1);
  if (sets.some(needsFailingDrives) || hasOtherFaults) return 'healThenReplace';
  return hasMaintenanceCalls(state) ? 'offlineDying' : 'replaceDisk';
}
