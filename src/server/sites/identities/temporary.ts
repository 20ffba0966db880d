/**
 * Temporary credentials, and the policies that a login records with them. Other identities are copied from one site,
 * the primary, but any site can issue or revoke these, and then sends them to its peers. Their tokens are signed with
 * the sites' shared key, the secret key of the service account `site-replicator-0`.
 */
import { isS3Error } from '../../../shared/client/index.js';
import { checkName, isExternalGroup, isMisreadByMinio } from '../../../shared/policy/index.js';
import {
  accountOf,
  attachmentOf,
  isExternal,
  namesIn,
  newSecretKey,
  openToken,
  pathOf,
  sessionPolicyOf,
  signToken,
  SITE_ACCESS_KEY,
  temporaryDocument,
  type Document,
  type Draft,
} from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityItem } from '../messages.js';
import type { Entry } from '../outbox.js';
import type { Peer } from '../peer.js';
import { wireTime } from '../state.js';
import { isLoginRecord } from './shared.js';

/** Marks the unusable credentials that replace revoked ones: the protocol cannot remove temporary credentials. */
const REVOKED_CLAIM = 'mtsRevoked';
/** Longer than the clock skew that signatures allow, because MinIO refuses expired credentials. */
const REVOKED_LIFETIME_MS = 20 * 60_000;
const EXTERNAL_USER_TYPE = 1;

/** @param document undefined if the credentials were revoked */
export async function sendTemporary(
  context: SiteContext,
  peer: Peer,
  entry: Entry,
  document: Document | undefined,
): Promise<void> {
  const { recorder, changes, clock, deploymentId: from } = context;
  const { name: accessKey, detail: parentUser = '' } = entry;
  // The item is sent without a time, so that MinIO applies it regardless of the state that it has.
  const send = (item: object, mts: object = {}): Promise<void> =>
    peer.client.put('peer/iam-item', { ...item, updatedAt: wireTime(0), mts: { ...mts, from } });
  if (entry.kind !== 'temporary') {
    const policy = attachmentOf(document ?? {}).policies.join(',');
    const policyMapping = { userOrGroup: entry.name, userType: EXTERNAL_USER_TYPE, isGroup: false, policy };
    return send({ type: 'policy-mapping', policyMapping });
  }
  const [siteSecret, account] = [await recorder.secretKey(), document && accountOf(document, accessKey)];
  if (account === undefined) {
    const claims = { accessKey, parent: parentUser, exp: Math.floor((clock.now() + REVOKED_LIFETIME_MS) / 1000) };
    const revoke = (signer: string): Promise<void> => {
      const sessionToken = signToken({ ...claims, [REVOKED_CLAIM]: true }, signer);
      return send({
        type: 'sts-account',
        stsCredential: { accessKey, secretKey: newSecretKey(), sessionToken, parentUser },
      });
    };
    return revoke(siteSecret)
      .catch(async (error: unknown) => {
        ignoreUnverified(error);
        // The peer is an old MinIO that accepts only tokens signed with the root secret. First check that it has the
        // credentials: if not, there is nothing to revoke, and its root secret may differ from this site's.
        await peer.client.call('GET', 'temporary-account-info', { query: { accessKey } });
        await revoke(context.rootSecret);
      })
      .catch((error: unknown) => {
        if (!isS3Error(error) || !/does not exist|not found/i.test(error.message)) throw error;
      });
  }
  const { secretKey, sessionToken, parent, groups, expiresMs = 0 } = account;
  // Credentials from before this site joined were signed with its root secret, which no peer can verify.
  if (expiresMs <= clock.now() || openToken(sessionToken, siteSecret) === undefined) return;
  // Do not send credentials whose policy MinIO would read as granting more. It cannot be rewritten: it is in the signed
  // token.
  if (!peer.isMts && isMisreadByMinio(sessionPolicyOf(sessionToken))) return;
  const stsCredential = { accessKey, secretKey, sessionToken, parentUser: parent };
  const hasOrigins = (await context.standings.read()).term.source === '';
  const userCreatedAt = hasOrigins ? (await changes.directory()).users.get(parent)?.createdAt : undefined;
  await send({ type: 'sts-account', stsCredential }, { groups, userCreatedAt }).catch(ignoreUnverified);
}

/**
 * Ignores the error with which MinIO before February 2024 refuses a token that is signed with the sites' shared key. It
 * accepts only tokens that are signed with its root secret.
 */
function ignoreUnverified(error: unknown): void {
  if (!isS3Error(error) || !error.message.includes('STS credential could not be verified')) throw error;
}

/** True for an item that `receiveTemporary` applies. Any other item only signals that the primary should be read. */
export function isTemporaryItem({ type, policyMapping: mapping }: IdentityItem): boolean {
  if (type !== 'policy-mapping' || !mapping) return type === 'sts-account';
  const isOutsider = mapping.userType === EXTERNAL_USER_TYPE && !mapping.isGroup;
  return isOutsider && isLoginRecord(pathOf.attachedToOutsider(mapping.userOrGroup));
}

/**
 * Thrown for temporary credentials whose user does not exist here, or was deleted and created again on one of the two
 * sites. One of the sites has not copied the primary's latest changes yet.
 */
export class UnknownUser extends SiteError {}

export async function receiveTemporary(context: SiteContext, item: IdentityItem): Promise<void> {
  const { changes, recorder, outbox, sources, rootSecret, clock } = context;
  const { stsCredential: sent, policyMapping: mapping, mts } = item;
  if (item.type === 'policy-mapping' && mapping)
    return changes.make((draft) => recordLogin(draft, mapping.userOrGroup, mapping.policy));
  if (!sent) throw new SiteError('Invalid site replication message: stsCredential is missing');
  const { accessKey, secretKey, sessionToken, parentUser: user } = sent;
  const claims = openToken(sessionToken, await recorder.secretKey()) ?? openToken(sessionToken, rootSecret);
  const { exp, accessKey: owner, parent = user, ldapUser, ldapActualUser = ldapUser, ldapUsername } = claims ?? {};
  const expiresMs = Number(exp) * 1000;
  if (claims === undefined || owner !== accessKey || parent !== user || 'sa-policy' in claims || !(expiresMs > 0))
    throw new SiteError(`The session token of ${JSON.stringify(accessKey)} was not issued for it by a peer site`);
  checkName('identity', accessKey);
  const [subject, path] = [{ kind: 'temporary', name: accessKey } as const, pathOf.temporary(accessKey)];
  if (claims[REVOKED_CLAIM] === true)
    return changes.make(async (draft) => {
      await outbox.locked(subject, (lock) => outbox.noteTombstone({ ...subject, atMs: clock.now() }, lock));
      await draft.remove(path);
    });
  checkName('user', user);
  const isLdap = !mts.groups && typeof ldapUsername === 'string' && typeof ldapActualUser === 'string';
  const groups = (isLdap ? await sources().ldap?.groupsOf(ldapUsername, ldapActualUser) : mts.groups) ?? [];
  await changes.make(async (draft) => {
    const { directory, root } = draft;
    if ([accessKey, user].includes(root) || accessKey === SITE_ACCESS_KEY)
      throw new SiteError(`The access key ${accessKey} belongs to this site's root user or to site replication`);
    if (directory.users.has(accessKey) || directory.accessKeys.has(accessKey))
      throw new SiteError(`${JSON.stringify(accessKey)} is a user or an access key on this site`);
    // Ignore credentials that have expired or were revoked here. MinIO sends revoked ones again when it periodically
    // compares the sites.
    if (expiresMs <= draft.nowMs || (await outbox.tombstone(subject)) !== undefined) return;
    const account = directory.users.get(user);
    const isOutsider = directory.externalAttachments.has(user) || isExternalGroup(user) || isExternal(claims);
    if (account === undefined ? !isOutsider : (mts.userCreatedAt ?? account.createdAt) !== account.createdAt)
      throw new UnknownUser(`The user ${JSON.stringify(user)} of ${JSON.stringify(accessKey)} does not exist`);
    if (sent.parentPolicyMapping !== '') await recordLogin(draft, user, sent.parentPolicyMapping);
    await draft.write(
      path,
      temporaryDocument({ accessKey, secretKey, sessionToken, expiresMs }, { user, groups }, draft.nowMs),
    );
  });
}

/**
 * Stores the policies of an OpenID or certificate login. MinIO sends those of built-in and LDAP users in the same form;
 * they are ignored here, because they are copied from the primary.
 */
async function recordLogin(draft: Draft, user: string, list: string): Promise<void> {
  checkName('identity', user);
  const [path, policy] = [pathOf.attachedToOutsider(user), namesIn(list).join(',')];
  if (!isLoginRecord(path) || draft.directory.users.has(user)) return;
  await (policy === '' ? draft.remove(path) : draft.write(path, { version: 1, policy, updatedAt: draft.updatedAt }));
}
