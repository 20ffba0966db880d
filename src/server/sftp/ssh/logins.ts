/**
 * SFTP logins, by MinIO's rules. The login name `NAME=ldap` means an LDAP user, and `NAME=svc` a built-in user or an
 * access key (service account). A name without a suffix is tried with LDAP first, unless it is a known access key that
 * belongs to a user.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { PublicKeyAuthContext } from 'ssh2';
import { isStorageError, Slots, type Clock } from '../../../shared/base/index.js';
import type { ClientInfo } from '../../../shared/net/index.js';
import {
  LoginAttempts,
  parseKeyLine,
  removeDerived,
  type Authority,
  type Changes,
  type ExternalIdentity,
  type LdapSource,
  type Requester,
} from '../../iam/index.js';
import type { Credentials } from '../../s3/index.js';
import type { SftpSettings } from '../settings.js';
import { WireReader } from '../data-types.js';
import { CERTIFICATE_SUFFIX, certifiedKey } from './certificates.js';
import { isSameKey, isSignedBy, parseSignature, readKey, type PublicKey } from './public-keys.js';

export interface Login {
  readonly credentials: Credentials;
  readonly who: Requester;
  /** If a built-in user logged in with one of their stored SSH public keys: that key, as a line in OpenSSH's format. */
  readonly sshKey?: string;
}

export interface LoginTools {
  readonly authority: Authority;
  readonly changes: Changes;
  readonly clock: Clock;
}

/** The temporary credentials of an LDAP user's connection. */
const CREDENTIAL_OPTIONS = { seconds: String(24 * 3600), policy: '', revokeType: 'sftp' };
const KEY_LOOKUPS_AT_ONCE = 8;

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

const lineOf = (offered: PublicKey, lines: readonly string[]): string | undefined =>
  lines.find((line) => {
    const known = parseKeyLine(line);
    return known !== undefined && isSameKey(known.key, offered.key);
  });

function parseUser(user: string): { readonly name: string; readonly suffix: string | undefined } {
  const [, name = user, suffix] = /^(.*)=(ldap|svc)$/s.exec(user) ?? [];
  return { name, suffix };
}

/** A refused login throws an error with the reason. The reason is for the server's log, never for the client. */
export class Logins {
  readonly #attempts = new LoginAttempts();
  readonly #keyLookups = new Slots(KEY_LOOKUPS_AT_ONCE);

  constructor(
    private readonly settings: Pick<SftpSettings, 'authorities' | 'signatureAlgorithms'>,
    private readonly tools: LoginTools,
  ) {}

  async byPassword(user: string, password: string, client: ClientInfo): Promise<Login> {
    const { authority, clock } = this.tools;
    const { address } = client;
    const { name } = parseUser(user);
    await authority.ready();
    this.#attempts.check(name, address, clock.now());
    const [result] = await Promise.allSettled([this.#checkPassword(user, password, client)]);
    // Check the limit on failed logins again, because concurrent guesses may have reached it meanwhile. The
    // alternative, counting each attempt as failed until it succeeds, would throttle a client that makes many valid
    // logins at once.
    this.#attempts.check(name, address, clock.now());
    if (result.status === 'rejected') {
      this.#attempts.failed(name, address, clock.now());
      throw result.reason;
    }
    this.#attempts.succeeded(name, address);
    return this.#admit(result.value, client);
  }

  /** Undefined if the key is acceptable, but the client has only offered it without a signature. */
  async byKey(request: PublicKeyAuthContext, algorithm: string, client: ClientInfo): Promise<Login | undefined> {
    const isCertificate = algorithm.endsWith(CERTIFICATE_SUFFIX);
    const plainAlgorithm = algorithm.replace(CERTIFICATE_SUFFIX, '');
    this.#requireAllowed(plainAlgorithm);
    await this.tools.authority.ready();
    const [key, owner] = await (isCertificate ? this.#ofCertificate(request, client) : this.#ofKey(request, client));
    const { signature: bytes, blob } = request;
    if (bytes === undefined || blob === undefined) return undefined;
    // For a plain key, ssh2 has already decoded the signature from SSH's wire format. For a certificate, it has not.
    const signature = isCertificate ? parseSignature(bytes) : ({ algorithm, bytes, dsaEncoding: 'der' } as const);
    this.#requireAllowed(signature.algorithm);
    if (!isSignedBy(key, blob, signature)) throw new Error('the signature is invalid');
    return this.#admit(owner, client);
  }

  /** False once the credentials have expired, or were disabled, replaced or removed. */
  isValid({ who, credentials, sshKey }: Login): boolean {
    const { authority } = this.tools;
    try {
      authority.confirm(who, credentials.secretKey, credentials.sessionToken);
      this.#requireEnabledOwner(who);
      return sshKey === undefined || authority.sshKeysOf(who.user).includes(sshKey);
    } catch {
      return false;
    }
  }

  /**
   * Removes the temporary credentials of an LDAP login. Never rejects: a failed removal is harmless, because the
   * credentials were never sent to the client, and they expire.
   */
  async end({ credentials: { accessKey, sessionToken } }: Login): Promise<void> {
    if (sessionToken !== '')
      await this.tools.changes.make((draft) => removeDerived(draft, [accessKey])).catch(() => undefined);
  }

  async #checkPassword(user: string, password: string, client: ClientInfo): Promise<Login | ExternalIdentity> {
    const { address } = client;
    const { name, suffix } = parseUser(user);
    const identity = await this.#tryLdap(name, suffix, () => this.#ldap.identify({ name, password, address }));
    if (identity !== undefined) return identity;
    const login = await this.#builtIn(name, client);
    if (!timingSafeEqual(digest(login.credentials.secretKey), digest(password)))
      throw new Error('the password is incorrect');
    return login;
  }

  async #ofCertificate({ username, key }: PublicKeyAuthContext, client: ClientInfo): Promise<[PublicKey, Login]> {
    const { name, suffix } = parseUser(username);
    if (suffix === 'ldap') throw new Error('certificates are for built-in users and access keys');
    const { authorities } = this.settings;
    const use = { authorities, names: [username, name], address: client.address, nowMs: this.tools.clock.now() };
    return [certifiedKey(key.data, use), await this.#builtIn(name, client)];
  }

  async #ofKey(
    { username, key }: PublicKeyAuthContext,
    client: ClientInfo,
  ): Promise<[PublicKey, Login | ExternalIdentity]> {
    const { authority } = this.tools;
    const { name, suffix } = parseUser(username);
    const offered = readKey(new WireReader(key.data));
    const identity = await this.#tryLdap(name, suffix, () => this.#ofLdapKey(name, offered));
    if (identity !== undefined) return [offered, identity];
    const login = await this.#builtIn(name, client);
    const sshKey = lineOf(offered, authority.sshKeysOf(name));
    if (sshKey === undefined) throw new Error('the key is not an SSH key of this user; see `mts admin user sshkey`');
    return [offered, { ...login, sshKey }];
  }

  async #ofLdapKey(name: string, offered: PublicKey): Promise<ExternalIdentity> {
    const identity = await this.#keyLookups.run(async () => this.#ldap.lookUp(name));
    const lines = Object.entries(identity?.claims ?? {})
      .flatMap(([claim, values]) => (claim.toLowerCase() === 'ldapattrib_sshpublickey' ? values : []))
      .map(String);
    if (identity === undefined || lineOf(offered, lines) === undefined)
      throw new Error('the key is not an sshPublicKey of this LDAP user; user_dn_attributes must list that attribute');
    return identity;
  }

  /** Returns the LDAP identity, or undefined if the caller should try `name` as a built-in user or access key. */
  async #tryLdap(
    name: string,
    suffix: string | undefined,
    identify: () => Promise<ExternalIdentity>,
  ): Promise<ExternalIdentity | undefined> {
    const { authority } = this.tools;
    const mayBeLdap = suffix === undefined && !authority.parentOf(name) && authority.sources().ldap !== undefined;
    try {
      return suffix === 'ldap' || mayBeLdap ? await identify() : undefined;
    } catch (error) {
      if (suffix === 'ldap' || (await authority.findSecret(name)) === undefined) throw error;
      return undefined;
    }
  }

  /**
   * Throws account-disabled if the user who owns the access key is disabled. The S3 API accepts such a key's signature
   * and only denies its requests, so the login would otherwise succeed.
   */
  #requireEnabledOwner({ user }: Requester): void {
    this.tools.authority.secretOf(user);
  }

  get #ldap(): LdapSource {
    const { ldap } = this.tools.authority.sources();
    if (ldap === undefined) throw new Error('LDAP is not configured');
    return ldap;
  }

  #requireAllowed(algorithm: string): void {
    if (!this.settings.signatureAlgorithms.includes(algorithm))
      throw new Error('the signature algorithm is not supported, or not in pub-key-algos');
  }

  async #builtIn(accessKey: string, client: ClientInfo): Promise<Login> {
    const { authority } = this.tools;
    const secretKey = await authority.findSecret(accessKey);
    if (secretKey === undefined) throw new Error('the user does not exist');
    try {
      const who = authority.requester(accessKey, '', client);
      this.#requireEnabledOwner(who);
      return { who, credentials: { accessKey, secretKey, sessionToken: '' } };
    } catch (error) {
      throw isStorageError(error, 'token-invalid') ? new Error('temporary credentials cannot log in') : error;
    }
  }

  async #admit(owner: Login | ExternalIdentity, client: ClientInfo): Promise<Login> {
    if ('credentials' in owner) return owner;
    const { authority } = this.tools;
    const credentials = await authority.issueExternal(owner, CREDENTIAL_OPTIONS);
    return { credentials, who: authority.requester(credentials.accessKey, credentials.sessionToken, client) };
  }
}
