/** Loads the CA certificates that an operator put into `CAs`, beside the server's own certificate. */
import { X509Certificate } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Returns PEM certificates; invalid or unreadable ones are skipped. */
export const loadCaCertificates = (directory: string): Promise<readonly string[]> =>
  certificatesAt(join(directory, 'CAs'));

/** The PEM certificates in a file or in a directory's files; invalid or unreadable ones are skipped. */
export async function certificatesAt(path: string): Promise<readonly string[]> {
  const files = await readdir(path).then(
    (names) => names.map((name) => join(path, name)),
    () => [path],
  );
  const texts = await Promise.all(files.map((file) => readFile(file, 'latin1').catch(() => '')));
  return texts
    .flatMap((text) => text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [])
    .filter(isCertificate);
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}
