/** The oracle's own S3 requests, which share no code with mts and bypass the proxy. */
import { createHmac, hash } from 'node:crypto';
import { Agent, request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';

export type Headers = Record<string, string>;

export interface Reply {
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Closes idle connections before the server does, so that no request meets a closed one. */
export const agent = new Agent({ keepAlive: true, timeout: 4000 });

const encode = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

/** The path and query of a request, in the canonical form of Signature Version 4. */
export function pathOf(name: string, query: Headers = {}): string {
  const pairs = Object.keys(query)
    .sort()
    .map((key) => `${encode(key)}=${encode(query[key]!)}`);
  return `/${name.split('/').map(encode).join('/')}${pairs.length > 0 ? '?' : ''}${pairs.join('&')}`;
}

/** Adds a signature to `headers`, whose names are in lower case and include `host`. `path` comes from `pathOf`. */
export function signed(method: string, path: string, headers: Headers): Headers {
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const all: Headers = { 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD', ...headers, 'x-amz-date': time };
  const names = Object.keys(all)
    .filter((name) => name === 'host' || name.startsWith('x-amz-'))
    .sort();
  const [resource, query = ''] = path.split('?');
  const lines = names.map((name) => `${name}:${all[name]}\n`).join('');
  const canonical = [method, resource, query, lines, names.join(';'), all['x-amz-content-sha256']].join('\n');
  const scope = [time.slice(0, 8), 'us-east-1', 's3', 'aws4_request'];
  const text = ['AWS4-HMAC-SHA256', time, scope.join('/'), hash('sha256', canonical)].join('\n');
  const signature = [...scope, text]
    .reduce((key: Buffer, part) => createHmac('sha256', key).update(part).digest(), Buffer.from(`AWS4${SECRET_KEY}`))
    .toString('hex');
  const credential = `${ACCESS_KEY}/${scope.join('/')}`;
  return {
    ...all,
    authorization: `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names.join(';')}, Signature=${signature}`,
  };
}

export async function bodyOf(stream: AsyncIterable<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Rejects unless the request succeeds. */
export async function send(
  port: number,
  method: string,
  path: string,
  body: Buffer | string = '',
  headers: Headers = {},
): Promise<Reply> {
  const own = { ...headers, host: `127.0.0.1:${port}`, 'content-length': String(Buffer.byteLength(body)) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ host: '127.0.0.1', port, method, path, agent, headers: signed(method, path, own) }, resolve)
      .on('error', reject)
      .end(body);
  });
  const reply = { headers: response.headers, body: await bodyOf(response) };
  if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${String(reply.body)}`);
  return reply;
}

/** The content of each element `name`. The names in this test need no XML escapes. */
export const elements = (xml: Buffer | string, name: string): string[] =>
  [...String(xml).matchAll(new RegExp(`<${name}>(.*?)</${name}>`, 'gs'))].map((match) => match[1]!);
