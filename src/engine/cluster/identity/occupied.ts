/** The check of what a directory holds, before formatting or `format rebuild` gives it the identity of a drive. */
import { UsageError } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { Drive, NestedDrive } from '../../drive/index.js';
import { provenanceOf, type JoinedSet } from './provenance.js';
import { finishedResize, readMark } from './resize-mark.js';

interface Claimant {
  /** Undefined for a new deployment. */
  readonly deploymentId: string | undefined;
  /** Other drives (directories with their own format.json) that were found inside the directory being checked. */
  readonly nested: readonly NestedDrive[];
  readonly set: JoinedSet;
}

/** The drive holds objects, and there is no evidence that the erasure set that it is about to join wrote them. */
export class UnmatchedError extends UsageError {}

/** Throws a UsageError if the drive holds something that the deployment must not adopt. Propagates drive errors. */
export async function refuseOccupied(drive: Drive, { deploymentId, nested, set }: Claimant): Promise<void> {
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
  const found = await provenanceOf(drive, set);
  if (found.kind === 'unreadable')
    throw new UsageError(
      `${drive.endpoint} was not formatted, because this user cannot read its directory ${found.directory}, which ` +
        'would become a bucket',
      `if it is a bucket, give the server's user access to it; otherwise rename it to .${found.directory}, which ` +
        'the server ignores',
    );
  if (found.kind === 'unmatched') throw unmatched(drive.endpoint, found.object, found.failure, set);
}

function unmatched(endpoint: string, object: string, failure: string | undefined, set: JoinedSet): UnmatchedError {
  const keep =
    'To use it as an empty drive and keep those objects for `mts rescue`, move its buckets and ' +
    `${SYSTEM_VOLUME} into a hidden directory on it, such as .kept`;
  if (set.place === undefined && set.companions !== undefined)
    return new UnmatchedError(
      `drive ${endpoint} contains objects (${object}) that cannot be read from these drives, and was not formatted`,
      `specify all drives of their deployment, for which \`mts rescue format\` can rebuild format.json. ${keep}`,
    );
  const refusal = (reason: string, hint: string): UnmatchedError =>
    new UnmatchedError(
      `${endpoint} may hold objects of another deployment (such as ${object}), and was not formatted: ${reason}`,
      `${hint}. ${keep}`,
    );
  if (set.place === undefined) return refusal('the drives of a new pool must be empty', 'mount an empty drive');
  const setName = `erasure set ${set.place.setIndex + 1}`;
  if (set.witnesses.length > 0 && failure === undefined)
    return refusal(
      `no sampled version is on the other drives of ${setName}`,
      'mount the correct drive or an empty one',
    );
  return refusal(
    `no drive of ${setName} could be compared with it${failure === undefined ? '' : ` (${failure})`}`,
    'bring a drive of that set online, or name its directory in `mts format rebuild --from`, locally or over SSH',
  );
}
