/** The current session, login and logout. */
import { toError } from '../../../../shared/base/error-text.js';
import { Cell } from './cell.js';
import { harmless } from './consent.js';
import { CallError, call, json, loginHeaders, onSessionEnd } from './http.js';
import { lateError } from './load.js';
import { addressOf, go, route, ROOT } from './route.js';
import { t } from './text.js';

export interface Session {
  readonly user: string;
  /** The display name. */
  readonly name: string;
  readonly isRoot: boolean;
  readonly expires: string;
  readonly version: string;
  /** The admin actions that the user is allowed, such as `admin:ListUsers`. Lists only actions that a view checks. */
  readonly may: readonly string[];
  readonly mayChangePassword?: boolean;
  readonly hasLdap?: boolean;
  /** True if the user is a member of a disabled group. */
  readonly isSuspended?: boolean;
  /**
   * Set if the server could not store a session, for example without a write quorum. The user can then view only the
   * server's status, history and log. There is no cookie: the page keeps the secret key in memory, and sends it with
   * each request. It also sends `revision`, by which the server detects that the user has changed since the login.
   */
  readonly statusOnly?: { readonly revision: string };
  readonly website?: { readonly scheme: string; readonly port: number; readonly domains: readonly string[] };
}

/** undefined until the server responds; null if no user is logged in. */
export const session = new Cell<Session | null | undefined>(undefined);
let statusOnlyTimer: ReturnType<typeof setTimeout> | undefined;

function begin(begun: Session, secretKey: string): void {
  const { user, expires, statusOnly } = begun;
  if (statusOnly !== undefined) {
    loginHeaders.set({ 'x-mts-secret': new URLSearchParams({ user, secretKey, ...statusOnly }).toString() });
    statusOnlyTimer = setTimeout(end, Date.parse(expires) - Date.now());
    go(addressOf([begun.may.includes('admin:ServerInfo') ? 'cluster' : 'live']));
  }
  session.set(begun);
}

function end(): void {
  clearTimeout(statusOnlyTimer);
  loginHeaders.set({});
  session.set(null);
}

onSessionEnd.set(end);

/** Why the last login at an identity provider failed. */
export const loginProblem = new Cell<Error | undefined>(undefined);

export async function findSession(): Promise<void> {
  const { path, query } = route.value;
  const isReturn = path.length === 0 && query.has('state');
  if (isReturn) go(ROOT, { isSame: true });
  try {
    session.set(await (isReturn ? endVisit(query) : json<Session>('session')));
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    if (isReturn || error.status >= 500) loginProblem.set(error);
    session.set(null);
  }
}

export interface Provider {
  readonly name: string;
  readonly title: string;
}

/** Navigates to the provider's login page. */
export async function beginOpenIdLogin(provider: Provider): Promise<void> {
  const body = JSON.stringify({ provider: provider.name });
  const { url } = await json<{ readonly url: string }>('visit', { method: 'POST', body });
  location.assign(url);
}

async function endVisit(query: URLSearchParams): Promise<Session> {
  const [state, code, issuer] = ['state', 'code', 'iss'].map((name) => query.get(name) ?? undefined);
  if (code === undefined)
    throw new CallError(403, 'LoginRefused', t('The identity provider did not complete the login.'));
  return json('return', { method: 'POST', body: JSON.stringify({ state, code, issuer }) });
}

export async function logIn(accessKey: string, secretKey: string): Promise<void> {
  const body = JSON.stringify({ accessKey, secretKey });
  begin(await json<Session>('session', { method: 'POST', body }), secretKey);
}

/**
 * Changes the user's secret key. The server replaces this session with a new one, and ends the user's other sessions.
 */
export async function changePassword(current: string, secretKey: string): Promise<void> {
  const body = JSON.stringify({ current, secretKey });
  begin(await json<Session>('password', { method: 'POST', body }), secretKey);
}

/**
 * Ends the session. Rejects if the server does not confirm the logout, so that the page does not show the user as
 * logged out while the session is still valid.
 */
export async function logOut(): Promise<void> {
  if (!isStatusOnly())
    await call('session', { method: 'DELETE', consent: harmless('only logs out') }).catch((error: unknown) => {
      if (!(error instanceof CallError && error.status === 401)) throw error;
    });
  end();
}

/**
 * Rejects if the session has ended. Call it before a request that the browser makes itself, such as a download: the
 * page does not see that request's response, so it would not notice the failure.
 */
export async function requireSession(): Promise<void> {
  await call('session');
}

/** Delays the click on a download link until the server has confirmed the session. */
export function guardDownload(event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest('a[download]') : null;
  if (link === null || event.defaultPrevented) return;
  event.preventDefault();
  // Click a clone of the link. The clone is not in the document, so its click does not reach this handler again.
  requireSession().then(
    () => (link.cloneNode() as HTMLElement).click(),
    (error: unknown) => lateError.set(toError(error)),
  );
}

export const isStatusOnly = (): boolean => session.value?.statusOnly !== undefined;

export const may = (action: string): boolean => session.value?.may.includes(action) === true;
