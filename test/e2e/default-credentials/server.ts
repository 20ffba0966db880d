/** A server without configured root credentials, and every way to present `minioadmin` to it. */
import { createHash, createHmac } from 'node:crypto';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

import { temporaryFolder } from '../../support/folders.js';
import { ServerProcess } from '../../support/servers/server-process.js';

export const KEY = 'minioadmin';
export const UNSET = { MINIO_ROOT_USER: '', MINIO_ROOT_PASSWORD: '' };
export const SET = { MINIO_ROOT_USER: KEY, MINIO_ROOT_PASSWORD: KEY };
export const REFUSAL = 'Set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD';

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export async function startWith(env: Record<string, string>): Promise<AsyncDisposable & { readonly port: number }> {
  const folder = temporaryFolder('default-credentials');
  const server = await ServerProcess.start([String(folder)], { MINIO_CI_CD: '1', ...env });
  const host = `127.0.0.1:${server.port}`;
  await send(server.port, host, signed(host, { method: 'PUT', path: '/files' }));
  await send(server.port, host, signed(host, { method: 'PUT', path: '/files/key', body: 'content' }));
  return {
    port: server.port,
    async [Symbol.asyncDispose]() {
      await server.end('SIGKILL');
      folder[Symbol.dispose]();
    },
  };
}

export function send(port: number, host: string, call: Call): Promise<{ status: number; text: string }> {
  const { method, path, body = '' } = call;
  const headers = { host, 'content-length': Buffer.byteLength(body), ...call.headers };
  return new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (response) =>
      resolve(text(response).then((text) => ({ status: response.statusCode!, text }))),
    );
    sent.on('error', reject).end(body);
  });
}

const sha256 = (data: string): string => createHash('sha256').update(data).digest('hex');
const hmac = (key: string | Buffer, data: string, hash = 'sha256'): Buffer =>
  createHmac(hash, key).update(data).digest();

/** Signature Version 4 at the current time. */
function signer(service = 's3') {
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const scope = [date.slice(0, 8), 'us-east-1', service, 'aws4_request'];
  const key = scope.reduce<string | Buffer>((previous, part) => hmac(previous, part), `AWS4${KEY}`);
  const sign = (data: string): string => hmac(key, data).toString('hex');
  const signRequest = (...lines: string[]): string =>
    sign(['AWS4-HMAC-SHA256', date, scope.join('/'), sha256(lines.join('\n'))].join('\n'));
  return { date, credential: [KEY, ...scope].join('/'), sign, signRequest };
}

function signed(host: string, call: Call, service = 's3'): Call {
  const { date, credential, signRequest } = signer(service);
  const hash = sha256(call.body ?? '');
  const names = 'host;x-amz-content-sha256;x-amz-date';
  const headers = `host:${host}\nx-amz-content-sha256:${hash}\nx-amz-date:${date}\n`;
  const signature = signRequest(call.method, call.path, '', headers, names, hash);
  const authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`;
  return { ...call, headers: { ...call.headers, 'x-amz-content-sha256': hash, 'x-amz-date': date, authorization } };
}

function presigned(host: string): Call {
  const { date, credential, signRequest } = signer();
  const query =
    `X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=${encodeURIComponent(credential)}&X-Amz-Date=${date}` +
    '&X-Amz-Expires=900&X-Amz-SignedHeaders=host';
  const signature = signRequest('GET', '/files/key', query, `host:${host}\n`, 'host', 'UNSIGNED-PAYLOAD');
  return { method: 'GET', path: `/files/key?${query}&X-Amz-Signature=${signature}` };
}

function version2(): Call {
  const date = new Date().toUTCString();
  const signature = hmac(KEY, `GET\n\n\n${date}\n/files/key`, 'sha1').toString('base64');
  return { method: 'GET', path: '/files/key', headers: { date, authorization: `AWS ${KEY}:${signature}` } };
}

function form(): Call {
  const { date, credential, sign } = signer();
  const fields = {
    key: 'form',
    'x-amz-algorithm': 'AWS4-HMAC-SHA256',
    'x-amz-credential': credential,
    'x-amz-date': date,
  };
  const conditions = Object.entries({ bucket: 'files', ...fields }).map(([name, value]) => ({ [name]: value }));
  const policy = btoa(JSON.stringify({ expiration: new Date(Date.now() + 900_000).toISOString(), conditions }));
  const parts = Object.entries({ ...fields, policy, 'x-amz-signature': sign(policy), file: 'content' }).map(
    ([name, value]) =>
      `--b\r\nContent-Disposition: form-data; name="${name}"${name === 'file' ? '; filename="f"' : ''}\r\n\r\n${value}\r\n`,
  );
  const headers = { 'content-type': 'multipart/form-data; boundary=b' };
  return { method: 'POST', path: '/files', headers, body: `${parts.join('')}--b--\r\n` };
}

function metrics(): Call {
  const claims = { iss: 'prometheus', sub: KEY, exp: Math.floor(Date.now() / 1000) + 900 };
  const data = [{ alg: 'HS512', typ: 'JWT' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const authorization = `Bearer ${data}.${hmac(KEY, data, 'sha512').toString('base64url')}`;
  return { method: 'GET', path: '/minio/v2/metrics/node', headers: { authorization } };
}

const FORM = { 'content-type': 'application/x-www-form-urlencoded' };

/** Each function builds a request with the default credentials, for a server that the client addresses as `host`. */
export const CALLS = {
  s3: (host) => signed(host, { method: 'GET', path: '/files/key' }),
  presigned,
  version2,
  form,
  sts: (host) =>
    signed(host, { method: 'POST', path: '/', headers: FORM, body: 'Action=AssumeRole&Version=2011-06-15' }, 'sts'),
  admin: (host) => signed(host, { method: 'GET', path: '/minio/admin/v3/list-canned-policies' }),
  metrics,
  console: (host) => ({
    method: 'POST',
    path: '/minio/console/api/session',
    headers: { 'x-mts-console': '1', origin: `http://${host}` },
    body: JSON.stringify({ accessKey: KEY, secretKey: KEY }),
  }),
} satisfies Record<string, (host: string) => Call>;
