/** The only code that depends on the internals of ssh2. The tests with real clients cover it. */
import type { Connection, PublicKeyAuthContext, ServerChannel } from 'ssh2';
import { assert } from '../../../shared/base/index.js';

interface Protocol {
  readonly _handlers: { SERVICE_REQUEST: (protocol: Protocol, service: string) => void };
  /** Set during a key exchange. */
  readonly _kexinit: unknown;
  serviceAccept(service: string): void;
}

const protocolOf = (ssh: Connection): Protocol => (ssh as unknown as { _protocol: Protocol })._protocol;

/** Paramiko requests the authentication service again for each attempt, and ssh2 would disconnect. */
export function allowRepeatedServiceRequests(ssh: Connection): void {
  const { _handlers: handlers } = protocolOf(ssh);
  const strict = handlers.SERVICE_REQUEST;
  ssh.once('authentication', () => {
    handlers.SERVICE_REQUEST = (protocol, service) =>
      service === 'ssh-userauth' ? protocol.serviceAccept(service) : strict(protocol, service);
  });
}

/** True during a key exchange. Callers must not send then, because ssh2 queues outgoing packets without a limit. */
export function isExchangingKeys(ssh: Connection): boolean {
  const protocol = protocolOf(ssh);
  assert('_kexinit' in protocol, 'ssh2 records a key exchange in _kexinit');
  return protocol._kexinit !== undefined;
}

/**
 * Restores and returns the algorithm that the client named. ssh2 replaces `rsa-sha2-*` with the key type, but the
 * server's reply must repeat the client's name (RFC 4252, 7).
 */
export function restoreKeyAlgorithm({ key, hashAlgo }: PublicKeyAuthContext): string {
  if (hashAlgo !== undefined) key.algo = hashAlgo.replace('sha', 'rsa-sha2-');
  return key.algo;
}

/**
 * False if the client has set a tiny maximum packet size for the channel. ssh2 splits outgoing data into packets of
 * that size in one synchronous loop, which never ends for size 0.
 */
export const hasUsablePacketSize = ({ outgoing }: ServerChannel): boolean =>
  (outgoing as { packetSize: number }).packetSize >= 1024;
