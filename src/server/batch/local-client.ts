/**
 * An S3 client for this server's own S3 API, over in-memory connections. A batch job signs its requests as the user who
 * started it, so they are authorized, encrypted, compressed and counted against quotas like any upload.
 */
import { createServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { S3 } from '../../shared/client/index.js';
import { connectInMemory, type RequestHandler } from '../../shared/net/index.js';
import { delegatedClient, type Credentials, type Delegation } from '../s3/index.js';

export function localClient(
  handler: RequestHandler,
  credentials: Credentials,
  { client, headers }: Pick<Delegation, 'client' | 'headers'>,
): S3 {
  const server = createServer(handler);
  const createConnection = (): Duplex => connectInMemory(server, delegatedClient({ client }));
  const { sessionToken, ...keys } = credentials;
  return new S3(
    {
      name: 'local',
      url: 'http://localhost',
      ...keys,
      sessionToken: sessionToken || undefined,
      api: 's3v4',
      path: 'on',
      source: 'server',
    },
    { createConnection, customHeaders: { ...headers } },
  );
}
