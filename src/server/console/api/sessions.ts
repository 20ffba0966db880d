/**
 * Browser sessions: temporary credentials, encrypted in an HttpOnly cookie. The encryption key is derived from the
 * user's secret key, so changing the secret key or deleting the user ends the session on every node.
 *
 * If temporary credentials cannot be stored, as without a write quorum, they could not be revoked either. The login is
 * then status-only, which means that it only lets the user view the server's status. The server issues no credentials,
 * and the page sends the user's secret key with each request.
 *
 * Two error codes concern LDAP and OpenID users: `outsider-refused` means that authentication failed, and
 * `outsider-denied` that the user was authenticated but is denied credentials.
 */
import { createCipheriv, createDecipheriv, createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isStorageError, type Clock, type Random } from '../../../shared/base/index.js';
import {
  CONSOLE_SESSION,
  LoginAttempts,
  removeDerived,
  type Authority,
  type Changes,
  type ExternalIdentity,
  type Requester,
} from '../../iam/index.js';
import { clientOf } from '../../../shared/net/index.js';
import { toS3Error, type Credentials } from '../../s3/index.js';
import type { Addresses } from '../addresses.js';
import { ConsoleError } from '../errors.js';
import { cookieOf, setCookie, type CookieKind } from './cookies.js';

/** The same session lifetime as in MinIO's console. */
const LASTS_SECONDS = 12 * 3600;
/** `revokeType` is the token type by which the admin API's `revoke-tokens` call can select browser sessions. */
const CREDENTIAL_OPTIONS = { seconds: String(LASTS_SECONDS), policy: '', revokeType: CONSOLE_SESSION };
/** The shortest lifetime that temporary credentials can have. */
const LINK_SECONDS_MIN = 15 * 60;
const CIPHER = 'aes-256-gcm';
const NONCE_SIZE = 12;
const TAG_SIZE = 16;
/** Limits a login name, because the name is copied into caches, the log and the cookie. */
const NAME_BYTES_MAX = 1024;
/**
 * The request header of a status-only login: a query string with `user`, `secretKey` and `revision`. The revision is
 * the time of the last change to the user, as it was at login.
 */
const SECRET_HEADER = 'x-mts-secret';

export interface Session {
  readonly user: string;
  readonly expiresMs: number;
  readonly credentials: Credentials;
  /** Set for a status-only login: the error that kept its temporary credentials from being stored. */
  readonly storeError?: Error;
}

interface SessionsOptions {
  readonly authority: Authority;
  readonly changes: Changes;
  readonly clock: Clock;
  readonly random: Random;
  readonly addresses: Addresses;
}

export class Sessions {
  readonly #attempts = new LoginAttempts();
  readonly #cookie: CookieKind;

  constructor(private readonly options: SessionsOptions) {
    this.#cookie = { name: 'mts-session', addresses: options.addresses, path: '' };
  }

  /** Throws CredentialsInvalid, LoginRefused, login-throttled, outsider-refused, outsider-denied. */
  async logIn(name: string, secretKey: string, message: IncomingMessage): Promise<Session> {
    const { authority, changes, clock } = this.options;
    if (Buffer.byteLength(name) > NAME_BYTES_MAX)
      throw new ConsoleError('LoginRefused', `The access key is longer than ${NAME_BYTES_MAX} bytes.`);
    if (name !== changes.root) await authority.ready();
    const address = this.#beginAttempt(name, message);
    const known = await this.#secretOf(name);
    const session =
      known === undefined
        ? this.#ldapLogin(name, secretKey, address)
        : this.#builtinLogin(name, known, secretKey, message);
    const begun = await session;
    this.#attempts.succeeded(name, address);
    return { ...begun, expiresMs: clock.now() + LASTS_SECONDS * 1000 };
  }

  /** Logs in a user of an external identity provider. Throws outsider-refused, outsider-denied. */
  async admit(identify: () => Promise<ExternalIdentity>): Promise<Session> {
    const { authority, clock } = this.options;
    await authority.ready();
    return { ...(await this.#vouched(identify)), expiresMs: clock.now() + LASTS_SECONDS * 1000 };
  }

  /**
   * Credentials for signing a presigned URL. They are not the session's, so that the URL stays valid after the session
   * ends. Undefined for an OpenID user: the server would not learn that the provider has removed the user, and the URL
   * would keep working.
   */
  async linkCredentials(who: Requester, seconds: number): Promise<Credentials | undefined> {
    const { authority } = this.options;
    if ('ldapUser' in who.claims)
      return authority.issueExternal(who, {
        ...CREDENTIAL_OPTIONS,
        seconds: String(Math.max(seconds, LINK_SECONDS_MIN)),
      });
    const secretKey = await authority.findSecret(who.user);
    return secretKey === undefined ? undefined : { accessKey: who.user, secretKey, sessionToken: '' };
  }

  /**
   * Checks the secret key of a built-in user, and is throttled like a login. Throws PasswordIncorrect, LoginRefused,
   * login-throttled.
   */
  async reauthenticate(user: string, secretKey: string, message: IncomingMessage): Promise<Credentials> {
    const address = this.#beginAttempt(user, message);
    const known = await this.#secretOf(user);
    if (known === undefined) throw new ConsoleError('LoginRefused', 'Change your password at your identity provider.');
    if (!isSame(known, secretKey)) throw new ConsoleError('PasswordIncorrect');
    this.#attempts.succeeded(user, address);
    return { accessKey: user, secretKey, sessionToken: '' };
  }

  /**
   * Counts a login attempt and returns the client's address. An attempt counts as failed until it succeeds, so
   * concurrent attempts are throttled too.
   */
  #beginAttempt(name: string, message: IncomingMessage): string {
    const [{ address }, nowMs] = [clientOf(message), this.options.clock.now()];
    this.#attempts.check(name, address, nowMs);
    this.#attempts.failed(name, address, nowMs);
    return address;
  }

  /** Revokes the session's temporary credentials. */
  async logOut({ credentials }: Session): Promise<void> {
    if (credentials.sessionToken === '') return;
    await this.options.changes.make((draft) => removeDerived(draft, [credentials.accessKey]));
  }

  /** The `Set-Cookie` header that stores a session or, without one, clears the cookie. */
  async cookie(message: IncomingMessage, session?: Session): Promise<string> {
    if (session === undefined) return setCookie(message, this.#cookie, '', 0);
    const seconds = Math.floor((session.expiresMs - this.options.clock.now()) / 1000);
    return setCookie(message, this.#cookie, await this.#seal(session), seconds);
  }

  /** The session of a request, if its credentials work now. Throws SessionMissing, SessionEnded. */
  async of(message: IncomingMessage): Promise<Session> {
    const session = await this.inCookie(message);
    this.#confirm(session.credentials, message);
    return session;
  }

  /**
   * The credentials of a status-only login, or else of the session. A status-only login ends with any change to its
   * user, so that disabling the user ends it. Throws SessionMissing, SessionEnded, login-throttled.
   */
  async credentialsForStatus(message: IncomingMessage): Promise<Credentials> {
    const header = message.headers[SECRET_HEADER];
    if (header === undefined) return (await this.of(message)).credentials;
    // Remove the secret key from the request, because the admin handler copies the headers into the audit log.
    delete message.headers[SECRET_HEADER];
    const { user = '', secretKey = '', revision } = Object.fromEntries(new URLSearchParams(String(header)));
    if (revision !== this.options.authority.revisionOf(user)) throw new ConsoleError('SessionEnded');
    const credentials = await this.reauthenticate(user, secretKey, message).catch((error: unknown) => {
      throw error instanceof ConsoleError ? new ConsoleError('SessionEnded') : error;
    });
    this.#confirm(credentials, message);
    return credentials;
  }

  /** Throws SessionEnded if the credentials were revoked, or a setting such as `root_access` disables them. */
  #confirm({ accessKey, sessionToken }: Credentials, message: IncomingMessage): void {
    try {
      this.options.authority.requester(accessKey, sessionToken, clientOf(message));
    } catch (error) {
      throw isStorageError(error, 'account-disabled', 'token-invalid') ? new ConsoleError('SessionEnded') : error;
    }
  }

  /** The session in a request's cookie, even if it does not work at present. Throws SessionMissing, SessionEnded. */
  async inCookie(message: IncomingMessage): Promise<Session> {
    const value = cookieOf(message, this.#cookie);
    if (value === '') throw new ConsoleError('SessionMissing');
    const session = await this.#unseal(value);
    if (session === undefined || session.expiresMs <= this.options.clock.now()) throw new ConsoleError('SessionEnded');
    return session;
  }

  async #builtinLogin(
    user: string,
    known: string,
    given: string,
    message: IncomingMessage,
  ): Promise<Omit<Session, 'expiresMs'>> {
    if (!isSame(known, given)) throw new ConsoleError('CredentialsInvalid');
    const { authority } = this.options;
    const permanent = { accessKey: user, secretKey: known, sessionToken: '' };
    try {
      // This call throws if the root user is disabled, or is limited to connections from this machine.
      authority.requester(user, '', clientOf(message));
      return { user, credentials: await authority.issueTemporary(user, CREDENTIAL_OPTIONS) };
    } catch (error) {
      if (isStorageError(error, 'account-disabled', 'root-local-only'))
        throw new ConsoleError('LoginRefused', error.message);
      if (isStorageError(error, 'token-invalid'))
        throw new ConsoleError(
          'LoginRefused',
          'Service accounts cannot log in to the console. Log in as the user who owns this access key.',
        );
      // A read-only server cannot store temporary credentials, so the session uses the user's permanent credentials.
      // Their secret key is not written to the cookie.
      if (isStorageError(error, 'store-read-only')) return { user, credentials: permanent };
      if (isStorageError(error) && toS3Error(error).status >= 500)
        return { user, credentials: permanent, storeError: error };
      throw error;
    }
  }

  async #ldapLogin(name: string, password: string, address: string): Promise<Omit<Session, 'expiresMs'>> {
    const { ldap } = this.options.authority.sources();
    if (ldap === undefined || name === '' || password === '') throw new ConsoleError('CredentialsInvalid');
    return this.#vouched(() => ldap.identify({ name, password, address }));
  }

  async #vouched(identify: () => Promise<ExternalIdentity>): Promise<Omit<Session, 'expiresMs'>> {
    const who = await identify();
    return { user: who.user, credentials: await this.options.authority.issueExternal(who, CREDENTIAL_OPTIONS) };
  }

  async #secretOf(user: string): Promise<string | undefined> {
    try {
      return await this.options.authority.findSecret(user);
    } catch (error) {
      if (isStorageError(error, 'account-disabled')) throw new ConsoleError('LoginRefused', error.message);
      throw error;
    }
  }

  async #seal({ user, expiresMs, credentials }: Session): Promise<string> {
    const nonce = this.options.random.bytes(NONCE_SIZE);
    const cipher = createCipheriv(CIPHER, await this.#keyFor(user), nonce);
    const { accessKey, secretKey, sessionToken } = credentials;
    // The session token stays on the server: with many group claims it exceeds the 4,096 bytes of a cookie.
    const rest = sessionToken === '' ? ['', this.options.authority.revisionOf(user)] : [secretKey];
    const text = JSON.stringify([expiresMs, accessKey, ...rest]);
    const sealed = Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]);
    return `${Buffer.from(user).toString('base64url')}.${sealed.toString('base64url')}`;
  }

  async #unseal(value: string): Promise<Session | undefined> {
    const [name = '', body = ''] = value.split('.');
    const user = Buffer.from(name, 'base64url').toString();
    const sealed = Buffer.from(body, 'base64url');
    if (sealed.length <= NONCE_SIZE + TAG_SIZE) return undefined;
    const key = await this.#keyFor(user).catch((error: unknown) => {
      if (error instanceof ConsoleError) return undefined;
      throw error;
    });
    if (key === undefined) return undefined;
    const decipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_SIZE), { authTagLength: TAG_SIZE });
    decipher.setAuthTag(sealed.subarray(-TAG_SIZE));
    let text: string;
    try {
      text = decipher.update(sealed.subarray(NONCE_SIZE, -TAG_SIZE), undefined, 'utf8') + decipher.final('utf8');
    } catch {
      return undefined;
    }
    const [expiresMs, accessKey, secretKey, revision] = JSON.parse(text) as [number, string, string, string?];
    // A read-only server's session has no temporary credentials to revoke, so any change of its user ends it.
    if (secretKey === '' && revision !== this.options.authority.revisionOf(user)) return undefined;
    const credentials =
      secretKey === ''
        ? { accessKey, secretKey: (await this.#secretOf(user)) ?? '', sessionToken: '' }
        : { accessKey, secretKey, sessionToken: await this.options.authority.findSessionToken(accessKey) };
    return { user, expiresMs, credentials };
  }

  /**
   * The key that encrypts a user's session cookie, derived from the secret keys of the root user and of this user. LDAP
   * and OpenID users have no secret key here, so a change of their password does not end their sessions. Those last
   * until their temporary credentials expire or are revoked.
   */
  async #keyFor(user: string): Promise<Buffer> {
    const { authority, changes } = this.options;
    const [root, own = ''] = [authority.secretOf(changes.root) ?? '', await this.#secretOf(user)];
    return createHmac('sha256', root).update(`web session\0${user}\0${own}`).digest();
  }
}

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
const isSame = (known: string, given: string): boolean => timingSafeEqual(digest(known), digest(given));
