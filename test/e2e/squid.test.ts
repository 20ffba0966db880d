// @module-tag soak
/** Outgoing requests through Squid, which requires a password and, as by default, opens tunnels only to the TLS port. */
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../src/server/main/index.js';
import { certificate, HOST } from '../support/fixtures/proxy-certificate.js';
import { reservePort } from '../support/ports.js';
import { RemoteSetup, withKeys } from '../support/servers/remote-server.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import { ServiceProcess, UNPRIVILEGED, type ServiceCommand } from '../support/services/service-process.js';

class Squid extends ServiceProcess {
  protected readonly command: ServiceCommand = {
    program: '/usr/sbin/squid',
    args: ['-N', '-d1', '-n', `mts${this.port}`, '-f', join(this.folder, 'squid.conf')],
    user: UNPRIVILEGED,
  };

  constructor(port: number, tlsPort: number) {
    super('squid', port);
    chmodSync(this.folder, 0o777);
    writeFileSync(join(this.folder, 'hosts'), `127.0.0.1 ${HOST}\n`);
    const settings = [
      `http_port 127.0.0.1:${port}`,
      `hosts_file ${this.folder}/hosts`,
      `access_log stdio:${this.folder}/access.log`,
      `acl password req_header Proxy-Authorization ${Buffer.from('user:secret').toString('base64')}`,
      `acl tls port ${tlsPort}`,
      'http_access deny CONNECT !tls',
      'http_access allow password',
      'http_access deny all',
      'dns_nameservers 127.0.0.1',
      'visible_hostname localhost',
      'cache_log /dev/null',
      'pid_filename none',
      'pinger_enable off',
      'max_filedescriptors 1024',
    ];
    writeFileSync(join(this.folder, 'squid.conf'), `${settings.join('\n')}\n`);
  }

  get log(): string {
    return readFileSync(join(this.folder, 'access.log'), 'utf8');
  }
}

async function listen(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

test('commands, a tier, replication and a webhook work through Squid', { tags: ['system'] }, async () => {
  using folder = temporaryFolder('squid-client');
  const at = (name: string): string => join(folder.toString(), name);
  await using remote = await startServer({ drives: [at('remote')], accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  const { port } = new URL(remote.url);
  const tlsPort = await listen(
    createTlsServer(certificate, (client) => {
      const server = connect(Number(port), '127.0.0.1').on('error', () => client.destroy());
      client.on('error', () => server.destroy());
      client.pipe(server).pipe(client);
    }),
  );
  const events: string[] = [];
  const hookPort = await listen(
    createServer((request, response) => void text(request).then((event) => response.end(void events.push(event)))),
  );
  await using squid = new Squid(await reservePort(), tlsPort);
  await squid.listen();
  writeFileSync(at('ca.crt'), certificate.cert);
  const proxy = `http://user:secret@127.0.0.1:${squid.port}`;
  const plainUrl = `http://${HOST}:${port}`;
  await using setup = await RemoteSetup.start(folder.toString(), `https://${HOST}:${tlsPort}`, {
    HTTP_PROXY: proxy,
    HTTPS_PROXY: proxy,
    NO_PROXY: '10.0.0.0/8',
    SSL_CERT_FILE: at('ca.crt'),
    MC_HOST_plain: withKeys(plainUrl),
    MINIO_NOTIFY_WEBHOOK_ENABLE_A: 'on',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_A: `http://${HOST}:${hookPort}/hook`,
  });

  await setup.checkTransfers();
  await setup.checkTier();
  await setup.mts('mb --with-versioning srv/live plain/replica');
  expect(await setup.mts('stat --json plain/replica')).toContain('Enabled');
  await setup.mts(`replicate add srv/live --remote-bucket ${withKeys(plainUrl)}/replica --priority 1`);
  await setup.mts('event add srv/live arn:minio:sqs::A:webhook --event put');
  await setup.mts('cp tree/large srv/live/large');

  const patience = { timeout: 120_000 };
  await expect.poll(() => events.join(), patience).toContain('live/large');
  await expect.poll(() => squid.log, patience).toMatch(/\/200 \d+ POST \S+\/hook/);
  await expect.poll(() => squid.log, patience).toMatch(/\/200 \d+ PUT \S+\/replica\/large/);
  expect(squid.log).toContain(`CONNECT ${HOST}:${tlsPort}`);
  expect(squid.log).not.toContain('TCP_DENIED');
});
