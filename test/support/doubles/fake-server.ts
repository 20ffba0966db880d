/** An HTTP server that sends scripted responses and records its requests. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { S3 } from '../../../src/shared/client/s3.js';
import type { S3Options } from '../../../src/shared/client/s3-connection.js';

export interface ReceivedRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
}

export type Reply = (asked: ReceivedRequest, response: ServerResponse) => void;

/** Runs `use` with a client of a server whose n-th answer is `replies[n]`, the last one for all further ones. */
export async function withServer(
  replies: readonly Reply[],
  use: (s3: S3, asked: readonly ReceivedRequest[]) => Promise<void>,
  alias: Partial<S3['alias']> = {},
  options: S3Options = {},
): Promise<void> {
  const asked: ReceivedRequest[] = [];
  const server = createServer((request, response) => {
    void buffer(request)
      .then((body) => {
        const { method = '', url = '', headers } = request;
        asked.push({ method, url, headers, body });
        replies[Math.min(asked.length, replies.length) - 1]?.(asked.at(-1)!, response);
      })
      .catch(() => response.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const s3 = new S3(
    {
      name: 'x',
      url: `http://127.0.0.1:${port}`,
      accessKey: 'ak',
      secretKey: 'sk',
      api: 's3v4',
      path: 'auto',
      source: '',
      ...alias,
    },
    options,
  );
  try {
    await use(s3, asked);
  } finally {
    s3.transport.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
}

export const answer =
  (status: number, body = '', headers: Record<string, string> = {}): Reply =>
  (_asked, response) => {
    response.writeHead(status, headers).end(body);
  };

/** Changes the headers of a response from mts or MinIO so that clients take it for another S3 service. */
export function asOtherService(headers: IncomingMessage['headers']): IncomingMessage['headers'] {
  const kept = Object.entries(headers).filter(([name]) => name !== 'x-mts-server');
  return { ...Object.fromEntries(kept), server: 'other', 'x-amz-request-id': 'tx0000001' };
}
