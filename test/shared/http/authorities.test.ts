import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, createServer } from 'node:tls';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { secureContextOf, trustedCaCertificates } from '../../../src/shared/http/authorities.js';
import { one } from '../../support/fixtures/test-certificates.js';

let dir: string;
const pem = one.cert;
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'mts-test-authorities-'));
  // Kubernetes puts a `..data` directory beside the certificates that it mounts.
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

test("an intermediate CA or the server's own certificate is a trust anchor", { tags: ['system'] }, async () => {
  const issue = (name: string, extension: string, issuer?: string): string => {
    const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
    const signer = issuer === undefined ? '' : ` -CA ${issuer}.pem -CAkey ${issuer}.key`;
    const line = `req -x509 -config /dev/null ${key} -subj /CN=${name} -out ${name}.pem -addext ${extension}${signer}`;
    execFileSync('openssl', line.split(' '), { cwd: dir, stdio: 'ignore' });
    return readFileSync(join(dir, `${name}.pem`), 'utf8');
  };
  const CA = 'basicConstraints=critical,CA:true';
  const [root, issuing, other] = [issue('root', CA), issue('issuing', CA, 'root'), issue('other', CA, 'root')];
  const leaf = issue('leaf', 'subjectAltName=IP:127.0.0.1', 'issuing');
  const server = createServer({ cert: leaf + issuing, key: readFileSync(join(dir, 'leaf.key')) }, (socket) =>
    socket.destroy(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const accepts = async (ca: string): Promise<boolean> => {
    const socket = connect({
      host: '127.0.0.1',
      port,
      secureContext: secureContextOf({ ca }),
      rejectUnauthorized: false,
    });
    await once(socket, 'secureConnect');
    socket.destroy();
    return socket.authorized;
  };
  expect(await Promise.all([root, issuing, leaf, other].map(accepts))).toEqual([true, true, true, false]);
  server.close();
});
