/**
 * HTTP for the S3 client: kept-alive connections, fixed addresses for host names, proxies, extra headers, and the debug
 * trace. It neither signs nor retries requests.
 */
import * as http from 'node:http';
import { connect, isIP, type LookupFunction, type OnReadOpts, type Socket } from 'node:net';
import { once, setMaxListeners } from 'node:events';
import type { SecureContext } from 'node:tls';
import type { Duplex } from 'node:stream';
import { getOrInsert, InFlightMap, monotonicMs } from '../base/index.js';
import {
  addressOptions,
  bareHost,
  connectThrough,
  isForwarded,
  portOf,
  proxyFor,
  secureContextOf,
  trustedCaCertificates,
  type AddressOptions,
  type Proxy,
} from '../http/index.js';
import { Downloads, type Download } from './downloads.js';
import { ConnectionError, connectionError } from './errors.js';
import { isAscii, toHeader } from './header-text.js';
import type { ConnectionOptions, HttpRequest, HttpResponse } from './http-types.js';
import { dropRepeatedValues, HEAD_BYTES_MAX, isFramingError, repairFraming } from './response-head.js';
import { limitConnecting, limitDownloadSilence, limitSilence, type Activity } from './timeouts.js';
import { describeAnswer, describeRequest } from './trace.js';

/** Connections kept to one server at most; transfers run fewer requests than this at once. */
const CONNECTIONS_MAX = 256;
/** A request fails after this long without traffic in either direction. */
const IDLE_TIMEOUT_MS = 120_000;
/** The timeout while the server copies or assembles data, because some send nothing until they finish. */
const SLOW_TIMEOUT_MS = 3_600_000;
/** Idle time before TCP keep-alive probes start. */
const PROBE_AFTER_MS = 15_000;

/** The time for a proxy to accept a connection and to reach the server. */
const PROXY_TIMEOUT_MS = 30_000;
/** The body is sent after this long if the server ignores `Expect: 100-continue`. */
const CONTINUE_MS = 1_000;
const TLS_PROBE_MS = 2_000;

/** Without `Accept-Encoding`, proxies may compress a response or decompress a stored object. */
const DEFAULT_HEADERS = {
  'user-agent': `mts (${process.platform}; ${process.arch})`,
  'accept-encoding': 'identity',
} as const;

/** How requests reach one origin. */
interface Link {
  readonly request: typeof http.request;
  readonly host: string;
  readonly port: number;
  readonly agent: http.Agent | undefined;
  readonly proxy: Proxy | undefined;
  readonly isForwarded: boolean;
  readonly addressing: AddressOptions;
  /**
   * Set once a response from this origin has repeated a header that delimits its body, such as Content-Length. Node.js
   * rejects such a response, so later responses are repaired before it parses them.
   */
  repeatsFraming: boolean;
}

/** Node.js passes a request's options to its agent. */
interface RequestOptions extends http.RequestOptions {
  connectSignal?: AbortSignal | undefined;
}

export class Transport {
  readonly #options: ConnectionOptions;
  readonly #links = new WeakMap<URL, Link>();
  /** One for each protocol, and one for each origin behind a proxy. */
  readonly #agents = new Map<string, http.Agent>();
  /** By origin. */
  readonly #downloads = new Map<string, Downloads>();
  /** Cancels connections that a proxy has not yet established. */
  #closing: AbortController | undefined;
  #tlsSettings: TlsOptions | undefined;

  constructor(options: ConnectionOptions = {}) {
    this.#options = options;
  }

  /**
   * Sends one request and resolves as soon as the response headers arrive; the caller reads or destroys the body.
   * Throws ConnectionError, or the signal's reason when aborted.
   */
  async send(request: HttpRequest): Promise<HttpResponse> {
    const { customHeaders, trace } = this.#options;
    const headers = Object.assign({}, DEFAULT_HEADERS, request.headers, customHeaders);
    if (trace === undefined) return this.#exchange(request, headers);
    const startedMs = monotonicMs();
    trace(describeRequest(request, headers));
    const answer = await this.#exchange(request, headers);
    trace(describeAnswer(answer, monotonicMs() - startedMs));
    return answer;
  }

  /** True if a TLS server listens at the host and port of this http:// URL. Always false if a proxy is used. */
  async speaksTls(url: URL): Promise<boolean> {
    if (this.#linkTo(url).proxy !== undefined) return false;
    const socket = process
      .getBuiltinModule('node:tls')
      .connect({ host: bareHost(url), port: portOf(url), rejectUnauthorized: false, ...this.#lookup() });
    socket.setTimeout(TLS_PROBE_MS, () => socket.destroy(new Error('timed out')));
    try {
      await once(socket, 'secureConnect');
      return true;
    } catch {
      return false;
    } finally {
      socket.destroy();
    }
  }

  /** Closes all pooled connections, including those in use. */
  close(): void {
    this.#closing?.abort();
    this.#closing = undefined;
    for (const agent of this.#agents.values()) agent.destroy();
    for (const downloads of this.#downloads.values()) downloads.close();
  }

  #exchange(request: HttpRequest, texts: HttpRequest['headers']): Promise<HttpResponse> {
    const { target, method, body, signal } = request;
    const link = this.#linkTo(target.origin);
    const { proxy } = link;
    const encoded = encodeHeaders(texts);
    // Do not send `Expect` together with non-ASCII headers: Node.js would then encode the non-ASCII values twice.
    const waits = request.expectsContinue === true && encoded === undefined;
    const headers = encoded ?? (waits ? { ...texts, expect: '100-continue' } : texts);
    const options: RequestOptions = {
      method,
      host: link.host,
      port: link.port,
      path: link.isForwarded ? target.origin.origin + target.path : target.path,
      headers: link.isForwarded ? { ...(isRead(method) && NO_CACHE), ...headers, ...proxy?.headers } : headers,
      agent: link.agent,
      maxHeaderSize: HEAD_BYTES_MAX,
      ...link.addressing,
    };
    if (proxy !== undefined) options.connectSignal = signal;
    if (link.agent === undefined)
      Object.assign(options, { createConnection: this.#options.createConnection, defaultPort: 80 });
    return new Promise<HttpResponse>((resolve, reject) => {
      const isDownload = request.isLargeDownload === true && this.#readsItself(link);
      const outgoing = isDownload ? this.#download(target.origin, options) : link.request(options);
      outgoing.maxHeadersCount = 0;
      const activity: Activity = { isAwaitingSource: false, response: undefined };
      const { idleTimeoutMs = IDLE_TIMEOUT_MS, slowTimeoutMs = SLOW_TIMEOUT_MS, connectTimeoutMs } = this.#options;
      if (!isDownload) limitSilence(outgoing, request.isSlow === true ? slowTimeoutMs : idleTimeoutMs, activity);
      const isRepaired = link.repeatsFraming;
      outgoing.on('socket', (socket) => {
        if (socket.connecting) limitConnecting(outgoing, socket, connectTimeoutMs);
        if (isRepaired) repairFraming(socket);
      });
      let sourceError: Error | undefined;
      const failure = (error: unknown): Error => {
        const through = proxy === undefined ? '' : ` through the proxy ${proxy.hostname}:${proxy.port}`;
        const what = `${titleCase(method)} "${target.origin.origin}${target.path}"${through}`;
        if (signal?.aborted === true) return asError(signal.reason);
        if (isRepaired || !isFramingError(error)) return connectionError(error, what, error === sourceError);
        link.repeatsFraming = true;
        return new ConnectionError(`${what}: the response has repeated length headers`, 'ECONNABORTED', error);
      };
      outgoing.on('error', (error) => reject(failure(error)));
      outgoing.on('response', (incoming) => {
        activity.response = incoming;
        dropRepeatedValues(incoming);
        if (link.isForwarded && isProxyError(incoming)) return void outgoing.destroy(proxyError(incoming));
        // A server may respond before it has read the whole body; stop sending the rest.
        if (body !== undefined)
          incoming.on('end', () => {
            if (!outgoing.writableFinished) outgoing.destroy();
          });
        const { statusCode: status = 0, statusMessage: statusText = '', headers } = incoming;
        const respond = (): HttpResponse => {
          // Throw an error that has already occurred, because the caller's listeners would be attached too late for it.
          if (incoming.errored !== null) throw failure(incoming.errored);
          return { status, statusText, headers, body: incoming };
        };
        resolve(endOfTurn().then(respond));
      });
      if (signal !== undefined) destroyOnAbort(outgoing, signal);
      const write = (): void => {
        if (body === undefined || body instanceof Uint8Array) writeBytes(outgoing, body, encoded === undefined);
        else writeChunks(outgoing, body, activity).catch((error: Error) => outgoing.destroy((sourceError = error)));
      };
      if (waits) afterContinue(outgoing, write);
      else write();
    });
  }

  /**
   * True if large downloads may bypass Node's agent (see downloads.ts). Only the agent handles proxies, repairs
   * headers, and takes the TLS server name from a custom `Host` header.
   */
  #readsItself({ agent, proxy, repeatsFraming }: Link): boolean {
    const hasCustomHost = Object.keys(this.#options.customHeaders ?? {}).some((name) => /^host$/i.test(name));
    return agent !== undefined && proxy === undefined && !repeatsFraming && !hasCustomHost;
  }

  #download(url: URL, options: RequestOptions): http.ClientRequest {
    const create = (): Downloads => new Downloads((onread) => this.#connect(url, onread));
    let download: Download | undefined;
    const createConnection = (): Duplex => {
      download = getOrInsert(this.#downloads, url.origin, create).open();
      const { socket } = download.connection;
      if (socket.connecting) limitConnecting(download, socket, this.#options.connectTimeoutMs);
      limitDownloadSilence(download, this.#options.idleTimeoutMs ?? IDLE_TIMEOUT_MS);
      return download;
    };
    const defaultPort = url.protocol === 'https:' ? 443 : 80;
    const outgoing = http.request({ ...options, agent: undefined, createConnection, defaultPort });
    if (!outgoing.hasHeader('connection')) outgoing.setHeader('Connection', 'keep-alive');
    return outgoing.on('close', () => download?.destroy());
  }

  #connect(url: URL, onread: OnReadOpts): Socket {
    const { host, port, addressing } = this.#linkTo(url);
    const options = { host, port, onread, ...addressing, ...(isIP(host) === 0 && { servername: host }) };
    const socket =
      url.protocol === 'https:'
        ? process.getBuiltinModule('node:tls').connect({ ...options, ...this.tlsOptions() })
        : connect(options);
    // Under Wine, the connection fails if these options are set before it is established.
    return socket.once('connect', () => socket.setNoDelay().setKeepAlive(true, PROBE_AFTER_MS));
  }

  #linkTo(url: URL): Link {
    let link = this.#links.get(url);
    if (link !== undefined) return link;
    const isNetwork = this.#options.createConnection === undefined;
    const proxy = isNetwork ? proxyFor(url) : undefined;
    link = {
      request: moduleFor(url).request,
      host: bareHost(url),
      port: portOf(url),
      agent: isNetwork ? this.#agentFor(url, proxy) : undefined,
      proxy,
      isForwarded: proxy !== undefined && isForwarded(proxy, url),
      addressing: addressOptions(portOf(url), this.#lookup().lookup),
      repeatsFraming: false,
    };
    this.#links.set(url, link);
    return link;
  }

  #agentFor(url: URL, proxy: Proxy | undefined): http.Agent {
    const key = proxy === undefined ? url.protocol : url.origin;
    let agent = this.#agents.get(key);
    if (agent !== undefined) return agent;
    agent = new (moduleFor(url).Agent)({
      keepAlive: true,
      keepAliveMsecs: PROBE_AFTER_MS,
      maxSockets: CONNECTIONS_MAX,
      ...(url.protocol === 'https:' && this.tlsOptions()),
    });
    if (proxy !== undefined) this.#connectThrough(agent, proxy, url);
    this.#agents.set(key, agent);
    return agent;
  }

  /** Makes the agent open its connections through the proxy. It keeps them alive like direct ones. */
  #connectThrough(agent: http.Agent, proxy: Proxy, url: URL): void {
    const secure = (agent as unknown as { createConnection(options: object): Duplex }).createConnection.bind(agent);
    const createConnection = (options: RequestOptions, done: (error: unknown, socket?: Duplex) => void): void => {
      const { signal } = (this.#closing ??= new AbortController());
      setMaxListeners(0, signal);
      const signals = [signal, options.connectSignal];
      connectThrough(proxy, url, {
        tls: () => this.tlsOptions(),
        timeoutMs: (this.#options.connectTimeoutMs ?? PROXY_TIMEOUT_MS) || SLOW_TIMEOUT_MS,
        signals,
        ...this.#lookup(),
      })
        .then((socket) => {
          socket.setKeepAlive(true, PROBE_AFTER_MS);
          done(null, url.protocol === 'https:' ? secure({ ...options, socket }) : socket);
        })
        .catch(done);
    };
    Object.assign(agent, { createConnection });
  }

  /** TLS trust settings, for clients that open their own connections. */
  tlsOptions(): TlsOptions {
    // Cached, because reading all CA certificates takes longer than a handshake.
    this.#tlsSettings ??= tlsSettings(this.#options);
    return this.#tlsSettings;
  }

  #lookup(): { readonly lookup?: LookupFunction } {
    const fixed = this.#options.resolve;
    if (fixed === undefined || fixed.size === 0) return {};
    return {
      lookup: (host, options, done) => {
        const address = [...fixed].find(([name]) => name === host || name.startsWith(`${host}:`))?.[1];
        if (address === undefined) {
          void import('node:dns').then(({ lookup }) => lookup(host, options, done));
          return;
        }
        const family = isIP(address) === 6 ? 6 : 4;
        if (options.all === true) done(null, [{ address, family }]);
        else done(null, address, family);
      },
    };
  }
}

let turn: Promise<void> | undefined;

/**
 * Resolves at the end of this turn of the event loop, so that all responses that arrived in the turn are handed to
 * their callers together. The callers then run the same code back to back, which makes better use of the CPU caches.
 */
const endOfTurn = (): Promise<void> =>
  (turn ??= new Promise((resume) =>
    setImmediate(() => {
      turn = undefined;
      resume();
    }),
  ));

/** A proxy must not answer from its cache, or `mv` could copy an old object and delete the current one. */
const NO_CACHE = { 'cache-control': 'no-cache' } as const;
const isRead = (method: string): boolean => method === 'GET' || method === 'HEAD';

/** S3 servers report errors in XML or JSON, and proxies in HTML. */
const isProxyError = ({ statusCode = 0, headers }: http.IncomingMessage): boolean =>
  statusCode === 407 ||
  ((statusCode === 403 || statusCode >= 500) &&
    headers['x-amz-request-id'] === undefined &&
    headers['content-type']?.startsWith('text/html') === true);

function proxyError({ statusCode: status }: http.IncomingMessage): Error {
  const advice =
    status === 407 ? 'the user name and password in its URL' : 'that it allows and reaches the server, or set NO_PROXY';
  // The retry logic reads `status` to decide whether to retry the request.
  return Object.assign(new Error(`the proxy responded with HTTP ${status}; check ${advice}`), { status });
}

const requestsBySignal = new WeakMap<AbortSignal, InFlightMap<number, http.ClientRequest>>();
let requestCount = 0;

/**
 * Destroys the request when `signal` aborts. All requests of one signal share a listener, which costs a fraction of the
 * `signal` option of Node.js.
 */
function destroyOnAbort(outgoing: http.ClientRequest, signal: AbortSignal): void {
  if (signal.aborted) return abort(outgoing);
  let requests = requestsBySignal.get(signal);
  if (requests === undefined) {
    requestsBySignal.set(signal, (requests = new InFlightMap()));
    // Other code adds listeners to the same signal, and Node.js would warn of a leak from the eleventh on.
    setMaxListeners(0, signal);
  }
  if (requests.size === 0) signal.addEventListener('abort', abortRequests);
  const id = ++requestCount;
  requests.set(id, outgoing);
  outgoing.on('close', () => {
    requests.delete(id);
    if (requests.size === 0) signal.removeEventListener('abort', abortRequests);
  });
}

function abortRequests({ target }: Event): void {
  for (const outgoing of requestsBySignal.get(target as AbortSignal)?.values() ?? []) abort(outgoing);
}

const abort = (outgoing: http.ClientRequest): void =>
  void outgoing.destroy(new DOMException('The operation was aborted', 'AbortError'));

async function writeChunks(
  outgoing: http.ClientRequest,
  chunks: AsyncIterable<Uint8Array>,
  activity: Activity,
): Promise<void> {
  let resume = (): void => {};
  // If the request fails before it has a socket, `write` never calls its callback, so also resume on `close`.
  outgoing.on('close', () => resume());
  activity.isAwaitingSource = true;
  for await (const chunk of chunks) {
    activity.isAwaitingSource = false;
    if (!outgoing.destroyed)
      await new Promise<unknown>((done) => outgoing.write(chunk, (resume = () => done(undefined))));
    if (outgoing.destroyed) return;
    activity.isAwaitingSource = true;
  }
  activity.isAwaitingSource = false;
  outgoing.end();
}

function writeBytes(outgoing: http.ClientRequest, body: Uint8Array | undefined, hasAsciiHeaders: boolean): void {
  if (body === undefined) outgoing.end();
  else if (hasAsciiHeaders) outgoing.end(body);
  else {
    // `end(body)` would reveal the length before the headers are written; see encodeHeaders.
    outgoing.write(body);
    outgoing.end();
  }
}

/** Calls `send` when the server sends `100 Continue` or stays silent, but not if it sends a final response first. */
function afterContinue(outgoing: http.ClientRequest, send: () => void): void {
  let timer = setTimeout(() => {
    outgoing.off('continue', onContinue);
    send();
  }, CONTINUE_MS);
  const cancel = (): void => clearTimeout(timer);
  const onContinue = (): void => {
    cancel();
    // Send the body only after the rest of this packet is parsed. It may hold a refusal, which cancels the timer.
    timer = setTimeout(send);
  };
  outgoing.once('continue', onContinue).once('response', cancel).once('close', cancel);
}

/** `node:https` is loaded only for https URLs, because loading it takes as long as a request. */
const moduleFor = ({ protocol }: URL): Pick<typeof http, 'request' | 'Agent'> =>
  protocol === 'https:' ? process.getBuiltinModule('node:https') : http;

/**
 * Encodes non-ASCII header values for Node.js. Returns undefined if all values are ASCII. Content-Length is moved to
 * the end, because Node.js corrupts a non-ASCII Content-Disposition if it already knows the length of the body.
 */
function encodeHeaders(texts: HttpRequest['headers']): Record<string, string> | undefined {
  if (Object.values(texts).every(isAscii)) return undefined;
  const { 'content-length': length, ...others } = Object.fromEntries(
    Object.entries(texts).map(([name, text]) => [name, toHeader(text)]),
  );
  return length === undefined ? others : { ...others, 'content-length': length };
}

export interface TlsOptions {
  readonly rejectUnauthorized: boolean;
  readonly secureContext?: SecureContext;
}

function tlsSettings({ insecure = false, settingsFolders = [], authorities = [] }: ConnectionOptions): TlsOptions {
  const ca = insecure ? undefined : trustedCaCertificates(settingsFolders, authorities);
  return { rejectUnauthorized: !insecure, ...(ca === undefined ? {} : { secureContext: secureContextOf({ ca }) }) };
}

const asError = (reason: unknown): Error => (reason instanceof Error ? reason : new Error('aborted'));
const titleCase = (method: string): string => method.charAt(0) + method.slice(1).toLowerCase();
