// Container health check: exits with 0 if the server responds. Tries HTTPS first if there is a certificate.
const { existsSync } = require('node:fs');
const { homedir } = require('node:os');
const { join } = require('node:path');

const [, host, port] = /^(.*):(\d+)$/.exec(process.env.MINIO_ADDRESS || ':9000') ?? [];
const options = {
  host: host?.replace(/^\[|\]$/g, '') || '127.0.0.1',
  port,
  path: '/minio/health/live',
  // This checks liveness, not the server's identity.
  rejectUnauthorized: false,
};
const schemes = ['http', 'https'];
if (existsSync(join(homedir(), '.minio/certs/public.crt'))) schemes.reverse();

/** Falls back to the other scheme, because the certificate may be in a different directory. */
function ask([scheme, ...others]) {
  if (scheme === undefined) process.exit(1);
  require(`node:${scheme}`)
    .get(options, ({ statusCode }) => (statusCode === 200 ? process.exit(0) : ask(others)))
    .on('error', () => ask(others));
}
ask(schemes);
