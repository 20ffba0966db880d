/** The server of the cases, and a proxy that interferes with a run. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { startServer } from '../../../src/server/main/index.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { agent, pathOf, send } from '../../support/transfers/s3.js';

export interface Endpoint extends AsyncDisposable {
  readonly port: number;
}

/** @param buckets maps each bucket name to whether versioning is enabled */
export async function serverWith(buckets: Readonly<Record<string, boolean>>): Promise<Endpoint> {
  const server = await startServer({ accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  const port = Number(new URL(server.url).port);
  const enabled = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
  for (const [bucket, isVersioned] of Object.entries(buckets)) {
    await send(port, 'PUT', pathOf(bucket));
    if (isVersioned) await send(port, 'PUT', pathOf(bucket, { versioning: '' }), enabled);
  }
  return { port, [Symbol.asyncDispose]: () => server.close() };
}

/** `admits` can delay or deny each request that transfers the content of the object at `path`. */
export async function proxyTo(port: number, admits: (path: string) => Promise<boolean>): Promise<Endpoint> {
  const proxy = createServer((incoming, response) => {
    const { method = '', url = '', headers } = incoming;
    const path = decodeURIComponent(url.split('?')[0]!);
    const isTransfer = ['GET', 'PUT'].includes(method) && /^\/[^/]+\/.*[^/]$/.test(path);
    void (isTransfer ? admits(path) : Promise.resolve(true)).then((isAdmitted) => {
      if (!isAdmitted) {
        const refusal = '<Error><Code>AccessDenied</Code><Message>Access Denied.</Message></Error>';
        incoming.resume().once('end', () => response.writeHead(403).end(refusal));
        return;
      }
      const forwarded = request({ host: '127.0.0.1', port, method, path: url, headers, agent }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
      );
      response.once('close', () => response.writableFinished || forwarded.destroy());
      incoming.pipe(forwarded.on('error', () => response.destroy()));
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (proxy.address() as AddressInfo).port,
    async [Symbol.asyncDispose]() {
      proxy.close().closeAllConnections();
      await once(proxy, 'close');
    },
  };
}

export function aliasesFor(port: number): Record<string, string> {
  const host = `http://${ACCESS_KEY}:${SECRET_KEY}@127.0.0.1:${port}`;
  return { MC_HOST_near: host, MC_HOST_far: host };
}
