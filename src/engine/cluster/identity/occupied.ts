/** The check of what a directory holds, before formatting or `format rebuild` gives it the identity of a drive. */
import { UsageError } from '../../../shared/base/index.js';
import type { Drive, NestedDrive } from '../../drive/index.js';
import { finishedResize, readMark } from './resize-mark.js';
import { anyObject } from './slot-evidence.js';

interface Claimant {
  /** Undefined for a new deployment. */
  readonly deploymentId: string | undefined;
  /** The drives inside the directory. */
  readonly nested: readonly NestedDrive[];
  /** The buckets on the deployment's other drives; undefined if there are no such drives to compare with. */
  readonly buckets: () => Promise<readonly string[] | undefined>;
}

/**
 * Throws a UsageError if the drive holds something that the deployment must not adopt. Objects do not name their
 * deployment, so they count as another's only if the drive has none of this one's buckets. Propagates drive errors.
 */
export async function refuseOccupied(drive: Drive, { deploymentId, nested, buckets }: Claimant): Promise<void> {
  const finished = finishedResize(drive.endpoint, await readMark([drive]));
  if (finished !== undefined && deploymentId === undefined) throw finished;
  if (finished !== undefined)
    throw new UsageError(
      `${drive.endpoint} is an old drive of a resize, and was not formatted`,
      `use an empty directory in its place; to serve the objects that it had, ${finished.hint ?? ''}`,
    );
  const inner = nested.find((each) => deploymentId === undefined || each.deploymentId !== deploymentId);
  if (inner !== undefined)
    throw new UsageError(
      `${drive.endpoint} contains the drive ${inner.path}${deploymentId === undefined ? '' : ' of another deployment'}, and was not formatted`,
      'to serve that drive, specify it with the others of its layout, which `mts format inspect` shows; otherwise ' +
        'use an empty directory',
    );
  const volumes = await drive.listVolumes();
  const known = volumes.length === 0 ? undefined : await buckets();
  if (known === undefined || volumes.some(({ name }) => known.includes(name))) return;
  const object = await anyObject(drive);
  if (object !== undefined)
    throw new UsageError(
      `${drive.endpoint} holds objects of another deployment (such as ${object}) and none of this one's buckets, ` +
        'and was not formatted',
      'mount the correct drive or an empty one; `mts rescue` can read those objects',
    );
}

/** Throws what the first drive throws if none of them can be listed. Undefined without drives. */
export async function bucketsOn(drives: readonly Drive[]): Promise<string[] | undefined> {
  const lists = await Promise.allSettled(drives.map((drive) => drive.listVolumes()));
  const [first] = lists;
  if (first?.status === 'rejected' && lists.every(({ status }) => status === 'rejected')) throw first.reason;
  return first && lists.flatMap((list) => (list.status === 'fulfilled' ? list.value.map(({ name }) => name) : []));
}
