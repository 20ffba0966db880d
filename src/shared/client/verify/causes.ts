/** Why a version differs between two buckets, whether that is a loss, and what resolves it. */
import type { Difference } from './types.js';

type Cause = Required<Pick<Difference, 'reason' | 'remedy' | 'isLoss'>>;

export const REPAIR = 'if it stays, run this command with --repair';
export const NO_REMEDY = 'none is needed';

const loss = (reason: string, remedy: string): Cause => ({ reason, remedy, isLoss: true });
const harmless = (reason: string): Cause => ({ reason, remedy: NO_REMEDY, isLoss: false });

export const CAUSES = {
  missing: loss(
    'it is still to be sent or was refused (see "mts replicate status"), or a lifecycle rule has run on one side only',
    REPAIR,
  ),
  unlisted: loss('the source does not list it, because a part of its path is an object too', REPAIR),
  sealed: loss('an SSE-C object that has not been replicated yet', 'if it stays, start a resync on the source'),
  deleting: loss(
    'it was deleted on the target, which has not sent that deletion yet',
    'wait, or delete it on the source too',
  ),
  extra: loss(
    'the source has not received it, or has deleted or expired it',
    'to keep it, run --repair with source and target swapped; otherwise delete it on the target',
  ),
  outdated: loss('a change has not been replicated', `${REPAIR}, with the correct side as the source`),
  replaced: loss('the target has a later write of this null version', 'run --repair with source and target swapped'),
  content: loss(
    'the copy has other content or metadata under the same version ID',
    'write the object again from the correct side, then delete this version',
  ),
  marker: harmless('it hides nothing that the other side shows'),
  storageClass: harmless('the copy has the standard storage class, which a replication rule can choose'),
  folder: harmless('the folder object was written again with the same content'),
  encrypted: harmless(
    "the target has the unencrypted original, and the source's default encryption has encrypted the copy",
  ),
} as const;

export const unreadable = (reason: string): Cause & { readonly difference: 'unreadable' } => ({
  difference: 'unreadable',
  ...loss(reason, 'check both servers and aliases; comparing two sites needs root credentials'),
});
