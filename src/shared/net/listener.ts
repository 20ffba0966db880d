/**
 * The HTTP listener: a Node.js server that is hardened against slow, dead and malformed clients, and finishes the
 * requests in flight before it closes. Of S3, it knows only the XML form of an error and the path of the health probes.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import { Server as NetServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContextOptions } from 'node:tls';

import { InFlightMap, UsageError } from '../base/index.js';
import { detachParser, trackConnections } from '../platform/index.js';
import type { ListenAddress } from './address.js';
import { contextsByHost, type Certificate } from './certificates.js';
import { TrustedProxies, trustProxies } from './client.js';
import { connections } from './connections.js';
import { LISTENER_LIMITS, type ListenerLimits } from './limits.js';
import { withEncodedTarget, type ParseError } from './raw-target.js';

/** Also called for requests with `Expect: 100-continue`; the handler calls writeContinue if it wants the body. */
export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => void;

/** Takes over the sockets of the upgrade requests that it accepts. They are still closed with the listener. */
export interface UpgradeHandler {
  isForPeers(request: IncomingMessage): boolean;
  upgrade(request: IncomingMessage, socket: Duplex, early: Buffer): void;
}

interface ListenerOptions {
  readonly certificate?: Certificate | undefined;
  /**
   * CA certificates (PEM) for client certificates, which are requested if this is set. A client with a missing or
   * invalid certificate is still served; a handler can check the socket.
   */
  readonly clientAuthorities?: readonly string[] | undefined;
  /** Addresses and CIDR ranges whose forwarded headers are believed; undefined if none are configured. */
  readonly trustedProxies?: readonly string[] | undefined;
  readonly handler: RequestHandler;
  /** Upgrade requests that this handler does not accept are served as ordinary requests, as HTTP specifies. */
  readonly upgrades?: UpgradeHandler | undefined;
  readonly limits?: Partial<ListenerLimits>;
}

export interface Listener {
  /** The actual port, also if port 0 was requested. */
  readonly port: number;
  readonly scheme: 'http' | 'https';
  /** Replaces the certificate for new connections. */
  setCertificate(certificate: Certificate): void;
  /**
   * Stops accepting, lets requests in flight finish, and closes their connections. Connections that are still open
   * after `limitMs` are cut off. A second call with a shorter limit cuts them off sooner.
   */
  close(limitMs: number): Promise<void>;
}

/** Serves connections that were accepted elsewhere. */
export interface ConnectionServer extends Omit<Listener, 'port'> {
  readonly connectionCount: number;
  readonly requestCount: number;
  /** Takes a paused socket of which nothing has been read. */
  adopt(socket: Socket): void;
  /** While it is draining, each response ends its connection, so that clients leave without a failed request. */
  setDraining(isDraining: boolean): void;
  /** Resolves when the requests that are now in flight and match have ended. */
  requestsEnded(matches: (request: IncomingMessage) => boolean): Promise<void>;
}

/** `highWaterMark` is small, because each upload whose body is not being read yet buffers this many bytes. */
export const SOCKET_OPTIONS = { noDelay: true, highWaterMark: 64 * 1024 } as const;

/** Listens. Throws a UsageError if the address cannot be bound. */
export async function listen(options: ListenerOptions & { readonly address: ListenAddress }): Promise<Listener> {
  const listener = new HttpListener(options);
  await listener.open(options.address);
  return listener;
}

export function serveConnections(options: ListenerOptions): ConnectionServer {
  const listener = new HttpListener(options);
  listener.openWithoutPort();
  return listener;
}

/** Throws a UsageError if the address cannot be bound. */
export function bind(server: NetServer, { host, port, flag = '--address ' }: ListenAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void => reject(listenFailure(error, host, port, flag));
    server.once('error', onError);
    server.listen({ port, ...(host !== undefined && { host }), backlog: 1024 }, () => {
      // Ignore later errors. They are failed accepts, as without a free file descriptor, and concern one connection.
      server.off('error', onError).on('error', () => undefined);
      resolve();
    });
  });
}

/** A request in progress, and how long its connection has been idle. */
interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  idleMs: number;
  bytes: number;
}

/** How long a closing listener without requests waits for one on the connections that are still open. */
const QUIET_CLOSE_MS = 2000;
const PROBE_PATH = '/minio/health/';

class HttpListener implements Listener, ConnectionServer {
  readonly scheme: 'http' | 'https';
  readonly #options: ListenerOptions;
  readonly #limits: ListenerLimits;
  readonly #server: Server | TlsServer;
  readonly #tls: SecureContextOptions;
  readonly #proxies: TrustedProxies | undefined;
  /** Request in progress on each connection. */
  readonly #exchanges = new InFlightMap<Socket, Exchange>();
  /** Connections that are no longer HTTP. */
  readonly #upgraded = new Set<Duplex>();
  /** The connections passed to `adopt`. Node's server does not wait for them when it closes, so `close` does. */
  readonly #adopted = new Set<Socket>();
  #isDraining = false;
  #closing: Promise<unknown> | undefined;
  #quietTimer: NodeJS.Timeout | undefined;
  #contextFor: ReturnType<typeof contextsByHost> | undefined;

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.#proxies = options.trustedProxies && new TrustedProxies(options.trustedProxies);
    this.#limits = { ...LISTENER_LIMITS, ...options.limits };
    const limits = this.#limits;
    const { certificate, clientAuthorities, upgrades } = options;
    const settings = {
      maxHeaderSize: limits.headersSize + limits.requestLineSize,
      headersTimeout: limits.headersTimeoutMs,
      // A large upload over a slow link takes hours; stalled ones are detected by lack of progress instead.
      requestTimeout: 0,
      connectionsCheckingInterval: Math.min(5000, Math.ceil(limits.headersTimeoutMs / 4)),
      keepAliveTimeout: limits.keepAliveMs,
      // Upgrade only the connections of other cluster nodes. Java's client offers an HTTP/2 upgrade to every server,
      // and needs a normal response.
      shouldUpgradeCallback: (request: IncomingMessage) => upgrades?.isForPeers(request) === true,
      ...SOCKET_OPTIONS,
    };
    this.#tls = { minVersion: 'TLSv1.2', ...(clientAuthorities && { ca: [...clientAuthorities] }) };
    this.scheme = certificate === undefined ? 'http' : 'https';
    this.#server =
      certificate === undefined
        ? createServer(settings)
        : createTlsServer({
            ...settings,
            ...this.#tls,
            cert: certificate.cert,
            key: certificate.key,
            requestCert: clientAuthorities !== undefined,
            rejectUnauthorized: false,
            ALPNProtocols: ['http/1.1'],
            SNICallback: (host, done) => done(null, this.#contextFor?.(host)),
          });
    if (certificate !== undefined) this.#contextFor = contextsByHost(certificate, this.#tls);
    this.#server.maxHeadersCount = 0;
    this.#server.timeout = Math.min(limits.uploadIdleMs, limits.downloadIdleMs);
    this.#server.on('connection', (socket: Socket) => connections.add(socket, certificate !== undefined));
    this.#server.on('secureConnection', (socket: Socket) => connections.secured(socket));
    this.#server.on('request', (request: IncomingMessage, response: ServerResponse) =>
      this.#serveInTurn(request, response),
    );
    // Like Amazon S3, serve a request with any other `Expect` value normally.
    for (const event of ['checkContinue', 'checkExpectation'])
      this.#server.on(event, (request: IncomingMessage, response: ServerResponse) =>
        this.#serveInTurn(request, response),
      );
    this.#server.on('timeout', (socket: Socket) => this.#idle(socket));
    this.#server.on('clientError', (error: ParseError, socket: Socket) => this.#parseFailed(error, socket));
    if (upgrades !== undefined)
      this.#server.on('upgrade', (request: IncomingMessage, socket: Duplex, early: Buffer) =>
        this.#upgrade(upgrades, request, socket, early),
      );
  }

  get port(): number {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  get connectionCount(): number {
    return this.#adopted.size;
  }

  get requestCount(): number {
    return this.#exchanges.size;
  }

  open(address: ListenAddress): Promise<void> {
    return bind(this.#server, address);
  }

  openWithoutPort(): void {
    trackConnections(this.#server);
  }

  adopt(socket: Socket): void {
    this.#adopted.add(socket);
    socket.once('close', () => this.#adopted.delete(socket));
    // Set this as Node's servers do on the sockets that they accept themselves.
    socket.allowHalfOpen = this.scheme === 'http';
    this.#server.emit('connection', socket);
    if (this.scheme === 'http') socket.resume();
  }

  setDraining(isDraining: boolean): void {
    this.#isDraining = isDraining;
  }

  async requestsEnded(matches: (request: IncomingMessage) => boolean): Promise<void> {
    const exchanges = [...this.#exchanges.values()].filter(({ request }) => matches(request));
    await Promise.all(exchanges.map(({ response }) => new Promise((resolve) => response.once('close', resolve))));
  }

  setCertificate(certificate: Certificate): void {
    if (!('setSecureContext' in this.#server)) return;
    this.#server.setSecureContext({ ...this.#tls, cert: certificate.cert, key: certificate.key });
    this.#contextFor = contextsByHost(certificate, this.#tls);
  }

  async close(limitMs: number): Promise<void> {
    this.#closing ??= Promise.all([
      // First only stop accepting. The HTTP server's own `close` comes last, because it closes the idle connections,
      // which would cut off a response that is still being sent.
      new Promise((resolve) => NetServer.prototype.close.call(this.#server, resolve)),
      ...[...this.#adopted].map((socket) => new Promise((resolve) => socket.once('close', resolve))),
    ]).then(() => this.#server.close());
    this.#closeIdle();
    this.#hangUpIfDone();
    const timer = setTimeout(() => this.#closeAll(), limitMs);
    try {
      await this.#closing;
    } finally {
      clearTimeout(timer);
      clearTimeout(this.#quietTimer);
    }
  }

  #closeAll(): void {
    this.#server.closeAllConnections();
    for (const socket of [...this.#upgraded, ...this.#adopted]) socket.destroy();
  }

  /**
   * Closes the idle connections, unless a finished response is still being sent. Node.js counts that connection as idle
   * too, and would cut the response off.
   */
  #closeIdle(): void {
    for (const { response } of this.#exchanges.values()) if (response.writableEnded) return;
    this.#server.closeIdleConnections();
  }

  /**
   * Once a closing listener has no requests left, closes the upgraded connections. Those come from other nodes, and
   * stay open until then because requests may need them.
   */
  #hangUpIfDone(): void {
    if (this.#closing === undefined || this.#exchanges.size > 0) return;
    for (const socket of this.#upgraded) socket.destroy();
    // Close the remaining connections after a quiet period. Node.js does not count a connection as idle before its
    // first request, and a peer can still upgrade it.
    clearTimeout(this.#quietTimer);
    this.#quietTimer = setTimeout(() => this.#exchanges.size === 0 && this.#closeAll(), QUIET_CLOSE_MS).unref();
  }

  /** Serves a request. A pipelined one waits until the earlier responses are sent and its own gets the socket. */
  #serveInTurn(request: IncomingMessage, response: ServerResponse): void {
    if (response.socket !== null) this.#serve(request, response);
    else response.once('socket', () => process.nextTick(() => this.#serve(request, response)));
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    const exchange: Exchange = { request, response, idleMs: 0, bytes: -1 };
    this.#exchanges.set(socket, exchange);
    connections.markBusy(socket);
    response.once('close', () => {
      if (this.#exchanges.get(socket) === exchange) {
        this.#exchanges.delete(socket);
        connections.markIdle(socket, request.url?.startsWith(PROBE_PATH));
      }
      // A connection that was busy when closing began becomes idle only now.
      if (this.#closing !== undefined) setImmediate(() => this.#closeIdle());
      this.#hangUpIfDone();
    });
    if (this.#isDraining || this.#closing !== undefined) response.setHeader('Connection', 'close');
    if (headersSizeOf(request) > this.#limits.headersSize) {
      request.resume();
      response.setHeader('Connection', 'close');
      response.writeHead(400, { 'Content-Type': 'application/xml' });
      response.end(
        errorXml(
          'RequestHeaderSectionTooLarge',
          `The request's headers are larger than ${this.#limits.headersSize} bytes.`,
        ),
      );
      return;
    }
    if (this.#proxies !== undefined) trustProxies(socket, this.#proxies);
    request.url = originForm(request.url ?? '/');
    this.#options.handler(request, response);
  }

  #upgrade(upgrades: UpgradeHandler, request: IncomingMessage, socket: Duplex, early: Buffer): void {
    if (upgrades.isForPeers(request)) {
      connections.markBusy(socket);
      this.#upgraded.add(socket);
      socket.once('close', () => this.#upgraded.delete(socket));
      upgrades.upgrade(request, socket, early);
      return;
    }
    // Node.js before 22.21 and 24.9 ignores `shouldUpgradeCallback` and reports every upgrade request. To serve this
    // one as an ordinary request, parse it again without its upgrade headers.
    this.#parseAgain(socket, Buffer.concat([Buffer.from(withoutUpgrade(request), 'latin1'), early]));
  }

  #parseFailed(error: ParseError, socket: Socket): void {
    // Node.js had paused the parser, so this packet is lost. Close the connection, or its request would have a gap.
    if (error.code === 'HPE_PAUSED') return void socket.destroy();
    const exchange = this.#exchanges.get(socket);
    // Close without an error document, which would become part of the response that has begun.
    if (exchange?.response.headersSent === true) return socket.destroySoon();
    // If the URL has unencoded non-ASCII bytes, parse the packet again with them encoded. Not while a request is in
    // progress: the packet may then start inside that request's body, which must not be read as a new request.
    const packet = exchange === undefined ? withEncodedTarget(error) : undefined;
    if (packet === undefined || !detachParser(socket)) return refuseMalformed(error, socket);
    this.#parseAgain(socket, packet);
  }

  #parseAgain(socket: Duplex, bytes: Buffer): void {
    socket.unshift(bytes);
    this.#server.emit(this.scheme === 'https' ? 'secureConnection' : 'connection', socket);
  }

  /**
   * Handles the timeout of a socket without traffic. During a request, the socket is closed only if the server is
   * waiting for the client, because the server's own work may take long.
   */
  #idle(socket: Socket): void {
    const exchange = this.#exchanges.get(socket);
    if (exchange === undefined) {
      socket.destroy();
      return;
    }
    const { request, response } = exchange;
    const bytes = socket.bytesRead + socket.bytesWritten;
    exchange.idleMs = bytes === exchange.bytes ? exchange.idleMs + this.#server.timeout : this.#server.timeout;
    exchange.bytes = bytes;
    // The server waits for the client's body only if it is reading. Otherwise it is the server that delays the upload.
    const isReading = request.readableFlowing !== false && request.readableLength === 0 && !socket.isPaused();
    const waitsForBody = !request.complete && isReading;
    const waitsForReader = response.writableLength > 0;
    const limitMs = waitsForReader ? this.#limits.downloadIdleMs : waitsForBody ? this.#limits.uploadIdleMs : Infinity;
    if (exchange.idleMs >= limitMs) socket.destroy();
    else socket.setTimeout(this.#server.timeout);
  }
}

/** The request target as a path: proxies and some load balancers send the absolute form (RFC 9112, 3.2.2). */
function originForm(target: string): string {
  const origin = /^https?:\/\/[^/?#]*/i.exec(target)?.[0] ?? '';
  const path = target.slice(origin.length);
  return path === '' || path.startsWith('?') ? `/${path}` : path;
}

/** The request line and headers as received, without the upgrade headers. */
function withoutUpgrade({ method, url, rawHeaders }: IncomingMessage): string {
  let text = `${method} ${url} HTTP/1.1\r\n`;
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index] ?? '';
    if (!/^(?:upgrade|http2-settings|connection)$/i.test(name)) text += `${name}: ${rawHeaders[index + 1]}\r\n`;
  }
  return `${text}\r\n`;
}

function headersSizeOf(request: IncomingMessage): number {
  let size = 0;
  // Each name is followed by ": " and each value by CRLF, so both count two more bytes.
  for (const text of request.rawHeaders) size += text.length + 2;
  return size;
}

/** Responds to a request that the HTTP parser rejected, if the connection still allows it, and closes it. */
function refuseMalformed(error: NodeJS.ErrnoException, socket: Socket): void {
  if (error.code === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }
  const [status, code, message] = MALFORMED[error.code ?? ''] ?? [
    '400 Bad Request',
    'BadRequest',
    'The request is not well-formed HTTP.',
  ];
  const body = errorXml(code, message);
  socket.end(
    `HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Type: application/xml\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
}

const MALFORMED: Readonly<Record<string, readonly [status: string, code: string, message: string]>> = {
  HPE_HEADER_OVERFLOW: [
    '431 Request Header Fields Too Large',
    'RequestHeaderSectionTooLarge',
    'The request line and the headers are too large.',
  ],
  ERR_HTTP_REQUEST_TIMEOUT: [
    '408 Request Timeout',
    'RequestTimeout',
    'The request line and the headers did not arrive in time.',
  ],
};

function errorXml(code: string, message: string): string {
  return `<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code><Message>${message}</Message></Error>`;
}

function listenFailure(error: NodeJS.ErrnoException, host: string | undefined, port: number, flag: string): Error {
  const where = `port ${port}${host === undefined ? '' : ` of ${host}`}`;
  switch (error.code) {
    case 'EADDRINUSE':
      return new UsageError(
        `${where} is in use by another process`,
        `find it with: ss -ltnp 'sport = :${port}' (or lsof -i :${port}); stop it, or choose another port with ${flag}:${port + 1}`,
      );
    case 'EACCES':
      return new UsageError(
        `this user is not permitted to listen on ${where}`,
        `choose a port above 1023, for example ${flag}:9000, or give the server the capability CAP_NET_BIND_SERVICE`,
      );
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return new UsageError(
        `${host ?? 'the address'} is not assigned to this machine`,
        `listen on all addresses with ${flag}:${port}, or specify an address of this machine`,
      );
    default:
      return error;
  }
}
