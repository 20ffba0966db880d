/** The job that rewrites the versions whose parity is below that of the STANDARD storage class. */
import { StorageError, isStorageError, unlessStorageError } from '../../../shared/base/index.js';
import { allSets, type ErasureSet } from '../../cluster/index.js';
import { SYSTEM_VOLUME, decodeVersion, encodeObjectPath } from '../../../shared/format/index.js';
import type { JobKind, JobStatus, Task } from '../../jobs/index.js';
import { inUse } from '../context.js';
import { keysOfSet } from '../list/set-keys.js';
import { walkSet, type WalkedKey } from '../list/walk-set.js';
import { reportUnreadable } from '../losses/failed-reads.js';
import { checkObjectName } from '../object-name.js';
import { storedBytes } from '../transfer/move-key.js';
import { SAFETY_COPIES, needsUpgrade, settleSafetyCopy, upgradeVersion } from '../transfer/upgrade-parity.js';
import { ATTEMPTS, prepareBuckets, recordFailures, withAttempts, type Failure, type MoveContext } from './set-drain.js';
import type { ParityScope } from './types.js';

const KIND = 'upgrade-parity';

/** See `PoolMoves.upgradeParity`. */
export async function startParityUpgrade(
  { jobs }: MoveContext,
  { bucket = '', prefix = '' }: ParityScope,
  startedBy: string,
): Promise<JobStatus> {
  // A prefix is valid if it can begin a key.
  if (prefix !== '') checkObjectName(bucket, `${prefix}x`);
  const params = { bucket, prefix };
  const running = (await jobs.list({ kind: KIND })).find(({ state }) => state === 'running');
  if (running !== undefined && JSON.stringify(await jobs.params(running.id)) === JSON.stringify(params)) return running;
  const description = bucket === '' ? 'all buckets' : `${bucket}/${prefix}`;
  return jobs.start({ kind: KIND, params, description, exclusive: 'pools', startedBy });
}

/**
 * The job has one task for each erasure set. A task's state is the parity that it has been upgrading to; if the setting
 * changes, the task starts its set again.
 */
export function upgradeParityJob(context: MoveContext): JobKind<Required<ParityScope>, number> {
  return {
    paramsSchema: (v) => v.openFields({ bucket: v.string(), prefix: v.string() }),
    stateSchema: (v) => v.number(),
    async run(task, { params: { bucket, prefix } }) {
      const { set } = task;
      // First finish the interrupted rewrites, each of which has left a safety copy of its version
      // (transfer/upgrade-parity.ts). Failures are ignored here, because `finish` tries again and reports them.
      await settleSafetyCopies(context, set);
      if (task.state !== set.defaultParity) task.position = undefined;
      task.state = set.defaultParity;
      requireAllDrives(set);
      const names = (await prepareBuckets(context)).filter((name) => bucket === '' || name === bucket);
      const ranges = names.map((name) => ({ bucket: name, prefix }));
      await walkSet(task, { ranges, visit: (key) => upgradeKey(context, task, key) });
      if (task.state !== set.defaultParity)
        throw new StorageError('timed-out', 'The parity setting has changed, so the set is processed again');
    },
    async finish() {
      const failures: Failure[] = [];
      for (const set of allSets(inUse(context))) failures.push(...(await settleSafetyCopies(context, set)));
      await context.rescan();
      const [failure] = failures;
      if (failure === undefined) return;
      throw new StorageError(
        'precondition-failed',
        `The interrupted rewrite in ${failure.bucket}/${failure.key} is not finished: ${failure.reason}. ` +
          'Repair the drives, then resume the job',
      );
    },
  };
}

async function upgradeKey(
  context: MoveContext,
  task: Task<number>,
  { bucket, key, versions }: WalkedKey,
): Promise<void> {
  const { set, signal } = task;
  const ref = { bucket, key, path: encodeObjectPath(key) };
  for (const entry of versions) {
    const listed = unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt');
    if (listed !== undefined && !needsUpgrade(listed, set)) continue;
    const { versionId } = entry.header;
    const bytes = listed === undefined ? 0 : storedBytes(listed);
    const failures = await withAttempts([set], { attempts: ATTEMPTS, signal }, () => {
      requireAllDrives(set);
      return failuresOf({ bucket, key, versionId, bytes }, async () => {
        if (await upgradeVersion(context, { ref, set }, versionId, { signal, pace: () => task.pace() }))
          task.done({ objects: 1, bytes });
      });
    });
    if (failures.length > 0) requireAllDrives(set);
    reportUnreadable(context, set, failures);
    recordFailures(task, failures);
  }
}

/** Throws write-quorum if a drive of the set is offline or being rebuilt. The job then waits and continues later. */
function requireAllDrives(set: ErasureSet): void {
  const slot = set.drives.findIndex((drive) => drive?.state !== 'online' || set.isHealing(drive));
  if (slot < 0) return;
  throw new StorageError(
    'write-quorum',
    `A parity upgrade needs every drive, but drive ${slot + 1} of set ${set.setIndex + 1} in pool ` +
      `${set.poolIndex + 1} is offline or being rebuilt`,
  );
}

async function settleSafetyCopies(context: MoveContext, set: ErasureSet): Promise<Failure[]> {
  const failures: Failure[] = [];
  const range = { prefix: SAFETY_COPIES, from: '' };
  for await (const { key } of keysOfSet(set, SYSTEM_VOLUME, range)) {
    const settle = (): Promise<Failure[]> =>
      failuresOf({ bucket: SYSTEM_VOLUME, key, bytes: 0 }, () => settleSafetyCopy(context, set, key));
    failures.push(...(await withAttempts([set], { attempts: ATTEMPTS }, settle)));
  }
  return failures;
}

async function failuresOf(item: Omit<Failure, 'reason' | 'error'>, work: () => Promise<void>): Promise<Failure[]> {
  try {
    await work();
    return [];
  } catch (error) {
    if (!isStorageError(error) || error.code === 'aborted' || error.code === 'timed-out') throw error;
    return [{ ...item, reason: error.message, error }];
  }
}
