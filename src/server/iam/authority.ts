/**
 * Authenticates requesters and authorizes their requests.
 *
 * A source is an external identity provider: OpenID, LDAP or client certificates.
 */
import { StorageError, unlessStorageError, type Clock } from '../../shared/base/index.js';
import type { ClientInfo } from '../../shared/net/index.js';
import {
  decide,
  evaluate,
  isExplicitDenial,
  isNoPolicy,
  lostDocumentMessage,
  parsePolicy,
  ROOT_RESULT,
  type AccessRequest,
  type AccessResult,
  type ConditionValues,
  type Decision,
  type Policy,
  type Rules,
} from '../../shared/policy/index.js';
import type { Directory } from './accounts/directory.js';
import { namesIn, pathOf, SITE_ACCESS_KEY, type Account } from './accounts/documents.js';
import { newAccessKey, newSecretKey } from './accounts/key-text.js';
import {
  newTemporary,
  temporaryDocument,
  type CredentialOwner,
  type TemporaryCredentials,
  type TemporaryCredentialOptions,
} from './accounts/temporary.js';
import { ldapNameClaims, openToken, type Claims } from './accounts/session-token.js';
import type { Identities } from './identities.js';
import { refuseExternalUser, type ExternalIdentity } from './sources/source.js';
import type { Sources } from './sources/sources.js';

export interface RootUser {
  readonly accessKey: string;
  readonly secretKey: string;
}

export interface RootSettings extends RootUser {
  /** The previous root credentials: session tokens that they signed stay valid until they expire. */
  readonly former?: RootUser | undefined;
  /**
   * True if no root credentials were configured. The publicly known default credentials then work only for clients on
   * this machine.
   */
  readonly isRootLocalOnly?: boolean | undefined;
  /** True if access is disabled for the root user and its access keys. */
  readonly isDisabled?: (() => boolean) | undefined;
  /** Throws while no credentials other than the root user's may be used. */
  readonly checkNonRoot?: (() => void) | undefined;
  /** Whose rules of policy evaluation apply where AWS and MinIO differ. Defaults to `aws`. */
  readonly policyRules?: Rules | undefined;
}

/** A client whose signature was verified. */
export interface Requester {
  readonly accessKey: string;
  /** The user whose permissions apply: the requester itself, or the parent of an access key. */
  readonly user: string;
  readonly isRoot: boolean;
  /** Has unrestricted root permissions, so no policy is evaluated. */
  readonly isOwner: boolean;
  readonly groups: readonly string[];
  readonly claims: Claims;
  /** The session policy that restricts the credentials, if any. */
  readonly session: Policy | undefined;
  /** When the credentials expire, if they do. */
  readonly expiresMs?: number | undefined;
  /** Distinguishes a built-in user from earlier ones with the same name. */
  readonly userCreatedAt?: string | undefined;
}

/** A claim that marks the root user's credentials, to tell them from those of a built-in user with the same name. */
const OF_ROOT = 'mtsRootUser';

/** The cached contents of a session token. */
interface Session {
  readonly claims: Claims;
  readonly policy: Policy | undefined;
}

export class Authority {
  readonly #owner: Requester;
  readonly #ownSecrets = new Map<string, string>();
  readonly #sessions = new WeakMap<Account, Session>();

  constructor(
    private readonly root: RootSettings,
    private readonly identities: Pick<Identities, 'directory' | 'ready' | 'look' | 'learn' | 'keep'>,
    private readonly clock: Pick<Clock, 'now'>,
    /** The external identity sources. Throws not-initialized until their settings have been read. */
    readonly sources: () => Sources,
  ) {
    this.#owner = { ...plainRequester(root.accessKey, []), isRoot: true, isOwner: true };
  }

  /**
   * The secret key of an access key; undefined if it is unknown or expired. Throws account-disabled, not-initialized.
   */
  secretOf(accessKey: string): string | undefined {
    if (accessKey === this.root.accessKey) return this.root.secretKey;
    if (this.#ownSecrets.has(accessKey)) return this.#ownSecrets.get(accessKey);
    const account = this.identities.directory().account(accessKey);
    if (account === undefined || this.#isExpired(account)) return undefined;
    if (!account.isEnabled) throw new StorageError('account-disabled', `The access key ${accessKey} is disabled`);
    return account.secretKey;
  }

  /** Like `secretOf`, but looks on the drives for an access key that is not in memory. */
  async findSecret(accessKey: string): Promise<string | undefined> {
    if (accessKey !== this.root.accessKey) await this.identities.ready();
    return this.secretOf(accessKey) ?? ((await this.look(accessKey)) ? this.secretOf(accessKey) : undefined);
  }

  /** The session token of temporary credentials; empty if they have expired or were revoked. */
  async findSessionToken(accessKey: string): Promise<string> {
    if ((await this.findSecret(accessKey)) === undefined) return '';
    return this.identities.directory().account(accessKey)?.sessionToken ?? '';
  }

  /**
   * Call after verifying the signature. `token`: the request's session token, or empty. Throws token-invalid,
   * account-disabled, root-local-only.
   */
  requester(accessKey: string, token: string, client: Pick<ClientInfo, 'isLocal'>): Requester {
    if (this.root.isRootLocalOnly === true && accessKey === this.root.accessKey && !client.isLocal)
      throw new StorageError(
        'root-local-only',
        'The default credentials work only through localhost or 127.0.0.1, without a proxy, and not from other web ' +
          'sites. Set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD on the server',
      );
    return this.#requester(accessKey, token);
  }

  #requester(accessKey: string, token: string): Requester {
    if (this.#ownSecrets.has(accessKey)) return { ...this.#owner, accessKey };
    const account = accessKey === this.root.accessKey ? undefined : this.identities.directory().account(accessKey);
    if (this.root.isDisabled?.() === true && (account === undefined || account.parent === this.root.accessKey))
      throw new StorageError(
        'account-disabled',
        'Root access is disabled by MINIO_API_ROOT_ACCESS or the stored setting api root_access',
      );
    if (accessKey !== this.root.accessKey) {
      // The account may have been deleted since its signature was checked.
      if (account === undefined)
        throw new StorageError('account-disabled', `The access key ${accessKey} does not exist`);
      this.root.checkNonRoot?.();
    }
    if (account === undefined || account.sessionToken === '') {
      if (token !== '') throw refusedToken('the access key is not a temporary credential');
      if (account !== undefined) return plainRequester(accessKey, account.groups, account.createdAt);
      return this.#hasNamesake() ? { ...this.#owner, claims: { [OF_ROOT]: true } } : this.#owner;
    }
    const { claims, policy } = this.#sessionOf(account);
    if (!this.sources().covers(account.parent, claims))
      throw new StorageError('account-disabled', `The LDAP settings do not cover the owner of access key ${accessKey}`);
    if (account.parent === this.root.accessKey && this.#hasNamesake() && claims[OF_ROOT] !== true)
      throw new StorageError(
        'account-disabled',
        `The access key ${accessKey} may belong to the built-in user who has the root user's name; rename the root user`,
      );
    // A service account's token stays on the server; temporary credentials must send theirs.
    const wanted = account.expiresMs === undefined || 'sa-policy' in claims ? '' : account.sessionToken;
    if (token !== wanted)
      throw refusedToken(wanted === '' ? 'this access key does not use one' : 'it does not belong to this access key');
    return {
      accessKey,
      user: account.parent,
      isRoot: account.parent === this.root.accessKey,
      isOwner: account.parent === this.root.accessKey && policy === undefined,
      groups: account.groups,
      claims,
      session: policy,
      expiresMs: account.expiresMs,
      userCreatedAt: this.identities.directory().users.get(account.parent)?.createdAt,
    };
  }

  /**
   * The current state of a requester whose signature was verified earlier. Throws account-disabled if the credentials
   * have expired or were removed, disabled or replaced since. It can also throw the other errors of `requester`, except
   * root-local-only.
   */
  confirm(before: Requester, secretKey: string, token: string): Requester {
    const { accessKey, user, userCreatedAt } = before;
    const now = this.secretOf(accessKey) === secretKey ? this.#requester(accessKey, token) : undefined;
    if (now?.user !== user || now.userCreatedAt !== userCreatedAt) throw revoked(accessKey);
    return now;
  }

  /**
   * Runs `work` with generated credentials that have root permissions, even if root access is disabled. They are valid
   * only in this process, and only until `work` ends.
   */
  async withOwnCredentials(work: (credentials: RootUser) => Promise<void>): Promise<void> {
    await this.ready();
    const credentials = { accessKey: newAccessKey(), secretKey: newSecretKey() };
    this.#ownSecrets.set(credentials.accessKey, credentials.secretKey);
    await work(credentials).finally(() => this.#ownSecrets.delete(credentials.accessKey));
  }

  /** The user whom an access key or temporary credentials belong to. */
  parentOf(accessKey: string): string | undefined {
    return this.identities.directory().account(accessKey)?.parent;
  }

  /**
   * The parent user of an access key or temporary credentials. Returns `accessKey` itself if it names a built-in user,
   * if the account is unknown, or if the identities are not loaded yet.
   */
  ownerOf(accessKey: string): string {
    return this.#loadedDirectory()?.account(accessKey)?.parent || accessKey;
  }

  /**
   * `own`: credentials of `withOwnCredentials`. `access-key`: a service account. `other`: a user's credentials,
   * temporary ones, or unknown ones.
   */
  kindOf(accessKey: string): 'own' | 'access-key' | 'other' {
    if (this.#ownSecrets.has(accessKey)) return 'own';
    return this.#loadedDirectory()?.accessKeys.has(accessKey) === true ? 'access-key' : 'other';
  }

  /** A user's SSH public keys. The root user has none, even if a built-in user has the same name. */
  sshKeysOf(user: string): readonly string[] {
    return user === this.root.accessKey ? [] : (this.identities.directory().users.get(user)?.sshKeys ?? []);
  }

  /**
   * A value that changes whenever the built-in user's stored `identity.json` does, and is equal on all nodes. Empty for
   * the root user.
   */
  revisionOf(user: string): string {
    return user === this.root.accessKey ? '' : (this.#loadedDirectory()?.users.get(user)?.updatedAt ?? '');
  }

  /** A number that changes whenever users, groups, policies or credentials do. */
  get revision(): number {
    return this.#loadedDirectory()?.revision ?? -1;
  }

  /** True if a built-in user has the root user's name. That user's credentials must not gain root permissions. */
  #hasNamesake(): boolean {
    return this.#loadedDirectory()?.users.has(this.root.accessKey) === true;
  }

  #loadedDirectory(): Directory | undefined {
    return unlessStorageError(() => this.identities.directory(), 'not-initialized');
  }

  /** The decision of the requester's policies. A user without any policy is denied. */
  decide(requester: Requester, options: AccessRequest): Decision {
    return this.evaluate(requester, options).decision;
  }

  /** Like `decide`, with the reason. */
  evaluate(requester: Requester, options: AccessRequest): AccessResult {
    const { isOwner, session } = requester;
    if (isOwner) return ROOT_RESULT;
    if (session === undefined) return this.#evaluateUser(requester, options);
    const ofSession = evaluate([session], options, this.policyRules);
    if (isExplicitDenial(ofSession)) return ofSession;
    const ofUser = this.#evaluateUser(requester, options);
    if (isExplicitDenial(ofUser)) return ofUser;
    // If the session policy has no matching statement, return `denied` instead of `open`. Calls that manage a user's
    // own access keys treat `open` as allowed, so a restricted access key could otherwise create an unrestricted one.
    if (ofSession.decision !== 'allowed') return { ...ofSession, decision: 'denied', cause: 'session' };
    return requester.isRoot ? ofSession : ofUser;
  }

  #evaluateUser(requester: Requester, options: AccessRequest): AccessResult {
    if (requester.isRoot) return ROOT_RESULT;
    if (this.identities.directory().isSuspended(requester.user)) return { decision: 'denied', cause: 'suspended' };
    const directory = this.identities.directory();
    const names = this.#policyNamesOf(requester);
    const lost = directory.lossAffecting(requester.user, requester.groups, names);
    if (lost !== undefined) return { decision: 'denied', cause: 'lost', lost };
    const own = directory.policies(names);
    return own.length === 0 ? { decision: 'denied', cause: 'no-policy' } : evaluate(own, options, this.policyRules);
  }

  get policyRules(): Rules {
    return this.root.policyRules ?? 'aws';
  }

  /**
   * The policies that apply to a user, not counting a session policy. Credentials for an OpenID role get only the
   * role's policies. Otherwise the attached policies apply or, if there are none, those named in the claims. The result
   * is meaningful only if the user is not suspended (disabled, or in a disabled group).
   */
  policiesOf(who: Pick<Requester, 'user' | 'groups' | 'claims'>): readonly Policy[] {
    return this.identities.directory().policies(this.#policyNamesOf(who));
  }

  #policyNamesOf({ user, groups, claims }: Pick<Requester, 'user' | 'groups' | 'claims'>): readonly string[] {
    const directory = this.identities.directory();
    const role = claims['roleArn'];
    if (typeof role === 'string') {
      const provider = this.sources().providerOf(role);
      return provider?.roleArn === role ? provider.rolePolicies : [];
    }
    const attached = directory.attachedTo(user, groups);
    return attached.length > 0 ? attached : namesIn(claims[this.#policyClaim]);
  }

  /**
   * Whether the requester may act on the access keys of their own user. That needs no Allow in the user's policies, but
   * a Deny or a session policy can forbid it.
   */
  mayManageOwnKeys(requester: Requester, options: AccessRequest): boolean {
    const { decision, cause } = this.evaluate(requester, options);
    return decision !== 'denied' || cause === 'no-policy';
  }

  /** Resolves when users other than root can authenticate. Throws not-initialized. */
  ready(): Promise<void> {
    return this.identities.ready();
  }

  /** Looks up an unknown access key on the drives; true if found. Throws account-disabled and store errors. */
  async look(accessKey: string): Promise<boolean> {
    return (await this.identities.look(accessKey)) && this.secretOf(accessKey) !== undefined;
  }

  /**
   * Issues temporary credentials to a user who signed the request with their own credentials. Throws token-invalid,
   * duration-invalid, policy-invalid.
   */
  async issueTemporary(user: string, options: TemporaryCredentialOptions): Promise<TemporaryCredentials> {
    if (user === this.root.accessKey) {
      await this.identities.ready();
      return this.#issue({ user, claims: this.#requester(user, '').claims }, options);
    }
    if ((this.identities.directory().account(user)?.sessionToken ?? '') !== '')
      throw refusedToken('service accounts and temporary credentials cannot request temporary credentials');
    const secretKey = this.secretOf(user);
    const credentials = await this.#issue({ user }, options);
    // The user may have been removed while these credentials were being written, and that removal could not revoke
    // them. Read the user again to detect this.
    await this.identities.learn([pathOf.user(user)]);
    if (this.secretOf(user) !== secretKey) throw revoked(user);
    return credentials;
  }

  /**
   * Issues credentials for an identity that a source has verified. Throws outsider-refused, outsider-denied,
   * duration-invalid, policy-invalid.
   */
  async issueExternal(who: ExternalIdentity, options: TemporaryCredentialOptions): Promise<TemporaryCredentials> {
    const { user, action } = who;
    await this.identities.learn([pathOf.attachedToOutsider(user)]);
    const directory = this.identities.directory();
    if (user === this.root.accessKey || directory.account(user) !== undefined)
      refuseExternalUser(`The name ${JSON.stringify(user)} of this identity belongs to a built-in account`);
    // Refuse if one of the user's policies is lost, which means that too few drives hold it to read it. Credentials
    // issued without that policy would escape its Deny statements.
    const lost = directory.lossAffecting(user, who.groups, who.policies ?? this.#policyNamesOf(who));
    if (lost !== undefined) throw new StorageError('outsider-denied', lostDocumentMessage(lost));
    const names = who.policies?.filter((name) => directory.policies([name]).length > 0);
    const policies = names === undefined ? this.policiesOf(who) : directory.policies(names);
    if (policies.length === 0)
      refuseExternalUser(
        `This identity has no policy that exists on this server: ${who.policies?.join(', ') || 'none is attached'}`,
      );
    const conditionValues: ConditionValues = (name) =>
      name === 'DurationSeconds' && options.seconds !== '' ? [options.seconds] : undefined;
    if (
      action !== undefined &&
      decide(policies, { action, bucket: '', key: '', conditionValues }, this.policyRules) === 'denied'
    )
      throw new StorageError('outsider-denied', 'A policy denies this identity temporary credentials');
    if (names === undefined) return this.#issue(who, options);
    const policy = names.join(',');
    const credentials = await this.#issue({ ...who, claims: { ...who.claims, [this.#policyClaim]: policy } }, options);
    await this.identities.keep(pathOf.attachedToOutsider(user), {
      version: 1,
      policy,
      updatedAt: new Date(this.clock.now()).toISOString(),
    });
    return credentials;
  }

  /** The claim that names policies. */
  get #policyClaim(): string {
    return this.sources().providerOf('')?.policyClaim ?? 'policy';
  }

  get #siteKey(): Account | undefined {
    return this.identities.directory().accessKeys.get(SITE_ACCESS_KEY);
  }

  async #issue(bearer: CredentialOwner, options: TemporaryCredentialOptions): Promise<TemporaryCredentials> {
    const nowMs = this.clock.now();
    await this.identities.ready();
    // In site replication, sign with the sites' shared key, so that every peer site can verify the token.
    const siteKey = this.#siteKey;
    const credentials = newTemporary(
      bearer,
      options,
      siteKey?.isEnabled ? siteKey.secretKey : this.root.secretKey,
      nowMs,
    );
    await this.identities.keep(pathOf.temporary(credentials.accessKey), temporaryDocument(credentials, bearer, nowMs));
    return credentials;
  }

  #isExpired({ expiresMs }: Account): boolean {
    return expiresMs !== undefined && expiresMs <= this.clock.now();
  }

  #sessionOf(account: Account): Session {
    const known = this.#sessions.get(account);
    if (known !== undefined) return known;
    const { sessionToken, secretKey } = account;
    // The token of an access key is signed with that key's own secret. The token of temporary credentials is signed
    // with the root user's secret, or with the key that replicated sites share.
    const signers = [
      secretKey,
      this.root.secretKey,
      ...[this.root.former, this.#siteKey].flatMap((signer) => signer?.secretKey ?? []),
    ];
    const claims = signers.map((secret) => openToken(sessionToken, secret)).find((found) => found !== undefined);
    if (claims === undefined) throw refusedToken('it was signed with a different key');
    const policy = policyIn(claims);
    const session: Session = {
      claims: account.ldapNames ? { ...claims, ...ldapNameClaims(account.ldapNames) } : claims,
      policy: policy && { ...policy, origin: { kind: 'session', name: account.accessKey } },
    };
    this.#sessions.set(account, session);
    return session;
  }
}

/** A requester with long-term credentials and no session. */
export const plainRequester = (user: string, groups: readonly string[], userCreatedAt?: string): Requester => ({
  accessKey: user,
  user,
  isRoot: false,
  isOwner: false,
  groups,
  claims: {},
  session: undefined,
  userCreatedAt,
});

const revoked = (accessKey: string): StorageError =>
  new StorageError('account-disabled', `The access key ${accessKey} expired or was revoked during the request`);

function refusedToken(reason: string): StorageError {
  return new StorageError('token-invalid', `The session token is invalid: ${reason}`);
}

/** A token's session policy; an unreadable one allows nothing. */
function policyIn(claims: Claims): Policy | undefined {
  const sealed = claims['sessionPolicy'];
  if (sealed === undefined) return undefined;
  if (typeof sealed !== 'string') return { statements: [] };
  try {
    const document: unknown = JSON.parse(Buffer.from(sealed, 'base64').toString('utf8'));
    return isNoPolicy(document) ? undefined : parsePolicy(document);
  } catch {
    return { statements: [] };
  }
}
