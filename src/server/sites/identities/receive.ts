/** Applies the identity changes that a peer sends. */
import { checkName } from '../../../shared/policy/index.js';
import { pathOf, type Document, type Draft } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED } from '../outbox.js';
import { skippingRefusal, type RefusableItem } from '../refusals.js';
import { SKEW_MS, timeMs, type Site, type SiteState } from '../state.js';
import { requireNoWaitingIdentities } from '../witnesses.js';
import { noteAgreement } from './agreements.js';
import { type IdentityChange, ForeignIdentity, changeIn, groupChange, mappingKind, removedUser } from './changes.js';
import { forgetLiftedRestrictions, formerMembers, formerUser, removeDependent } from './former-users.js';
import {
  FOUND_SECRET,
  isAttachment,
  isRestored,
  readGrantTimes,
  withoutRestored,
  revoking,
  SECRET,
  STATUS,
  type GrantTimes,
} from './grant-times.js';
import { keyOf } from './known.js';
import { checkRepair, notePassedCopy } from './minio-repairs.js';
import { adoptRevocations, lastChangeMs, storeKeepingRevocations, withCurrentSecret } from './missed-revocations.js';
import { creationTimeMs, documentTimeMs, isCredential, revokes, withCreationTime, type Lineage } from './precedence.js';
import { disableReplaced, hasLateGrants, revokeSessions } from './replaced-users.js';

/** A change in transit stays queued for a moment after MinIO has got it from its author. */
const TRANSIT_MS = 10_000;

/** @param isSiteKey the request is signed with the shared service account */
export async function receiveIdentity(
  context: SiteContext,
  state: SiteState,
  item: IdentityItem,
  isSiteKey: boolean,
): Promise<void> {
  const { from, removedMs, createdMs, grantTimes, owner } = item.mts;
  const times = grantTimes === undefined ? undefined : readGrantTimes(grantTimes);
  const shownMs = timeMs(item.updatedAt);
  // A later time would override every change until then.
  if (shownMs > context.clock.now() + SKEW_MS)
    throw new SiteError(`The change is dated ${item.updatedAt}, which is in the future; check the clocks of the sites`);
  const sentMs = from === '' ? await context.clients.minioTime(state.peers, shownMs) : shownMs;
  // A user's temporary credentials are removed too, and other processes do not announce those that they issue.
  if (item.iamUser?.isDeleteReq === true) await context.changes.prepareRemoval(item.iamUser.accessKey);
  const named = { times: times && withoutRestored(times), isRestored: isRestored(times) };
  const sender = from === '' ? undefined : { from, removedMs, createdMs, ...named, hasOwner: owner !== undefined };
  const repair = sender === undefined && isSiteKey ? await checkRepair(context, state, item) : undefined;
  if (repair === 'overruled') return;
  if (sender !== undefined) await notePassedCopy(context, state, item);
  const amended = await withCurrentSecret(context, item, possibleSenders(context, state, { sender }));
  const origin = { sender, missesSecret: amended !== undefined };
  const apply = async (): Promise<void> => {
    const change = await changeIn(context, amended ?? item);
    // MinIO sends only the members that change, so a group from a backup would get the time of that change.
    if (sender === undefined && change.kind === 'group') await requireNoWaitingIdentities(context, change);
    const checked = async (draft: Draft): Promise<unknown> => {
      const senders = possibleSenders(context, state, origin);
      const former = await formerMembers(context, item, senders, draft.directory);
      if (item.groupInfo && former.size > 0)
        return groupChange(item.groupInfo.updateReq, item.mts.isComplete, former).apply(draft);
      const user = change.isRemoval === true ? undefined : await formerUser(context, item, senders);
      if (user === undefined) return change.apply(draft);
      // MinIO does not remove temporary credentials with their user.
      if (change.kind === 'temporary' && sender === undefined)
        await context.outbox.queue(senders, {
          kind: 'temporary',
          name: change.name,
          atMs: context.changeClock.now(),
          detail: user,
        });
      throw removedUser(user);
    };
    await applyIdentity(context, state, { ...change, apply: checked }, repair?.atMs ?? sentMs, origin);
  };
  if (sender === undefined && !isSiteKey) return apply();
  const applyChecked = (): Promise<void> => checkingReplacement(context, state, amended ?? item, sender, apply);
  if (sender !== undefined) return applyChecked();
  await skippingRefusal(context, context.clients.possibleMinios(state.peers), refusableItem(item), () =>
    applyChecked().catch((error: unknown) => {
      if (!(error instanceof ForeignIdentity)) throw error;
      context.log.warn(
        'an identity change from MinIO was skipped; `mts replicate verify` shows whether it is still missing',
        {
          type: item.type,
          reason: error.message,
        },
      );
    }),
  );
  await noteSentAccount(context, context.clients.soleMinio(state.peers), item);
}

/** False if an mts site has set the secret key. Otherwise MinIO has, and the sender may only pass it on. */
const mayComeFromMinio = (sender: Sender | undefined): boolean =>
  sender === undefined ||
  (sender.times !== undefined &&
    (FOUND_SECRET in sender.times || !(`-${SECRET}` in sender.times || `+${SECRET}` in sender.times)));

/** Applies an item. If it brings a user's new secret key from MinIO, the rules of `replaced-users.ts` follow. */
async function checkingReplacement(
  context: SiteContext,
  state: SiteState,
  { iamUser }: IdentityItem,
  sender: Sender | undefined,
  apply: () => Promise<void>,
): Promise<void> {
  const [{ changes, clients }, name, secretKey] = [context, iamUser?.accessKey ?? '', iamUser?.userReq?.secretKey];
  const ownSecret = async (): Promise<string | undefined> => (await changes.directory()).users.get(name)?.secretKey;
  if (!secretKey || !mayComeFromMinio(sender) || ((await ownSecret()) ?? secretKey) === secretKey) return apply();
  const minios = clients.possibleMinios(state.peers).filter(({ deploymentID }) => deploymentID !== sender?.from);
  // The new secret key lets those changes be delivered, so they are read first.
  const minio = (await hasLateGrants(context, minios, name, TRANSIT_MS)) ? minios[0] : undefined;
  await apply();
  if ((await ownSecret()) !== secretKey) return;
  if (minio !== undefined) await disableReplaced(context, state, minio, name);
  if (!(FOUND_SECRET in (sender?.times ?? {}))) return;
  await changes.prepareRemoval(name);
  await changes.make((draft) => revokeSessions(context, state, draft, name));
}

async function noteSentAccount(context: SiteContext, minio: Site | undefined, item: IdentityItem): Promise<void> {
  const { iamUser: user, serviceAccountChange: key } = item;
  const keyChange = key?.crSvcAccCreate ?? key?.crSvcAccUpdate;
  const name = (user ?? keyChange)?.accessKey;
  const account = name === undefined ? undefined : (await context.changes.directory()).account(name);
  if (minio === undefined || account === undefined) return;
  if (account.secretKey === (user?.userReq ?? keyChange)?.secretKey)
    await noteAgreement(context, minio, account, 'secret');
  if (keyChange) await noteAgreement(context, minio, account, 'limits');
}

/** Also for an item that is invalid. */
function refusableItem(item: IdentityItem): RefusableItem {
  const { type, iamUser, groupInfo, policyMapping, serviceAccountChange: key, stsCredential } = item;
  const account = iamUser ?? key?.crSvcAccCreate ?? key?.crSvcAccUpdate ?? key?.crSvcAccDelete ?? stsCredential;
  const name = account?.accessKey ?? groupInfo?.updateReq.group ?? policyMapping?.userOrGroup ?? item.name;
  const kinds = {
    policy: 'policy',
    'iam-user': 'user',
    'group-info': 'group',
    'policy-mapping': policyMapping ? mappingKind(policyMapping) : 'attachedToUser',
    'service-account': 'accessKey',
    'sts-account': 'temporary',
  } as const;
  return { kind: kinds[type], name, label: `the ${type} ${JSON.stringify(name.slice(0, 255))}` };
}

interface Sender extends Lineage {
  readonly from: string;
  readonly times?: GrantTimes | undefined;
  readonly isRestored?: boolean;
  /** It has shown to which user of that name the identity belongs. */
  readonly hasOwner?: boolean;
}

/** Where a change comes from. Without a sender or a listing, that is one of the MinIO peers. */
interface Origin {
  readonly sender?: Sender | undefined;
  /** The peer on which this site has found the change. */
  readonly listedBy?: Site;
  /** The MinIO peer on which the identity is missing, although it has had it. */
  readonly removedOn?: Site;
  /** The change had a secret key that this site has replaced. */
  readonly missesSecret?: boolean;
}

function possibleSenders(
  { clients }: SiteContext,
  { peers }: SiteState,
  { sender, listedBy }: Origin,
): readonly Site[] {
  if (listedBy !== undefined) return [listedBy];
  return sender === undefined
    ? clients.possibleMinios(peers)
    : peers.filter((peer) => peer.deploymentID === sender.from);
}

/**
 * The later change wins. `datedMs` is 0 for a change without a time, which applies unless this site has an undelivered
 * change or a recent removal of the identity. Between mts sites, the removal of a user or access key also wins against
 * every change that was made without knowing of it. Other revocations survive a change that did not name them.
 */
export async function applyIdentity(
  context: SiteContext,
  state: SiteState,
  { kind, name, apply, isRemoval = false }: IdentityChange,
  datedMs: number,
  origin: Origin = {},
): Promise<void> {
  const [{ changes, outbox, known, clients, changeClock }, { peers }, { sender }] = [context, state, origin];
  checkName('identity', name);
  const subject = { kind, name };
  const path = pathOf[kind](name);
  const source = peers.find(({ deploymentID }) => deploymentID === sender?.from);
  await changes.make(async (draft) => {
    const before = await draft.read(path);
    const sentMs = sender
      ? datedMs
      : changeClock.following(await lastChangeMs(outbox, peers, subject, before), datedMs);
    const isTracked = sender !== undefined && source !== undefined && isCredential(kind);
    const removedMs = isTracked ? ((await outbox.tombstone(subject))?.removedMs ?? 0) : 0;
    const own = { removedMs, createdMs: before && creationTimeMs(before) };
    const isUnseenRemoval = isTracked && isRemoval && revokes(sender, own) && sender.removedMs >= sentMs;
    if (isTracked && !isRemoval && revokes(own, sender)) {
      if ((await outbox.pending(source, subject))?.removedMs)
        throw new SiteError(`${JSON.stringify(name)} was removed on this site, and that removal is still on its way`);
      // Earlier releases send no creation time.
      if (sender.createdMs !== undefined) return;
    }
    const nowMs = draft.nowMs + changeClock.leadMs;
    const atMs = sentMs || nowMs;
    const senders = possibleSenders(context, state, origin);
    const [times, keepsSecret] = [source && sender?.times, senders.length > 0 && origin.missesSecret === true];
    const [minios, timed] = [clients.knownMinios(peers), clients.timed(peers)];
    const arrival = { outbox, peers, minios, timed, source, senders, subject, atMs, nowMs, times, keepsSecret };
    const isEarlier = async (): Promise<boolean> =>
      (sentMs > 0 && documentTimeMs(before) > sentMs) || outbox.overrides(peers, subject, sentMs);
    if (!isUnseenRemoval && (await isEarlier())) return adoptRevocations(draft, arrival, apply);
    const createdMs = sender?.createdMs ?? own.createdMs ?? atMs;
    const store = async (at: string, document?: Document): Promise<void> => {
      if (at !== path && isRemoval && document === undefined) return removeDependent(draft, arrival, at);
      if (at !== path || kind === 'temporary') return document ? draft.write(at, document) : draft.remove(at);
      const dated = document && isCredential(kind) ? withCreationTime(document, createdMs) : document;
      await storeKeepingRevocations(draft, arrival, dated, sender?.isRestored);
    };
    if (kind === 'user' && isRemoval && before !== undefined) await forgetLiftedRestrictions(draft, arrival);
    await apply({ ...draft, write: store, remove: store, updatedAt: new Date(atMs).toISOString() });
    const isPresent = (await draft.read(path)) !== undefined;
    const holder = source ?? clients.soleMinio(peers);
    for (const peer of peers) if (!isPresent || peer === holder) known.note(peer, subject, isPresent);
    // The other peers may have had only a former user's key or attachment, so its absence there would be no removal.
    if (isPresent && before === undefined && sender?.hasOwner === true)
      for (const peer of peers) if (peer !== holder) known.noteKey(peer, keyOf(subject), false);
    // MinIO has not sent a change that this site had to find, and another MinIO site would drop it as a forwarded one.
    const author = origin.removedOn ?? (isCredential(kind) ? origin.listedBy : undefined);
    const unsent = author
      ? clients.possibleMinios(peers).filter((peer) => peer.deploymentID !== author.deploymentID)
      : [];
    if (isPresent && unsent.length > 0) await outbox.queue(unsent, { ...subject, ...revoking([STATUS], atMs) });
    // Another MinIO site may have missed the removal of an account that has never arrived here, and would restore it.
    // An attachment has already been removed with its holder, but MinIO keeps that of a holder that is created again.
    const isPassedOn =
      before !== undefined ||
      (source !== undefined && isRemoval && isAttachment(kind)) ||
      (source === undefined && isRemoval && isCredential(kind) && clients.hasSeveralMinios(peers));
    if (isPresent || (!isPassedOn && source === undefined)) return;
    const removed = { ...subject, atMs, removedMs: atMs, detail: FORWARDED, grantTimes: times };
    await outbox.locked(subject, async (lock) => {
      await outbox.noteTombstone(removed, lock, { replaces: isUnseenRemoval });
      if (kind === 'temporary' || (!isPassedOn && !isUnseenRemoval)) return;
      if (isUnseenRemoval) await outbox.discard(peers, subject, lock);
      // The sender may be offline, or as MinIO forget the removal, before a third site has it.
      if (peers.length > 1)
        await outbox.add(
          peers.filter((peer) => senders.length > 1 || !senders.includes(peer)),
          removed,
          lock,
        );
      await outbox.add(unsent, { ...subject, atMs: Math.max(atMs, nowMs) }, lock);
    });
  });
}
