/**
 * Signs requests inside the server for users whose clients do not sign, such as the users of the web console and of
 * SFTP. It also creates presigned URLs for them. The API handlers verify these signatures like any other.
 */
import type { IncomingMessage } from 'node:http';
import { encodeUri, parseTarget } from '../request/query.js';
import type { RawRequest } from '../request/request.js';
import { stringsToSign, type SignedParts } from './sigv4/canonical.js';
import { ALGORITHM, formatAmzDate } from './sigv4/scope.js';
import { sign, SigningKeys } from './sigv4/signing-key.js';

export interface Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
  /** Empty unless the credentials are temporary. */
  readonly sessionToken: string;
}

/** Browser headers that must not reach the API handlers. */
const OF_BROWSERS = ['authorization', 'cookie', 'origin'];
const UNSIGNED = 'UNSIGNED-PAYLOAD';

export class OwnRequests {
  readonly #keys = new SigningKeys();
  readonly #region: string;

  /** @param region the server's region; if it is empty, the server accepts any region and `us-east-1` is signed */
  constructor(region: string) {
    this.#region = region === '' ? 'us-east-1' : region;
  }

  /** Signs an incoming request in place, so that it is handled as a request made with these credentials. */
  sign(message: IncomingMessage, credentials: Credentials, nowMs: number): void {
    const amzDate = formatAmzDate(nowMs);
    const { sessionToken } = credentials;
    replaceHeaders(message, {
      'x-amz-date': amzDate,
      'x-amz-content-sha256': UNSIGNED,
      ...(sessionToken !== '' && { 'x-amz-security-token': sessionToken }),
    });
    const names = Object.keys(message.headers).filter((name) => name.startsWith('x-amz-'));
    const signedHeaders = ['host', ...names].sort();
    const request = { message, method: message.method ?? '', target: parseTarget(message.url ?? '/') };
    const signature = this.#signature(request, { signedHeaders, payloadHash: UNSIGNED }, credentials, amzDate);
    const credential = `${credentials.accessKey}/${this.#scope(amzDate)}`;
    const authorization = `${ALGORITHM} Credential=${credential}, SignedHeaders=${signedHeaders.join(';')}, Signature=${signature}`;
    replaceHeaders(message, { authorization });
  }

  /**
   * The path and query of a presigned GET URL.
   *
   * @param message a request to the host that the URL will name
   * @param path encoded, with an optional query
   */
  link(
    message: IncomingMessage,
    path: string,
    credentials: Credentials,
    { nowMs, seconds }: { readonly nowMs: number; readonly seconds: number },
  ): string {
    const amzDate = formatAmzDate(nowMs);
    const parameters = {
      'X-Amz-Algorithm': ALGORITHM,
      'X-Amz-Credential': `${credentials.accessKey}/${this.#scope(amzDate)}`,
      'X-Amz-Date': amzDate,
      'X-Amz-Expires': String(seconds),
      ...(credentials.sessionToken !== '' && { 'X-Amz-Security-Token': credentials.sessionToken }),
      'X-Amz-SignedHeaders': 'host',
    };
    const query = Object.entries(parameters).map(([name, value]) => `${name}=${encodeUri(value)}`);
    const url = `${path}${path.includes('?') ? '&' : '?'}${query.join('&')}`;
    const host = message.headers.host ?? '';
    const request = {
      message: { headers: { host }, rawHeaders: ['host', host], socket: message.socket },
      method: 'GET',
      target: parseTarget(url),
    };
    const parts = { signedHeaders: ['host'], payloadHash: UNSIGNED };
    return `${url}&X-Amz-Signature=${this.#signature(request, parts, credentials, amzDate)}`;
  }

  #signature(request: RawRequest, parts: SignedParts, credentials: Credentials, amzDate: string): string {
    const { accessKey, secretKey } = credentials;
    const scope = this.#scope(amzDate);
    const date = amzDate.slice(0, 8);
    const key = this.#keys.get(secretKey, { accessKey, date, region: this.#region, service: 's3', scope });
    const [text = ''] = stringsToSign(request, parts, amzDate, scope);
    return sign(key, text);
  }

  #scope(amzDate: string): string {
    return `${amzDate.slice(0, 8)}/${this.#region}/s3/aws4_request`;
  }
}

/** Sets headers and removes the browser's own, in both `headers` and `rawHeaders`. */
function replaceHeaders(message: IncomingMessage, headers: Readonly<Record<string, string>>): void {
  const gone = new Set([...OF_BROWSERS, ...Object.keys(headers)]);
  const { rawHeaders } = message;
  const kept = rawHeaders.filter((_, index) => !gone.has(rawHeaders[index - (index % 2)]?.toLowerCase() ?? ''));
  message.rawHeaders = [...kept, ...Object.entries(headers).flat()];
  for (const name of gone) delete message.headers[name];
  Object.assign(message.headers, headers);
}
