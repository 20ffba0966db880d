/**
 * Makes the change of an identity on MinIO, or on an old release of mts. These are the calls of an administrator,
 * because MinIO sends only those to its other peers. Where it can, a call names only the difference, so that it keeps a
 * concurrent change.
 */
import { isRecord, StorageError } from '../../../shared/base/index.js';
import { isS3Error, loadIdentities, type Identities } from '../../../shared/client/index.js';
import { isExternalGroup } from '../../../shared/policy/index.js';
import {
  attachmentOf,
  groupOf,
  isLdapUser,
  newSecretKey,
  policyDocumentOf,
  sessionPolicyOf,
  tokenClaims,
  type Account,
  type Document,
} from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { policyFor, type Peer } from '../peer.js';
import { sitesExcept, wireTime } from '../state.js';
import { accountIn, fieldsOf, type Subject } from './shared.js';

const DENY_ALL = {
  Version: '2012-10-17',
  Statement: [{ Effect: 'Deny', Action: ['s3:*'], Resource: ['arn:aws:s3:::*'] }],
};

export interface IdentityEdit extends Subject {
  /** Undefined where the identity does not exist. */
  readonly before: Document | undefined;
  readonly after: Document | undefined;
}

/** An admin client for the peer. The sites' shared secret key is random, so it needs no slow key derivation. */
const adminOf = async ({ client }: Peer): Promise<Identities> =>
  new (await loadIdentities()).Identities(client.s3, 'pbkdf2-aes');

function ignoreMissing(error: unknown): undefined {
  if (!isS3Error(error) || (error.status !== 404 && !/does not exist|not found/i.test(error.message))) throw error;
}

const lacking = (some: readonly string[], others: readonly string[]): string[] => {
  const known = new Set(others);
  return some.filter((one) => !known.has(one));
};

export async function disableOnMinio(peer: Peer, { kind, name }: Subject): Promise<void> {
  const { users, accessKeys } = await adminOf(peer);
  const change = kind === 'user' ? users.setStatus(name, 'disabled') : accessKeys.edit(name, { newStatus: 'off' });
  await change.catch(ignoreMissing);
}

/** Throws precondition-failed if the edit starts from an outdated user. */
export async function editOnMinio(context: SiteContext, peer: Peer, edit: IdentityEdit): Promise<void> {
  const { kind, name, after } = edit;
  const iam = await adminOf(peer);
  if (kind === 'user') return editUser(iam, edit);
  if (kind === 'group') return editGroup(iam, edit);
  if (kind === 'accessKey') return editKey(context, peer, iam, edit);
  if (kind !== 'policy') return editAttachment(iam, edit);
  if (after === undefined) return iam.policies.remove(name).catch(ignoreMissing);
  return iam.policies.create(name, JSON.stringify(policyDocumentOf(after)));
}

async function editUser({ users }: Identities, { name, before, after }: IdentityEdit): Promise<void> {
  const [from, to] = [accountIn(before), accountIn(after)];
  if (to === undefined) return users.remove(name).catch(ignoreMissing);
  const status = to.isEnabled ? 'enabled' : 'disabled';
  if (from?.secretKey === to.secretKey) return users.setStatus(name, status);
  // Check the user first: setting a secret key would also enable a user that was disabled there, or recreate a removed
  // one.
  const current = await users.info(name).catch(ignoreMissing);
  if ((current && current.status !== 'disabled') !== from?.isEnabled)
    throw new StorageError('precondition-failed', `The user ${name} has changed on the primary site`);
  await users.put(name, to.secretKey, status);
}

async function editGroup({ groups }: Identities, { name, before, after }: IdentityEdit): Promise<void> {
  if (after === undefined) return groups.remove(name, []).catch(ignoreMissing);
  const [from, to] = [groupOf(before ?? {}), groupOf(after)];
  const [added, removed] = [lacking(to.members, from.members), lacking(from.members, to.members)];
  if (removed.length > 0) await groups.remove(name, removed);
  if (added.length > 0 || before === undefined) await groups.add(name, added);
  if (from.isEnabled !== to.isEnabled || (before !== undefined && added.length + removed.length === 0 && !to.isEnabled))
    await groups.setStatus(name, to.isEnabled ? 'enabled' : 'disabled');
}

async function editAttachment(iam: Identities, { kind, name, before, after }: IdentityEdit): Promise<void> {
  const { policies, users } = iam;
  const [from, to] = [attachmentOf(before ?? {}).policies, attachmentOf(after ?? {}).policies];
  const [added, removed] = [lacking(to, from), lacking(from, to)];
  const isGroup = kind === 'attachedToGroup';
  const holder = isGroup ? { group: name } : { user: name };
  const directory = (isGroup ? isExternalGroup(name) : isLdapUser(name)) ? 'ldap' : 'builtin';
  try {
    if (added.length > 0) await policies.attach(added, holder, directory);
    if (removed.length > 0) await policies.detach(removed, holder, directory);
  } catch (error) {
    // Only the older call changes the policies of a disabled group.
    if (isS3Error(error, 'XMinioAdminGroupDisabled')) return policies.replace(to, holder);
    if (!isS3Error(error, 'XMinioAdminNoSuchUser') || directory === 'ldap') throw error;
    // Only an import can change the policies of a disabled user. It would also accept a removed user, so read the user
    // first, which fails in that case.
    const current = (await users.info(name)).policyName?.split(',').filter(Boolean) ?? [];
    // Send `,` for no policies. MinIO deletes a record with an empty list, and another MinIO site would then restore
    // the old policies.
    const policy = [...lacking(current, [...added, ...removed]), ...added].join() || ',';
    await iam.importEntry('user_mappings', name, { version: 1, policy });
  }
}

/** A policy without statements becomes DENY_ALL: MinIO would ignore it, and give the key all its user's permissions. */
function policyOf({ sessionToken }: Account): object | undefined {
  const policy = sessionPolicyOf(sessionToken);
  if (!isRecord(policy)) return undefined;
  return [policy['Statement'] ?? []].flat().length === 0 ? DENY_ALL : policy;
}

async function editKey(context: SiteContext, peer: Peer, iam: Identities, edit: IdentityEdit): Promise<void> {
  const { name, before, after } = edit;
  const [from, to] = [accountIn(before), accountIn(after)];
  if (from !== undefined && from.parent !== to?.parent) await iam.accessKeys.remove(name).catch(ignoreMissing);
  if (after === undefined || to === undefined) return;
  if (before === undefined || from?.parent !== to.parent) {
    // MinIO creates every key as enabled. A disabled key therefore starts with a random secret, and gets its real one
    // in the call that disables it.
    await createKey(context, peer, iam, {
      ...to,
      accessKey: name,
      ...(!to.isEnabled && { secretKey: newSecretKey() }),
    });
    if (!to.isEnabled) await iam.accessKeys.edit(name, { newStatus: 'off', newSecretKey: to.secretKey });
    return;
  }
  const [old, wanted] = [fieldsOf('accessKey', before), fieldsOf('accessKey', after)];
  const ifChanged = <T>(field: string, value: T): T | undefined => (old[field] === wanted[field] ? undefined : value);
  await iam.accessKeys.edit(name, {
    newSecretKey: ifChanged('secretKey', to.secretKey),
    newStatus: ifChanged('status', to.isEnabled ? 'on' : 'off'),
    newPolicy: ifChanged('policy', policyOf(to) ?? {}),
    newName: ifChanged('name', to.name),
    newDescription: ifChanged('description', to.description),
    newExpiration: ifChanged('expiration', new Date(to.expiresMs ?? 0)),
  });
}

async function createKey(context: SiteContext, peer: Peer, iam: Identities, key: Account): Promise<void> {
  const { accessKey, secretKey, parent, groups, name, description, expiresMs } = key;
  const fields = { accessKey, secretKey, name, description };
  if ((await context.changes.directory()).users.get(parent)?.isEnabled === true) {
    const expiration = expiresMs === undefined ? undefined : new Date(expiresMs);
    return void (await iam.accessKeys.create({ ...fields, targetUser: parent, policy: policyOf(key), expiration }));
  }
  // Use a peer message: unlike the admin call, it carries an identity provider's claims and works for a disabled user.
  // MinIO does not pass it on to its other peers.
  const { sessionPolicy: _, ...claims } = tokenClaims(key.sessionToken);
  const send = async (to: Peer): Promise<void> => {
    const sessionPolicy = await policyFor(to, policyOf(key));
    const expiration = new Date(expiresMs ?? 0).toISOString();
    const crSvcAccCreate = { ...fields, parent, groups, claims, status: 'on', sessionPolicy, expiration };
    const item = { type: 'service-account', serviceAccountChange: { crSvcAccCreate }, updatedAt: wireTime(0) };
    await to.client.put('peer/iam-item', item);
  };
  await send(peer);
  const sites = sitesExcept((await context.recorder.state())?.peers, [peer.site]);
  const others = sites.flatMap((site) => context.clients.last(site) ?? []);
  void Promise.allSettled(others.filter(({ product }) => product !== 'mts').map(send));
}
