/** Environment variables for external identities. */
import type { Environment } from '../../../shared/service/index.js';
import { isSwitchedOn } from './validate.js';

/**
 * The CAs for verifying TLS client certificates; undefined if the server does not ask clients for a certificate. An
 * empty list means that clients may send any certificate; otherwise it must be issued by a listed CA.
 */
export function clientCaCertificates(
  environment: Environment,
  authorities: readonly string[],
): readonly string[] | undefined {
  if (!isSwitchedOn(environment['MINIO_IDENTITY_TLS_ENABLE'])) return undefined;
  return isSwitchedOn(environment['MINIO_IDENTITY_TLS_SKIP_VERIFY']) ? [] : authorities;
}
