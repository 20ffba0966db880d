/** TLS options for connections to targets. */
import { readFile } from 'node:fs/promises';
import { createSecureContext, type SecureContext } from 'node:tls';

import { errorCode } from '../../../shared/base/index.js';
import { certificatesAt, trusted } from '../../../shared/net/index.js';

interface Files {
  /** The path of an additional CA certificate; empty for none. */
  readonly authority?: string;
  /** The path of the client certificate; empty for none. */
  readonly certificate?: string;
  readonly key?: string;
}

/** For `connect` of `node:tls`. */
export interface ServiceTls {
  readonly secureContext: SecureContext;
  readonly rejectUnauthorized: boolean;
}

/** Rejects if a file is missing or invalid. @param authorities additional CA certificates, PEM */
export async function serviceTls(
  authorities: readonly string[],
  { authority = '', certificate = '', key = '' }: Files,
  isUnchecked = false,
): Promise<ServiceTls> {
  const identity = await readIdentity(certificate, key);
  const named = authority === '' ? [] : await certificatesAt(authority);
  if (authority !== '' && named.length === 0)
    throw new Error(`${authority} contains no readable certificate: specify a PEM file`);
  const ca = await trusted([...authorities, ...named]);
  try {
    return { secureContext: createSecureContext({ ca, ...identity }), rejectUnauthorized: !isUnchecked };
  } catch {
    throw new Error(`${certificate} and ${key} are not a matching certificate and private key in PEM format`);
  }
}

/** Reads a client certificate and its key. Returns undefined if both paths are empty. */
export async function readIdentity(
  certificate: string,
  key: string,
): Promise<{ readonly cert: Buffer; readonly key: Buffer } | undefined> {
  if ((certificate === '') !== (key === ''))
    throw new Error('a client certificate and its private key must be set together');
  return certificate === '' ? undefined : { cert: await readSettingFile(certificate), key: await readSettingFile(key) };
}

export const readSettingFile = (path: string): Promise<Buffer> =>
  readFile(path).catch((error: unknown) => {
    throw new Error(`cannot read ${path} (${errorCode(error)}): check its path and permissions`);
  });
