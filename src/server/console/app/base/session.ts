/** The current session, login and logout. */
import { Cell } from './cell.js';
import { CallError, call, json, onSessionEnd } from './http.js';
import { go, route, ROOT } from './route.js';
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
  readonly mayChangePassword: boolean;
  readonly hasLdap: boolean;
  readonly website?: { readonly scheme: string; readonly port: number; readonly domains: readonly string[] };
}

/** undefined until the server responds; null if no user is logged in. */
export const session = new Cell<Session | null | undefined>(undefined);
onSessionEnd.set(() => session.set(null));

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
  session.set(await json<Session>('session', { method: 'POST', body: JSON.stringify({ accessKey, secretKey }) }));
}

/** The server replaces this session, and ends the user's other ones. */
export async function changePassword(current: string, secretKey: string): Promise<void> {
  session.set(await json<Session>('password', { method: 'POST', body: JSON.stringify({ current, secretKey }) }));
}

/** Ends the session. Rejects if the server has not confirmed that, so that the user is not shown as logged out. */
export async function logOut(): Promise<void> {
  await call('session', { method: 'DELETE' }).catch((error: unknown) => {
    if (!(error instanceof CallError && error.status === 401)) throw error;
  });
  session.set(null);
}

export const may = (action: string): boolean => session.value?.may.includes(action) === true;
