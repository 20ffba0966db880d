/** How full a drive is, and whether objects or unrelated files fill it. */
import { shell } from '../../../base/shell.js';
import { formatSize } from '../../../base/sizes.js';
import type { DriveView } from '../cluster-views.js';
import { phrase } from '../phrases.js';
import type { Problem, ProblemContext } from '../problem.js';
import type { Group } from './subjects.js';

export type Resource = 'space' | 'inodes';

export const NEARLY_FULL = 0.9;
/**
 * A difference in usage up to this fraction of a drive's capacity is ignored. The drives of a set always differ a
 * little, for example by their temporary files.
 */
const EXCESS_FRACTION = 0.05;

const usageOf = (drive: DriveView, resource: Resource): readonly [used: number, free: number] =>
  resource === 'space' ? [drive.usedBytes ?? 0, drive.freeBytes ?? 0] : [drive.usedInodes ?? 0, drive.freeInodes ?? 0];

/**
 * Returns 0 if the usage is not reported. For example, file systems that allocate inodes on demand report no inode
 * usage.
 */
export function usedFraction(drive: DriveView, resource: Resource): number {
  const [used, free] = usageOf(drive, resource);
  return used === 0 ? 0 : used / (used + free);
}

/**
 * How much more the drive holds than the median of the other drives of its set. Each drive of a set has one shard of
 * every version, so the difference must be unrelated files, such as a core dump. Returns 0 if the difference is small
 * or unknown, or if the drive shares its file system with another drive.
 */
export function excessOf(drive: DriveView, resource: Resource, { state }: ProblemContext): number {
  const others = (state.sets.find(({ pool, set }) => pool === drive.pool && set === drive.set)?.drives ?? [])
    .filter((other) => other !== drive && other.isReadable && other.missedChanges === 0)
    .map((other) => usageOf(other, resource))
    .flatMap(([used, free]) => (used + free === 0 ? [] : used))
    .sort((a, b) => a - b);
  const [used, free] = usageOf(drive, resource);
  const excess = used - (others[Math.floor((others.length - 1) / 2)] ?? used);
  if (excess <= EXCESS_FRACTION * (used + free)) return 0;
  const isOnSameDisk = (other: DriveView): boolean =>
    other !== drive && other.node === drive.node && other.device === drive.device;
  return drive.device !== undefined && state.sets.some(({ drives }) => drives.some(isOnSameDisk)) ? 0 : excess;
}

/**
 * Advice for drives that are short of the resource. The caller groups them so that either all or none hold more than
 * the other drives of their set (`excessOf`), because the advice differs.
 */
export function usageAdvice(
  drives: Group<DriveView>,
  resource: Resource,
  context: ProblemContext,
): Pick<Problem, 'effects' | 'remedy' | 'command'> {
  const { alias } = context;
  const excess = Math.min(...drives.map((drive) => excessOf(drive, resource, context)));
  if (excess === 0)
    return { effects: [], remedy: phrase('freeSpace', { alias }), command: shell`mts cluster space ${alias}` };
  const { path } = drives[0];
  const command = `du -x ${resource === 'space' ? '-ah' : '--inodes'} -d 2 ${shell`${path}`} | sort -h | tail`;
  const amount = resource === 'space' ? formatSize(excess) : phrase('inodeCount', { count: excess });
  return {
    effects: [phrase(drives.length === 1 ? 'excess' : 'excesses', { amount })],
    remedy: phrase('removeOtherFiles', { command }),
    command,
  };
}
