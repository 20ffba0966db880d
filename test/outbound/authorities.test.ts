import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { trustedCaCertificates } from '../../src/outbound/authorities.js';
import { one } from '../net/test-certificates.js';

let dir: string;
const pem = one.cert;
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'mts-test-authorities-'));
  // A folder beside the certificates, as Kubernetes mounts them.
  mkdirSync(join(dir, 'certs/CAs/..data'), { recursive: true });
  writeFileSync(join(dir, 'ca.crt'), pem);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(join(dir, 'certs/CAs/ca.crt'), { force: true });
});
afterAll(() => rmSync(dir, { recursive: true }));

const isTrusted = (folders: readonly string[]): boolean =>
  trustedCaCertificates(folders)?.some((trusted) => trusted.trim() === pem.trim()) ?? false;

test('a configured CA is trusted, in PEM or DER', () => {
  const file = join(dir, 'certs/CAs/ca.crt');
  expect(isTrusted([dir])).toBe(false);
  writeFileSync(file, `a comment\n${pem.replaceAll('\n', '\r\n')}`);
  expect(isTrusted(['/nonexistent', dir])).toBe(true);
  writeFileSync(file, Buffer.from(pem.replace(/-----.*-----|\s/g, ''), 'base64'));
  expect(isTrusted([dir])).toBe(true);
  writeFileSync(file, 'nonsense');
  expect(() => isTrusted([dir])).toThrow(`${file} is not a valid certificate`);
});

test.each([
  ['SSL_CERT_FILE', () => join(dir, 'ca.crt')],
  ['SSL_CERT_DIR', () => `/nonexistent:${dir}`],
  ['NODE_EXTRA_CA_CERTS', () => join(dir, 'ca.crt')],
])('the CAs that %s names are trusted', (variable, value) => {
  vi.stubEnv(variable, value());
  expect(isTrusted([])).toBe(true);
});
