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
  /** Each cancels the attempt, but not a connection that is established. */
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
    if (proxy.protocol === 'socks5') await socksConnect(socket, proxy, url);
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
  // The status decides whether the request is retried.
  throw Object.assign(new Error(`the proxy refused a tunnel to ${path} with HTTP ${status}; ${advice}`), { status });
}

const SOCKS = { version: 5, anonymous: 0, password: 2, connect: 1, ipv4: 1, name: 3 } as const;

async function socksConnect(socket: Socket, { credentials }: Proxy, url: URL): Promise<void> {
  const methods = credentials === undefined ? [SOCKS.anonymous] : [SOCKS.anonymous, SOCKS.password];
  socket.write(Buffer.from([SOCKS.version, methods.length, ...methods]));
  const [version, method] = await readExactly(socket, 2);
  if (version !== SOCKS.version) throw new Error('the proxy is not a SOCKS5 proxy');
  let isAuthenticated = method === SOCKS.anonymous;
  if (method === SOCKS.password && credentials !== undefined) {
    socket.write(Buffer.from([1, ...withLength(credentials.user), ...withLength(credentials.password)]));
    isAuthenticated = (await readExactly(socket, 2))[1] === 0;
  }
  if (!isAuthenticated) throw new Error(`the proxy refused the connection; ${CHECK_CREDENTIALS}`);
  const [host, port] = [bareHost(url), portOf(url)];
  const address = isIP(host) === 4 ? [SOCKS.ipv4, ...host.split('.').map(Number)] : [SOCKS.name, ...withLength(host)];
  socket.write(Buffer.from([SOCKS.version, SOCKS.connect, 0, ...address, port >> 8, port & 0xff]));
  const [, reply, , type, first = 0] = await readExactly(socket, 5);
  if (reply !== 0) throw new Error(`the proxy refused a tunnel to ${url.host} with SOCKS5 reply ${reply}`);
  // The rest of the proxy's own address, and its port.
  await readExactly(socket, (type === SOCKS.ipv4 ? 3 : type === SOCKS.name ? first : 15) + 2);
}

function withLength(text: string): number[] {
  const bytes = Buffer.from(text);
  if (bytes.length > 255) throw new Error('SOCKS5 limits host names, user names and passwords to 255 bytes');
  return [bytes.length, ...bytes];
}

function readExactly(socket: Socket, length: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(socket.errored ?? failure('the proxy closed the connection', 'ECONNRESET'));
    const onReadable = (): void => {
      const bytes = socket.read(length) as Buffer | null;
      if (bytes?.length !== length) return;
      socket.off('readable', onReadable).off('close', onClose);
      resolve(bytes);
    };
    if (socket.destroyed) onClose();
    else socket.on('readable', onReadable).on('close', onClose);
  });
}
