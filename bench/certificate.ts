import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';

/** Writes a self-signed `public.crt` and its `private.key`. */
export function writeCertificate(folder: string, addresses: readonly string[]): void {
  mkdirSync(folder, { recursive: true });
  const names = `subjectAltName=${addresses.map((address) => `IP:${address}`).join()}`;
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout private.key -out public.crt';
  execFileSync('openssl', [...request.split(' '), '-subj', '/CN=bench', '-addext', names], {
    cwd: folder,
    stdio: 'pipe',
  });
}
