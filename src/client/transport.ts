/**
 * HTTP for the S3 client: kept-alive connections, fixed name resolution, proxies, extra headers, and the debug trace.
 * It knows nothing of S3 and retries nothing.
 */
import * as http from 'node:http';
import * as https from 'node:https';
import { isIP, type OnReadOpts, type Socket } from 'node:net';
import { once, setMaxListeners } from 'node:events';
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls';
import type { Duplex, Readable } from 'node:stream';
import { trustedCaCertificates } from './authorities.js';
import { connectionError } from './errors.js';
import { toHeader } from './header-text.js';
import { proxyFor, tunnelThrough } from './proxy.js';

/** Connections kept to one server at most; transfers run fewer requests than this at once. */
const CONNECTIONS_MAX = 256;
/** A request fails after this long without traffic in either direction. */
const IDLE_TIMEOUT_MS = 120_000;
/** The timeout while the server copies or assembles data, because some send nothing until they finish. */
const SLOW_TIMEOUT_MS = 3_600_000;
/** Idle time before TCP keep-alive probes start. */
const PROBE_AFTER_MS = 15_000;

const TLS_PROBE_MS = 2_000;

const READ_BYTES = 512 * 1024;
let readBuffer: Buffer | undefined;

/** Connection settings from the global flags. */
export interface ConnectionOptions {
  /** Accept any certificate. */
  readonly insecure?: boolean;
  /** `host[:port]` -> address, from `--resolve`. */
  readonly resolve?: ReadonlyMap<string, string>;
  /** Sent with every request, from `--custom-header`. */
  readonly customHeaders?: Readonly<Record<string, string>>;
  /** Directories with certs/CAs, whose CAs are trusted in addition to Node's and the system's. */
  readonly settingsFolders?: readonly string[];
  /** Additional CA certificates, as PEM. */
  readonly authorities?: readonly string[];
  /** Opens the connection for each request, in place of the network. */
  readonly createConnection?: () => Duplex;
  /** Receives the lines of the `--debug` trace. */
  readonly trace?: (text: string) => void;
}

/**
 * The path is kept separate, as signed, because URL normalizes "." and ".." segments (even encoded) that keys may
 * contain.
 */
export interface HttpTarget {
  readonly origin: URL;
  /** Path and query, encoded, beginning with `/`. */
  readonly path: string;
}

export interface HttpRequest {
  readonly method: string;
  readonly target: HttpTarget;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | Readable | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The server may take a long time to respond. */
  readonly isSlow?: boolean | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly statusText: string;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: http.IncomingMessage;
}

export class Transport {
  readonly #options: ConnectionOptions;
  #plainAgent: http.Agent | undefined;
  #tlsAgent: https.Agent | undefined;
  #tlsSettings: TlsOptions | undefined;

  constructor(options: ConnectionOptions = {}) {
    this.#options = options;
  }

  /** The agents, for clients that bring their own request code. */
  get agents(): { readonly http: http.Agent; readonly https: https.Agent } {
    return { http: this.#plain(), https: this.#tls() };
  }

  /**
   * Sends one request and resolves as soon as the response headers arrive; the caller reads or destroys the body.
   * A body stream is destroyed when the request fails. Throws ConnectionError, or the signal's reason when aborted.
   */
  async send(request: HttpRequest): Promise<HttpResponse> {
    const startedMs = performance.now();
    const headers = { ...request.headers, ...this.#options.customHeaders };
    this.#options.trace?.(describeRequest(request, headers));
    for (const [name, value] of Object.entries(headers)) headers[name] = toHeader(value);
    const answer = await this.#exchange(request, headers);
    this.#options.trace?.(describeAnswer(answer, performance.now() - startedMs));
    return answer;
  }

  /** True if a TLS server listens at the host and port of this http:// URL. */
  async speaksTls({ hostname, port }: URL): Promise<boolean> {
    const host = unbracket(hostname);
    const socket = connectTls({ host, port: Number(port || 80), rejectUnauthorized: false, ...this.#lookup() });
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
    this.#plainAgent?.destroy();
    this.#tlsAgent?.destroy();
  }

  #exchange(request: HttpRequest, headers: Record<string, string>): Promise<HttpResponse> {
    const { target, method, body, signal } = request;
    // Concurrent requests share a signal, which Node.js would report as a leak from the eleventh on.
    if (signal !== undefined) setMaxListeners(0, signal);
    const url = target.origin;
    const isTls = url.protocol === 'https:';
    const proxy = proxyFor(url);
    const { createConnection } = this.#options;
    const throughProxy = proxy !== undefined && !isTls;
    return new Promise<HttpResponse>((resolve, reject) => {
      const fail = (error: unknown): void => {
        if (body !== undefined && !(body instanceof Uint8Array)) body.destroy();
        reject(
          signal?.aborted === true
            ? asError(signal.reason)
            : connectionError(error, `${titleCase(method)} "${url.origin}${target.path}"`),
        );
      };
      const outgoing = (isTls ? https : http).request({
        method,
        host: throughProxy ? proxy.hostname : unbracket(url.hostname),
        port: throughProxy ? proxy.port || 80 : url.port || (isTls ? 443 : 80),
        path: throughProxy ? `${url.origin}${target.path}` : target.path,
        headers:
          throughProxy && proxy.authorization !== undefined
            ? { ...headers, 'proxy-authorization': proxy.authorization }
            : headers,
        ...(createConnection ? { createConnection, defaultPort: 80 } : { agent: isTls ? this.#tls() : this.#plain() }),
        ...(isTls && proxy !== undefined
          ? {
              agent: false,
              createConnection: tunnelThrough(proxy, url, this.tlsOptions()) as NonNullable<
                http.RequestOptions['createConnection']
              >,
            }
          : {}),
        ...(signal === undefined ? {} : { signal }),
      });
      outgoing.setSocketKeepAlive(true, PROBE_AFTER_MS);
      outgoing.setTimeout(request.isSlow === true ? SLOW_TIMEOUT_MS : IDLE_TIMEOUT_MS, () =>
        outgoing.destroy(Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' })),
      );
      outgoing.once('error', fail);
      outgoing.once('response', (incoming) => {
        // A server may respond before it has read the whole body; stop sending the rest.
        incoming.once('end', () => {
          if (outgoing.writableFinished) return;
          if (body !== undefined && !(body instanceof Uint8Array)) body.destroy();
          outgoing.destroy();
        });
        resolve({
          status: incoming.statusCode ?? 0,
          statusText: incoming.statusMessage ?? '',
          headers: incoming.headers,
          body: incoming,
        });
      });
      if (body === undefined || body instanceof Uint8Array) outgoing.end(body);
      else {
        body.once('error', (error) => outgoing.destroy(error));
        body.pipe(outgoing);
      }
    });
  }

  #plain(): http.Agent {
    this.#plainAgent ??= new http.Agent({
      keepAlive: true,
      maxSockets: CONNECTIONS_MAX,
      ...largeReads(),
      ...this.#lookup(),
    });
    return this.#plainAgent;
  }

  #tls(): https.Agent {
    this.#tlsAgent ??= new https.Agent({
      keepAlive: true,
      maxSockets: CONNECTIONS_MAX,
      ...this.tlsOptions(),
      ...this.#lookup(),
    });
    return this.#tlsAgent;
  }

  /** TLS trust settings, for clients that open their own connections. */
  tlsOptions(): TlsOptions {
    // Cached, because reading all CA certificates takes longer than a handshake.
    this.#tlsSettings ??= tlsSettings(this.#options);
    return this.#tlsSettings;
  }

  #lookup(): object {
    const fixed = this.#options.resolve;
    if (fixed === undefined || fixed.size === 0) return {};
    return {
      lookup: (
        host: string,
        options: { all?: boolean },
        done: (error: Error | null, address?: unknown, family?: number) => void,
      ) => {
        const address = [...fixed].find(([name]) => name === host || name.startsWith(`${host}:`))?.[1];
        if (address === undefined) {
          void import('node:dns').then(({ lookup }) => lookup(host, options as object, done as never));
          return;
        }
        const family = isIP(address) === 6 ? 6 : 4;
        if (options.all === true) done(null, [{ address, family }]);
        else done(null, address, family);
      },
    };
  }
}

/**
 * Socket options for reading into one reused buffer. By default, Node.js allocates a buffer for each read of at most
 * 64 KiB. The HTTP parser copies what it keeps before the `data` event returns, so all sockets can share the buffer.
 */
function largeReads(): { readonly onread: OnReadOpts } {
  const buffer = (readBuffer ??= Buffer.allocUnsafeSlow(READ_BYTES));
  function callback(this: Socket, length: number): boolean {
    this.emit('data', buffer.subarray(0, length));
    return true;
  }
  return { onread: { buffer, callback } };
}

export interface TlsOptions {
  readonly rejectUnauthorized: boolean;
  readonly secureContext?: SecureContext;
}

function tlsSettings({ insecure = false, settingsFolders = [], authorities = [] }: ConnectionOptions): TlsOptions {
  const ca = insecure ? undefined : trustedCaCertificates(settingsFolders, authorities);
  return { rejectUnauthorized: !insecure, ...(ca === undefined ? {} : { secureContext: createSecureContext({ ca }) }) };
}

const asError = (reason: unknown): Error => (reason instanceof Error ? reason : new Error('aborted'));
const titleCase = (method: string): string => method.charAt(0) + method.slice(1).toLowerCase();
const unbracket = (host: string): string => host.replace(/^\[|\]$/g, '');

/** Redacts signatures, tokens and SSE-C keys from the trace. */
const redact = (name: string, value: string): string =>
  /security-token|customer-key$|^proxy-authorization$/.test(name)
    ? '**REDACTED**'
    : name === 'authorization'
      ? value.replace(/Credential=[^/,]*/, 'Credential=**REDACTED**').replace(/(Signature=|:)\S+$/, '$1**REDACTED**')
      : value;

function describeRequest(request: HttpRequest, headers: Record<string, string>): string {
  const path = request.target.path.replace(/(X-Amz-(?:Signature|Credential)|Signature)=[^&]*/g, '$1=**REDACTED**');
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${redact(name.toLowerCase(), value)}`);
  return [`${request.method} ${path} HTTP/1.1`, `host: ${request.target.origin.host}`, ...lines, ''].join('\n');
}

function describeAnswer(answer: HttpResponse, elapsedMs: number): string {
  const lines = Object.entries(answer.headers).map(([name, value]) => `${name}: ${String(value)}`);
  return [
    `HTTP/1.1 ${answer.status} ${answer.statusText}`,
    ...lines,
    '',
    `Response Time:  ${elapsedMs.toFixed(3)}ms`,
    '',
  ].join('\n');
}
