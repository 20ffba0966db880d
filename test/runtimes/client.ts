/** An S3 client that shares no code with mts, reuses its connections and never retries a request. */
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';

import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import { DEADLINE_MS } from '../support/transfers/cli.js';
import { bodyOf, type Headers, type Reply } from '../support/transfers/s3.js';
import { presign, sign, type Signed } from '../support/clients/requester.js';

export const BUCKET = 'files';
const CREDENTIALS = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };

/** A `key` may end with a query. */
export const signature = (
  method: string,
  key: string,
  headers: Headers = {},
  payloadHash = 'UNSIGNED-PAYLOAD',
): Signed => sign({ ...CREDENTIALS, timeMs: Date.now(), method, target: `/${BUCKET}/${key}`, headers, payloadHash });

export function presigned(method: string, key: string): string {
  const target = presign({ ...CREDENTIALS, timeMs: Date.now(), method, path: `/${BUCKET}/${key}` });
  return target.slice(`/${BUCKET}/`.length);
}

/** Rejects unless the request succeeds. */
export async function responseTo(request: http.ClientRequest): Promise<http.IncomingMessage> {
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  if (response.statusCode! < 300) return response;
  throw new Error(`${request.method} ${request.path}: ${response.statusCode} ${String(await bodyOf(response))}`);
}

export class Client {
  /** The number of requests that were sent on the connection of an earlier one. */
  reuses = 0;
  readonly #protocol: typeof http | typeof https;
  readonly #agent: http.Agent;

  constructor(private readonly url: string) {
    this.#protocol = url.startsWith('https:') ? https : http;
    // Idle connections close before the server closes them. The test certificate does not list every node's address.
    this.#agent = new this.#protocol.Agent({ keepAlive: true, timeout: 30_000, rejectUnauthorized: false });
  }

  /** Starts a request, without signing it. */
  open(method: string, key: string, headers: Headers): http.ClientRequest {
    const request = this.#protocol.request(`${this.url}/${BUCKET}/${key}`, {
      method,
      // The signatures are for this host name.
      headers: { host: '127.0.0.1', ...headers },
      agent: this.#agent,
      signal: AbortSignal.timeout(DEADLINE_MS),
    });
    if (request.reusedSocket) this.reuses++;
    // An error reaches the caller through `responseTo` or through the body of the response.
    return request.on('error', () => undefined);
  }

  async send(method: string, key: string, body?: Buffer, headers = signature(method, key).headers): Promise<Reply> {
    const request = this.open(method, key, headers);
    if ('expect' in headers) request.once('continue', () => request.end(body));
    else request.end(body);
    const response = await responseTo(request);
    return { headers: response.headers, body: await bodyOf(response) };
  }

  async get(key: string, headers?: Headers): Promise<Buffer> {
    return (await this.send('GET', key, undefined, signature('GET', key, headers).headers)).body;
  }
}
