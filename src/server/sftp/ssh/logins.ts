/**
 * SFTP logins, by MinIO's rules: `NAME=ldap` is an LDAP user, `NAME=svc` a built-in user or access key, and a name without
 * a suffix is tried in that order.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { PublicKeyAuthContext } from 'ssh2';
import { isStorageError, Slots, type Clock } from '../../../shared/base/index.js';
import {
  LoginAttempts,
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
import { isSameKey, isSignedBy, parseKeyLine, parseSignature, readKey, type PublicKey } from './public-keys.js';

export interface Login {
  readonly credentials: Credentials;
  readonly who: Requester;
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

function parseUser(user: string): { readonly name: string; readonly suffix: string | undefined } {
  const [, name = user, suffix] = /^(.*)=(ldap|svc)$/s.exec(user) ?? [];
  return { name, suffix };
}

/** Its methods throw an error with the reason, which is for the server's log only. */
export class Logins {
  readonly #attempts = new LoginAttempts();
  readonly #keyLookups = new Slots(KEY_LOOKUPS_AT_ONCE);

  constructor(
    private readonly settings: Pick<SftpSettings, 'authorities' | 'signatureAlgorithms'>,
    private readonly tools: LoginTools,
  ) {}

  async byPassword(user: string, password: string, address: string): Promise<Login> {
    const { authority, clock } = this.tools;
    const { name } = parseUser(user);
    await authority.ready();
    this.#attempts.check(name, address, clock.now());
    const [result] = await Promise.allSettled([this.#checkPassword(user, password, address)]);
    // Concurrent guesses see each other's failures here, and a client's concurrent valid logins do not delay each other.
    this.#attempts.check(name, address, clock.now());
    if (result.status === 'rejected') {
      this.#attempts.failed(name, address, clock.now());
      throw result.reason;
    }
    this.#attempts.succeeded(name, address);
    return this.#admit(result.value);
  }

  /** Undefined if the key is acceptable, but the client has only offered it without a signature. */
  async byKey(request: PublicKeyAuthContext, algorithm: string, address: string): Promise<Login | undefined> {
    const isCertificate = algorithm.endsWith(CERTIFICATE_SUFFIX);
    const plainAlgorithm = algorithm.replace(CERTIFICATE_SUFFIX, '');
    this.#requireAllowed(plainAlgorithm);
    await this.tools.authority.ready();
    const [key, owner] = await (isCertificate ? this.#ofCertificate(request, address) : this.#ofLdapKey(request));
    const { signature: bytes, blob } = request;
    if (bytes === undefined || blob === undefined) return undefined;
    // ssh2 unwraps the signatures of plain keys only.
    const signature = isCertificate ? parseSignature(bytes) : ({ algorithm, bytes, dsaEncoding: 'der' } as const);
    this.#requireAllowed(signature.algorithm);
    if (!isSignedBy(key, blob, signature)) throw new Error('the signature is invalid');
    return this.#admit(owner);
  }

  /** False once the credentials have expired, or were disabled, replaced or removed. */
  isValid({ who, credentials }: Login): boolean {
    try {
      this.tools.authority.confirm(who, credentials.secretKey, credentials.sessionToken);
      return true;
    } catch {
      return false;
    }
  }

  /** Never rejects: temporary credentials that cannot be removed were never disclosed, and expire. */
  async end({ credentials: { accessKey, sessionToken } }: Login): Promise<void> {
    if (sessionToken !== '')
      await this.tools.changes.make((draft) => removeDerived(draft, [accessKey])).catch(() => undefined);
  }

  async #checkPassword(user: string, password: string, address: string): Promise<Login | ExternalIdentity> {
    const { authority } = this.tools;
    const { name, suffix } = parseUser(user);
    const isAccessKey = Boolean(authority.parentOf(name));
    if (suffix === 'ldap' || (suffix === undefined && !isAccessKey && authority.sources().ldap !== undefined)) {
      try {
        return await this.#ldap.identify({ name, password, address });
      } catch (error) {
        if (suffix === 'ldap' || (await authority.findSecret(name)) === undefined) throw error;
      }
    }
    const login = await this.#builtIn(name);
    if (!timingSafeEqual(digest(login.credentials.secretKey), digest(password)))
      throw new Error('the password is incorrect');
    return login;
  }

  async #ofCertificate({ username, key }: PublicKeyAuthContext, address: string): Promise<[PublicKey, Login]> {
    const { name, suffix } = parseUser(username);
    if (suffix === 'ldap') throw new Error('certificates are for built-in users and access keys');
    const { authorities } = this.settings;
    const use = { authorities, names: [username, name], address, nowMs: this.tools.clock.now() };
    return [certifiedKey(key.data, use), await this.#builtIn(name)];
  }

  async #ofLdapKey({ username, key }: PublicKeyAuthContext): Promise<[PublicKey, ExternalIdentity]> {
    const { name, suffix } = parseUser(username);
    if (suffix === 'svc') throw new Error('a built-in user needs a password or a certificate');
    const offered = readKey(new WireReader(key.data));
    const identity = await this.#keyLookups.run(async () => this.#ldap.lookUp(name));
    const known = Object.entries(identity?.claims ?? {})
      .flatMap(([claim, values]) => (claim.toLowerCase() === 'ldapattrib_sshpublickey' ? values : []))
      .flatMap((line) => parseKeyLine(String(line)) ?? []);
    if (identity === undefined || !known.some((one) => isSameKey(one, offered.key)))
      throw new Error('the key is not an sshPublicKey of this LDAP user; user_dn_attributes must list that attribute');
    return [offered, identity];
  }

  get #ldap(): LdapSource {
    const { ldap } = this.tools.authority.sources();
    if (ldap === undefined) throw new Error('LDAP is not configured; built-in users need a password or a certificate');
    return ldap;
  }

  #requireAllowed(algorithm: string): void {
    if (!this.settings.signatureAlgorithms.includes(algorithm))
      throw new Error('the signature algorithm is not supported, or not in pub-key-algos');
  }

  async #builtIn(accessKey: string): Promise<Login> {
    const { authority } = this.tools;
    const secretKey = await authority.findSecret(accessKey);
    if (secretKey === undefined) throw new Error('the user does not exist');
    try {
      return { who: authority.requester(accessKey, ''), credentials: { accessKey, secretKey, sessionToken: '' } };
    } catch (error) {
      throw isStorageError(error, 'token-invalid') ? new Error('temporary credentials cannot log in') : error;
    }
  }

  async #admit(owner: Login | ExternalIdentity): Promise<Login> {
    if ('credentials' in owner) return owner;
    const { authority } = this.tools;
    const credentials = await authority.issueExternal(owner, CREDENTIAL_OPTIONS);
    return { credentials, who: authority.requester(credentials.accessKey, credentials.sessionToken) };
  }
}
