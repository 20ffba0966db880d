/**
 * outbound: the proxies and certificate authorities (CAs) of all outgoing HTTP requests, in the command line and in the
 * server. Importing it does not load TLS.
 */
export { addressOptions, type AddressOptions } from './addresses.js';
export { secureContextOf, trustedCaCertificates } from './authorities.js';
export { bareHost, isForwarded, portOf, proxyFor, type Proxy } from './proxy.js';
export { connectThrough } from './tunnel.js';
