/**
 * http: what the CLI and the server share of HTTP: the reader of message bodies, and the proxies and certificate
 * authorities (CAs) of all outgoing requests. Importing it does not load TLS.
 */
export { addressOptions, type AddressOptions } from './addresses.js';
export { secureContextOf, trustedCaCertificates } from './authorities.js';
export { discardBody, MessageReader } from './message-reader.js';
export { bareHost, isForwarded, portOf, proxyFor, type Proxy } from './proxy.js';
export { connectThrough } from './tunnel.js';
export { ReadingSocket } from './reading-socket.js';
