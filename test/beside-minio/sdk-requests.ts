/** Requests for every operation of the AWS SDK: serialized by the SDK, and signed here in the ways that clients sign. */
import { createHash, createHmac } from 'node:crypto';
import { request as httpRequest } from 'node:http';
import { text } from 'node:stream/consumers';
import * as sdk from '@aws-sdk/client-s3';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';

export interface Unsigned {
  readonly method: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
}

export interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

export const SIGNINGS = [
  'header',
  'header, through a proxy',
  'presigned',
  'presigned, with a foreign Authorization header',
  'presigned, with a signed header in the query',
] as const;
export type Signing = (typeof SIGNINGS)[number];

export const OPERATIONS: readonly string[] = Object.keys(sdk)
  .flatMap((name) => /^([A-Z]\w+)Command$/.exec(name)?.[1] ?? [])
  .sort();

class Serialized extends Error {
  constructor(readonly request: Unsigned) {
    super('not sent');
  }
}

const serializer = new sdk.S3Client({
  endpoint: 'http://127.0.0.1',
  region: 'us-east-1',
  forcePathStyle: true,
  disableHostPrefix: true,
  maxAttempts: 1,
  requestChecksumCalculation: 'WHEN_REQUIRED',
  credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  requestHandler: { handle: (request: Unsigned) => Promise.reject(new Serialized(request)) },
});
const NOT_OF_THE_OPERATION =
  /^(?:authorization|host|expect|content-length|x-amz-(?:date|content-sha256)|amz-sdk-.*|.*user-agent)$/;

export async function serialize(
  operation: string,
  input: object,
  edit?: (document: string) => string,
): Promise<Unsigned> {
  const Command = (sdk as unknown as Record<string, typeof sdk.ListBucketsCommand>)[`${operation}Command`]!;
  const result: unknown = await serializer.send(new Command(input)).catch((error: unknown) => error);
  if (!(result instanceof Serialized)) throw new Error(`${operation} needs more input: ${String(result)}`);
  const { method, path, query = {}, headers = {} } = result.request;
  const written = result.request.body === undefined ? undefined : Buffer.from(result.request.body).toString();
  const body = edit?.(written ?? '') ?? written;
  const kept = Object.entries(headers)
    .map(([name, value]): [string, string] => [name.toLowerCase(), value])
    .filter(([name]) => !NOT_OF_THE_OPERATION.test(name) && !(edit && name.includes('checksum')));
  // Older releases of MinIO require Content-MD5 for requests that send a document.
  if (body) kept.push(['content-md5', createHash('md5').update(body).digest('base64')]);
  return { method, path, query, headers: Object.fromEntries(kept), body };
}

const sha256 = (data: string): string => createHash('sha256').update(data).digest('hex');
const encode = (value: string): string =>
  encodeURIComponent(value).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);

export function send(port: number, unsigned: Unsigned, region: string, signing: Signing = 'header'): Promise<Reply> {
  const { method, path, body = '' } = unsigned;
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const scope = `${date.slice(0, 8)}/${region}/s3/aws4_request`;
  const isPresigned = signing.startsWith('presigned');
  const payloadHash = isPresigned ? 'UNSIGNED-PAYLOAD' : sha256(body);
  const query: Record<string, string> = { ...unsigned.query };
  const headers: Record<string, string> = { ...unsigned.headers, host: `127.0.0.1:${port}` };
  if (!isPresigned) Object.assign(headers, { 'x-amz-date': date, 'x-amz-content-sha256': payloadHash });
  const signed = { ...headers };
  if (signing === 'header, through a proxy')
    Object.assign(signed, body === '' ? { 'content-length': '0' } : { expect: '100-continue' });
  if (signing === 'presigned, with a signed header in the query')
    query['x-amz-request-payer'] = signed['x-amz-request-payer'] = 'requester';
  const names = Object.keys(signed).sort();
  if (isPresigned)
    Object.assign(query, {
      'X-Amz-Algorithm': 'AWS4-HMAC-SHA256',
      'X-Amz-Credential': `${ACCESS_KEY}/${scope}`,
      'X-Amz-Date': date,
      'X-Amz-Expires': '600',
      'X-Amz-SignedHeaders': names.join(';'),
    });
  let search = Object.keys(query)
    .sort()
    .map((name) => `${encode(name)}=${encode(query[name] ?? '')}`)
    .join('&');
  const lines = names.map((name) => `${name}:${signed[name]}`);
  const canonical = [method, path, search, ...lines, '', names.join(';'), payloadHash].join('\n');
  const signature = [...scope.split('/'), `AWS4-HMAC-SHA256\n${date}\n${scope}\n${sha256(canonical)}`]
    .reduce((key, part) => createHmac('sha256', key).update(part).digest(), Buffer.from(`AWS4${SECRET_KEY}`))
    .toString('hex');
  if (isPresigned) search += `&X-Amz-Signature=${signature}`;
  else
    headers['authorization'] =
      `AWS4-HMAC-SHA256 Credential=${ACCESS_KEY}/${scope}, SignedHeaders=${names.join(';')}, Signature=${signature}`;
  if (signing === 'presigned, with a foreign Authorization header') headers['authorization'] = 'Token application';
  if (body !== '') headers['content-length'] = String(Buffer.byteLength(body));
  return new Promise((resolve, reject) => {
    const target = search === '' ? path : `${path}?${search}`;
    httpRequest({ host: '127.0.0.1', port, method, path: target, headers }, (response) => {
      const { statusCode: status = 0 } = response;
      text(response).then((body) => resolve({ status, headers: response.headers, body }), reject);
    })
      .on('error', reject)
      .end(body);
  });
}
