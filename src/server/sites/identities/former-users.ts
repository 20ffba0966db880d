/**
 * A site that has missed the removal of a user still issues access keys and temporary credentials to that user. On the other
 * sites, they would serve the next user with that name.
 */
import { identityAt, parseDocument, pathOf } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED, type Entry } from '../outbox.js';
import type { Site } from '../state.js';
import { SECRET } from './grant-times.js';
import type { Arrival } from './missed-revocations.js';
import { creationTimeMs, revokes, type Lineage } from './precedence.js';

/** Undefined unless this site has a built-in user with that name. */
export async function userLineage(context: SiteContext, name: string): Promise<Lineage | undefined> {
  const bytes = await context.identityDocuments.read(pathOf.user(name));
  const document = bytes && parseDocument(bytes);
  return document && { removedMs: await removalMs(context, name), createdMs: creationTimeMs(document) };
}

async function removalMs({ outbox }: SiteContext, name: string): Promise<number> {
  return (await outbox.tombstone({ kind: 'user', name }))?.removedMs ?? 0;
}

/**
 * The user of the credentials in this item, if their sender has missed that user's removal. An mts sender keeps refused
 * credentials in its outbox, where `revokeIssued` finds them.
 * @param senders each peer from which the item may come
 */
export async function formerUser(
  context: SiteContext,
  item: IdentityItem,
  senders: readonly Site[],
): Promise<string | undefined> {
  const name = item.serviceAccountChange?.crSvcAccCreate?.parent ?? item.stsCredential?.parentUser;
  const { owner } = item.mts;
  if (name === undefined) return undefined;
  if (owner !== undefined)
    return revokes({ removedMs: await removalMs(context, name), createdMs: undefined }, owner) ? name : undefined;
  // MinIO and release 0.5 send no times. They may have got a forwarded removal from its author.
  const entries = await Promise.all(senders.map((peer) => context.outbox.pending(peer, { kind: 'user', name })));
  const isQueued = (entry: Entry | undefined): boolean => entry?.removedMs !== undefined && entry.detail !== FORWARDED;
  return entries.length > 0 && entries.every(isQueued) ? name : undefined;
}

/**
 * Queues the removal of credentials that this site has issued without knowing that their user was removed. MinIO may have
 * got them after the user's removal, and would keep them.
 * @param arrival the removal of the user
 * @param path of a document that is removed with the user
 */
export async function revokeIssued(arrival: Arrival, path: string, nowMs: number): Promise<void> {
  const [{ outbox, peers, source }, subject] = [arrival, identityAt(path)];
  if (subject?.kind !== 'accessKey' && subject?.kind !== 'temporary') return;
  const isKey = subject.kind === 'accessKey';
  const issuedMs = ({ detail, grantTimes, atMs }: Entry): number | undefined =>
    !isKey ? atMs : detail === FORWARDED ? undefined : grantTimes?.[`+${SECRET}`];
  for (const peer of peers) {
    const entry = await outbox.pending(peer, subject);
    const sinceMs = entry && issuedMs(entry);
    // Older credentials that the sender has had are removed by it, and it may have reused their name.
    if (entry === undefined || sinceMs === undefined || (peer !== source && sinceMs < arrival.atMs)) continue;
    // A later key with this name must prevail. MinIO compares the removal of temporary credentials with their arrival.
    const atMs = Math.max(entry.atMs + 1, isKey ? 0 : nowMs);
    const removal = { ...subject, atMs, grantTimes: {}, ...(isKey ? { removedMs: atMs } : { detail: entry.detail }) };
    return outbox.locked(subject, async (lock) => {
      await outbox.add(peers, removal, lock);
      if (isKey) await outbox.noteTombstone(removal, lock);
    });
  }
}
