/** The scanner's count of a set's disk space. The drives measure the buckets during the scan's own walks. */
import { compareKeys, isStorageError } from '../../../shared/base/index.js';
import { addTally, type FileSystemUse, type SpaceCount, type SpaceTally } from '../../../shared/space/index.js';
import { allSets, type Deployment } from '../../cluster/index.js';
import type { Drive, WalkOptions } from '../../drive/index.js';
import type { Task } from '../../jobs/index.js';
import { divided, slotName, sweepInto } from './space-count.js';
import type { BucketCount } from './bucket-count.js';

/**
 * The walk options with which each drive continues to measure a bucket. Each drive's walk runs ahead of the scan, so
 * the checkpoint has a position per drive. A drive whose position is behind the scan's has skipped keys, and is not
 * counted in this cycle.
 */
export function measuring(
  { set, position }: Task,
  count: BucketCount,
): (drive: Drive) => Pick<WalkOptions, 'measureAfter' | 'onMeasured'> {
  const scannedKey = position?.bucket === count.bucket ? position.key : '';
  return (drive) => {
    const progress = ((count.measured ??= {})[set.drives.indexOf(drive)] ??= { through: '', tally: {} });
    if (progress.through === undefined || compareKeys(progress.through, scannedKey) < 0) return {};
    return {
      measureAfter: progress.through,
      onMeasured({ tally, through, isLast }) {
        addTally(progress.tally, tally);
        progress.through = isLast ? undefined : through;
      },
    };
  };
}

/**
 * Measures the files outside the buckets, and adds up the space of the drives that have measured every bucket
 * completely. Throws aborted.
 * @param existing the buckets that exist now
 */
export async function countSpace(
  task: Task<BucketCount[]>,
  existing: readonly string[],
  deployment: Deployment,
): Promise<SpaceCount> {
  const { set } = task;
  const names = new Set(existing);
  const counts = (task.state ?? []).filter(({ bucket }) => names.has(bucket));
  const sums = counts.map((count): [BucketCount, SpaceTally] => [count, {}]);
  const rest: SpaceTally = {};
  const fileSystems: FileSystemUse[] = [];
  /** Returns why the drive cannot be counted. */
  const add = async (drive: Drive | undefined, slot: number): Promise<string | undefined> => {
    if (drive?.state !== 'online') return `it was ${drive?.state ?? 'offline'} during the scan`;
    if (set.isHealing(drive)) return 'it was being rebuilt during the scan';
    // The drive must have measured every bucket to its end. Also, `shares` (the data and parity bytes per drive,
    // computed from the versions' metadata) must cover every version. It does not if the scan continued from a
    // checkpoint of mts 0.4, which stored no `shares`.
    const isPartial = ({ measured, sharesOf = 0, versions }: BucketCount): boolean =>
      measured?.[slot] === undefined || measured[slot].through !== undefined || sharesOf !== versions;
    if (counts.some(isPartial)) return 'it missed a part of the scan';
    const own: SpaceTally = {};
    const except = [...existing, ...nestedDrives(drive, deployment)];
    try {
      fileSystems.push(await sweepInto(own, drive, { kind: 'measure', except }, () => task.pace()));
    } catch (error) {
      if (!isStorageError(error) || error.code === 'aborted') throw error;
      return error.message;
    }
    addTally(rest, own);
    for (const [{ measured, shares = {} }, sum] of sums) addTally(sum, divided(measured?.[slot]?.tally ?? {}, shares));
    return undefined;
  };
  const reasons = await Promise.all(set.drives.map(add));
  return {
    fileSystems,
    uncounted: reasons.flatMap((reason, slot) => (reason === undefined ? [] : { drive: slotName(set, slot), reason })),
    buckets: sums.map(([{ bucket }, tally]) => ({ bucket, tally })),
    rest,
  };
}

/**
 * The directories in a drive's root that are drives themselves. During a resize (a change of the number of drives), the
 * old and the new layout exist together, and each is counted separately.
 */
function nestedDrives({ endpoint }: Drive, deployment: Deployment): string[] {
  const pathOf = (name: string): string => name.replace(/^\w+:\/\/[^/]*/, '').replaceAll('\\', '/');
  const root = pathOf(endpoint).replace(/\/*$/, '/');
  const paths = allSets(deployment).flatMap(({ drives }) => drives.map((drive) => pathOf(drive?.endpoint ?? '')));
  return paths.flatMap((path) => (path.startsWith(`${root}.`) ? path.slice(root.length).split('/', 1) : []));
}

/** What the inventory (the stored result of a scan cycle) keeps of the last checkpoint of a set's scan. */
export function countsToKeep(
  counts: readonly BucketCount[],
  existing: ReadonlySet<string>,
): { readonly buckets: BucketCount[]; readonly space: SpaceCount | undefined } {
  return {
    buckets: counts
      .filter(({ bucket }) => existing.has(bucket))
      .map((count) => ({ ...count, shares: undefined, sharesOf: undefined, measured: undefined })),
    space: counts.findLast(({ space }) => space !== undefined)?.space,
  };
}
