/**
 * Compares the identities of this site with those of a peer, and repairs what no outbox entry covers: changes that a MinIO
 * peer could not deliver, and the differences after a join or a restore.
 */
import { createHmac } from 'node:crypto';
import { errorMessage } from '../../../shared/base/index.js';
import { canonicalJson, canonicalPolicy } from '../../../shared/policy/index.js';
import { setUserStatus, SITE_ACCESS_KEY, updateAccessKey, type Directory, type IdentityKind } from '../../iam/index.js';
import { namesIn, parseDocument, pathOf, sessionPolicyOf, tokenClaims, type Account } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import type { SiteInfo } from '../messages.js';
import { FORWARDED } from '../outbox.js';
import { CONVERSION_ERROR_MS } from '../peer-clock.js';
import type { Peer } from '../peer.js';
import { isIdentity } from '../refusals.js';
import { timeMs, type SiteState } from '../state.js';
import { hasAccessKey } from './confirm.js';
import { revoking, STATUS } from './grant-times.js';
import { isUnconfirmed, keyOf } from './known.js';
import { documentTimeMs, isCredential, prevails } from './precedence.js';
import { groupChange, isOrphan, mappingChange, policyChange, removal } from './changes.js';
import { applyIdentity } from './receive.js';
import type { IdentityChange, IdentitySubject } from './changes.js';

interface OwnIdentity extends IdentitySubject {
  readonly atMs: number;
  /** Equal for equal identities, as far as `metainfo` shows them. */
  readonly content: string;
}

interface PeerIdentity {
  /** Undefined for users and access keys, whose times MinIO omits. */
  readonly atMs: number | undefined;
  readonly content: string;
  /** Makes this site's identity equal to the peer's; undefined where that would grant access without proof. */
  readonly adoption: () => IdentityChange | undefined;
}

const groupContent = (isEnabled: boolean, members: readonly string[]): string => canonicalJson({ isEnabled, members });

/** Keyed, because the permission to compare sites must not allow guessing secret keys. */
export function accountContent(
  { accessKey, secretKey, isEnabled, parent, expiresMs, sessionToken, sshKeys = [] }: Account,
  siteSecret?: string,
): string {
  if (siteSecret === undefined) return String(isEnabled);
  const policy = canonicalJson(sessionPolicyOf(sessionToken));
  const text = JSON.stringify([accessKey, secretKey, parent, Math.floor((expiresMs ?? 0) / 1000), policy, ...sshKeys]);
  return `${Number(isEnabled)}${createHmac('sha256', siteSecret).update(text).digest('base64url').slice(0, 22)}`;
}

/**
 * All identities that sites share, in the order in which they depend on each other.
 * @param siteSecret with it, the content of users and access keys covers more than their status
 */
export function* ownIdentities(
  directory: Directory,
  root: string,
  nowMs: number,
  siteSecret?: string,
): Generator<OwnIdentity, void> {
  const one = (kind: IdentityKind, name: string, updatedAt: string, content: string): OwnIdentity => ({
    kind,
    name,
    atMs: timeMs(updatedAt),
    content,
  });
  for (const [name, { document, updatedAt = '' }] of directory.storedPolicies)
    yield one('policy', name, updatedAt, canonicalPolicy(document));
  for (const [name, user] of directory.users) yield one('user', name, user.updatedAt, accountContent(user, siteSecret));
  for (const [name, group] of directory.groups)
    yield one('group', name, group.updatedAt, groupContent(group.isEnabled, group.members));
  const mappings = [
    ['attachedToUser', directory.userAttachments],
    ['attachedToOutsider', directory.externalAttachments],
    ['attachedToGroup', directory.groupAttachments],
  ] as const;
  for (const [kind, all] of mappings)
    for (const [name, { policies, updatedAt }] of all)
      if (policies.length > 0 && (kind !== 'attachedToUser' || directory.users.has(name)))
        yield one(kind, name, updatedAt, canonicalJson(policies));
  for (const [name, account] of directory.accessKeys) {
    const { parent, updatedAt, sessionToken, expiresMs = Infinity } = account;
    if (name === SITE_ACCESS_KEY || parent === root || expiresMs <= nowMs) continue;
    if (directory.users.has(parent) || !isOrphan(directory, parent, tokenClaims(sessionToken)))
      yield one('accessKey', name, updatedAt, accountContent(account, siteSecret));
  }
}

export function peerIdentity(info: SiteInfo, { kind, name }: IdentitySubject): PeerIdentity | undefined {
  if (kind === 'policy') {
    const found = info.Policies.get(name);
    const adoption = (): IdentityChange => policyChange(name, found?.policy);
    return found && { atMs: timeMs(found.updatedAt), content: canonicalPolicy(found.policy), adoption };
  }
  if (kind === 'group') {
    const found = info.GroupDescMap.get(name);
    if (found === undefined) return undefined;
    const { status: groupStatus = true, members } = found;
    const adoption = (): IdentityChange => groupChange({ group: name, members, groupStatus, isRemove: false }, true);
    return { atMs: timeMs(found.updatedAt), content: groupContent(groupStatus, members), adoption };
  }
  if (kind === 'user' || kind === 'accessKey' || kind === 'temporary') {
    const found = info.UserInfoMap.get(name);
    const disable: IdentityChange['apply'] = (draft) =>
      kind === 'user' ? setUserStatus(draft, name, false) : updateAccessKey(draft, name, { isEnabled: false });
    const adoption = (): IdentityChange | undefined =>
      found?.status === false ? { kind, name, apply: disable } : undefined;
    return (
      found && { atMs: undefined, content: String(found.status !== false), ...info.mtsAccounts.get(name), adoption }
    );
  }
  const isGroup = kind === 'attachedToGroup';
  const found = info[isGroup ? 'GroupPolicies' : 'UserPolicies'].get(name);
  if (found === undefined || found.policy === '') return undefined;
  const mapping = { userOrGroup: name, isGroup, userType: kind === 'attachedToOutsider' ? 1 : 0, policy: found.policy };
  return {
    atMs: timeMs(found.updatedAt),
    content: canonicalJson(namesIn(found.policy)),
    adoption: () => mappingChange(mapping),
  };
}

/** False if the peer is not ready to be compared. */
export async function healIdentities(context: SiteContext, state: SiteState, peer: Peer): Promise<boolean> {
  const { changes, clients, outbox, known, clock, changeClock, log, signal } = context;
  const { site, client, isMts } = peer;
  // Both are read before the peer's listing, which therefore covers everything in them.
  const knownBefore = await known.of(site);
  const others = isMts ? [] : state.peers.filter(({ deploymentID }) => deploymentID !== site.deploymentID);
  const received = await Promise.all(others.map((other) => known.of(other)));
  const startedMs = clock.now();
  const siteSecret = peer.epoch && (await context.recorder.secretKey());
  const directory = await changes.directory();
  const own = [...ownIdentities(directory, changes.root, startedMs, siteSecret)];
  const pending = await outbox.pendingTest(site, 'identities');
  const refusals = context.problems.refusals(site.deploymentID).filter(isIdentity);
  const info = await client.info(site, IDENTITY_QUERY);
  if (!hasLoadedIdentities(info)) return false;
  for (const refusal of refusals) {
    const [here, there] = [own.find((one) => keyOf(one) === keyOf(refusal)), peerIdentity(info, refusal)];
    // Of a user or access key, MinIO lists only the status.
    const isUnproven = here !== undefined && isCredential(refusal.kind);
    if (here?.content === there?.content && !isUnproven) context.problems.endRefusal(refusal);
  }
  // MinIO removes a key that has expired, which must not count as a revocation if the key is extended here.
  for (const [name, { expiresMs = Infinity }] of isMts ? [] : directory.accessKeys)
    if (expiresMs <= startedMs && knownBefore.has(keyOf({ kind: 'accessKey', name })))
      known.note(site, { kind: 'accessKey', name }, false);
  const mayHaveMinio = state.peers.some((one) => clients.last(one)?.isMts !== true);
  for (const identity of own) {
    signal.throwIfAborted();
    const { kind, name, atMs, content } = identity;
    const remote = peerIdentity(info, identity);
    const wasKnown = knownBefore.has(keyOf(identity));
    if (!isMts && remote !== undefined && !wasKnown) known.note(site, identity, true);
    if (remote?.content === content || pending(identity)) continue;
    // The site that it came from sends it to MinIO, and knows whether MinIO has had it and removed it.
    const isLeftToSender = !wasKnown && !isUnconfirmed(knownBefore, identity);
    if (remote === undefined && isLeftToSender && received.some((keys) => keys.has(keyOf(identity)))) continue;
    try {
      // A change on a clock that was behind is dated by its tombstone.
      const tombstone = await outbox.tombstone(identity);
      const ownMs = Math.max(atMs, tombstone?.atMs ?? 0);
      const peerMs = remote?.atMs === undefined ? undefined : peer.clock.earliest(remote.atMs);
      if (peer.epoch !== undefined) {
        // MinIO sends only the members that change, so two copies of one state can differ. The comparison with it decides.
        if (kind === 'group' && mayHaveMinio && Math.abs(ownMs - (peerMs ?? Infinity)) < CONVERSION_ERROR_MS) continue;
        // The peer decides. A removal can prevail there over a later change.
        const removedMs = isCredential(kind) ? tombstone?.removedMs : undefined;
        const isLater = remote === undefined || prevails({ atMs: ownMs, content }, { ...remote, atMs: peerMs ?? 0 });
        if (isLater || (removedMs !== undefined && ownMs !== peerMs))
          await outbox.queue([site], { kind, name, atMs: ownMs, removedMs, detail: FORWARDED });
      } else if (remote === undefined && wasKnown && !isMts) {
        if (kind === 'accessKey' && (await hasAccessKey(peer, name))) continue;
        log.info(`${name} was removed on site ${site.name}; it is removed here too`, { kind });
        await applyIdentity(context, state, removal(identity), ownMs + 1, { removedOn: site });
      } else if (remote === undefined || peer.clock.isBefore(remote.atMs ?? Infinity, ownMs)) {
        await outbox.queue([site], { kind, name, atMs: ownMs });
      } else if (!isMts) {
        const adoption = remote.adoption();
        const sentMs =
          peerMs === undefined
            ? Math.max(startedMs + changeClock.leadMs, ownMs + 1)
            : Math.max(peerMs, atMs, (tombstone?.atMs ?? 0) + 1);
        if (adoption !== undefined) await applyIdentity(context, state, adoption, sentMs, { listedBy: site });
        // MinIO does not repair a guarded account. It drops this disabled status if it has enabled the account since.
        else if (isCredential(kind) && clients.hasSeveralMinios(state.peers))
          await outbox.queue([site], { kind, name, ...revoking([STATUS], ownMs), detail: FORWARDED });
      }
    } catch (error) {
      if (signal.aborted) throw error;
      log.warn(`comparing ${name} with site ${site.name} failed; retrying`, { kind, reason: errorMessage(error) });
    }
  }
  const held = new Set(own.map(keyOf));
  for (const subject of peer.epoch === undefined ? [] : listedIdentities(info)) {
    if (held.has(keyOf(subject)) || pending(subject)) continue;
    const { removedMs } = (await outbox.tombstone(subject)) ?? {};
    // An attachment can remain as a document without policies.
    const bytes = await context.identityDocuments.read(pathOf[subject.kind](subject.name));
    const atMs = Math.max(removedMs ?? 0, documentTimeMs(bytes && parseDocument(bytes)));
    if (atMs > 0) await outbox.queue([site], { ...subject, atMs, removedMs, detail: FORWARDED });
  }
  return true;
}

/** The identities of an mts peer. */
function* listedIdentities(info: SiteInfo): Generator<IdentitySubject, void> {
  for (const [name, { updatedAt }] of info.Policies) if (timeMs(updatedAt) > 0) yield { kind: 'policy', name };
  for (const [name, { kind }] of info.mtsAccounts) yield { kind, name };
  for (const [name, { status }] of info.GroupDescMap) if (status !== undefined) yield { kind: 'group', name };
  for (const [name, { policy }] of info.GroupPolicies) if (policy !== '') yield { kind: 'attachedToGroup', name };
  for (const [name, { policy, userType }] of info.UserPolicies)
    if (policy !== '') yield { kind: userType === 1 ? 'attachedToOutsider' : 'attachedToUser', name };
}

const BUILT_IN_POLICIES = ['consoleAdmin', 'diagnostics', 'readonly', 'readwrite', 'writeonly'];

/** A MinIO that is still starting lists no policies or groups, which must not pass for their removal. */
export const hasLoadedIdentities = ({ Policies }: SiteInfo): boolean =>
  BUILT_IN_POLICIES.filter((name) => Policies.has(name)).length > BUILT_IN_POLICIES.length / 2;

/** Without `buckets`, MinIO responds with a cached listing that lacks the changes of the last 30 seconds. */
export const IDENTITY_QUERY = {
  users: 'true',
  groups: 'true',
  policies: 'true',
  buckets: 'true',
  'mts-accounts': 'true',
};
