/**
 * Every change carries the whole identity. A site that changes one without knowing that another site has revoked a part
 * of it, or replaced its secret key, would therefore undo that revocation.
 */
import { isStorageError } from '../../../shared/base/index.js';
import { PolicyError } from '../../../shared/policy/index.js';
import { accountOf, pathOf, wasRetired, type Document, type Draft, type IdentityKind } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED, type Outbox } from '../outbox.js';
import { CONVERSION_ERROR_MS } from '../peer-clock.js';
import { policyFor, type Peer } from '../peer.js';
import type { Site } from '../state.js';
import {
  EXPIRATION,
  givesAccess,
  grantedMs,
  hasDeny,
  inTransit,
  isAttachment,
  isDisabled,
  isNarrower,
  isOppositeInTransit,
  isRestricting,
  isRevocation,
  itemsOf,
  joinTimes,
  namesAllGrants,
  POLICY,
  policyIn,
  SECRET,
  STATUS,
  timesOfEdit,
  withoutUnknown,
  type GrantTimes,
} from './grant-times.js';
import { disabled, merged, type IdentityState, type Restricts } from './merge.js';
import { documentTimeMs, isCredential, withDocumentTime } from './precedence.js';

/** An identity of this site, and the time of the change that concerns it. */
interface Target {
  readonly outbox: Outbox;
  readonly peers: readonly Site[];
  readonly subject: { readonly kind: IdentityKind; readonly name: string };
  readonly atMs: number;
}

export interface Arrival extends Target {
  readonly minios: readonly Site[];
  /** The peers that are known to take grant times. */
  readonly timed: readonly Site[];
  /** Undefined unless an mts peer has sent the change. */
  readonly source: Site | undefined;
  /** The source, or else each peer from which the change may come. */
  readonly senders: readonly Site[];
  /** Undefined if the sender is MinIO or release 0.5. Its change then misses the revocations that are queued for it. */
  readonly times: GrantTimes | undefined;
  /** The account has this site's secret key instead of the one that was sent. */
  readonly keepsSecret: boolean;
  /** By the clock for changes. */
  readonly nowMs: number;
}

/**
 * Returns the item with the current secret key if it would restore a replaced one, and otherwise undefined. A sender that
 * has itself replaced the current one restores the other on purpose. MinIO and earlier releases do not show that, so their
 * change counts as deliberate once they have been sent the current one.
 */
export async function withCurrentSecret(
  { changes, retiredSecrets, outbox }: SiteContext,
  item: IdentityItem,
  senders: readonly Site[],
): Promise<IdentityItem | undefined> {
  const [{ iamUser: user, serviceAccountChange: key }, { retired }] = [item, item.mts];
  const keyChange = key?.crSvcAccCreate ?? key?.crSvcAccUpdate;
  const [name, sent] = [(user ?? keyChange)?.accessKey, (user?.userReq ?? keyChange)?.secretKey];
  if (name === undefined || !sent) return undefined;
  const subject = { kind: user ? 'user' : 'accessKey', name } as const;
  if (retired === undefined && !(`-${SECRET}` in (await queuedTimes(outbox, senders, subject)))) return undefined;
  const secretKey = (await changes.directory()).account(name)?.secretKey;
  if (secretKey === undefined || secretKey === sent) return undefined;
  const [own] = (await retiredSecrets.of([name])).accounts;
  if (own === undefined || !(await wasRetired(own, sent))) return undefined;
  if (retired?.[0] !== undefined && (await wasRetired(retired[0], secretKey))) return undefined;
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
 * @param isRestored the change was made on a backup, so it has missed the delivered revocations too
 */
export async function storeKeepingRevocations(
  draft: Draft,
  arrival: Arrival,
  sent: Document | undefined,
  isRestored = false,
): Promise<void> {
  const { subject, times } = arrival;
  const path = pathOf[subject.kind](subject.name);
  const queued = await ownState(draft, arrival, times === undefined ? arrival.senders : arrival.peers);
  const own = isRestored && sent !== undefined ? await withDelivered(draft, arrival, queued, sent) : queued;
  const result = await merged(subject.kind, { document: sent, times: times ?? {} }, own, restrictions(draft, arrival));
  let { document } = result;
  if (document !== undefined && (await missesDisabling(arrival, own.document, document)))
    document = disabled(subject.kind, document);
  if (document === undefined) return draft.remove(path);
  if (document !== sent || arrival.keepsSecret) {
    const transit = await timesInTransit(arrival, own.document, document);
    return writeForAll(draft, arrival, document, { ...withoutUnknown(result.times), ...transit });
  }
  const forwarded =
    arrival.atMs > documentTimeMs(own.document) ? await forwardedTimes(arrival, own.document, document) : [];
  if (forwarded.length === 0) return draft.write(path, document);
  const { outbox, atMs } = arrival;
  // A delivery between the two writes would send the previous state with the time of this one.
  await outbox.locked(subject, async (lock) => {
    for (const { peer, grantTimes } of forwarded) {
      const { detail } = (await outbox.pending(peer, subject)) ?? { detail: FORWARDED };
      await outbox.add(
        [peer],
        { ...subject, atMs: mayBeCopy(arrival, peer) ? atMs - CONVERSION_ERROR_MS : atMs, detail, grantTimes },
        lock,
      );
    }
    await draft.write(path, document);
  });
}

/**
 * A group that a comparison has found may be an incomplete copy of MinIO's, which lacks the users that were unknown. It must
 * not return there only because of a different conversion of its time.
 */
const mayBeCopy = ({ subject, source, times, minios }: Arrival, peer: Site): boolean =>
  subject.kind === 'group' && source !== undefined && !namesAllGrants(times) && minios.includes(peer);

/** What this change gives and revokes, for the peers without grant times. The author sends them a new account. */
async function timesInTransit(
  { subject: { kind }, times, atMs }: Arrival,
  before: Document | undefined,
  after: Document,
): Promise<GrantTimes | undefined> {
  if (isCredential(kind)) return before && times && joinTimes(inTransit(times));
  const isNamed = namesAllGrants(times) && before !== undefined;
  return inTransit(isNamed ? times : { ...(await timesOfEdit({ kind, before, after }, atMs)), ...times });
}

/**
 * This site may reach a third one before the sender does. Without the times, the third site's own change would undo a
 * revocation, and its own revocation would undo a later grant.
 */
async function forwardedTimes(
  arrival: Arrival,
  before: Document | undefined,
  after: Document,
): Promise<{ readonly peer: Site; readonly grantTimes: GrantTimes }[]> {
  const { outbox, peers, minios, timed, senders, subject, times = {} } = arrival;
  const others = peers.filter((peer) => senders.length > 1 || !senders.includes(peer));
  if (others.length === 0) return [];
  const keys = Object.keys(withoutUnknown(times));
  // No site has revoked a part of a new identity. A new attachment can have a Deny.
  const isNew = before === undefined && (await outbox.tombstone(subject)) === undefined;
  const isNeeded = isNew && !isAttachment(subject.kind) ? keys.some(isRevocation) : keys.length > 0;
  const transit = await timesInTransit(arrival, before, after);
  return others.flatMap((peer) => {
    const parts = [isNeeded && !minios.includes(peer) ? times : undefined, timed.includes(peer) ? undefined : transit];
    return parts.some((part) => part !== undefined) ? [{ peer, grantTimes: joinTimes(...parts) ?? {} }] : [];
  });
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
  const sent = await resultOf(draft, arrival, apply);
  if (sent === undefined) return;
  const own = await ownState(draft, arrival);
  const restricts = restrictions(draft, arrival, { site: source, atMs: arrival.atMs });
  const result = await merged(subject.kind, own, { ...sent, times }, restricts);
  if (result.document !== undefined && result.document !== own.document)
    await writeForAll(draft, arrival, result.document, result.times);
}

/** The state of an identity on a peer without grant times. */
interface UntimedState {
  readonly peer: Peer;
  /** Makes this site's identity equal to the peer's. */
  readonly apply: (draft: Draft) => Promise<unknown>;
  /** Undefined if the peer does not show it. */
  readonly atMs?: number | undefined;
}

/**
 * Applies the revocations in the earlier state of a peer without grant times. That peer has revoked each grant that it
 * lacks, unless its outbox entry shows that it has not had it.
 * @param target has the time that the identity had before the peer's state was read
 */
export async function adoptUnnamedRevocations(draft: Draft, target: Target, remote: UntimedState): Promise<void> {
  const [{ kind }, { peer, atMs: peerMs }] = [target.subject, remote];
  const [own, listed] = [await ownState(draft, target, [peer.site]), await resultOf(draft, target, remote.apply)];
  if (listed === undefined || (own.document === undefined && !isAttachment(kind))) return;
  const { document } = listed;
  const sentPolicy = (policy: Document | undefined): Promise<unknown> =>
    policyFor(peer, policy).catch((error: unknown) => {
      if (error instanceof PolicyError) return {};
      throw error;
    });
  const states = { before: own.document ?? {}, after: document };
  const keys = await impliedChanges(kind, states, keptRestrictions(draft, target, own.times), sentPolicy);
  // The earliest time yields to every change that this site has named. A third site may have delivered such a change.
  const atMs = target.peers.length > 1 ? (peerMs ?? 1) : 1;
  // MinIO dates neither users nor access keys.
  const sinceMs = isCredential(kind) ? 1 : peerMs;
  const made = keys.filter((key) => sinceMs === undefined || !isOppositeInTransit(own.times, key, sinceMs));
  const earlier = { document, times: Object.fromEntries(made.map((key) => [key, atMs])) };
  const result = await merged(kind, own, earlier, restrictions(draft, target, { site: peer.site, atMs: peerMs }));
  if (result.document === undefined || result.document === own.document) return;
  // A change that has arrived since may have granted the same again.
  if (documentTimeMs(own.document) > target.atMs) throw new Error('it changed while it was compared with that site');
  await writeForAll(draft, target, result.document, result.times);
}

/**
 * The keys of `GrantTimes` that explain why an identity has less than it had before.
 * @param sentPolicy gives the form in which the site with the later state has received a policy
 */
async function impliedChanges(
  kind: IdentityKind,
  { before, after }: { readonly before: Document; readonly after: Document | undefined },
  restricts: Restricts,
  sentPolicy = (policy: Document | undefined): Promise<unknown> => Promise.resolve(policy),
): Promise<string[]> {
  const held = itemsOf(kind, after);
  const keys = [...held.keys()].map((grant) => `+${grant}`);
  if (isDisabled(kind, after)) keys.push(`-${STATUS}`);
  for (const [grant, item] of itemsOf(kind, before))
    if (!held.has(grant) && !(await restricts(item, isDisabled(kind, before)))) keys.push(`-${grant}`);
  if (kind === 'accessKey') keys.push(`-${EXPIRATION}`);
  if (kind === 'accessKey' || kind === 'policy') {
    const sent = await sentPolicy(policyIn(kind, before));
    if (!(await isNarrower(sent as Document | undefined, policyIn(kind, after)))) keys.push(`-${POLICY}`);
  }
  return keys;
}

/** Adds the revocations that a restored site has forgotten. They are at most as late as this site's last change. */
async function withDelivered(
  draft: Draft,
  target: Arrival,
  own: IdentityState,
  sent: Document,
): Promise<IdentityState> {
  const { outbox, subject } = target;
  const atMs = Math.max(documentTimeMs(own.document), (await outbox.tombstone(subject))?.atMs ?? 0);
  if (atMs === 0) return own;
  const restricts = keptRestrictions(draft, target, target.times ?? {}, {});
  const keys = await impliedChanges(subject.kind, { before: sent, after: own.document }, restricts);
  return { ...own, times: { ...Object.fromEntries(keys.map((key) => [key, atMs])), ...own.times } };
}

/** The identity as a change would leave it. Nothing is written. */
export async function resultOf(
  draft: Draft,
  { subject }: Target,
  apply: (draft: Draft) => Promise<unknown>,
): Promise<Pick<IdentityState, 'document'> | undefined> {
  const path = pathOf[subject.kind](subject.name);
  let sent: Pick<IdentityState, 'document'> | undefined;
  const write = (at: string, document?: Document): Promise<void> => {
    if (at === path) sent = { document };
    return Promise.resolve();
  };
  // An outdated change is not refused. It may name a user or group that has been removed since.
  await apply({ ...draft, write, remove: write }).catch((error: unknown) => {
    if (!(error instanceof SiteError) && !isStorageError(error, 'access-key-not-found', 'user-not-found')) throw error;
  });
  return sent;
}

async function queuedTimes(outbox: Outbox, peers: readonly Site[], subject: Target['subject']): Promise<GrantTimes> {
  const entries = await Promise.all(peers.map((peer) => outbox.pending(peer, subject)));
  return joinTimes(...entries.map((entry) => entry?.grantTimes)) ?? {};
}

/** The identity, with the times of the changes that these peers still lack. */
async function ownState(draft: Draft, target: Target, peers = target.peers): Promise<IdentityState> {
  const { outbox, subject } = target;
  const document = await draft.read(pathOf[subject.kind](subject.name));
  return { document, times: await queuedTimes(outbox, peers, subject) };
}

/** The latest of the times in an identity's document, tombstone and outbox entries. */
export async function lastChangeMs(
  outbox: Outbox,
  peers: readonly Site[],
  subject: Target['subject'],
  document: Document | undefined,
): Promise<number> {
  const entries = await Promise.all([outbox.tombstone(subject), ...peers.map((one) => outbox.pending(one, subject))]);
  return Math.max(documentTimeMs(document), ...entries.map((entry) => entry?.atMs ?? 0));
}

/** Dates the document after both states, and queues it for every peer. */
export async function writeForAll(draft: Draft, target: Target, document: Document, times: GrantTimes): Promise<void> {
  const { outbox, peers, subject } = target;
  await outbox.locked(subject, async (lock) => {
    const atMs = Math.max(target.atMs, await lastChangeMs(outbox, peers, subject, document)) + 1;
    await outbox.add(peers, { ...subject, atMs, grantTimes: joinTimes(times) ?? {} }, lock);
    await draft.write(pathOf[subject.kind](subject.name), withDocumentTime(subject.kind, document, atMs));
  });
}

/** @param remote the state that has the member or policy, unless it is this site's. One from a backup has no site or time. */
function restrictions(
  { directory }: Draft,
  { outbox, subject: { kind, name } }: Target,
  remote?: { readonly site?: Site; readonly atMs?: number | undefined },
): Restricts {
  return async (item, isGroupDisabled) => {
    if (kind === 'user' || (kind === 'group' && !directory.users.has(item))) return false;
    if (!(kind === 'group' ? isRestricting(directory, name, isGroupDisabled) : hasDeny(directory, item))) return false;
    if (remote === undefined) return true;
    // The grants of a removed user or group must not pass to the next one with that name.
    const holder = {
      kind: kind === 'attachedToGroup' ? 'group' : 'user',
      name: kind === 'group' ? item : name,
    } as const;
    const [{ site, atMs = 0 }, { removedMs } = {}] = [remote, await outbox.tombstone(holder)];
    if (removedMs === undefined) return true;
    return site !== undefined && atMs > removedMs && (await outbox.pending(site, holder))?.removedMs === undefined;
  };
}

/**
 * The restrictions that stay although the other state lacks them. The absence of one that also gives access is a revocation,
 * unless an undelivered change in `times` has added it.
 */
function keptRestrictions(draft: Draft, target: Target, times: GrantTimes, remote?: object): Restricts {
  const [restricts, { kind, name }] = [restrictions(draft, target, remote), target.subject];
  return async (item, isGroupDisabled) =>
    (grantedMs(times, item) !== undefined || !givesAccess(draft.directory, kind, name, item)) &&
    restricts(item, isGroupDisabled);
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
