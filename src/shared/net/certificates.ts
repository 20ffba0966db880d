/**
 * TLS keys and certificates in MinIO's directory layout: `public.crt` and `private.key`, and the same in subdirectories
 * for clients that request other host names (SNI).
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';

import { errorMessage, isErrno, UsageError } from '../base/index.js';

interface KeyPair {
  /** PEM. */
  readonly cert: Buffer;
  /** PEM. */
  readonly key: Buffer;
}

export interface Certificate extends KeyPair {
  /** For clients that request a host name that `cert` does not cover. */
  readonly others?: readonly KeyPair[] | undefined;
  /** Why certificates in subdirectories are not used. */
  readonly unused?: readonly string[] | undefined;
}

/**
 * Loads a directory's certificate; undefined if it has neither file. Throws a UsageError if it has only one, or they do
 * not match.
 * @param password for encrypted private keys
 */
export async function loadCertificate(directory: string, password?: string): Promise<Certificate | undefined> {
  const pair = await loadPair(directory, password);
  if (pair === undefined) return undefined;
  const others: KeyPair[] = [];
  const unused: string[] = [];
  for (const host of await directoriesIn(directory)) {
    try {
      const other = await loadPair(join(directory, host), password);
      if (other !== undefined) others.push(other);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      unused.push(`${error.message}: clients that request this certificate receive a different one`);
    }
  }
  return { ...pair, ...(others.length > 0 && { others }), ...(unused.length > 0 && { unused }) };
}

async function loadPair(directory: string, password: string | undefined): Promise<KeyPair | undefined> {
  const certPath = join(directory, 'public.crt');
  const keyPath = join(directory, 'private.key');
  const [cert, key] = await Promise.all([readIfExists(certPath), readIfExists(keyPath)]);
  if (cert === undefined && key === undefined) return undefined;
  if (cert === undefined || key === undefined) {
    throw new UsageError(
      `${directory} has ${cert === undefined ? 'private.key but no public.crt' : 'public.crt but no private.key'}`,
      'provide both files for TLS, or neither for plain HTTP',
    );
  }
  try {
    const pair = { cert, key: withoutPassword(key, password) };
    createSecureContext(pair);
    return pair;
  } catch (error) {
    throw new UsageError(
      `${certPath} and ${keyPath} cannot be used for TLS: ${errorMessage(error)}`,
      'both must be PEM files, and the key must match the first certificate in public.crt; if the key is ' +
        'encrypted, set MINIO_CERT_PASSWD',
    );
  }
}

function withoutPassword(key: Buffer, password: string | undefined): Buffer {
  if (password === undefined || !key.includes('ENCRYPTED')) return key;
  return Buffer.from(createPrivateKey({ key, passphrase: password }).export({ type: 'pkcs8', format: 'pem' }));
}

/** Excludes `CAs`, where MinIO keeps trusted CAs, and Kubernetes' entries beside mounted files (`..data`). */
async function directoriesIn(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { withFileTypes: true });
  return entries
    .filter((entry) => !entry.isFile() && entry.name !== 'CAs' && !entry.name.startsWith('..'))
    .map(({ name }) => name)
    .sort();
}

/**
 * Like `loadCertificate`, but throws a UsageError if the directory has no certificate. Use it for a directory that the
 * operator has configured explicitly, because they do not intend plain HTTP then.
 */
export async function requireCertificate(directory: string, password?: string): Promise<Certificate> {
  const certificate = await loadCertificate(directory, password);
  if (certificate !== undefined) return certificate;
  throw new UsageError(
    `public.crt and private.key were not found in ${directory}`,
    'correct the certificate directory, or omit it to use plain HTTP',
  );
}

/** Returns a function that selects the TLS context for an SNI host name; undefined selects the default. */
export function contextsByHost(
  { cert, others = [] }: Certificate,
  options: SecureContextOptions,
): (host: string) => SecureContext | undefined {
  const main = new X509Certificate(cert);
  const contexts = others.map((pair) => ({
    certificate: new X509Certificate(pair.cert),
    context: createSecureContext({ ...options, ...pair }),
  }));
  return (host) =>
    main.checkHost(host) === undefined
      ? contexts.find(({ certificate }) => certificate.checkHost(host) !== undefined)?.context
      : undefined;
}

/** True if both have the same certificates and keys. */
export function isSameCertificate(one: Certificate, other: Certificate): boolean {
  const pairsOf = (certificate: Certificate): KeyPair[] => [certificate, ...(certificate.others ?? [])];
  const [ones, others] = [pairsOf(one), pairsOf(other)];
  return (
    ones.length === others.length &&
    ones.every(({ cert, key }, index) => others[index]?.cert.equals(cert) === true && others[index].key.equals(key))
  );
}

/** Why clients will refuse a certificate now, if they will. */
export function certificateFault({ cert }: Certificate, nowMs: number): string | undefined {
  const { validFrom, validTo } = new X509Certificate(cert);
  if (Date.parse(validTo) < nowMs) return `expired on ${new Date(validTo).toISOString()}`;
  return Date.parse(validFrom) > nowMs ? `is not valid before ${new Date(validFrom).toISOString()}` : undefined;
}

/** When the first of the served certificates expires, including those for other host names and intermediate CAs. */
export function earliestExpiryMs({ cert, others = [] }: Certificate): number {
  const pems = [cert, ...others.map((pair) => pair.cert)].flatMap(
    (file) =>
      file.toString().match(/-----BEGIN [A-Z0-9 ]*CERTIFICATE-----[^-]+-----END [A-Z0-9 ]*CERTIFICATE-----/g) ?? [],
  );
  return Math.min(...pems.map((pem) => Date.parse(new X509Certificate(pem).validTo)));
}

async function readIfExists(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return undefined;
    throw new UsageError(
      `${path} cannot be read: ${errorMessage(error)}`,
      'make it readable by the user that runs the server',
    );
  }
}
