/** Applies the identity changes that a peer sends. */
import { checkName, heldPolicy, isExternalGroup } from '../../../shared/policy/index.js';
import {
  groupOf,
  importAccessKey,
  isExternal,
  leaveGroup,
  namesIn,
  openToken,
  pathOf,
  putUser,
  removeUser,
  replaceGroup,
  setUserStatus,
  SITE_ACCESS_KEY,
  temporaryDocument,
  tokenClaims,
  writePolicy,
  type Claims,
  type Directory,
  type Document,
  type Draft,
  type IdentityKind,
} from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityItem } from '../messages.js';
import { FORWARDED } from '../outbox.js';
import { skippingRefusal, type RefusableItem } from '../refusals.js';
import { SKEW_MS, timeMs, type Site, type SiteState } from '../state.js';
import { requireNoWaitingIdentities } from '../witnesses.js';
import { noteAgreement } from './agreements.js';
import { formerUser, removeDependent } from './former-users.js';
import {
  isAttachment,
  isRestored,
  readGrantTimes,
  withoutRestored,
  revoking,
  STATUS,
  type GrantTimes,
} from './grant-times.js';
import { checkRepair, notePassedCopy } from './minio-repairs.js';
import { adoptRevocations, storeKeepingRevocations, withCurrentSecret } from './missed-revocations.js';
import { creationTimeMs, documentTimeMs, isCredential, revokes, withCreationTime, type Lineage } from './precedence.js';
import { REVOKED_CLAIM } from './send.js';

export interface IdentitySubject {
  readonly kind: IdentityKind;
  readonly name: string;
}

export interface IdentityChange extends IdentitySubject {
  readonly apply: (draft: Draft) => Promise<unknown>;
  readonly isRemoval?: boolean;
}

/** A change that cannot apply here, because its user or group is missing or is this site's root user. */
class ForeignIdentity extends SiteError {}

/** @param isSiteKey the request is signed with the shared service account */
export async function receiveIdentity(
  context: SiteContext,
  state: SiteState,
  item: IdentityItem,
  isSiteKey: boolean,
): Promise<void> {
  const { from, removedMs, createdMs, grantTimes } = item.mts;
  const times = grantTimes === undefined ? undefined : readGrantTimes(grantTimes);
  const shownMs = timeMs(item.updatedAt);
  // A later time would override every change until then.
  if (shownMs > context.clock.now() + SKEW_MS)
    throw new SiteError(`The change is dated ${item.updatedAt}, which is in the future; check the clocks of the sites`);
  const sentMs = from === '' ? await context.clients.minioTime(state.peers, shownMs) : shownMs;
  // A user's temporary credentials are removed too, and other processes do not announce those that they issue.
  if (item.iamUser?.isDeleteReq === true) await context.changes.prepareRemoval(item.iamUser.accessKey);
  const named = { times: times && withoutRestored(times), isRestored: isRestored(times) };
  const sender = from === '' ? undefined : { from, removedMs, createdMs, ...named };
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
      const user = change.isRemoval === true ? undefined : await formerUser(context, item, senders);
      if (user === undefined) return change.apply(draft);
      // MinIO does not remove temporary credentials with their user.
      if (change.kind === 'temporary' && sender === undefined)
        await context.outbox.queue(senders, { kind: 'temporary', name: change.name, atMs: draft.nowMs, detail: user });
      throw new ForeignIdentity(`The user ${JSON.stringify(user)} was removed, and that removal is still on its way`);
    };
    await applyIdentity(context, state, { ...change, apply: checked }, repair?.atMs ?? sentMs, origin);
  };
  if (sender !== undefined || !isSiteKey) return apply();
  await skippingRefusal(context, context.clients.possibleMinios(state.peers), refusableItem(item), () =>
    apply().catch((error: unknown) => {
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
 * The later change wins. `sentMs` is 0 for a change without a time, which applies unless this site has an undelivered
 * change or a recent removal of the identity. Between mts sites, the removal of a user or access key also wins against
 * every change that was made without knowing of it. Other revocations survive a change that did not name them.
 */
export async function applyIdentity(
  context: SiteContext,
  state: SiteState,
  { kind, name, apply, isRemoval = false }: IdentityChange,
  sentMs: number,
  origin: Origin = {},
): Promise<void> {
  const [{ changes, outbox, known, clients }, { peers }, { sender }] = [context, state, origin];
  checkName('identity', name);
  const subject = { kind, name };
  const path = pathOf[kind](name);
  const source = peers.find(({ deploymentID }) => deploymentID === sender?.from);
  await changes.make(async (draft) => {
    const before = await draft.read(path);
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
    const atMs = sentMs || draft.nowMs;
    const senders = possibleSenders(context, state, origin);
    const [times, keepsSecret] = [source && sender?.times, senders.length > 0 && origin.missesSecret === true];
    const [minios, timed] = [clients.knownMinios(peers), clients.timed(peers)];
    const arrival = { outbox, peers, minios, timed, source, senders, subject, atMs, times, keepsSecret };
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
    await apply({ ...draft, write: store, remove: store, updatedAt: new Date(atMs).toISOString() });
    const isPresent = (await draft.read(path)) !== undefined;
    const holder = source ?? clients.soleMinio(peers);
    for (const peer of peers) if (!isPresent || peer === holder) known.note(peer, subject, isPresent);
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
          peers.filter((peer) => peer !== source),
          removed,
          lock,
        );
      await outbox.add(unsent, { ...subject, atMs: Math.max(atMs, draft.nowMs) }, lock);
    });
  });
}

function present<Value>(value: Value | null | undefined, member: string): Value {
  if (value === undefined || value === null)
    throw new SiteError(`Invalid site replication message: ${member} is missing`);
  return value;
}

export function changeIn(context: SiteContext, item: IdentityItem): IdentityChange | Promise<IdentityChange> {
  switch (item.type) {
    case 'policy':
      return policyChange(item.name, item.policy);
    case 'iam-user':
      return userChange(present(item.iamUser, 'iamUser'), item.mts.sshKeys);
    case 'group-info':
      return groupChange(present(item.groupInfo, 'groupInfo').updateReq, item.mts.isComplete);
    case 'policy-mapping':
      return mappingChange(present(item.policyMapping, 'policyMapping'));
    case 'service-account':
      return accessKeyChange(present(item.serviceAccountChange, 'serviceAccountChange'));
    case 'sts-account':
      return temporaryChange(context, present(item.stsCredential, 'stsCredential'), item.mts.groups ?? undefined);
  }
}

/** Removes an identity if it exists, with everything that depends on it. */
export function removal({ kind, name }: IdentitySubject): IdentityChange {
  const apply = async (draft: Draft): Promise<void> => {
    const { directory } = draft;
    if (kind === 'user') {
      if (!directory.users.has(name)) return;
      // The groups keep their times, because the peer's own changes of them are older than the removal and follow it.
      const write: Draft['write'] = async (path, document) =>
        draft.write(path, { ...document, updatedAt: (await draft.read(path))?.['updatedAt'] });
      return removeUser({ ...draft, write }, name);
    }
    if (kind === 'accessKey') refuseLocalKey(draft, name, directory.accessKeys.get(name)?.parent);
    if (kind === 'group') await draft.remove(pathOf.attachedToGroup(name));
    await draft.remove(pathOf[kind](name));
  };
  return { kind, name, apply, isRemoval: true };
}

/** Sites can have different root users, so a peer's ordinary user may have the name of this site's root user. */
function refuseLocalKey({ root }: Draft, accessKey: string, parent: string | undefined): void {
  if (accessKey === SITE_ACCESS_KEY || accessKey === root || parent === root)
    throw new ForeignIdentity(`The access key ${accessKey} belongs to this site's root user or to site replication`);
}

/** True for credentials of a built-in user who does not exist. Users of identity providers have no documents. */
export function isOrphan(directory: Directory, user: string, claims: Claims): boolean {
  if (directory.users.has(user) || directory.externalAttachments.has(user) || isExternalGroup(user)) return false;
  return !isExternal(claims);
}

/** Credentials that a peer issued before it learned of the user's removal would serve the next user of that name. */
function refuseOrphan({ directory }: Draft, accessKey: string, user: string, claims: Claims): void {
  if (directory.account(accessKey) === undefined && isOrphan(directory, user, claims))
    throw new ForeignIdentity(`The user ${JSON.stringify(user)} of ${JSON.stringify(accessKey)} does not exist`);
}

function requireUser({ directory }: Draft, name: string): void {
  if (!directory.users.has(name)) throw new ForeignIdentity(`The user ${JSON.stringify(name)} does not exist`);
}

export function policyChange(name: string, policy: unknown): IdentityChange {
  // Validated first: a document whose only field is misspelt must not pass for an empty one.
  const document = heldPolicy(policy ?? {});
  if (document.Statement.length === 0) return removal({ kind: 'policy', name });
  return { kind: 'policy', name, apply: (draft) => writePolicy(draft, name, document) };
}

function userChange(
  { accessKey: name, isDeleteReq, userReq }: NonNullable<IdentityItem['iamUser']>,
  sshKeys: readonly string[] | undefined,
): IdentityChange {
  if (isDeleteReq) return removal({ kind: 'user', name });
  const { secretKey, status } = present(userReq, 'userReq');
  const apply = (draft: Draft): Promise<void> => {
    if (secretKey === '') return setUserStatus(draft, name, present(status, 'status'));
    // MinIO sends no SSH keys, and forgets a removal that it cannot deliver, so another secret key may be another user's.
    const isSameUser = draft.directory.users.get(name)?.secretKey === secretKey;
    return putUser(draft, name, {
      secretKey,
      isEnabled: status === true,
      sshKeys: isSameUser ? sshKeys : (sshKeys ?? []),
    });
  };
  return { kind: 'user', name, apply };
}

export function groupChange(
  { group: name, members, groupStatus, isRemove }: NonNullable<IdentityItem['groupInfo']>['updateReq'],
  isComplete: boolean,
): IdentityChange {
  if (isRemove && (isComplete || members.length === 0)) return removal({ kind: 'group', name });
  const apply = async (draft: Draft): Promise<void> => {
    if (isRemove) return draft.directory.groups.has(name) ? leaveGroup(draft, name, members) : undefined;
    const before = groupOf((await draft.read(pathOf.group(name))) ?? {});
    // An unknown user is left out instead of refusing the change, which may also remove members or disable the group.
    const users = members.filter((member) => draft.directory.users.has(member));
    const all = isComplete ? users : [...new Set([...before.members, ...users])];
    await replaceGroup(draft, name, { isEnabled: groupStatus ?? before.isEnabled, members: all });
    for (const member of members) requireUser(draft, member);
  };
  return { kind: 'group', name, apply };
}

type Mapping = NonNullable<IdentityItem['policyMapping']>;

const mappingKind = ({ isGroup, userType }: Mapping): IdentityKind =>
  isGroup ? 'attachedToGroup' : userType === 1 ? 'attachedToOutsider' : 'attachedToUser';

export function mappingChange(mapping: Mapping): IdentityChange {
  const { userOrGroup: name, isGroup } = mapping;
  const kind = mappingKind(mapping);
  const policies = namesIn(mapping.policy);
  if (policies.length === 0) return removal({ kind, name });
  const apply = (draft: Draft): Promise<void> => {
    // A mapping without its user or group would give its policies to the next one with that name.
    if (kind === 'attachedToUser') requireUser(draft, name);
    if (isGroup && !isExternalGroup(name) && !draft.directory.groups.has(name))
      throw new ForeignIdentity(`The group ${JSON.stringify(name)} does not exist`);
    // A policy that has not arrived yet grants nothing until it does.
    return draft.write(pathOf[kind](name), { version: 1, policy: policies.join(','), updatedAt: draft.updatedAt });
  };
  return { kind, name, apply };
}

export function accessKeyChange(change: NonNullable<IdentityItem['serviceAccountChange']>): IdentityChange {
  const { crSvcAccCreate: created, crSvcAccUpdate, crSvcAccDelete } = change;
  const sent = created ?? crSvcAccUpdate;
  if (sent === undefined || sent === null)
    return removal({ kind: 'accessKey', name: present(crSvcAccDelete, 'the change').accessKey });
  const { accessKey, expiration } = sent;
  const apply = (draft: Draft): Promise<unknown> => {
    const stored = draft.directory.accessKeys.get(accessKey);
    refuseLocalKey(draft, accessKey, stored?.parent);
    // An update omits what does not change.
    const before = created ? undefined : stored;
    const user = created?.parent ?? before?.parent;
    if (user === undefined) throw new SiteError(`The access key ${JSON.stringify(accessKey)} does not exist`);
    refuseLocalKey(draft, accessKey, user);
    const sentClaims = created ? Object.fromEntries(created.claims) : tokenClaims(before?.sessionToken ?? '');
    const { 'sessionPolicy-extracted': _, sessionPolicy: sealed, ...claims } = sentClaims;
    refuseOrphan(draft, accessKey, user, claims);
    const ownPolicy = sealed === undefined ? undefined : sessionPolicyIn(sealed);
    return importAccessKey(draft, {
      accessKey,
      user,
      groups: created?.groups ?? before?.groups ?? [],
      claims,
      secretKey: sent.secretKey || before?.secretKey,
      isEnabled: sent.status ?? before?.isEnabled,
      name: sent.name || before?.name,
      description: sent.description || before?.description,
      policy: sent.sessionPolicy ?? ownPolicy ?? null,
      isFromPeer: true,
      expires: {
        ms: expiration === undefined || expiration === null ? before?.expiresMs : timeMs(expiration) || undefined,
      },
    });
  };
  return { kind: 'accessKey', name: accessKey, apply };
}

/** The policy in a claim. One that cannot be read is refused, because the key would be unrestricted without it. */
function sessionPolicyIn(sealed: unknown): unknown {
  try {
    return JSON.parse(Buffer.from(sealed as string, 'base64').toString());
  } catch {
    throw new SiteError('Invalid site replication message: the claim sessionPolicy is not a policy');
  }
}

async function temporaryChange(
  { recorder, sources, rootSecret }: SiteContext,
  {
    accessKey,
    secretKey,
    sessionToken,
    parentUser: user,
    parentPolicyMapping,
  }: NonNullable<IdentityItem['stsCredential']>,
  sentGroups: readonly string[] | undefined,
): Promise<IdentityChange> {
  const subject = { kind: 'temporary', name: accessKey } as const;
  const claims = openToken(sessionToken, await recorder.secretKey()) ?? openToken(sessionToken, rootSecret);
  const { exp, accessKey: owner, parent = user, ldapUser, ldapActualUser = ldapUser, ldapUsername } = claims ?? {};
  const expiresMs = Number(exp) * 1000;
  if (claims === undefined || owner !== accessKey || parent !== user || 'sa-policy' in claims || !(expiresMs > 0))
    throw new SiteError(`The session token of ${JSON.stringify(accessKey)} was not issued for it by a peer site`);
  if (claims[REVOKED_CLAIM] === true) return removal(subject);
  checkName('user', user);
  const isLdap = sentGroups === undefined && typeof ldapUsername === 'string' && typeof ldapActualUser === 'string';
  const groups = (isLdap ? await sources().ldap?.groupsOf(ldapUsername, ldapActualUser) : sentGroups) ?? [];
  const apply = async (draft: Draft): Promise<void> => {
    const { directory } = draft;
    refuseLocalKey(draft, accessKey, user);
    if (directory.users.has(accessKey) || directory.accessKeys.has(accessKey))
      throw new SiteError(`${JSON.stringify(accessKey)} is a user or an access key on this site`);
    if (expiresMs <= draft.nowMs) return;
    refuseOrphan(draft, accessKey, user, claims);
    // MinIO's healing also sends the policies of its own users here, which would outlive their detachment.
    if (parentPolicyMapping !== '' && !directory.users.has(user))
      await mappingChange({ userOrGroup: user, userType: 1, isGroup: false, policy: parentPolicyMapping }).apply(draft);
    const credentials = { accessKey, secretKey, sessionToken, expiresMs };
    await draft.write(
      pathOf.temporary(accessKey),
      temporaryDocument(credentials, { user, groups }, timeMs(draft.updatedAt)),
    );
  };
  return { ...subject, apply };
}
