/**
 * A site that has missed the removal of a user still gives that user credentials, policies and memberships. On the other
 * sites, they would serve the next user with that name.
 */
import { accountOf, groupOf, identityAt, parseDocument, pathOf } from '../../iam/index.js';
import type { Directory, Document, Draft } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED, isRecreation, type Entry, type Subject } from '../outbox.js';
import type { Site } from '../state.js';
import { mappingKind } from './changes.js';
import { hasDeny, isRestricting, isRevocation, readGrantTimes, SECRET } from './grant-times.js';
import type { Arrival } from './missed-revocations.js';
import { creationTimeMs, revokes, type Lineage } from './precedence.js';

/** For more new members of a group, one listing of the outbox replaces a read for each. */
const READS_MAX = 50;

/** Undefined unless these credentials or attachments belong to a built-in user of this site. */
export async function ownerLineage(
  context: SiteContext,
  { kind, name }: Subject,
  document: Document,
): Promise<Lineage | undefined> {
  const owner = kind === 'attachedToUser' ? name : kind === 'user' ? undefined : accountOf(document, name)?.parent;
  if (!owner) return undefined;
  const bytes = await context.identityDocuments.read(pathOf.user(owner));
  const user = bytes && parseDocument(bytes);
  return user && { removedMs: await removalMs(context, owner), createdMs: creationTimeMs(user) };
}

async function removalMs({ outbox }: SiteContext, name: string): Promise<number> {
  return (await outbox.tombstone({ kind: 'user', name }))?.removedMs ?? 0;
}

/**
 * The user of the credentials or attachments in this item, if their sender has missed that user's removal. An mts sender keeps refused
 * credentials in its outbox, where `removeDependent` finds them.
 * @param senders each peer from which the item may come
 */
export async function formerUser(
  context: SiteContext,
  item: IdentityItem,
  senders: readonly Site[],
): Promise<string | undefined> {
  const [{ serviceAccountChange: key, stsCredential, policyMapping: mapping }, { owner }] = [item, item.mts];
  const attachedTo = mapping && mappingKind(mapping) === 'attachedToUser' ? mapping.userOrGroup : undefined;
  const name = key?.crSvcAccCreate?.parent ?? stsCredential?.parentUser ?? attachedTo;
  if (name === undefined) return undefined;
  if (owner !== undefined)
    return revokes({ removedMs: await removalMs(context, name), createdMs: undefined }, owner) ? name : undefined;
  // MinIO and release 0.5 send no times. They may have got a forwarded removal from its author.
  const isQueued = (entry: Entry): boolean =>
    entry.detail !== FORWARDED && (attachedTo === undefined ? entry.removedMs !== undefined : isRecreation(entry));
  return (await isQueuedForAll(context, senders, name, isQueued)) ? name : undefined;
}

/** The members that this item adds to a group, if its sender has missed that they were removed and created again. */
export async function formerMembers(
  context: SiteContext,
  { groupInfo, mts: { grantTimes } }: IdentityItem,
  senders: readonly Site[],
  { groups }: Directory,
): Promise<ReadonlySet<string>> {
  const [update, sender, former] = [groupInfo?.updateReq, senders[0], new Set<string>()];
  if (update === undefined || update.isRemove || sender === undefined) return former;
  const members = new Set(groups.get(update.group)?.members);
  const times = grantTimes === undefined ? undefined : readGrantTimes(grantTimes);
  // An mts sender repeats an addition that it has named, in case it has got the new user from a third site.
  const added = update.members.filter((name) => !members.has(name) && (times === undefined || `+${name}` in times));
  // A recreation is also passed on to its author, whose later addition concerns the new user.
  const isQueued = (entry: Entry): boolean =>
    isRecreation(entry) &&
    (entry.detail !== FORWARDED || (times?.[`+${entry.name}`] ?? Infinity) <= (entry.removedMs ?? 0));
  const mayBeQueued = added.length > READS_MAX ? await context.outbox.pendingTest(sender, 'identities') : () => true;
  for (const name of added)
    if (mayBeQueued({ kind: 'user', name }) && (await isQueuedForAll(context, senders, name, isQueued)))
      former.add(name);
  return former;
}

async function isQueuedForAll(
  { outbox }: SiteContext,
  peers: readonly Site[],
  user: string,
  matches: (entry: Entry) => boolean,
): Promise<boolean> {
  const entries = await Promise.all(peers.map((peer) => outbox.pending(peer, { kind: 'user', name: user })));
  return entries.length > 0 && entries.every((entry) => entry !== undefined && matches(entry));
}

/** The users to whom the queued changes give a new access key, a policy or a membership. */
function granteesOf({ kind, name, grantTimes = {} }: Entry, document: Document): string[] {
  const granted = Object.keys(grantTimes).flatMap((key) => (key.startsWith('+') ? [key.slice(1)] : []));
  if (kind === 'attachedToUser') return granted.length > 0 ? [name] : [];
  if (kind === 'group') {
    const members = new Set(groupOf(document).members);
    return granted.filter((one) => members.has(one));
  }
  const owner = kind === 'accessKey' && granted.includes(SECRET) ? accountOf(document, name)?.parent : undefined;
  return owner ? [owner] : [];
}

/** Throws while this site has yet to remove a former user on MinIO, which would also remove what this entry gives the new one. */
export async function requireRecreatedUsers(
  { outbox }: SiteContext,
  minio: Site,
  change: Entry,
  document: Document,
): Promise<void> {
  for (const user of granteesOf(change, document)) {
    const entry = await outbox.pending(minio, { kind: 'user', name: user });
    if (entry?.removedMs !== undefined && entry.detail !== FORWARDED)
      throw new Error(`it waits for the user ${JSON.stringify(user)}, who was created again`);
  }
}

/**
 * Removes a document that belongs to a user or group whose removal has arrived. This site's undelivered changes of it end
 * too, because they would be sent as its removal, and so remove that of a successor.
 */
export async function removeDependent(draft: Draft, arrival: Arrival, path: string): Promise<void> {
  const [{ outbox, peers }, subject] = [arrival, identityAt(path)];
  if (subject === undefined) return draft.remove(path);
  await outbox.locked(subject, async (lock) => {
    const issued = await issuedEntry(arrival, subject);
    // MinIO may have got these credentials after the removal of their user, and would keep them.
    if (issued !== undefined) {
      const isKey = subject.kind === 'accessKey';
      // A later key with this name must prevail. MinIO compares the removal of temporary credentials with their arrival.
      const atMs = Math.max(issued.atMs + 1, isKey ? 0 : arrival.nowMs);
      const removal = {
        ...subject,
        atMs,
        grantTimes: {},
        ...(isKey ? { removedMs: atMs } : { detail: issued.detail }),
      };
      await outbox.add(peers, removal, lock);
      if (isKey) await outbox.noteTombstone(removal, lock);
    }
    const exists = (await draft.read(path)) !== undefined;
    // Without a document, an entry is a revocation that must still be delivered.
    if (issued === undefined && exists && arrival.source !== undefined) await outbox.discard(peers, subject, lock);
    await draft.remove(path);
  });
}

/** This site's undelivered changes that have lifted a restriction of a removed user must not lift that of the next one. */
export async function forgetLiftedRestrictions(
  { directory }: Draft,
  { outbox, peers, subject }: Arrival,
): Promise<void> {
  const forget = async (of: Subject, isLifted: (item: string) => boolean): Promise<void> => {
    const change = (entry: Entry): Entry | undefined => {
      const times = Object.entries(entry.grantTimes ?? {});
      const kept = times.filter(([key]) => !(isRevocation(key) && isLifted(key.slice(1))));
      return kept.length < times.length ? { ...entry, grantTimes: Object.fromEntries(kept) } : undefined;
    };
    for (const peer of peers) await outbox.rewrite(peer, of, change);
  };
  await forget({ kind: 'attachedToUser', name: subject.name }, (policy) => hasDeny(directory, policy));
  for (const name of directory.groups.keys())
    if (isRestricting(directory, name)) await forget({ kind: 'group', name }, (member) => member === subject.name);
}

/** The entry of credentials that this site has issued without knowing that their user was removed. */
async function issuedEntry({ outbox, peers, source, atMs }: Arrival, subject: Subject): Promise<Entry | undefined> {
  if (subject.kind !== 'accessKey' && subject.kind !== 'temporary') return undefined;
  for (const peer of peers) {
    const entry = await outbox.pending(peer, subject);
    if (entry === undefined || entry.detail === FORWARDED) continue;
    const issuedMs = subject.kind === 'temporary' ? entry.atMs : entry.grantTimes?.[`+${SECRET}`];
    // Older credentials that the sender has had are removed by it, and it may have reused their name.
    if (issuedMs !== undefined && (peer === source || issuedMs >= atMs)) return entry;
  }
  return undefined;
}
