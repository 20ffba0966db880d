/** What of the environment is about outside identities. */
import type { Environment } from './environment.js';
import { isSwitchedOn } from './judge.js';

/**
 * Whom clients are trusted by when they show a certificate; undefined: they are not asked for one. An empty list has them send any,
 * where others keep to those that it names.
 */
export function clientCaCertificates(
  environment: Environment,
  authorities: readonly string[],
): readonly string[] | undefined {
  if (!isSwitchedOn(environment['MINIO_IDENTITY_TLS_ENABLE'])) return undefined;
  return isSwitchedOn(environment['MINIO_IDENTITY_TLS_SKIP_VERIFY']) ? [] : authorities;
}
