/**
 * Every change carries the whole identity. A site that changes one without knowing that another site has revoked a part
 * of it, or replaced its secret key, would therefore undo that revocation.
 */
import { isStorageError } from '../../../shared/base/index.js';
import { grantsMore } from '../../../shared/policy/index.js';
import { accountOf, pathOf, wasRetired, type Document, type Draft, type IdentityKind } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED, type Outbox } from '../outbox.js';
import type { Site } from '../state.js';
import { isDisabled, isRevocation, itemsOf, joinTimes, type GrantTimes } from './grant-times.js';
import { disabled, merged, type IdentityState, type Restricts } from './merge.js';
import { documentTimeMs, isCredential } from './precedence.js';

export interface Arrival {
  readonly outbox: Outbox;
  readonly peers: readonly Site[];
  readonly minios: readonly Site[];
  /** Undefined unless an mts peer has sent the change. */
  readonly source: Site | undefined;
  readonly subject: { readonly kind: IdentityKind; readonly name: string };
  readonly atMs: number;
  /** Undefined if the sender is MinIO or release 0.5, whose later change applies as a whole. */
  readonly times: GrantTimes | undefined;
  /** The account has this site's secret key instead of the one that was sent. */
  readonly keepsSecret: boolean;
}

/**
 * Returns the item with the current secret key if it would restore a replaced one, and otherwise undefined. A sender that
 * has itself replaced the current one restores the other on purpose. MinIO and earlier releases do not show that.
 */
export async function withCurrentSecret(
  { changes, retiredSecrets }: SiteContext,
  item: IdentityItem,
): Promise<IdentityItem | undefined> {
  const [{ iamUser: user, serviceAccountChange: key }, { retired }] = [item, item.mts];
  const keyChange = key?.crSvcAccCreate ?? key?.crSvcAccUpdate;
  const [name, sent] = [(user ?? keyChange)?.accessKey, (user?.userReq ?? keyChange)?.secretKey];
  if (retired === undefined || name === undefined || !sent) return undefined;
  const secretKey = (await changes.directory()).account(name)?.secretKey;
  if (secretKey === undefined || secretKey === sent) return undefined;
  const [own] = (await retiredSecrets.of([name])).accounts;
  if (own === undefined || !(await wasRetired(own, sent))) return undefined;
  if (retired[0] !== undefined && (await wasRetired(retired[0], secretKey))) return undefined;
  const kept = <Fields>(fields: Fields): Fields => fields && { ...fields, secretKey };
  return {
    ...item,
    iamUser: user && { ...user, userReq: kept(user.userReq) },
    serviceAccountChange: key && {
      ...key,
      crSvcAccCreate: kept(key.crSvcAccCreate),
      crSvcAccUpdate: kept(key.crSvcAccUpdate),
    },
  };
}

/**
 * Writes or removes an identity for a later change. If that has missed a revocation, all sites get the identity with
 * the revocation instead.
 */
export async function storeKeepingRevocations(
  draft: Draft,
  arrival: Arrival,
  sent: Document | undefined,
): Promise<void> {
  const { subject, times } = arrival;
  const path = pathOf[subject.kind](subject.name);
  const own = await ownState(draft, arrival);
  const result =
    times === undefined
      ? { document: sent, times: {} }
      : await merged(subject.kind, { document: sent, times }, own, restrictions(draft, arrival));
  let { document } = result;
  if (document !== undefined && (await missesDisabling(arrival, own.document, document)))
    document = disabled(subject.kind, document);
  if (document === undefined) return draft.remove(path);
  if (document !== sent || arrival.keepsSecret) return writeForAll(draft, arrival, document, result.times);
  if (arrival.atMs > documentTimeMs(own.document)) await forwardRevocations(draft, arrival, document);
  await draft.write(path, document);
}

/**
 * A third site may change the identity before the sender reaches it. Until it has the revocation, this site keeps it,
 * and adds the time of a later grant, which the revocation would otherwise undo.
 */
async function forwardRevocations(draft: Draft, arrival: Arrival, document: Document): Promise<void> {
  const { outbox, peers, minios, source, subject, atMs, times } = arrival;
  const others = peers.filter((peer) => peer !== source && !minios.includes(peer));
  if (others.length === 0 || Object.keys(times ?? {}).length === 0) return;
  const isForAll = await takesAway(draft, arrival, document);
  await outbox.locked(subject, async (lock) => {
    for (const peer of others) {
      const entry = await outbox.pending(peer, subject);
      const endsRevocation = Object.keys(times ?? {}).some((key) => `-${key.slice(1)}` in (entry?.grantTimes ?? {}));
      if (!isForAll && !endsRevocation) continue;
      const { detail } = entry ?? { detail: FORWARDED };
      await outbox.add([peer], { ...subject, atMs, detail, grantTimes: times }, lock);
    }
  });
}

async function takesAway(draft: Draft, arrival: Arrival, document: Document): Promise<boolean> {
  const { subject, times = {} } = arrival;
  if (Object.keys(times).some(isRevocation)) return true;
  const restricts = restrictions(draft, arrival);
  for (const [grant, item] of itemsOf(subject.kind, document))
    if (`+${grant}` in times && (await restricts(item, isDisabled(subject.kind, document)))) return true;
  return false;
}

/** Applies the revocations of an earlier change, if this site has made its later one without knowing of them. */
export async function adoptRevocations(
  draft: Draft,
  arrival: Arrival,
  apply: (draft: Draft) => Promise<unknown>,
): Promise<void> {
  const { outbox, source, subject, times } = arrival;
  if (source === undefined || times === undefined) return;
  // A change that the sender has received was merged there, and one of a third site is merged where it was made.
  const undelivered = await outbox.pending(source, subject);
  if (undelivered === undefined || undelivered.detail === FORWARDED) return;
  const path = pathOf[subject.kind](subject.name);
  let sent: IdentityState | undefined;
  const write = (at: string, document?: Document): Promise<void> => {
    if (at === path) sent = { document, times };
    return Promise.resolve();
  };
  // An outdated change is not refused. It may name a user or group that has been removed since.
  await apply({ ...draft, write, remove: write }).catch((error: unknown) => {
    if (!(error instanceof SiteError) && !isStorageError(error, 'access-key-not-found', 'user-not-found')) throw error;
  });
  if (sent === undefined) return;
  const own = await ownState(draft, arrival);
  const result = await merged(subject.kind, own, sent, restrictions(draft, arrival));
  if (result.document !== undefined && result.document !== own.document)
    await writeForAll(draft, arrival, result.document, result.times);
}

async function ownState(draft: Draft, { outbox, peers, subject }: Arrival): Promise<IdentityState> {
  const document = await draft.read(pathOf[subject.kind](subject.name));
  const entries = await Promise.all(peers.map((peer) => outbox.pending(peer, subject)));
  return { document, times: joinTimes(...entries.map((entry) => entry?.grantTimes)) ?? {} };
}

/** Dates the document after both states, and queues it for every peer. */
async function writeForAll(draft: Draft, arrival: Arrival, document: Document, times: GrantTimes): Promise<void> {
  const { outbox, peers, subject } = arrival;
  await outbox.locked(subject, async (lock) => {
    const entries = await Promise.all([outbox.tombstone(subject), ...peers.map((one) => outbox.pending(one, subject))]);
    const atMs = Math.max(arrival.atMs, documentTimeMs(document), ...entries.map((entry) => entry?.atMs ?? 0)) + 1;
    await outbox.add(peers, { ...subject, atMs, grantTimes: joinTimes(times) }, lock);
    const time = { [subject.kind === 'policy' ? 'UpdateDate' : 'updatedAt']: new Date(atMs).toISOString() };
    await draft.write(pathOf[subject.kind](subject.name), { ...document, ...time });
  });
}

/** Attaching a policy with a Deny takes permissions away, as does joining a group that has one or is disabled. */
function restrictions({ directory }: Draft, { outbox, subject: { kind, name } }: Arrival): Restricts {
  const documentOf = (policy: string): unknown => directory.storedPolicies.get(policy)?.document;
  return async (item, isGroupDisabled) => {
    if (kind === 'user' || (kind === 'group' && !directory.users.has(item))) return false;
    const names = kind === 'group' ? (directory.groupAttachments.get(name)?.policies ?? []) : [item];
    if (!isGroupDisabled && !names.some((policy) => grantsMore({}, documentOf(policy)))) return false;
    // The grants of a removed user or group must not pass to the next one with that name.
    const holder = kind === 'group' ? item : name;
    const removal = await outbox.tombstone({ kind: kind === 'attachedToGroup' ? 'group' : 'user', name: holder });
    return removal?.removedMs === undefined;
  };
}

/** The outbox entry of a disabled account stays until the peer has shown that status. This also covers release 0.5. */
async function missesDisabling(
  { outbox, peers, source, subject }: Arrival,
  before: Document | undefined,
  document: Document,
): Promise<boolean> {
  if (source === undefined || !isCredential(subject.kind)) return false;
  const [own, sent] = [before && accountOf(before, subject.name), accountOf(document, subject.name)];
  if (own?.isEnabled !== false || sent?.isEnabled !== true) return false;
  // The sender may only pass on a new secret key. A third site that is offline must not block a plain enabling.
  const authors = own.secretKey === sent.secretKey ? [source] : peers;
  const entries = await Promise.all(authors.map((peer) => outbox.pending(peer, subject)));
  return entries.some((entry) => entry !== undefined && entry.detail !== FORWARDED);
}
