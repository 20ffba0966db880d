/** Sends the current state of one identity to one peer. */
import { errorMessage, isRecord, isRejectionStatus } from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { isExternalGroup, isMisreadByMinio, PolicyError } from '../../../shared/policy/index.js';
import {
  accountOf,
  attachmentOf,
  groupOf,
  newSecretKey,
  openToken,
  policyDocumentOf,
  sessionPolicyOf,
  signToken,
  tokenClaims,
  type Account,
  type Document,
  type IdentityKind,
} from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { readMessage, userInfoSchema } from '../messages.js';
import { FORWARDED, type Entry } from '../outbox.js';
import { policyFor, type Peer } from '../peer.js';
import { timeMs, wireTime } from '../state.js';
import { hasAgreement } from './agreements.js';
import { REVOKED_CLAIM } from './changes.js';
import { hasAccessKey, removableMembers } from './confirm.js';
import { ownerLineage } from './former-users.js';
import { EXPIRATION, namesAllGrants, POLICY, SECRET, UNKNOWN_TIMES } from './grant-times.js';
import { MinioExport } from './minio-export.js';
import { creationTimeMs, isCredential } from './precedence.js';

/** Longer than the clock skew that signatures allow, because MinIO refuses expired credentials. */
const REVOKED_LIFETIME_MS = 20 * 60_000;
const NEVER = '1970-01-01T00:00:00Z';
const DENY_ALL = {
  Version: '2012-10-17',
  Statement: [{ Effect: 'Deny', Action: ['s3:*'], Resource: ['arn:aws:s3:::*'] }],
};
const USER_TYPES = { user: 0, external: 1 };

interface SendOptions {
  /** The peer has been sent this user or access key, and must apply it even if it holds a later change. */
  readonly isOverride?: boolean;
  /** MinIO has another user with this name. It would drop a dated removal after a later change of that user's policies. */
  readonly holdsFormerUser?: boolean | undefined;
  /** Adopts MinIO's revocations in a group with a pending change. The removal of a member's account would hide them. */
  readonly mergeGroup?: (name: string) => Promise<void>;
}

interface Sending extends SendOptions {
  readonly context: SiteContext;
  readonly peer: Peer;
  readonly entry: Entry;
  /** Undefined if the identity was removed. */
  readonly document: Document | undefined;
  /** `isFollowUp` omits the time, which MinIO would compare with that of the item before. */
  readonly send: (
    item: { readonly mts?: object; readonly [member: string]: unknown },
    isFollowUp?: boolean,
  ) => Promise<void>;
}

export async function sendIdentity(
  context: SiteContext,
  peer: Peer,
  entry: Entry,
  document: Document | undefined,
  options: SendOptions = {},
): Promise<void> {
  const { kind, name, detail } = entry;
  const removedMs = (await context.outbox.tombstone(entry))?.removedMs ?? 0;
  const hasSecret = peer.isMts && isCredential(kind) && document !== undefined;
  const history = hasSecret ? await context.retiredSecrets.of([name]) : undefined;
  const retired = history?.unknown.length === 0 ? history.accounts : undefined;
  const owner = peer.isMts && document ? await ownerLineage(context, entry, document) : undefined;
  const deliver = (state: Document | undefined, atMs: number): Promise<void> => {
    const send: Sending['send'] = (item, isFollowUp = false) =>
      peer.client.put('peer/iam-item', {
        ...item,
        updatedAt: wireTime(isFollowUp ? 0 : peer.clock.toPeer(atMs)),
        mts: {
          ...item.mts,
          from: context.deploymentId,
          removedMs,
          retired,
          owner,
          createdMs: state && creationTimeMs(state),
          grantTimes: peer.isMts ? (entry.grantTimes ?? UNKNOWN_TIMES) : undefined,
        },
      });
    const sent = SENDERS[kind as IdentityKind]({ ...options, context, peer, entry, document: state, send });
    return state === undefined ? sent.catch(ignoreMissing) : sent;
  };
  // Release 0.5 drops a change without a time while it has an undelivered one.
  if (options.isOverride) return deliver(document, peer.isMts ? Math.max(context.changeClock.now(), entry.atMs) : 0);
  // The keys, groups and policies that the peer has for the previous user of this name must not pass to the new one.
  const wasRemoved = entry.removedMs !== undefined && removedMs >= entry.removedMs;
  // MinIO would also remove the new user, which the site that made the change may have sent there already.
  const isRecreated = document !== undefined && wasRemoved;
  const isPassedOn = detail === FORWARDED || (isRecreated && isCreatedElsewhere(entry, document));
  const mayRemove = peer.epoch === undefined ? kind === 'user' && !isPassedOn : isCredential(kind);
  if (isRecreated && mayRemove) await deliver(undefined, options.holdsFormerUser ? 0 : removedMs);
  const isRevocation = isCredential(kind) && (document === undefined || accountOf(document, name)?.isEnabled === false);
  // A narrowed policy has just been merged with that of the peer.
  const isNarrowed = kind === 'policy' && `-${POLICY}` in (entry.grantTimes ?? {});
  // Without a time, MinIO applies it whatever it has.
  const isUndated = !peer.isMts && (isRevocation || isNarrowed) && detail !== FORWARDED;
  await deliver(
    document,
    isUndated ? 0 : isCredential(kind) && document === undefined && wasRemoved ? removedMs : entry.atMs,
  );
  if (isRecreated && !mayRemove && kind === 'user' && !peer.isMts)
    await removeFormerKeys(context, peer, entry, removedMs);
}

/** The entry ends with the removal, so another site has created the successor. */
const isCreatedElsewhere = ({ atMs, removedMs = 0 }: Entry, successor: Document): boolean =>
  atMs <= removedMs && creationTimeMs(successor) > atMs;

/**
 * Removes the access keys of a former user that this site has never had. MinIO keeps a key that is newer than the removal.
 * Another MinIO site may have got a removed key from this one's repair, so the removal is queued for all.
 */
async function removeFormerKeys(context: SiteContext, peer: Peer, entry: Entry, removedMs: number): Promise<void> {
  const [{ changes, clients, outbox, recorder, changeClock }, user] = [context, entry.name];
  const peers = (await recorder.state())?.peers ?? [];
  // A single MinIO site gets the removal from its author, unless that site was restored from a backup.
  const mayBeRestored = entry.writtenMs < context.replication.startedMs;
  if (!clients.hasSeveralMinios(peers) && !mayBeRestored) return;
  const unknownKeys = async (): Promise<string[]> => {
    const [{ accessKey: keys }, own] = [await MinioExport.read(peer), await changes.directory()];
    return [...keys].flatMap(([name, { parent }]) => (parent === user && !own.accessKeys.has(name) ? [name] : []));
  };
  const before = await unknownKeys();
  for (const name of before) {
    const removal = { kind: 'accessKey', name, atMs: removedMs, detail: FORWARDED, id: '', writtenMs: 0 } as const;
    await sendIdentity(context, peer, removal, undefined);
  }
  const kept = new Set(before.length > 0 ? await unknownKeys() : []);
  for (const name of before)
    if (!kept.has(name))
      await outbox.queue(clients.possibleMinios(peers), { kind: 'accessKey', name, atMs: changeClock.now() });
}

function ignoreMissing(error: unknown): void {
  if (!isS3Error(error) || !/does not exist|not found/i.test(error.message)) throw error;
}

const SENDERS: Readonly<Record<IdentityKind, (sending: Sending) => Promise<void>>> = {
  policy: async ({ peer, entry: { name }, document, send }) =>
    send({
      type: 'policy',
      name,
      policy: document === undefined ? null : await policyFor(peer, policyDocumentOf(document)),
    }),
  user: sendUser,
  group: sendGroup,
  attachedToUser: (sending) => sendMapping(sending, USER_TYPES.user, false),
  attachedToOutsider: (sending) => sendMapping(sending, USER_TYPES.external, false),
  attachedToGroup: (sending) =>
    sendMapping(sending, USER_TYPES[isExternalGroup(sending.entry.name) ? 'external' : 'user'], true),
  accessKey: sendAccessKey,
  temporary: sendTemporary,
};

/** False if the entry leaves the secret key as it is. Sending it would undo a rotation that MinIO could not deliver. */
function changesSecret({ entry: { grantTimes, removedMs } }: Sending): boolean {
  if (!namesAllGrants(grantTimes) || removedMs !== undefined) return true;
  return `+${SECRET}` in grantTimes || `-${SECRET}` in grantTimes;
}

/**
 * A change that names nothing may have set the same secret key again, for a MinIO peer that has never had it. With several
 * MinIO sites, that secret key can come from an outdated one, so the comparison decides.
 */
async function keepsSecret(sending: Sending, user: Account): Promise<boolean> {
  const { context, peer, entry } = sending;
  if (changesSecret(sending)) return false;
  if (Object.keys(entry.grantTimes ?? {}).length > 0) return true;
  const peers = (await context.recorder.state())?.peers ?? [];
  return context.clients.hasSeveralMinios(peers) || hasAgreement(context, peer.site, user, 'secret');
}

async function sendUser(sending: Sending): Promise<void> {
  const { peer, entry, document, send } = sending;
  const user = document && accountOf(document, entry.name);
  const userReq = user && { secretKey: user.secretKey, status: user.isEnabled ? 'enabled' : 'disabled' };
  const groups = user === undefined && !peer.isMts ? await outdatedGroups(sending) : [];
  for (const name of groups) await sending.mergeGroup?.(name);
  const change = (request: object | undefined): Promise<void> =>
    send({
      type: 'iam-user',
      iamUser: { accessKey: entry.name, isDeleteReq: user === undefined, userReq: request },
      mts: { sshKeys: user?.sshKeys ?? [] },
    });
  try {
    if (user === undefined || peer.isMts || !(await keepsSecret(sending, user))) return await change(userReq);
    await change({ ...userReq, secretKey: '' }).catch((error: unknown) => {
      ignoreMissing(error);
      return change(userReq);
    });
  } finally {
    for (const name of groups) await renewGroup(sending, name);
  }
}

/**
 * The groups of a user on a MinIO peer for which a later change is pending here. One that adds the user always counts,
 * because MinIO's later time can come from a third site's delivery of it.
 */
async function outdatedGroups({ context, peer: { client, site, clock }, entry }: Sending): Promise<string[]> {
  const user = await client.call('GET', 'user-info', { query: { accessKey: entry.name } }).catch((error: unknown) => {
    if (!isS3Error(error) || !isRejectionStatus(error.status)) throw error;
    return '{}';
  });
  const names: string[] = [];
  for (const name of readMessage(userInfoSchema, user).memberOf) {
    const pending = await context.outbox.pending(site, { kind: 'group', name });
    if (pending === undefined) continue;
    const isAdded = `+${entry.name}` in (pending.grantTimes ?? {});
    const { GroupDescMap: groups } = await client.info(site, { entity: 'group', entityvalue: name });
    if (isAdded || timeMs(groups.get(name)?.updatedAt) <= clock.toPeer(pending.atMs)) names.push(name);
  }
  return names;
}

/** MinIO dates a group by the last call that changed it. A call from here must not make a pending change look older. */
function renewGroup({ context: { outbox, changeClock }, peer }: Sending, name: string): Promise<void> {
  return outbox.queue([peer.site], { kind: 'group', name, atMs: changeClock.now() + 1 });
}

function sendMapping({ entry, document, send }: Sending, userType: number, isGroup: boolean): Promise<void> {
  const policy = attachmentOf(document ?? {}).policies.join(',');
  return send({ type: 'policy-mapping', policyMapping: { userOrGroup: entry.name, userType, isGroup, policy } });
}

async function sendGroup(sending: Sending): Promise<void> {
  const { peer, entry, document, send } = sending;
  const { name, atMs } = entry;
  const group = document && groupOf(document);
  const members = group?.members ?? [];
  const groupStatus = group?.isEnabled === false ? 'disabled' : 'enabled';
  const item = (update: object): Record<string, unknown> => ({
    type: 'group-info',
    groupInfo: { updateReq: { group: name, ...update } },
  });
  if (peer.isMts)
    return send({ ...item({ members, groupStatus, isRemove: group === undefined }), mts: { isComplete: true } });
  // MinIO only adds or removes members, so the difference is sent.
  const remote = (await peer.client.info(peer.site, { entity: 'group', entityvalue: name })).GroupDescMap.get(name);
  const kept = new Set(members);
  const mayRemove = await removableMembers(sending.context, entry, document);
  const extra = remote?.members.filter((member) => !kept.has(member) && mayRemove(member)) ?? [];
  const revokes =
    group === undefined ? remote !== undefined : extra.length > 0 || (!group.isEnabled && remote?.status === true);
  const leadMs = timeMs(remote?.updatedAt) - peer.clock.toPeer(atMs);
  // A state with MinIO's own time is a copy of its group, which lacks the members that were unknown when it was made.
  if (entry.detail === FORWARDED ? remote !== undefined && leadMs >= 0 : leadMs > 0 && !revokes) return;
  const updates = [
    ...(extra.length > 0 ? [{ members: extra, isRemove: true }] : []),
    // With a status and no members, MinIO would not create the group.
    ...(group !== undefined && remote === undefined ? [{}] : []),
    group === undefined ? { isRemove: true } : { members, groupStatus },
    // MinIO of 2023 creates a group as disabled, and enables it only by a call without members.
    ...(group?.isEnabled === true && members.length > 0 && remote?.status !== true ? [{ groupStatus }] : []),
  ];
  let isBegun = false;
  try {
    for (const update of updates) {
      await send(item(update), true);
      isBegun = true;
    }
  } catch (error) {
    if (isBegun) await renewGroup(sending, name);
    throw error;
  }
}

async function sendAccessKey(sending: Sending): Promise<void> {
  const { peer, entry, document } = sending;
  const account = document && accountOf(document, entry.name);
  const policy = await policyFor(peer, account && sessionPolicyOf(account.sessionToken)).catch(
    async (error: unknown) => {
      // The key must not keep a former policy, secret or status on a peer that cannot store its policy.
      if (error instanceof PolicyError) await sendKeyWith(sending, DENY_ALL);
      throw error;
    },
  );
  // MinIO ignores a policy without statements in an update.
  const statements = isRecord(policy) && policy['Version'] ? (policy['Statement'] ?? []) : undefined;
  const allowsNothing = Array.isArray(statements) && statements.length === 0;
  await sendKeyWith(sending, !peer.isMts && allowsNothing ? DENY_ALL : policy);
}

/**
 * MinIO can store a policy of null as an empty one, with which it denies every request of a key that expires. Older releases
 * need null to remove a policy, so it is sent for a known removal, and for a possible one if the key does not expire.
 */
function removesPolicy(sending: Sending, { expiresMs }: Account): boolean {
  const { grantTimes } = sending.entry;
  if (namesAllGrants(grantTimes) && !(`+${POLICY}` in grantTimes)) return false;
  return expiresMs === undefined || !changesSecret(sending);
}

async function sendKeyWith(sending: Sending, policy: unknown): Promise<void> {
  const { context, peer, entry, document, isOverride, send } = sending;
  const accessKey = entry.name;
  const account = document && accountOf(document, accessKey);
  const change = (member: object, isFollowUp = false): Promise<void> =>
    send({ type: 'service-account', serviceAccountChange: member }, isFollowUp);
  const remove = (): Promise<void> => change({ crSvcAccDelete: { accessKey } });
  if (account === undefined) return remove();
  // MinIO refuses a key that has expired.
  if (!peer.isMts && (account.expiresMs ?? Infinity) <= context.clock.now()) return remove().catch(ignoreMissing);
  const { sessionPolicy: _, ...claims } = tokenClaims(account.sessionToken);
  const fields = keyFields(account, peer.isMts ? (policy ?? null) : policy);
  const removal = policy === undefined && removesPolicy(sending, account) && { sessionPolicy: null };
  // MinIO refuses an expiration that is too near. A change of the other fields must still arrive.
  const update = (changed: object): Promise<void> => {
    // An empty field keeps the value of the peer, which may be a later one.
    const all = { ...fields, ...removal, ...changed, ...(!changesSecret(sending) && { secretKey: '' }) };
    return change({ crSvcAccUpdate: all }).catch(async (error: unknown) => {
      await change({ crSvcAccUpdate: { ...all, expiration: undefined } });
      // The entry stays queued, so that the key is removed on the peer when it expires.
      if (isOverride && `-${EXPIRATION}` in (entry.grantTimes ?? {}))
        throw new Error(
          `the key keeps its former expiration there until the new one has passed: ${errorMessage(error)}`,
        );
    });
  };
  if (isOverride) return update({ name: '', description: '' });
  // MinIO creates every key as enabled, so a disabled one gets its secret key only together with its status.
  const needsDisabling = !peer.isMts && !account.isEnabled;
  let hidesSecret = needsDisabling && !(await hasAccessKey(peer, accessKey));
  const create = (): Promise<void> => {
    const secretKey = hidesSecret ? newSecretKey() : account.secretKey;
    return change({ crSvcAccCreate: { ...fields, secretKey, parent: account.parent, groups: account.groups, claims } });
  };
  try {
    await create();
  } catch (error) {
    if (peer.isMts || !isS3Error(error)) throw error;
    if (!/taken by another user/.test(error.message)) return update({});
    await remove();
    hidesSecret = needsDisabling;
    await create();
  }
  // If MinIO has dropped the creation, its secret key is the later one.
  if (needsDisabling) await change({ crSvcAccUpdate: hidesSecret ? fields : { ...fields, secretKey: '' } }, true);
}

function keyFields(
  { accessKey, secretKey, isEnabled, name, description, expiresMs }: Account,
  policy: unknown,
): object {
  return {
    accessKey,
    secretKey,
    status: isEnabled ? 'on' : 'off',
    name,
    description,
    sessionPolicy: policy,
    expiration: expiresMs === undefined ? NEVER : wireTime(expiresMs),
  };
}

async function sendTemporary({ context, peer, entry, document, send }: Sending): Promise<void> {
  const { name: accessKey, detail: parentUser = '' } = entry;
  const siteSecret = await context.recorder.secretKey();
  const account = document && accountOf(document, accessKey);
  const nowMs = context.clock.now();
  if (account === undefined) {
    const claims = { accessKey, parent: parentUser, exp: Math.floor((nowMs + REVOKED_LIFETIME_MS) / 1000) };
    const revoke = (signer: string): Promise<void> => {
      const sessionToken = signToken({ ...claims, [REVOKED_CLAIM]: true }, signer);
      const stsCredential = { accessKey, secretKey: newSecretKey(), sessionToken, parentUser };
      return send({ type: 'sts-account', stsCredential });
    };
    return revoke(siteSecret).catch(async (error: unknown) => {
      ignoreUnverified(error);
      // Credentials that the peer lacks end the delivery here, because its root secret may be another one.
      await peer.client.call('GET', 'temporary-account-info', { query: { accessKey } });
      await revoke(context.rootSecret);
    });
  }
  const { secretKey, sessionToken, parent, groups, expiresMs = 0 } = account;
  // Credentials from before this site joined were signed with its root secret, which no peer can verify.
  if (expiresMs <= nowMs || openToken(sessionToken, siteSecret) === undefined) return;
  // These credentials would have more permissions there, and their policy is part of the signed token.
  if (!peer.isMts && isMisreadByMinio(sessionPolicyOf(sessionToken))) return;
  const stsCredential = { accessKey, secretKey, sessionToken, parentUser: parent };
  await send({ type: 'sts-account', stsCredential, mts: { groups } }).catch(ignoreUnverified);
}

/** Until February 2024, MinIO accepted only session tokens that its root secret had signed. */
function ignoreUnverified(error: unknown): void {
  if (!isS3Error(error) || !error.message.includes('STS credential could not be verified')) throw error;
}
