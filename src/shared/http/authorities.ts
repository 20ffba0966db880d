/**
 * Certificate authorities (CAs) trusted in addition to Node's, as in mc: certs/CAs in the configuration directory, and
 * the system's (SSL_CERT_FILE and SSL_CERT_DIR, or the distribution's bundle and directories).
 */
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { SecureContext, SecureContextOptions } from 'node:tls';
import { UsageError } from '../base/index.js';

/** Where Debian, Fedora, RHEL, openSUSE, Alpine and macOS keep their CA bundle. The first file that exists is used. */
const SYSTEM_BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const SYSTEM_FOLDERS = ['/etc/ssl/certs', '/etc/pki/tls/certs'];
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Returns all trusted CAs as PEM, or undefined if Node's built-in ones suffice, which load much faster. */
export function trustedCaCertificates(
  settingsFolders: readonly string[],
  authorities: readonly string[] = [],
): string[] | undefined {
  const { rootCertificates } = process.getBuiltinModule('node:tls');
  const known = new Set(rootCertificates.map(bare));
  const more = [...settingsFolders.flatMap(ownAuthorities), ...authorities, ...systemAuthorities()].filter((pem) => {
    const isNew = !known.has(bare(pem));
    known.add(bare(pem));
    return isNew;
  });
  return more.length === 0 ? undefined : [...rootCertificates, ...more];
}

/** As in Go, each certificate in `ca` is a trust anchor, also that of an intermediate CA or of the server itself. */
export function secureContextOf(options: SecureContextOptions): SecureContext {
  return process.getBuiltinModule('node:tls').createSecureContext({ ...options, allowPartialTrustChain: true });
}

const bare = (pem: string): string => pem.replace(/\s+/g, '');

function ownAuthorities(settingsFolder: string): string[] {
  return filesIn(join(settingsFolder, 'certs', 'CAs')).flatMap((file) => {
    const bytes = readFileSync(file);
    const found = bytes.toString('latin1').match(CERTIFICATE);
    try {
      return (found ?? [bytes]).map((certificate) => new X509Certificate(certificate).toString());
    } catch {
      if (found === null && !/\.(crt|cer|der|pem)$/i.test(file)) return [];
      throw new UsageError(
        `${file} is not a valid certificate.`,
        'Replace it with a PEM or DER certificate, or remove it.',
      );
    }
  });
}

/** Missing or invalid system files are ignored, as in other clients. */
function systemAuthorities(): string[] {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: folders, NODE_EXTRA_CA_CERTS: extra } = process.env;
  const bundles = file ? [file] : SYSTEM_BUNDLES.filter((bundle) => isFile(bundle)).slice(0, 1);
  const single = folders
    ? folders.split(delimiter).filter(Boolean).flatMap(filesIn)
    : // Skip OpenSSL's symbolic links, which are named after a hash and only point to the other files.
      SYSTEM_FOLDERS.flatMap(filesIn).filter((path) => !isHashLink(path));
  return [...new Set([...bundles, ...single, ...(extra ? [extra] : [])])].flatMap((path) => {
    try {
      return readFileSync(path, 'latin1').match(CERTIFICATE) ?? [];
    } catch {
      return [];
    }
  });
}

function isHashLink(path: string): boolean {
  try {
    return /\/[0-9a-f]{8}\.\d+$/.test(path) && !readlinkSync(path).includes('/');
  } catch {
    return false;
  }
}

/** Skips subdirectories, which Kubernetes mounts contain. */
function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
      .sort()
      .map((name) => join(folder, name))
      .filter(isFile);
  } catch {
    return [];
  }
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
