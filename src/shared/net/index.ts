/**
 * net: addresses, TLS, an HTTP listener that withstands slow, dead and malformed clients, and outgoing connections.
 * `peer/` is the internode protocol, which shares the listener's port. This module knows neither drives nor S3.
 */
export { acceptConnections, type Acceptor } from './acceptor.js';
export {
  hostPort,
  isLoopbackHost,
  parseListenAddress,
  reachableHosts,
  systemHosts,
  urlOf,
  type ListenAddress,
} from './address.js';
export { certificatesAt, loadCaCertificates } from './authorities.js';
export {
  certificateFault,
  earliestExpiryMs,
  isSameCertificate,
  loadCertificate,
  requireCertificate,
  type Certificate,
} from './certificates.js';
export { actForClient, clientOf, isForwarded, TrustedProxies, type ClientInfo } from './client.js';
export { connections, type ConnectionLimits } from './connections.js';
export { connectInMemory } from './in-memory.js';
export { LISTENER_LIMITS, type ListenerLimits } from './limits.js';
export {
  bind,
  listen,
  serveConnections,
  SOCKET_OPTIONS,
  type ConnectionServer,
  type Listener,
  type RequestHandler,
} from './listener.js';
export { openAgent } from './outgoing.js';
export { trusted } from './trusted.js';
export * from './peer/index.js';
export { ClientDisconnected, endResponse, flushResponse } from './response-writes.js';
