/**
 * Delegation never escalates: a requester may create, change or import only credentials with no more permissions and no
 * later expiry than their own, unless they may attach policies and so can grant anything.
 */
import { StorageError } from '../../../shared/base/index.js';
import {
  isNoPolicy,
  isWithin,
  parsePolicy,
  validatePolicy,
  type Permissions,
  type Policy,
} from '../../../shared/policy/index.js';
import type { Directory } from '../accounts/directory.js';
import { sessionPolicyOf, tokenClaims } from '../accounts/session-token.js';
import { CONSOLE_SESSION } from '../accounts/temporary.js';
import { pathOf, type Account } from '../accounts/documents.js';
import type { Authority, Requester } from '../authority.js';
import type { AccessKeyInfo, NewAccessKey } from './access-keys.js';
import type { Draft } from './draft.js';
import { accessKeyOf } from './known.js';
import type { PolicyHolder } from './policies.js';

const ATTACHING = ['admin:AttachUserOrGroupPolicy', 'admin:UpdatePolicyAssociation'] as const;
/**
 * The claims that the server itself puts into every access key's token, or derives from its policy and expiration. Any
 * other claim would pass for an identity provider's, so `checkImportedKey` refuses it.
 */
const KEY_CLAIMS = ['accessKey', 'parent', 'sa-policy', 'sessionPolicy', 'exp'];

type Owner = Pick<NewAccessKey, 'user' | 'groups' | 'claims'>;

/** Compares a change with the permissions that its requester had before it. The checks throw escalation-refused. */
export class Grantor {
  readonly #isUnlimited: boolean;
  readonly #permissions: Permissions;
  readonly #endsMs: number;

  /** @param may whether the request is allowed an action such as `admin:CreatePolicy` */
  constructor(
    private readonly authority: Pick<Authority, 'policiesOf' | 'policyRules'>,
    private readonly draft: Pick<Draft, 'directory' | 'root'>,
    private readonly who: Requester,
    private readonly may: (action: `admin:${string}`) => boolean,
  ) {
    this.#isUnlimited = ATTACHING.some(may);
    this.#permissions = this.#permissionsOf(who, who.session);
    this.#endsMs = isLogin(who) ? Infinity : (draft.directory.account(who.accessKey)?.expiresMs ?? Infinity);
  }

  checkNewKey(key: NewAccessKey): void {
    if (this.#isUnlimited) return;
    const subject = `An access key of ${key.user}`;
    const policy =
      key.policy === undefined || isNoPolicy(key.policy) ? undefined : parsePolicy(validatePolicy(key.policy));
    this.#checkPermissions(subject, this.#permissionsOf(key, policy), key.user);
    this.#checkLifetime(subject, key.expires?.ms);
  }

  /**
   * Checks a change that could give an access key more power: a new secret or policy, a later expiration, or enabling
   * it. Renaming or disabling a key, or shortening its lifetime, needs no check.
   */
  checkKeyChange(accessKey: string, change: AccessKeyInfo): void {
    if (this.#isUnlimited) return;
    const account = accessKeyOf(this.draft, accessKey);
    const { ms } = change.expires ?? { ms: account.expiresMs };
    const isExtended = (ms ?? Infinity) > (account.expiresMs ?? Infinity);
    const isRevived = change.isEnabled === true && !account.isEnabled;
    if (change.secretKey === undefined && change.policy === undefined && !isExtended && !isRevived) return;
    const subject = `The access key ${accessKey}`;
    const document = change.policy === undefined ? sessionPolicyOf(account.sessionToken) : change.policy;
    const policy = document === undefined || isNoPolicy(document) ? undefined : parsePolicy(validatePolicy(document));
    this.#checkPermissions(subject, this.#permissionsOf(ownerOf(account), policy), account.parent);
    this.#checkLifetime(subject, ms);
  }

  /**
   * Checks an access key from an imported IAM archive. An archive can invent a key's owner, groups and claims, which
   * policies would trust as if an identity provider had supplied them. So the owner must be a built-in user or root,
   * and the key must have no groups, and no claims other than `KEY_CLAIMS`.
   */
  checkImportedKey(key: NewAccessKey): void {
    if (this.#isUnlimited) return;
    const isKnown = key.user === this.draft.root || this.draft.directory.users.has(key.user);
    if (!isKnown || key.groups.length > 0 || Object.keys(key.claims).some((name) => !KEY_CLAIMS.includes(name)))
      refuse(`An access key of ${key.user} with an unknown owner, groups or claims cannot be compared with your own`);
    this.checkNewKey(key);
  }

  /**
   * Checks that the requester may set a user's secret key or SSH key, and so act as that user. A user who does not
   * exist yet is checked too, because policies may already be attached to the name, and the new user would get them.
   */
  checkUser(name: string): void {
    if (this.#isUnlimited || name === this.who.accessKey || name === this.draft.root) return;
    const permissions = this.#permissionsOf({ user: name, groups: [], claims: {} }, undefined);
    this.#checkPermissions(`The user ${name}`, permissions, name);
    if (this.draft.directory.users.has(name) || permissions.flat().length > 0)
      this.#checkLifetime(`The user ${name}`, undefined);
  }

  /** Checks the import of a named policy. @param document undefined if the import removes the policy */
  checkPolicy(name: string, document: object | undefined): void {
    if (this.#isUnlimited || this.may(document === undefined ? 'admin:DeletePolicy' : 'admin:CreatePolicy')) return;
    const stored = this.draft.directory.policy(name);
    if (this.draft.directory.losses.has(pathOf.policy(name)))
      refuse(`The policy ${name} is lost, and replacing it can change the permissions of its holders`);
    if (stored === undefined) {
      if (document !== undefined) this.#checkGrant(`The policy ${name}`, [parsePolicy(document)]);
    } else if (document === undefined || !isSame(stored.policy, parsePolicy(document)))
      refuse(`Changing the policy ${name} can change the permissions of its holders`);
  }

  /** Checks the import of a group's members. A new member gains the policies of the group. */
  checkMembers(group: string, members: readonly string[]): void {
    if (this.#isUnlimited || this.may('admin:AddUserToGroup')) return;
    const { directory } = this.draft;
    if (members.some((member) => !directory.groupsOf(member).includes(group)))
      this.#checkGrant(`The group ${group}`, directory.policies(directory.groupAttachments.get(group)?.policies ?? []));
  }

  /**
   * Checks an import that replaces the policies attached to a user or group with `names`. Detaching a policy is
   * refused, because it can lift a Deny.
   */
  checkAttachments(holder: PolicyHolder, names: readonly string[]): void {
    if (this.#isUnlimited) return;
    const { directory } = this.draft;
    const [name, before] = attachmentsOf(directory, holder);
    if (before.some((one) => !names.includes(one))) refuse(`The import would detach a policy from ${name}`);
    const added = names.filter((one) => !before.includes(one));
    this.#checkGrant(`The policies for ${name}`, directory.policies(added));
  }

  #checkGrant(subject: string, policies: readonly Policy[]): void {
    if (policies.length === 0) return;
    this.#checkPermissions(subject, [policies], undefined);
    this.#checkLifetime(subject, undefined);
  }

  #checkPermissions(subject: string, permissions: Permissions, user: string | undefined): void {
    const comparison = { isSameUser: user === this.who.user, rules: this.authority.policyRules };
    if (!isWithin(permissions, this.#permissions, comparison))
      refuse(`${subject} could have permissions that ${this.who.accessKey} does not have`, 'give it a narrower policy');
  }

  #checkLifetime(subject: string, expiresMs = Infinity): void {
    // Expirations are stored in whole seconds.
    if (Math.floor(expiresMs / 1000) * 1000 > this.#endsMs)
      refuse(
        `${subject} would outlive ${this.who.accessKey}, which expires at ${new Date(this.#endsMs).toISOString()}`,
        'give it an earlier expiration',
      );
  }

  /** Counts the policies of a disabled user or group too: they can be enabled again. */
  #permissionsOf(owner: Owner, session: Policy | undefined): Permissions {
    const { directory, root } = this.draft;
    const limits = session === undefined ? [] : [[session]];
    if (owner.user === root) return limits;
    const groups = [...owner.groups, ...directory.groupsOf(owner.user)];
    const attached = [
      directory.userAttachments.get(owner.user) ?? directory.externalAttachments.get(owner.user),
      ...groups.map((group) => directory.groupAttachments.get(group)),
    ].flatMap((attachment) => attachment?.policies ?? []);
    const isByClaims = attached.length === 0 || 'roleArn' in owner.claims;
    return [isByClaims ? this.authority.policiesOf(owner) : directory.policies(attached), ...limits];
  }
}

/**
 * True for the session of a console, LDAP or OpenID login, if it has no session policy. Such a session stands for the
 * user, so its expiry does not limit the access keys that it creates: the user has no other way to create them.
 */
function isLogin({ user, claims, session }: Requester): boolean {
  if ('sa-policy' in claims || session !== undefined) return false;
  const isOpenId = 'iss' in claims && !/^tls[:/]/.test(user);
  return claims['tokenRevokeType'] === CONSOLE_SESSION || 'ldapUser' in claims || isOpenId;
}

const ownerOf = ({ parent, groups, sessionToken }: Account): Owner => ({
  user: parent,
  groups,
  claims: tokenClaims(sessionToken),
});

const isSame = (one: Policy, other: Policy): boolean =>
  JSON.stringify(one.statements) === JSON.stringify(other.statements);

function attachmentsOf(
  directory: Directory,
  holder: PolicyHolder,
): readonly [name: string, policies: readonly string[]] {
  const [name, all] =
    'user' in holder
      ? [holder.user, directory.userAttachments]
      : 'externalUser' in holder
        ? [holder.externalUser, directory.externalAttachments]
        : ['group' in holder ? holder.group : holder.externalGroup, directory.groupAttachments];
  return [name, all.get(name)?.policies ?? []];
}

function refuse(problem: string, remedy?: string): never {
  const advice = `${remedy === undefined ? '' : `${remedy}, or `}use credentials with admin:AttachUserOrGroupPolicy`;
  throw new StorageError('escalation-refused', `${problem}; ${advice}`);
}
