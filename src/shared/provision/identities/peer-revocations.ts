/** A MinIO site does not repeat a revocation that a peer has missed, so a run that revokes needs all sites. */
import { UsageError } from '../../base/index.js';
import type { Identities, PeerWait } from '../../client/index.js';
import { effectOf } from '../policy-steps.js';
import type { Change, Json } from '../types.js';
import { narrows } from './peer-policies.js';
import { without, type Transition } from './transition.js';

function mayRevoke(transition: Transition, { action, kind, fields }: Change): boolean {
  if (action !== 'update') return action === 'remove';
  return fields.some(({ field, before, after }) => {
    const [had = [], has = []] = [before, after] as (readonly string[] | undefined)[];
    if (field === 'policies') return narrows(transition, had, has);
    if (field === 'members') return without(had, has).length > 0;
    if (field === 'status') return after === 'disabled';
    if (kind === 'policy') return effectOf({ before: (before ?? {}) as Json, after: (after ?? {}) as Json }).revokes;
    return field !== 'name' && field !== 'description';
  });
}

/** Runs the steps of a plan, and throws UsageError if a peer may miss them. */
export type PeerGuard = (steps: () => Promise<void>) => Promise<void>;

/**
 * Undefined if nothing is revoked. The run is refused as a whole, because the next one would find no difference on this
 * site, and report success while a peer still grants the access.
 */
export function peerGuard({ sites }: Identities, transition: Transition, wait: PeerWait): PeerGuard | undefined {
  const revoked = transition.changes().find((change) => mayRevoke(transition, change));
  if (revoked === undefined) return undefined;
  return async (steps) => {
    const before = await sites.reach(wait);
    if (before.obstacle !== undefined)
      throw new UsageError(
        `Nothing was changed, because the change of ${revoked.kind} ${revoked.name} could be lost: ${before.obstacle}.`,
        'Start the missing site, remove it with "mts admin replicate remove", or apply the file to an mts site. ' +
          'To block an account on the other sites now, use "mts admin user disable" or "mts admin accesskey disable".',
      );
    await steps();
    const { obstacle } = before.peers.length > 0 ? await sites.reach(wait) : before;
    if (obstacle !== undefined)
      throw new UsageError(
        `The changes may not be in force on all sites, because ${obstacle}.`,
        'MinIO does not send them again. When all sites are online, apply the file to each of them.',
      );
  };
}
