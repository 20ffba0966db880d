/** Webhook: each event is posted as JSON. */
import { unescape } from 'node:querystring';
import type { Dispatcher } from 'undici';

import { isInterruptedCode } from '../../../shared/base/index.js';
import { openAgent } from '../../../shared/net/index.js';
import { reasonOf, RejectedError, type Receiver } from '../receiver.js';
import { messageOf } from '../record.js';
import { targetKind, type TargetSettings } from '../target.js';
import { readIdentity } from './service-tls.js';

const CONNECT_MS_MAX = 10_000;
/** The response timeout, which is the same as MinIO's. */
const RESPONSE_MS_MAX = 60_000;
const BODY_MS_MAX = 5000;
const CONNECTIONS = 16;
const REDIRECTS_MAX = 10;

export const webhook = targetKind('notify_webhook', 'webhook', async (settings, authorities) => {
  const receiver = await openWebhook(settings, authorities);
  return { ...receiver, send: (event) => receiver.send(messageOf(event)) };
});

interface WebhookOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** MinIO sends the token of an audit or log webhook as it is, without `Bearer`. */
  readonly isTokenVerbatim?: boolean;
}

interface Response {
  readonly status: number;
  readonly headers: Dispatcher.ResponseData['headers'];
}

/** Posts the body, or sends a GET request if there is none. */
type Request = (url: URL, authorization: string | undefined, body?: string) => Promise<Response>;

/** Returns a receiver that posts JSON strings to the endpoint. Rejects if no connection can be established. */
export async function openWebhook(
  settings: Pick<TargetSettings<'notify_webhook'>, 'text'>,
  authorities: readonly string[],
  { headers = {}, isTokenVerbatim = false }: WebhookOptions = {},
): Promise<Receiver<string>> {
  const endpoint = URL.parse(settings.text('endpoint'));
  if (endpoint === null || !isHttp(endpoint)) throw new Error('`endpoint` must be an http:// or https:// URL');
  const identity = await readIdentity(settings.text('client_cert'), settings.text('client_key'));
  const dispatcher = await openAgent({
    authorities,
    connections: CONNECTIONS,
    connectTimeout: CONNECT_MS_MAX,
    ...(identity && { identity }),
  });
  await probe(dispatcher, endpoint).catch(async (error: unknown) => {
    await dispatcher.destroy();
    throw error;
  });
  const request = requester(dispatcher, headers);
  const [preferred, fallback] = tokenForms(settings.text('auth_token').trim(), isTokenVerbatim);
  let authorization = preferred ?? basicAuthorization(endpoint);
  return {
    timeoutMs: 2 * RESPONSE_MS_MAX,
    async send(json) {
      const used = authorization;
      let response = await post(request, endpoint, used, json);
      if ([401, 403].includes(response.status) && fallback !== undefined && used !== fallback) {
        response = await post(request, endpoint, fallback, json);
        if (isSuccess(response.status)) authorization = fallback;
      }
      if (!isSuccess(response.status)) throw statusError(response);
    },
    close: () => dispatcher.destroy(),
  };
}

const isHttp = ({ protocol }: URL): boolean => protocol === 'http:' || protocol === 'https:';

const isSuccess = (status: number): boolean => status >= 200 && status <= 299;

/** The values for the Authorization header: the preferred one, and perhaps a second to try after a 401 or 403. */
function tokenForms(token: string, isVerbatim: boolean): readonly string[] {
  if (token === '') return [];
  if (/\s/.test(token)) return [token];
  return isVerbatim ? [token, `Bearer ${token}`] : [`Bearer ${token}`];
}

function basicAuthorization({ username, password }: URL): string | undefined {
  if (username === '' && password === '') return undefined;
  return `Basic ${Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64')}`;
}

/** Connects without sending a request, because an endpoint written for MinIO expects nothing but events. */
function probe(dispatcher: Dispatcher, { origin }: URL): Promise<void> {
  return new Promise((resolve, reject) => {
    dispatcher.dispatch(
      { origin, path: '/', method: 'HEAD' },
      {
        onRequestStart(controller) {
          resolve();
          controller.abort(new Error('connected'));
        },
        onResponseError: (_, error) => reject(error),
      },
    );
  });
}

/** The endpoint hung or closed the connection after the request was sent. */
const isUnanswered = (code: unknown): boolean => code === 'UND_ERR_HEADERS_TIMEOUT' || isInterruptedCode(code);

/** An error for a failure that may be caused either by this event or by an outage of the endpoint. */
const ambiguous = (message: string): Error => new RejectedError(message, { isAmbiguous: true });

function requester(dispatcher: Dispatcher, headers: Readonly<Record<string, string>>): Request {
  return async ({ origin, pathname, search }, authorization, body) => {
    const response = await dispatcher
      .request({
        origin,
        path: pathname + search,
        headers: {
          'user-agent': 'mts',
          ...headers,
          ...(body !== undefined && { 'content-type': 'application/json' }),
          ...(authorization !== undefined && { authorization }),
        },
        headersTimeout: RESPONSE_MS_MAX,
        bodyTimeout: BODY_MS_MAX,
        ...(body === undefined ? { method: 'GET' } : { method: 'POST', body }),
      })
      .catch((error: unknown) => {
        const { code, name } = error as NodeJS.ErrnoException;
        if (isUnanswered(code)) throw ambiguous(`the endpoint did not respond (${reasonOf(error)})`);
        if (name !== 'HTTPParserError' && code !== 'UND_ERR_HEADERS_OVERFLOW') throw error;
        throw ambiguous(`the endpoint sent an invalid response (${reasonOf(error)})`);
      });
    await response.body.dump().catch(() => undefined);
    return { status: response.statusCode, headers: response.headers };
  };
}

/**
 * Posts the event, follows redirects and returns the last response. A 301 or 302 may mean that the endpoint has moved,
 * so the event is posted again at the new location. If that POST gets 404, 405 or 501, the endpoint is assumed to have
 * accepted the event and redirected to a result page, which is then fetched with GET.
 */
async function post(request: Request, endpoint: URL, credentials: string | undefined, json: string): Promise<Response> {
  let [url, authorization, mayBeResultPage] = [endpoint, credentials, false];
  let body: string | undefined = json;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    let response = await request(url, authorization, body);
    if (mayBeResultPage && body !== undefined && [404, 405, 501].includes(response.status)) {
      body = undefined;
      response = await request(url, authorization);
    }
    const { status } = response;
    const { location } = response.headers;
    if (![301, 302, 303, 307, 308].includes(status) || typeof location !== 'string') return response;
    const next = URL.parse(location, url.href);
    if (next === null || !isHttp(next)) throw ambiguous('the endpoint redirects to a location that is not an HTTP URL');
    mayBeResultPage = status === 301 || status === 302;
    if (status === 303 || (mayBeResultPage && next.href === url.href)) body = undefined;
    authorization = mayForwardCredentials(endpoint, next) ? authorization : undefined;
    authorization ??= basicAuthorization(next);
    url = next;
  }
  throw ambiguous(`the endpoint redirects more than ${REDIRECTS_MAX} times: check \`endpoint\``);
}

/** Credentials follow a redirect only to the same host or its subdomains, and never from HTTPS to HTTP. */
const mayForwardCredentials = (from: URL, to: URL): boolean =>
  (to.hostname === from.hostname || to.hostname.endsWith(`.${from.hostname}`)) &&
  (to.protocol === 'https:' || from.protocol === 'http:');

/** Statuses that describe the endpoint or its load, not the event. */
const OUTAGES = [401, 405, 407, 408, 410, 421, 423, 425, 426, 429, 501, 502, 503, 504, 507];
const CREDENTIALS = ': check `auth_token` or the credentials in `endpoint`';
const HINTS: Readonly<Record<number, string>> = { 401: CREDENTIALS, 403: CREDENTIALS, 404: ': check `endpoint`' };

function statusError({ status, headers }: Response): Error {
  const message = `the endpoint returned HTTP ${status}${HINTS[status] ?? ''}`;
  if (status < 400 || OUTAGES.includes(status)) return Object.assign(new Error(message), { status, headers });
  return new RejectedError(message, { isAmbiguous: status === 403 || status === 404 || status >= 500 });
}
