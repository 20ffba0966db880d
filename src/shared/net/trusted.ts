/** The CAs trusted for outgoing TLS, as a complete list for libraries that take one. */
import { rootCertificates } from 'node:tls';
import { trustedCaCertificates } from '../http/index.js';

/** @param authorities the CA certificates that the operator has added. These and the results are PEM. */
export function trusted(authorities: readonly string[]): Promise<string[]> {
  return Promise.resolve(trustedCaCertificates([], authorities) ?? [...rootCertificates]);
}
