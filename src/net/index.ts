/**
 * net: how bytes reach the server: addresses, TLS, and a listener that slow, dead or malformed clients cannot hurt; and how it asks
 * other servers. It knows no drives and no S3. peer/ is how nodes talk to each other on the same port.
 */
export { hostPort, parseListenAddress, reachableHosts, systemHosts, urlOf, type ListenAddress } from './address.js';
export { certificatesAt, loadAuthorities } from './authorities.js';
export {
  certificateFault,
  isSameCertificate,
  loadCertificate,
  requireCertificate,
  type Certificate,
} from './certificates.js';
export { actForClient, clientOf, TrustedProxies, type ClientInfo } from './client.js';
export { LISTENER_LIMITS, type ListenerLimits } from './limits.js';
export { listen, type Listener, type RequestHandler, type UpgradeHandler } from './listener.js';
export { openAgent } from './outgoing.js';
export { trusted } from './trusted.js';
export * from './peer/index.js';
