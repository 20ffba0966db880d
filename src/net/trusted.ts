/** The CAs trusted for outgoing TLS, as to identity providers and LDAP: Node's, the system's and the operator's. */
import { readFile } from 'node:fs/promises';
import { rootCertificates } from 'node:tls';

/** System CA bundles, in MinIO's search order. */
const OF_SYSTEM = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** @param authorities the operator's. All PEM. */
export async function trusted(authorities: readonly string[]): Promise<string[]> {
  return [...rootCertificates, ...(await ofSystem()), ...authorities];
}

async function ofSystem(): Promise<readonly string[]> {
  const named = process.env['SSL_CERT_FILE'];
  for (const path of named === undefined ? OF_SYSTEM : [named]) {
    const text = await readFile(path, 'latin1').catch(() => '');
    if (text !== '') return [text];
  }
  return [];
}
