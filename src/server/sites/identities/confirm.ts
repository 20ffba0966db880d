/** Reads a revocation back from a peer. MinIO responds with 200 also to a change that it drops. */
import { isS3Error } from '../../../shared/client/index.js';
import { canonicalPolicy } from '../../../shared/policy/index.js';
import { accountOf, attachmentOf, groupOf, namesIn, policyDocumentOf, type Document } from '../../iam/index.js';
import { exceeds } from '../buckets/precedence.js';
import type { SiteContext } from '../context.js';
import type { SiteInfo } from '../messages.js';
import type { Entry, Subject } from '../outbox.js';
import type { Peer } from '../peer.js';
import { timeMs } from '../state.js';
import { isRestricting, POLICY } from './grant-times.js';

type Change = Subject & Pick<Entry, 'grantTimes'>;

/** A user who has not arrived here yet stays in MinIO's copy of a group that takes permissions away. */
export async function removableMembers(
  { changes }: SiteContext,
  { name: group, grantTimes = {} }: Change,
  document: Document | undefined,
): Promise<(member: string) => boolean> {
  const directory = await changes.directory();
  if (document === undefined || !isRestricting(directory, group)) return () => true;
  return (member) => directory.users.has(member) || `-${member}` in grantTimes;
}

/** Throws if the peer still grants what the document does not. @param document undefined for a removal */
export async function confirmRevocation(
  context: SiteContext,
  peer: Peer,
  change: Change,
  document: Document | undefined,
): Promise<void> {
  if (await grantsMore(context, peer, change, document))
    throw new Error('the site accepted the change, but did not apply it');
}

async function grantsMore(
  context: SiteContext,
  peer: Peer,
  change: Change,
  document: Document | undefined,
): Promise<boolean> {
  const { kind, name } = change;
  const isNarrowed = kind === 'policy' && `-${POLICY}` in (change.grantTimes ?? {});
  const read = (entity: string): Promise<SiteInfo> => peer.client.info(peer.site, { entity, entityvalue: name });
  if (kind === 'user' || kind === 'accessKey') {
    if (document !== undefined && accountOf(document, name)?.isEnabled !== false) return false;
    // MinIO shows the status of an access key only in its complete listing.
    if (kind === 'accessKey' && !peer.isMts && document === undefined) return hasAccessKey(peer, name);
    const listing = kind === 'accessKey' && !peer.isMts ? peer.client.info(peer.site, { users: 'true' }) : read('user');
    const remote = (await listing).UserInfoMap.get(name);
    return remote !== undefined && (document === undefined || remote.status !== false);
  }
  // Release 0.5 drops a policy while it has an undelivered change of it, which arrives later and must be merged.
  if (isNarrowed && document !== undefined && peer.isMts && !peer.takesGrantTimes) {
    const remote = (await read('policy')).Policies.get(name);
    return remote !== undefined && canonicalPolicy(remote.policy) !== canonicalPolicy(policyDocumentOf(document));
  }
  // A built-in policy has no time, and cannot be removed.
  if (kind === 'policy')
    return document === undefined && timeMs((await read('policy')).Policies.get(name)?.updatedAt) > 0;
  if (kind === 'group') {
    const [own, remote] = [document && groupOf(document), (await read('group')).GroupDescMap.get(name)];
    if (remote?.status === undefined) return false;
    const members = remote.members.filter(await removableMembers(context, change, document));
    return own === undefined || exceeds(members, own.members) || (remote.status && !own.isEnabled);
  }
  if (kind !== 'attachedToUser' && kind !== 'attachedToGroup') return false;
  const mappings = kind === 'attachedToUser' ? (await read('user')).UserPolicies : (await read('group')).GroupPolicies;
  return exceeds(namesIn(mappings.get(name)?.policy), attachmentOf(document ?? {}).policies);
}

/** MinIO does not list the keys of a user who has the name of its root user. */
export async function hasAccessKey({ client }: Peer, accessKey: string): Promise<boolean> {
  try {
    await client.call('GET', 'info-service-account', { query: { accessKey } });
    return true;
  } catch (error) {
    if (isS3Error(error) && error.status === 404) return false;
    throw error;
  }
}
