/**
 * With site replication, MinIO does not resend a revocation that a peer site has missed. A run that takes access away
 * therefore needs all sites to be online.
 *
 * A run is one application of a provisioning file, which declares the buckets and identities that a server should have.
 */
import type { Identities, PeerWait } from '../../client/index.js';
import { effectOf } from '../policy-steps.js';
import type { Change, Declared, Json, Step } from '../types.js';
import { narrows } from './peer-policies.js';
import { without, type Transition } from './transition.js';

function addsRestrictedMember(transition: Transition, group: string): boolean {
  const { current, wanted } = transition;
  const { status, members, policies = [] } = wanted.groups.get(group) ?? {};
  const isJoined = without(members, current.groups.get(group)?.members).some((user) => current.users.has(user));
  return isJoined && (status === 'disabled' || narrows(transition, [], policies));
}

function mayRevoke(transition: Transition, { action, kind, name, fields }: Change): boolean {
  if (kind === 'group' && addsRestrictedMember(transition, name)) return true;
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

/** Undefined if nothing is revoked. */
export function peerGuard({ sites }: Identities, transition: Transition, wait: PeerWait): PeerGuard | undefined {
  const isRevoking = transition.changes().some((change) => mayRevoke(transition, change));
  return isRevoking ? (steps) => sites.revoking(steps, wait) : undefined;
}

/**
 * The step that makes sure that the file's disabled accounts are disabled on the peers too. An account that is already
 * disabled on this site may have been disabled while a peer was offline, and still be enabled there.
 */
export function disabledSteps(iam: Identities, transition: Transition, declared: Declared, wait: PeerWait): Step[] {
  const names = (['users', 'accessKeys'] as const).flatMap((section) =>
    [...declared[section].keys()].filter((name) =>
      [transition.current, transition.wanted].every((state) => state[section].get(name)?.status === 'disabled'),
    ),
  );
  const disable = (name: string): Promise<void> => {
    const key = transition.wanted.accessKeys.get(name);
    // MinIO removes the policy of a key if an edit lacks it.
    return key
      ? iam.accessKeys.edit(name, { newStatus: 'off', newPolicy: key.policy })
      : iam.users.setStatus(name, 'disabled');
  };
  return names.slice(0, 1).map((first) => ({
    stage: 'cleanup',
    subject: names.length === 1 ? `account ${first}` : `${names.length} disabled accounts`,
    needs: [],
    run: () => iam.sites.keepDisabled(names, disable, wait),
  }));
}
