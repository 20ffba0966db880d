/**
 * An S3 client for this server's own S3 API, over in-memory connections. Its requests are signed with the credentials
 * of a job's starter, so they are authorized, encrypted, compressed and counted against quotas like any upload.
 */
import { createServer } from 'node:http';
import { duplexPair, type Duplex } from 'node:stream';
import { S3 } from '../client/index.js';
import { actForClient, type RequestHandler } from '../net/index.js';
import type { Credentials, Delegation } from '../s3/index.js';

export function localClient(handler: RequestHandler, credentials: Credentials, { client, headers }: Delegation): S3 {
  const server = createServer(handler);
  const createConnection = (): Duplex => {
    const [near, far] = duplexPair();
    for (const [end, other] of [
      [near, far],
      [far, near],
    ] as const) {
      const self = (): Duplex => end;
      Object.assign(end, { setKeepAlive: self, setNoDelay: self, setTimeout: self });
      // The next read or write reports the error.
      end.on('error', () => undefined);
      end.once('close', () => (end.writableFinished ? undefined : other.destroy()));
    }
    actForClient(far, client);
    server.emit('connection', far);
    return near;
  };
  const { sessionToken, ...keys } = credentials;
  return new S3(
    {
      name: 'local',
      url: 'http://localhost',
      ...keys,
      sessionToken: sessionToken || undefined,
      api: 's3v4',
      path: 'on',
      source: 'batch job',
    },
    { createConnection, customHeaders: { ...headers } },
  );
}
