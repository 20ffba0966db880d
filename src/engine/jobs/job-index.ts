/** The job index: the list of a deployment's jobs, stored as one document and changed under a cluster-wide lock. */
import { unshared, type Deployment, type Held } from '../cluster/index.js';
import { JOBS_PREFIX, type JobContext } from './context.js';
import { indexDocument, type JobEntry } from './documents.js';
import { taskPath, type GroupSet } from './task-group.js';
import { JobError, type JobHeader } from './types.js';

const INDEX_PATH = `${JOBS_PREFIX}index.json`;
/** The number of ended jobs that the index keeps. */
const HISTORY_MAX = 100;

export const paramsPath = (run: string): string => `${JOBS_PREFIX}${run}/params.json`;

export const isActive = ({ state }: JobHeader): boolean => state === 'running' || state === 'canceling';

/** Newest first. Throws state-unreadable, read-quorum. */
export async function readIndex(context: JobContext): Promise<readonly JobEntry[]> {
  return (await context.objects.load(INDEX_PATH, indexDocument))?.jobs ?? [];
}

/**
 * Stores the entry that `change` returns in place of the one with its ID, and drops the oldest ended jobs. Nothing is
 * written if `change` returns an existing entry unchanged.
 */
export async function changeIndex(
  context: JobContext,
  change: (entries: readonly JobEntry[], lock: Held) => JobEntry | Promise<JobEntry>,
): Promise<JobEntry> {
  let entry!: JobEntry;
  let dropped: readonly JobEntry[] = [];
  await context.objects.update(INDEX_PATH, indexDocument, async (index, lock) => {
    const before = index?.jobs ?? [];
    entry = await change(before, lock);
    if (before.includes(entry)) return undefined;
    const all = [entry, ...before.filter(({ id }) => id !== entry.id)];
    const expired = all.filter((one) => !isActive(one)).slice(HISTORY_MAX);
    const jobs = all.filter((one) => !expired.includes(one));
    dropped = before.filter(({ run }) => !jobs.some((kept) => kept.run === run));
    return { jobs };
  });
  for (const one of dropped) await removeDocuments(context, one);
  return entry;
}

async function removeDocuments({ objects }: JobContext, { run, sets }: JobEntry): Promise<void> {
  const paths = [paramsPath(run), ...sets.map(([poolIndex, setIndex]) => taskPath(run, { poolIndex, setIndex }))];
  await Promise.allSettled(paths.map((path) => objects.remove(path, unshared('the index no longer names this run'))));
}

/**
 * Finds a job's erasure sets in the current deployment. Removing a pool changes the indexes of the later ones, so a
 * pool is found by the drive arguments that it had when the job started. If no pool has those arguments, the operator
 * may have rewritten them, and the pool at the same index is taken instead. That fallback is not used if the number of
 * pools has shrunk, or if the pool at that index has the arguments of another of the job's pools.
 */
export function setsOf({ pools }: Deployment, entry: JobEntry): GroupSet[] {
  return entry.sets.map(([poolIndex, setIndex]) => {
    const atIndex = pools.length >= entry.pools.length ? pools[poolIndex] : undefined;
    const respelled = atIndex !== undefined && !entry.pools.includes(atIndex.commandLine) ? atIndex : undefined;
    const named = [pools[poolIndex], ...pools].find((pool) => pool?.commandLine === entry.pools[poolIndex]);
    return { poolIndex, setIndex, set: (named ?? respelled)?.sets[setIndex] };
  });
}

/**
 * Throws job-conflict if one of the job's pools has another number of erasure sets than when the job started, as after
 * `mts cluster resize`. Object keys then hash to other sets, so the job's saved progress per set is invalid.
 */
export function refuseOtherSets(deployment: Deployment, entry: JobEntry): void {
  for (const { poolIndex, setIndex, set } of setsOf(deployment, entry)) {
    if (set === undefined || setIndex > 0) continue;
    const count = entry.sets.filter(([index]) => index === poolIndex).length;
    if (deployment.pools[set.poolIndex]?.sets.length !== count)
      throw new JobError('job-conflict', `The erasure sets have changed since job ${entry.id} began; start a new job`);
  }
}
