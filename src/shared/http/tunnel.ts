/** Opens connections through a proxy: HTTP CONNECT (RFC 9110) and SOCKS5 (RFC 1928 and 1929). */
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { connect, isIP, type LookupFunction, type Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { addressOptions } from './addresses.js';
import { bareHost, isForwarded, portOf, type Proxy } from './proxy.js';

interface TunnelOptions {
  /** How an https:// proxy is verified. */
  readonly tls: () => ConnectionOptions;
  readonly timeoutMs: number;
  readonly lookup?: LookupFunction | undefined;
  /** Aborting any of these cancels the attempt to connect. They have no effect on an established connection. */
  readonly signals?: readonly (AbortSignal | undefined)[];
}

/**
 * Resolves to a connection for requests to `url`: to the proxy itself if it forwards them, and otherwise a tunnel to the
 * server. The caller adds TLS for an https:// URL.
 */
export async function connectThrough(proxy: Proxy, url: URL, options: TunnelOptions): Promise<Socket> {
  const { tls, timeoutMs, lookup, signals = [] } = options;
  for (const signal of signals) signal?.throwIfAborted();
  const address = { host: proxy.hostname, port: proxy.port, ...addressOptions(proxy.port, lookup) };
  const isTls = proxy.protocol === 'https';
  const socket = isTls
    ? process
        .getBuiltinModule('node:tls')
        .connect({ ...tls(), ...address, ...(isIP(proxy.hostname) === 0 && { servername: proxy.hostname }) })
    : connect(address);
  // Each step receives errors through its own listener; this one covers the time between steps.
  socket.on('error', () => undefined);
  const cancel = (): void => void socket.destroy(new Error('the connection was canceled'));
  const timer = setTimeout(() => socket.destroy(failure('the proxy did not respond', 'ETIMEDOUT')), timeoutMs);
  for (const signal of signals) signal?.addEventListener('abort', cancel);
  try {
    await once(socket, isTls ? 'secureConnect' : 'connect');
    socket.setNoDelay(true);
    if (proxy.protocol === 'socks5') await socksConnect(socket, proxy, url, timeoutMs);
    else if (!isForwarded(proxy, url)) await httpConnect(socket, proxy, url);
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
    for (const signal of signals) signal?.removeEventListener('abort', cancel);
  }
}

const failure = (message: string, code: string): Error => Object.assign(new Error(message), { code });

const CHECK_CREDENTIALS = 'check the user name and password in the proxy URL';

async function httpConnect(socket: Socket, proxy: Proxy, url: URL): Promise<void> {
  const path = `${url.hostname}:${portOf(url)}`;
  const headers = { host: path, connection: 'keep-alive', ...proxy.headers };
  const sent = request({ method: 'CONNECT', path, headers, createConnection: () => socket }).end();
  const [{ statusCode: status = 0 }] = (await once(sent, 'connect')) as [IncomingMessage];
  if (status >= 200 && status < 300) return;
  const advice = status === 407 ? CHECK_CREDENTIALS : `check that the proxy allows and reaches it, or set NO_PROXY`;
  // Attach the HTTP status, from which callers decide whether to retry.
  throw Object.assign(new Error(`the proxy refused a tunnel to ${path} with HTTP ${status}; ${advice}`), { status });
}

async function socksConnect(socket: Socket, proxy: Proxy, url: URL, timeoutMs: number): Promise<void> {
  const { user = '', password = '' } = proxy.credentials ?? {};
  const destination = { host: bareHost(url), port: portOf(url) };
  // Check the lengths here. The SOCKS library would throw inside an event listener, which ends the process.
  if ([user, password, destination.host].some((text) => Buffer.byteLength(text) > 255))
    throw new Error('SOCKS5 limits host names, user names and passwords to 255 bytes');
  const { SocksClient } = await import('socks');
  if (socket.errored) throw socket.errored;
  await SocksClient.createConnection({
    command: 'connect',
    proxy: { type: 5, host: proxy.hostname, port: proxy.port, userId: user, password },
    destination,
    existing_socket: socket,
    timeout: timeoutMs,
  }).catch(({ message }: Error) => {
    // Prefer the socket's error. The library's errors have no code, and callers decide from the code whether to retry.
    if (socket.errored) throw socket.errored;
    if (socket.readableEnded) throw failure('the proxy closed the connection', 'ECONNRESET');
    const advice = /authentication/i.test(message) ? `; ${CHECK_CREDENTIALS}` : '';
    throw new Error(`the proxy refused a tunnel to ${url.host}: ${message}${advice}`);
  });
}
