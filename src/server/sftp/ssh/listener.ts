/** The SFTP port: accepts connections within their limits, and lets transfers finish before it closes. */
import { createServer, type AddressInfo } from 'node:net';
import type { ServerConfig } from 'ssh2';
import { pause } from '../../../shared/base/index.js';
import { bind, clientOf, type Listener } from '../../../shared/net/index.js';
import { LIMITS } from '../limits.js';
import type { SftpSettings } from '../settings.js';
import { SshConnection, type SftpTools } from './connection.js';
import { Logins } from './logins.js';

/** How often every connection is checked for revoked credentials, even if idle. Each request is checked as well. */
const REVOCATION_CHECK_MS = 1000;
const CLOSING_CHECK_MS = 50;
/**
 * The keep-alive interval. It is long because ssh2 disconnects after three unanswered pings, and many clients read
 * nothing while they are idle.
 */
const PING_MS = 20 * 60_000;
const SOCKET_OPTIONS = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000, highWaterMark: 512 * 1024 };

/** Throws a UsageError if the address cannot be bound. */
export async function listenForSftp(
  settings: SftpSettings,
  tools: SftpTools,
): Promise<Pick<Listener, 'port' | 'close'>> {
  const { Server } = (await import('ssh2')).default;
  const { hostKey, algorithms, allowsPasswords } = settings;
  const config = { hostKeys: [{ key: hostKey }], algorithms, ident: 'mts', keepaliveInterval: PING_MS } as ServerConfig;
  const shared = {
    ...tools,
    allowsPasswords,
    logins: new Logins(settings, tools),
    usage: { handles: 0, reorderBytes: 0 },
  };
  const connections = new Set<SshConnection>();

  const server = createServer(SOCKET_OPTIONS, (socket) => {
    // SSH is encrypted, so the policy condition aws:SecureTransport is true for SFTP requests.
    const client = { ...clientOf({ headers: {}, socket }), isSecure: true };
    const pending = [...connections].filter((other) => !other.isLoggedIn && other.client.address === client.address);
    if (connections.size >= LIMITS.connections || pending.length >= LIMITS.loginsPerAddress) {
      tools.log.warn('an SFTP connection was refused: too many are open or logging in', { address: client.address });
      socket.destroy();
      return;
    }
    const connection = new SshConnection(socket, client, shared);
    connections.add(connection);
    void connection.closed.then(() => connections.delete(connection));
    // One ssh2 server per socket, because ssh2 does not say which socket a connection has.
    new Server(config, (ssh, { header }) => connection.serve(ssh, header.versions.software)).injectSocket(socket);
  });
  await bind(server, settings.address);
  server.on('error', (cause) => tools.log.error('an SFTP connection could not be accepted', { cause }));
  const checks = setInterval(() => connections.forEach((one) => one.endIfRevoked()), REVOCATION_CHECK_MS).unref();

  return {
    port: (server.address() as AddressInfo).port,
    async close(limitMs) {
      server.close();
      const deadlineMs = tools.clock.monotonicMs() + limitMs;
      while (connections.size > 0) {
        const isLate = tools.clock.monotonicMs() >= deadlineMs;
        for (const connection of connections) connection.stop(isLate);
        await pause(CLOSING_CHECK_MS, undefined);
      }
      clearInterval(checks);
    },
  };
}
