/** Requests to the server. If it is unreachable, reads are retried once it is reachable again; writes are not. */
import { Cell } from './cell.js';
import type { Consent } from './consent.js';
import { errorText } from './errors.js';
import { ROOT } from './route.js';
import { t } from './text.js';

export const API = `${ROOT}api/`;

export class CallError extends Error {
  override readonly name = 'CallError';

  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

export const isDenied = (error: unknown): boolean => error instanceof CallError && error.code === 'AccessDenied';

export interface Call {
  readonly method?: 'GET' | 'HEAD' | 'PUT' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Blob | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface Deletion extends Omit<Call, 'method'> {
  readonly method: 'DELETE';
  readonly consent: Consent;
}

/** False while the server is unreachable. */
export const isThere = new Cell(true);
/** Called when the session is over. */
export const onSessionEnd = new Cell<() => void>(() => undefined);
/**
 * Headers that are added to every request. They carry the user's credentials if the server could not store a session
 * and so set no cookie. Otherwise there are none.
 */
export const loginHeaders = new Cell<Readonly<Record<string, string>>>({});

const AGAIN_MS = 1500;
let returning: Promise<void> | undefined;

/** Resolves when the server is reachable again. */
export function serverBack(): Promise<void> {
  returning ??= (async () => {
    isThere.set(false);
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      const answer = await fetch(ROOT, { method: 'HEAD', cache: 'no-store' }).catch(() => undefined);
      if (answer?.ok === true) break;
    }
    returning = undefined;
    isThere.set(true);
  })();
  return returning;
}

/**
 * Sends a request. Throws CallError for an error response, or if the connection is lost during a write.
 *
 * @param path relative to the console's API, for example `s3/photos?list-type=2`
 */
export async function call(
  path: string,
  { method = 'GET', headers = {}, body, signal }: Call | Deletion = {},
): Promise<Response> {
  for (;;) {
    const answer = await fetch(API + path, {
      method,
      // An object's own Cache-Control would otherwise let the browser show an outdated copy.
      cache: 'no-store',
      headers: { 'x-mts-console': '1', ...loginHeaders.value, ...headers },
      ...(body !== undefined && { body }),
      ...(signal !== undefined && { signal }),
    }).catch((error: unknown) => {
      if (signal?.aborted === true) throw error;
      return undefined;
    });
    if (answer?.ok === true) return answer;
    // A server that is starting responds with 503 and Retry-After.
    if (answer !== undefined && !(answer.status === 503 && answer.headers.has('retry-after')))
      throw refusalOf(answer.status, await answer.text().catch(() => ''));
    await serverBack();
    if (method !== 'GET' && method !== 'HEAD')
      throw new CallError(
        0,
        'ServerLost',
        t('The connection was lost before the server responded. Check whether the change was applied.'),
      );
  }
}

export const json = async <T>(path: string, options?: Call): Promise<T> =>
  (await (await call(path, options)).json()) as T;

export async function xml(path: string, options?: Call): Promise<Document> {
  return new DOMParser().parseFromString(await (await call(path, options)).text(), 'application/xml');
}

/** Converts an error response to a CallError. Status 401 means that the session has ended, and opens the login page. */
export function refusalOf(status: number, text: string): CallError {
  if (status === 401) onSessionEnd.value();
  const isJson = text.startsWith('{');
  const document = isJson ? undefined : new DOMParser().parseFromString(text, 'application/xml');
  const said = isJson
    ? (JSON.parse(text) as { Code?: string; Message?: string })
    : {
        Code: document?.querySelector('Code')?.textContent ?? '',
        Message: document?.querySelector('Message')?.textContent ?? '',
      };
  const { Code: code = '', Message: message = '' } = said;
  // The response to a HEAD request has no error code.
  const shown = errorText(status === 403 && code === '' ? 'AccessDenied' : code, message);
  return new CallError(status, code, shown || t('The request failed with HTTP status {status}.', { status }));
}
