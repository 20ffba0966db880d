/**
 * The console's request handler. It signs each request of a session and passes it to the S3 or admin handler, which
 * authorizes it like that of any client. It implements only sessions, presigned URLs and zip downloads itself.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { isStorageError, type Clock, type Log, type Random } from '../../shared/base/index.js';
import { isExternal, type Authority, type Changes, type Requester, type Sources } from '../iam/index.js';
import { endResponse, LISTENER_LIMITS, type RequestHandler } from '../../shared/net/index.js';
import {
  createAuthenticator,
  encodePath,
  OwnRequests,
  reasonOf,
  toS3Error,
  type Credentials,
  type S3Error,
} from '../s3/index.js';
import { parseJson } from '../../shared/encoding/index.js';
import { Addresses, type AddressOptions } from './addresses.js';
import { readArchiveForm } from './api/archive-form.js';
import { sendArchive } from './api/archive.js';
import { OwnConnection } from './api/own-connection.js';
import { refuseOtherPages } from './api/own-pages.js';
import { policyForS3, SANDBOX } from './api/sandbox.js';
import { Sessions, type Session } from './api/sessions.js';
import { LoginFlows } from './api/visits.js';
import { ConsoleError } from './errors.js';
import { Files } from './files.js';
import { API, RETURN } from './paths.js';

export interface ConsoleOptions extends AddressOptions {
  readonly s3: RequestHandler;
  /**
   * The admin handler, in a variant that takes and returns plain bodies. The admin API normally encrypts some bodies
   * with the caller's secret key, which the browser does not have.
   */
  readonly admin: RequestHandler;
  readonly authority: Authority;
  readonly changes: Changes;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly region: string;
  readonly version: string;
  /** The port and domains on which the server hosts buckets as static websites; undefined if it hosts none. */
  readonly website?: { readonly port: number; readonly domains: readonly string[] } | undefined;
}

/** The actions that views check to decide what to show. The API handlers enforce the permissions. */
const ASKED = [
  'admin:ServerInfo',
  'admin:Heal',
  'admin:ServerTrace',
  'admin:ConsoleLog',
  'admin:ListUsers',
  'admin:ListGroups',
  'admin:ListUserPolicies',
  'admin:GetPolicy',
  'admin:CreateUser',
  'admin:DeleteUser',
  'admin:EnableUser',
  'admin:DisableUser',
  'admin:AddUserToGroup',
  'admin:RemoveUserFromGroup',
  'admin:CreatePolicy',
  'admin:DeletePolicy',
  'admin:CreateServiceAccount',
  'admin:ListServiceAccounts',
  'admin:RemoveServiceAccount',
  'admin:ConfigUpdate',
  'admin:DataUsageInfo',
  'admin:EnableGroup',
  'admin:DisableGroup',
  'admin:UpdateServiceAccount',
  'admin:UpdatePolicyAssociation',
  'admin:AttachUserOrGroupPolicy',
] as const;

/**
 * The admin calls that a status-only login may make. A login is status-only if the cluster could not store the
 * session's temporary credentials, for example without write quorum. The user can then only view status and logs.
 */
const STATUS_CALLS = new Set(['/info', '/storageinfo', '/background-heal/status', '/mts/history', '/log']);
/** A status-only login is refused unless the user is allowed at least one of these actions. */
const OF_STATUS: readonly string[] = ['admin:ServerInfo', 'admin:ConsoleLog'];

/** A policy that denies either action prevents users from changing their own secret key. */
const OF_PASSWORD = ['admin:CreateUser', 'admin:ChangeMyPassword'] as const;

const PROVIDER_ERRORS = ['outsider-refused', 'outsider-denied'] as const;

const BUCKET = /^[\w.:-]+$/;
const JSON_LENGTH_MAX = 64 * 1024;
/** The size limit of the zip download form: enough for ten thousand long keys. */
const FORM_LENGTH_MAX = 12 * 1024 * 1024;
const LINK_SECONDS_MAX = 7 * 24 * 3600;

export class ConsoleHandler {
  readonly #options: ConsoleOptions;
  readonly #sessions: Sessions;
  readonly #visits: LoginFlows;
  readonly #own: OwnRequests;
  readonly #addresses: Addresses;
  readonly #files: Files;
  readonly #authenticate: ReturnType<typeof createAuthenticator>;

  constructor(options: ConsoleOptions) {
    const { authority, clock, region } = options;
    this.#options = options;
    const addresses = new Addresses(options);
    this.#addresses = addresses;
    this.#files = new Files(addresses.root);
    this.#sessions = new Sessions({ ...options, addresses });
    this.#visits = new LoginFlows({ ...options, addresses });
    this.#own = new OwnRequests(region);
    this.#authenticate = createAuthenticator(authority, clock);
  }

  readonly answer: RequestHandler = (message, response) => {
    message.on('error', ignore);
    response.on('error', ignore);
    this.#answer(message, response).catch((error: unknown) => this.#fail(message, response, error));
  };

  async #answer(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = message.url ?? '';
    const path = this.#addresses.below(url);
    if (path?.startsWith(API) === true) return this.#call(path.slice(API.length), message, response);
    message.resume();
    if (message.method !== 'GET' && message.method !== 'HEAD') throw new ConsoleError('CallUnknown');
    // A browser returns here from the OpenID provider. Pass the query on to the console's page, which completes the
    // login and can show the provider's errors.
    if (url.startsWith(`${RETURN}?`)) return redirect(response, this.#addresses.root + url.slice(RETURN.length));
    if (path === undefined) return redirect(response, this.#addresses.home);
    return this.#files.send(path.split('?')[0] ?? '', message, response);
  }

  async #call(path: string, message: IncomingMessage, response: ServerResponse): Promise<void> {
    const [name = ''] = path.split(/[/?]/, 1);
    refuseOtherPages(message, this.#addresses, name === 'archive');
    response.setHeader('Cache-Control', 'no-store');
    response.setHeader('X-Content-Type-Options', 'nosniff');
    response.setHeader('Content-Security-Policy', SANDBOX);
    const rest = path.slice(name.length);
    switch (`${message.method} ${name}`) {
      case 'POST session':
        return this.#logIn(message, response);
      case 'GET session':
        return this.#describe(await this.#sessions.of(message), message, response);
      case 'DELETE session':
        return this.#logOut(message, response);
      case 'GET providers':
        await this.#options.authority.ready();
        return send(response, 200, this.#visits.providers());
      case 'POST visit':
        return this.#beginOpenIdLogin(message, response);
      case 'POST return':
        return this.#endVisit(message, response);
      case 'POST password':
        return this.#changePassword(message, response);
      case 'POST link':
        return this.#link(message, response);
      case 'POST archive':
        return this.#archive(message, response);
    }
    const credentials =
      name === 'admin' && STATUS_CALLS.has(rest.split('?')[0] ?? '')
        ? await this.#sessions.credentialsForStatus(message)
        : (await this.#sessions.of(message)).credentials;
    if (name === 'admin') {
      message.url = `/minio/admin/v3${rest}`;
      this.#sign(message, credentials);
      this.#options.admin(message, response);
    } else if (name === 's3') {
      message.url = rest === '' ? '/' : rest;
      response.setHeader('Content-Security-Policy', policyForS3(message.url));
      this.#sign(message, credentials);
      this.#options.s3(message, response);
    } else throw new ConsoleError('CallUnknown');
  }

  #sign(message: IncomingMessage, credentials: Credentials): void {
    this.#own.sign(message, credentials, this.#options.clock.now());
  }

  async #logIn(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { accessKey, secretKey } = await readMembers(message);
    if (typeof accessKey !== 'string' || typeof secretKey !== 'string') throw new ConsoleError('CallMalformed');
    await this.#open(await this.#sessions.logIn(accessKey, secretKey, message), message, response);
  }

  async #beginOpenIdLogin(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { provider } = await readMembers(message);
    if (typeof provider !== 'string') throw new ConsoleError('CallMalformed');
    await this.#options.authority.ready();
    const { url, cookie } = await this.#visits.begin(provider, message);
    response.setHeader('Set-Cookie', cookie);
    send(response, 200, { url });
  }

  async #endVisit(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { state, code, issuer = '' } = await readMembers(message);
    if (typeof state !== 'string' || typeof code !== 'string' || typeof issuer !== 'string')
      throw new ConsoleError('CallMalformed');
    const session = await this.#sessions.admit(() => this.#visits.end({ state, code, issuer }, message));
    response.appendHeader('Set-Cookie', this.#visits.forget(message));
    await this.#open(session, message, response);
  }

  async #open(session: Session, message: IncomingMessage, response: ServerResponse): Promise<void> {
    if (session.storeError === undefined)
      response.appendHeader('Set-Cookie', await this.#sessions.cookie(message, session));
    await this.#describe(session, message, response);
  }

  async #logOut(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const session = await this.#sessions.inCookie(message);
    response.setHeader('Set-Cookie', await this.#sessions.cookie(message));
    await this.#sessions.logOut(session);
    send(response, 200, {});
  }

  async #describe(session: Session, message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { user, expiresMs, credentials, storeError } = session;
    this.#sign(message, credentials);
    const signed = await this.#authenticate(message, response);
    const { authority, website, isSecure, version } = this.#options;
    const may = ASKED.filter((action) => signed.evaluate(action).decision === 'allowed');
    const common = { user, isRoot: signed.who.isRoot, expires: new Date(expiresMs).toISOString(), version, may };
    if (storeError !== undefined) {
      if (!may.some((action) => OF_STATUS.includes(action))) throw storeError;
      return send(response, 200, { ...common, name: user, statusOnly: { revision: authority.revisionOf(user) } });
    }
    const hasPassword = !signed.who.isRoot && !isExternal(signed.who.claims);
    send(response, 200, {
      ...common,
      name: nameOf(signed.who, authority.sources()),
      isSuspended: signed.evaluate('admin:ServerInfo').cause === 'suspended',
      mayChangePassword: hasPassword && OF_PASSWORD.every((action) => signed.evaluate(action).decision !== 'denied'),
      hasLdap: authority.sources().ldap !== undefined,
      website: website && { ...website, scheme: isSecure ? 'https' : 'http' },
    });
  }

  /** Creates a presigned URL. */
  async #link(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { clock } = this.#options;
    const session = await this.#sessions.of(message);
    const { bucket, key, versionId, seconds } = await readMembers(message);
    if (typeof bucket !== 'string' || !BUCKET.test(bucket) || typeof key !== 'string' || typeof seconds !== 'number')
      throw new ConsoleError('CallMalformed');
    if (!(Number.isInteger(seconds) && seconds > 0 && seconds <= LINK_SECONDS_MAX))
      throw new ConsoleError('CallMalformed', 'A presigned URL is valid for at most 7 days.');
    // Paths below `/minio/` are the server's own APIs, for which no URL may be presigned.
    if (bucket === 'minio') throw new ConsoleError('CallMalformed', 'The bucket name minio is reserved.');
    const endpoint = new URL(this.#addresses.s3Origin(message));
    // The session may have been revoked while the request body was being read. Authenticate again, so that a revoked
    // session cannot obtain a URL that is signed with the user's secret key.
    this.#sign(message, session.credentials);
    const { who } = await this.#authenticate(message, response);
    const lasting = await this.#sessions.linkCredentials(who, seconds);
    message.headers.host = endpoint.host;
    const version = typeof versionId === 'string' ? `?versionId=${encodeURIComponent(versionId)}` : '';
    const path = `/${bucket}/${encodePath(key)}${version}`;
    const link = this.#own.link(message, path, lasting ?? session.credentials, { nowMs: clock.now(), seconds });
    if (`GET ${link} HTTP/1.1`.length > LISTENER_LIMITS.requestLineSize)
      throw new ConsoleError(
        'CallMalformed',
        'The session token has too many claims to fit in a URL. Use `mts share download` with an access key.',
      );
    send(response, 200, {
      url: endpoint.origin + link,
      expires: new Date(Math.min(clock.now() + seconds * 1000, lasting ? Infinity : session.expiresMs)).toISOString(),
      endsWithSession: lasting === undefined,
    });
  }

  /**
   * Changes the user's secret key with a request that is signed with the current secret key. The admin API refuses a
   * session's temporary credentials for this, so that a stolen session cannot take over the account.
   */
  async #changePassword(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const session = await this.#sessions.of(message);
    const { current, secretKey } = await readMembers(message);
    if (typeof current !== 'string' || typeof secretKey !== 'string') throw new ConsoleError('CallMalformed');
    const credentials = await this.#sessions.reauthenticate(session.user, current, message);
    const admin = new OwnConnection(this.#signing(this.#options.admin, credentials), message);
    const result = await admin.send(`/minio/admin/v3/add-user?accessKey=${encodeURIComponent(session.user)}`, {
      method: 'PUT',
      body: JSON.stringify({ secretKey, status: 'enabled' }),
    });
    const text = await readText(result);
    if (result.statusCode !== 200) return send(response, result.statusCode ?? 500, parseJson(text) as object);
    await this.#sessions.logOut(session);
    await this.#open(await this.#sessions.logIn(session.user, secretKey, message), message, response);
  }

  #signing(handler: RequestHandler, credentials: Credentials): RequestHandler {
    return (request, response) => {
      this.#sign(request, credentials);
      handler(request, response);
    };
  }

  async #archive(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { credentials } = await this.#sessions.of(message);
    this.#sign(message, credentials);
    const { body } = await this.#authenticate(message, response);
    requireLength(message, FORM_LENGTH_MAX);
    const form = await readArchiveForm(await body.readAll(FORM_LENGTH_MAX));
    if (!BUCKET.test(form.bucket)) throw new ConsoleError('CallMalformed');
    await sendArchive(form, this.#signing(this.#options.s3, credentials), message, response);
  }

  #fail(message: IncomingMessage, response: ServerResponse, error: unknown): void {
    if (response.headersSent || response.destroyed) {
      response.destroy();
      return;
    }
    if (isStorageError(error, ...PROVIDER_ERRORS))
      this.#options.log.warn(`console login failed: ${error.message}`, {
        reason: reasonOf(error.cause),
      });
    const known = toKnown(error);
    if (known.status >= 500 && known.status !== 501)
      this.#options.log.error(`console request ${message.method} ${(message.url ?? '').split('?')[0]} failed`, {
        cause: error instanceof Error ? (error.stack ?? error.message) : error,
      });
    const text = isStorageError(error) ? error.message : known.message;
    if (!message.complete) response.setHeader('Connection', 'close');
    // The session has ended and the browser is navigating, for example to a download. Redirect it to the login page, or
    // it would display the error's JSON.
    if (known.status === 401 && message.headers.accept?.includes('text/html') === true)
      redirect(response, this.#addresses.root, 303);
    else send(response, known.status, { Code: known.code, Message: text });
    message.resume();
  }
}

function toKnown(error: unknown): ConsoleError | S3Error {
  if (error instanceof ConsoleError) return error;
  if (isStorageError(error, 'login-throttled')) return new ConsoleError('LoginSlowed', error.message);
  return isStorageError(error, ...PROVIDER_ERRORS) ? new ConsoleError('LoginRefused') : toS3Error(error);
}

/**
 * The name to display for a user. An identity provider's user names can be unreadable IDs, so a claim such as `email`
 * is preferred if the session has one.
 */
function nameOf({ user, claims }: Requester, { providerOf }: Sources): string {
  const role = claims['roleArn'];
  const nameClaim = providerOf(typeof role === 'string' ? role : '')?.nameClaim ?? '';
  const names = [nameClaim, 'ldapUsername', 'preferred_username', 'email'].map((claim) => claims[claim]);
  return names.find((name) => typeof name === 'string') ?? user;
}

function redirect(response: ServerResponse, location: string, status = 307): void {
  response.writeHead(status, { Location: location, 'Content-Length': '0', 'Cache-Control': 'no-cache' }).end();
}

function send(response: ServerResponse, status: number, value: object): void {
  const body = Buffer.from(JSON.stringify(value));
  response.writeHead(status, { 'Content-Type': 'application/json', 'Content-Length': String(body.length) });
  endResponse(response, body);
}

/** Reads the request body as a JSON object. Throws CallMalformed if it is not one or is too large. */
async function readMembers(message: IncomingMessage): Promise<Readonly<Record<string, unknown>>> {
  requireLength(message, JSON_LENGTH_MAX);
  const text = await readText(message);
  try {
    const value: unknown = parseJson(text);
    if (typeof value === 'object' && value !== null) return value as Readonly<Record<string, unknown>>;
  } catch {
    // Reported below.
  }
  throw new ConsoleError('CallMalformed');
}

/** Throws CallMalformed if Content-Length is missing or exceeds `lengthMax`. */
function requireLength(message: IncomingMessage, lengthMax: number): void {
  const length = Number(message.headers['content-length'] ?? Number.NaN);
  if (!(length <= lengthMax))
    throw new ConsoleError('CallMalformed', `The request body needs a Content-Length of at most ${lengthMax} bytes.`);
}

function ignore(): void {
  // An `error` event without a listener would end the process.
}
