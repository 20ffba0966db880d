/** An HTTP proxy between one case's commands and a server. Rules decide what happens to each request. */
import { once } from 'node:events';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { certificate } from '../fixtures/proxy-certificate.js';
import { reservePort } from '../ports.js';
import { agent, bodyOf, pathOf, signed, type Headers } from './s3.js';

export type Kind =
  | 'head'
  | 'get'
  | 'list'
  | 'listen'
  | 'put'
  | 'copy'
  | 'create'
  | 'part'
  | 'complete'
  | 'delete'
  | 'bulk-delete'
  | 'other';

export interface Exchange {
  readonly kind: Kind;
  readonly bucket: string;
  readonly key: string;
  readonly query: Headers;
  readonly headers: Headers;
  /** Equal for a request and its repetitions. */
  readonly id: string;
}

export interface BodyFault {
  /** The offset of the byte before which the fault occurs. Empty bodies and error responses have no faults. */
  at(length: number): number;
  /** The rest of the body waits for this. */
  readonly pause?: () => Promise<unknown>;
  /** `cut` closes the connection, `end` ends the body as if it were complete, and `flip` changes one bit. */
  readonly damage?: 'cut' | 'end' | 'flip' | undefined;
}

export interface Message {
  status: number;
  readonly headers: Headers;
}

export interface Interference {
  readonly beforeRequest?: () => Promise<unknown>;
  /** Responds in place of the server, which never sees the request. */
  readonly respond?: { readonly status: number; readonly body: string } | 'reset';
  /** Changes the query or the headers. The proxy signs the request again. */
  readonly editRequest?: (query: Headers, headers: Headers) => void;
  readonly requestBody?: BodyFault;
  /** Runs after the server has executed the request. */
  readonly beforeResponse?: () => Promise<unknown>;
  readonly losesResponse?: boolean;
  readonly editResponse?: (response: Message) => void;
  /** Replaces the body of a successful response, and may change its headers. */
  readonly replaceBody?: (body: Buffer, response: Message) => Buffer | string;
  readonly responseBody?: BodyFault;
}

export type Rule = (exchange: Exchange) => Interference | false | undefined;

export class Proxy {
  /** One line for each request. */
  readonly log: string[] = [];
  /** The most connections that were open at once. */
  peakConnections = 0;
  activeRequests = 0;
  lastActivityMs = 0;
  /** The first exception of a rule. */
  failure: unknown;
  #flips = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server: http.Server;
  #port = 0;
  #isClosed = false;

  constructor(
    private readonly upstreamPort: number,
    private readonly isTls: boolean,
    private readonly rule: Rule,
  ) {
    this.#server = isTls ? https.createServer(certificate) : http.createServer();
    this.#server.keepAliveTimeout = 0;
    this.#server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
      this.peakConnections = Math.max(this.peakConnections, this.#sockets.size);
    });
    this.#server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      this.activeRequests++;
      this.#serve(request, response)
        .catch(() => response.destroy())
        .finally(() => this.activeRequests--);
    });
  }

  /** Resolves to the URL. Only a proxy with a reserved port can restart. */
  async listen(reservesPort = false): Promise<string> {
    if (reservesPort) this.#port = await reservePort();
    await once(this.#server.listen(this.#port, '127.0.0.1'), 'listening');
    return `${this.isTls ? 'https' : 'http'}://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Refuses connections for a time, as a server does that restarts. */
  async restart(downMs: number): Promise<void> {
    this.#server.close();
    this.cutConnections();
    await sleep(downMs, undefined, { ref: false });
    if (!this.#isClosed) await once(this.#server.listen(this.#port, '127.0.0.1'), 'listening');
  }

  cutConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.#isClosed = true;
    this.#server.close();
    this.cutConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.lastActivityMs = performance.now();
    const exchange = exchangeOf(request);
    const plan = this.rule(exchange) || {};
    const line = this.log.push(`${exchange.id} ${Object.keys(plan).join(' ')}`.trim()) - 1;
    await this.#run(plan.beforeRequest);
    if (plan.respond !== undefined) {
      await bodyOf(request);
      if (plan.respond === 'reset') response.destroy();
      else response.writeHead(plan.respond.status, { 'content-type': 'application/xml' }).end(plan.respond.body);
      return;
    }
    const answer = await this.#forward(request, response, exchange, plan);
    const message = { status: answer.statusCode!, headers: endToEnd(answer) };
    this.log[line] += ` -> ${message.status}`;
    await this.#run(plan.beforeResponse);
    if (plan.losesResponse) return void response.destroy();
    const hasContent = message.status < 300 && request.method !== 'HEAD';
    let body: AsyncIterable<Buffer> | Buffer[] = answer;
    let length = Number(message.headers['content-length'] ?? 1000);
    if (hasContent && plan.replaceBody !== undefined) {
      const original = await bodyOf(answer);
      const replaced = plan.replaceBody(original, message);
      body = [typeof replaced === 'string' ? Buffer.from(replaced) : replaced];
      length = body[0]!.length;
      message.headers['content-length'] = String(length);
    }
    plan.editResponse?.(message);
    response.writeHead(message.status, message.headers).flushHeaders();
    await this.#pump(body, response, length, hasContent ? plan.responseBody : undefined);
  }

  #forward(
    request: IncomingMessage,
    response: ServerResponse,
    { bucket, key, query }: Exchange,
    plan: Interference,
  ): Promise<IncomingMessage> {
    const method = request.method!;
    let [path, headers] = [request.url!, endToEnd(request)];
    if (plan.editRequest !== undefined) {
      plan.editRequest(query, headers);
      path = pathOf(key === '' ? bucket : `${bucket}/${key}`, query);
      headers = signed(method, path, headers);
    }
    return new Promise((resolve, reject) => {
      if (response.destroyed) return reject(new Error('the client has gone'));
      const upstream = http.request({ host: '127.0.0.1', port: this.upstreamPort, method, path, headers, agent });
      let isSent = false;
      const answered = once(upstream, 'response') as Promise<[IncomingMessage]>;
      upstream.on('error', reject);
      answered.then(([answer]) => resolve(answer.on('error', () => undefined)), reject);
      // The server executes a complete request even without a client, so the request stays active until its response.
      response.once('close', () => {
        if (!isSent) upstream.destroy();
        else answered.then(([answer]) => (answer.complete ? answer.resume() : answer.destroy()), reject);
      });
      const body = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
      this.#pump(body, upstream, Number(headers['content-length'] ?? 0), plan.requestBody).then(
        () => (isSent = true),
        (error: Error) => {
          upstream.destroy(error);
          // After an early response, the client may send its next request on this connection.
          request.resume();
        },
      );
    });
  }

  async #pump(from: AsyncIterable<Buffer> | Buffer[], to: Writable, length: number, fault?: BodyFault): Promise<void> {
    const closed = new Promise<void>((resolve) => to.once('close', resolve));
    const write = async (chunk: Buffer): Promise<void> => {
      if (to.destroyed) throw new Error('the connection is closed');
      if (chunk.length > 0) await Promise.race([new Promise((resolve) => to.write(chunk, resolve)), closed]);
      this.lastActivityMs = performance.now();
    };
    let remaining = fault === undefined || length === 0 ? Infinity : Math.min(fault.at(length), length - 1);
    for await (const chunk of from) {
      if (fault === undefined || remaining >= chunk.length) {
        remaining -= chunk.length;
        await write(chunk);
        continue;
      }
      const rest = Buffer.from(chunk.subarray(remaining));
      await write(chunk.subarray(0, remaining));
      remaining = Infinity;
      await this.#run(fault.pause);
      if (fault.damage === 'end') break;
      if (fault.damage === 'cut') {
        // Lets the receiver consume what it has, so that it continues from this offset.
        await sleep(30);
        throw new Error('cut');
      }
      // The same damage in two reads cannot be told from an ETag that is not an MD5.
      if (fault.damage === 'flip') rest[0]! ^= 1 << (this.#flips++ % 8);
      await write(rest);
    }
    to.end();
  }

  async #run(action: (() => Promise<unknown>) | undefined): Promise<void> {
    await action?.().catch((error: unknown) => (this.failure ??= error));
  }
}

function endToEnd({ headers }: IncomingMessage): Headers {
  const hopByHop = ['connection', 'keep-alive', 'transfer-encoding', 'expect'];
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !hopByHop.includes(name))) as Headers;
}

function exchangeOf(request: IncomingMessage): Exchange {
  const url = new URL(request.url!, 'http://proxy');
  const [, bucket = '', ...names] = decodeURIComponent(url.pathname).split('/');
  const [key, query, headers] = [names.join('/'), Object.fromEntries(url.searchParams), endToEnd(request)];
  const id = `${request.method} ${request.url} ${headers['range'] ?? ''}`.trim();
  return { kind: kindOf(request.method!, key, query, headers), bucket, key, query, headers, id };
}

function kindOf(method: string, key: string, query: Headers, headers: Headers): Kind {
  if (key === '') {
    if ('list-type' in query) return 'list';
    if ('events' in query) return 'listen';
    return 'delete' in query ? 'bulk-delete' : 'other';
  }
  if ('uploads' in query) return 'create';
  if (method === 'PUT' && 'x-amz-copy-source' in headers) return 'copy';
  if ('uploadId' in query) return method === 'PUT' ? 'part' : method === 'POST' ? 'complete' : 'other';
  const isObject = Object.keys(query).every((name) => name === 'versionId' || name === 'partNumber');
  return isObject ? (method.toLowerCase() as Kind) : 'other';
}
