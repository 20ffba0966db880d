/** Converts a peer's identity messages into changes of this site's directory. */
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
  type Draft,
  type IdentityKind,
} from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { IdentityItem } from '../messages.js';
import { timeMs } from '../state.js';

/** Marks the unusable credentials that replace revoked ones: the protocol cannot remove temporary credentials. */
export const REVOKED_CLAIM = 'mtsRevoked';

export interface IdentitySubject {
  readonly kind: IdentityKind;
  readonly name: string;
}

export interface IdentityChange extends IdentitySubject {
  readonly apply: (draft: Draft) => Promise<unknown>;
  readonly isRemoval?: boolean;
}

/** A change that cannot apply here, because its user or group is missing or is this site's root user. */
export class ForeignIdentity extends SiteError {}

export const removedUser = (name: string): ForeignIdentity =>
  new ForeignIdentity(`The user ${JSON.stringify(name)} was removed, and that removal is still on its way`);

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

/** @param former the members that are users whom this site has removed */
export function groupChange(
  { group: name, members, groupStatus, isRemove }: NonNullable<IdentityItem['groupInfo']>['updateReq'],
  isComplete: boolean,
  former: ReadonlySet<string> = new Set(),
): IdentityChange {
  if (isRemove && (isComplete || members.length === 0)) return removal({ kind: 'group', name });
  const apply = async (draft: Draft): Promise<void> => {
    if (isRemove) return draft.directory.groups.has(name) ? leaveGroup(draft, name, members) : undefined;
    const before = groupOf((await draft.read(pathOf.group(name))) ?? {});
    // An unknown user is left out instead of refusing the change, which may also remove members or disable the group.
    const users = members.filter((member) => draft.directory.users.has(member) && !former.has(member));
    const all = isComplete ? users : [...new Set([...before.members, ...users])];
    await replaceGroup(draft, name, { isEnabled: groupStatus ?? before.isEnabled, members: all });
    for (const member of members) requireUser(draft, member);
    const [removed] = former;
    if (removed !== undefined) throw removedUser(removed);
  };
  return { kind: 'group', name, apply };
}

type Mapping = NonNullable<IdentityItem['policyMapping']>;

export const mappingKind = ({ isGroup, userType }: Mapping): IdentityKind =>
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
