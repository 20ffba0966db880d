/** Doubles of hosted S3 services: a proxy in front of mts that refuses and alters what each provider documents. */
import { once } from 'node:events';
import { createServer, request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { startServer } from '../../../src/server/main/index.js';
import type { Service } from '../contracts/everyday-commands.js';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';
import { agent } from '../transfers/s3.js';

interface Answer {
  status: number;
  headers: IncomingHttpHeaders;
  body: Buffer | string;
}

type Refusal = readonly [status: number, code: string, message: string];

export interface Provider {
  readonly server: string;
  refusal?(asked: IncomingMessage): Refusal | undefined;
  alter?(asked: IncomingMessage, answer: Answer): void;
}

const hasQuery = ({ url }: IncomingMessage, ...names: string[]): boolean =>
  names.some((name) => new URL(url!, 'http://host').searchParams.has(name));
const headerLike = ({ headers }: IncomingMessage, pattern: RegExp): string | undefined =>
  Object.keys(headers).find((name) => pattern.test(name));
const isWrite = ({ method }: IncomingMessage): boolean => method !== 'GET' && method !== 'HEAD';
const UNNAMED_HEADER = 'A header you provided implies functionality that is not implemented';

/** A gzip object is decompressed, whatever the range, unless the request accepts gzip. */
function transcode({ method, headers: asked }: IncomingMessage, answer: Answer): void {
  const { headers } = answer;
  if (headers['content-encoding'] !== 'gzip' || asked['accept-encoding']?.includes('gzip') === true) return;
  delete headers['content-encoding'];
  delete headers['content-length'];
  headers.etag = `W/${headers.etag}`;
  if (method === 'GET') answer.body = gunzipSync(answer.body);
}

export const AMAZON: Provider = {
  server: 'AmazonS3',
  refusal(asked) {
    const signed = /SignedHeaders=([^,]*)/.exec(asked.headers.authorization ?? '')?.[1]?.split(';') ?? [];
    return Object.keys(asked.headers).some((name) => name.startsWith('x-amz-') && !signed.includes(name))
      ? [403, 'AccessDenied', 'There were headers present in the request which were not signed']
      : undefined;
  },
  // Every bucket and object has SSE-S3.
  alter(asked, answer) {
    const action =
      '<ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault>';
    const body = `<ServerSideEncryptionConfiguration><Rule>${action}</Rule></ServerSideEncryptionConfiguration>`;
    if (hasQuery(asked, 'encryption')) Object.assign(answer, { status: 200, headers: {}, body });
    else if (answer.headers.etag !== undefined) answer.headers['x-amz-server-side-encryption'] = 'AES256';
  },
};

export const CLOUDFLARE_R2: Provider = {
  server: 'cloudflare',
  refusal(asked) {
    const name = headerLike(asked, /^x-amz-(?:tagging|object-lock)/);
    if (name !== undefined) return [501, 'NotImplemented', `Header '${name}' not implemented`];
    return hasQuery(asked, 'tagging', 'versioning', 'versions', 'object-lock')
      ? [501, 'NotImplemented', 'Not implemented']
      : undefined;
  },
  alter: transcode,
};

export const BACKBLAZE_B2: Provider = {
  server: 'nginx',
  refusal(asked) {
    const name = headerLike(asked, /^x-amz-(?:tagging|checksum-)/);
    if (name !== undefined) return [400, 'InvalidArgument', `Unsupported header '${name}' received for this API call.`];
    const isRefused = isWrite(asked) && (hasQuery(asked, 'tagging') || headerLike(asked, /^if-/) !== undefined);
    return isRefused ? [501, 'NotImplemented', UNNAMED_HEADER] : undefined;
  },
};

/** Google Cloud Storage ignores the tagging header, and supports neither tagging requests nor DeleteObjects. */
export const GOOGLE: Provider = {
  server: 'UploadServer',
  refusal(asked) {
    if (hasQuery(asked, 'delete')) return [400, 'NotImplemented', 'A header or query you provided is not implemented.'];
    return hasQuery(asked, 'tagging') ? [400, 'InvalidArgument', 'Invalid argument.'] : undefined;
  },
  alter(asked, answer) {
    if (answer.headers['content-encoding'] === 'gzip') answer.headers['x-goog-stored-content-encoding'] = 'gzip';
    transcode(asked, answer);
  },
};

export const ALIBABA_OSS: Provider = {
  server: 'AliyunOSS',
  refusal: (asked) =>
    isWrite(asked) && headerLike(asked, /^if-/) !== undefined ? [400, 'NotImplemented', UNNAMED_HEADER] : undefined,
};

export async function startProvider(provider: Provider): Promise<Service> {
  const backend = await startServer({ accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  const { hostname, port } = new URL(backend.url);
  async function answerTo(asked: IncomingMessage): Promise<Answer> {
    const { method, url: path = '', headers } = asked;
    const sent = await buffer(asked);
    const refusal = path.startsWith('/minio/') ? [403, 'AccessDenied', 'Access Denied'] : provider.refusal?.(asked);
    if (refusal !== undefined) {
      const [status, code, message] = refusal;
      return {
        status: Number(status),
        headers: {},
        body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>`,
      };
    }
    const forwarded = request({ hostname, port, method, path, headers, agent }).end(sent);
    const [reply] = (await once(forwarded, 'response')) as [IncomingMessage];
    const answer = { status: reply.statusCode!, headers: reply.headers, body: await buffer(reply) };
    for (const name of ['x-mts-server', 'x-amz-id-2', 'x-amz-tagging-count', 'transfer-encoding'])
      delete answer.headers[name];
    provider.alter?.(asked, answer);
    return answer;
  }
  const proxy = createServer((asked, response) => {
    answerTo(asked).then(
      ({ status, headers, body }) =>
        response.writeHead(status, { ...headers, server: provider.server, 'x-amz-request-id': 'request-1' }).end(body),
      () => response.destroy(),
    );
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (proxy.address() as AddressInfo).port,
    async [Symbol.asyncDispose]() {
      proxy.close().closeAllConnections();
      await backend.close();
    },
  };
}
