/** Environment variables for external identities. */
import type { Environment } from '../../../shared/service/index.js';
import { isSwitchedOn } from './validate.js';

/**
 * The CAs for verifying client certificates; undefined if none is requested. With an empty list, clients send any
 * certificate; otherwise only one from a listed CA.
 */
export function clientCaCertificates(
  environment: Environment,
  authorities: readonly string[],
): readonly string[] | undefined {
  if (!isSwitchedOn(environment['MINIO_IDENTITY_TLS_ENABLE'])) return undefined;
  return isSwitchedOn(environment['MINIO_IDENTITY_TLS_SKIP_VERIFY']) ? [] : authorities;
}
