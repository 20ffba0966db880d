/**
 * Waits for the peer sites while a provisioning file is applied to a MinIO server with site replication. MinIO sends
 * the policies of a disabled user to its peers only when it periodically compares the sites. A user who is enabled
 * before that comparison still has their former policies on the peers.
 */
import type { Identities, PeerWait } from '../../client/index.js';
import { denialsOf } from '../documents.js';
import type { Declared, Step } from '../types.js';
import { without, type Transition } from './transition.js';

export function narrows({ wanted }: Transition, before: readonly string[], after: readonly string[]): boolean {
  const isDenying = (name: string): boolean => denialsOf(wanted.policies.get(name)?.policy).length > 0;
  return without(before, after).length > 0 || without(after, before).some(isDenying);
}

/**
 * The steps that wait until the peers have the policies of the disabled users. They run even if the server matches the
 * file, because an earlier, interrupted `mts apply` may have changed the policies without waiting.
 */
export function peerSteps(iam: Identities, transition: Transition, declared: Declared, wait: PeerWait): Step[] {
  const { current, wanted } = transition;
  const step = (stage: Step['stage'], users: readonly string[], isRequired: boolean): Step[] =>
    users.slice(0, 1).map((first) => ({
      stage,
      subject: users.length === 1 ? `user ${first}` : `${users.length} disabled users`,
      needs: isRequired ? [{ action: 'admin:SiteReplicationInfo' }] : [],
      run: () => iam.users.awaitPeerPolicies(users, { ...wait, isRequired }),
    }));
  const isNarrowed = (name: string): boolean =>
    current.users.has(name) &&
    narrows(transition, current.attached.users.get(name) ?? [], wanted.users.get(name)?.policies ?? []);
  const ending = (status: string): string[] =>
    [...wanted.users].flatMap(([name, user]) => (user.status === status ? name : []));
  const enabled = ending('enabled').filter((name) => current.users.get(name)?.status === 'disabled');
  // Also wait for users who stay disabled. Otherwise another client could enable them while the peers still have their
  // former policies.
  const disabled = ending('disabled').filter((name) => declared.users.has(name) || isNarrowed(name));
  return [...step('peers', enabled, false), ...step('cleanup', disabled, disabled.some(isNarrowed))];
}
