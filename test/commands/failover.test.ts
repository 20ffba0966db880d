/** Reports whose alias names a node that is down. Each node is a small server that answers only what the status needs. */
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runMts } from '../support/clients/mts.js';
import { onTerminal } from '../support/clients/pseudo-terminal.js';
import { cluster } from '../support/doubles/admin-responses.js';
import { one, two } from '../support/fixtures/test-certificates.js';
import { temporaryFolder } from '../support/folders.js';

type Certificate = typeof one;

/**
 * Starts two nodes and creates an alias `x` for the first. The CLI has cached the addresses of both nodes, and trusts
 * only the certificate `one`.
 */
async function twoNodes(...certificates: [first?: Certificate, second?: Certificate | undefined]) {
  const folder = temporaryFolder('failover');
  onTestFinished(() => folder[Symbol.dispose]());
  mkdirSync(join(String(folder), 'certs/CAs'), { recursive: true });
  writeFileSync(join(String(folder), 'certs/CAs/one.crt'), one.cert);
  const start = async (certificate: Certificate | undefined) => {
    const node = { deploymentID: 'ours', isFrozen: false, requests: [] as string[], url: '', stop: () => {} };
    const listener: RequestListener = ({ url = '' }, response) => {
      node.requests.push(url);
      if (node.isFrozen) return;
      if (!url.startsWith('/minio/admin/v3/info'))
        return void response.writeHead(url.endsWith('/live') ? 200 : 403).end();
      const servers = [first, second].map((each) => ({
        state: 'online',
        endpoint: new URL(each.url).host,
        drives: [{ ...cluster().info.servers?.[0]?.drives?.[0], endpoint: `${each.url}/drive` }],
      }));
      response.end(JSON.stringify({ ...cluster().info, deploymentID: node.deploymentID, servers }));
    };
    const server = certificate ? createTlsServer(certificate, listener) : createServer(listener);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    node.url = `${certificate ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    node.stop = () => server.close().closeAllConnections();
    onTestFinished(node.stop);
    return node;
  };
  const first: Awaited<ReturnType<typeof start>> = await start(certificates[0]);
  const second: typeof first = await start(certificates[1]);
  const environment = { MTS_CONFIG_DIR: String(folder), MC_HOST_x: first.url.replace('//', '//access:secretkey@') };
  const mts = (line: string) => runMts(line.split(' '), environment);
  expect((await mts('cluster status x')).stderr).toBe('');
  return { first, second, mts, environment, folder: String(folder) };
}

it("a report whose alias's node is down asks another node over TLS, names it, and leaves config.json alone", async () => {
  const { first, second, mts, folder } = await twoNodes(one, one);
  first.stop();
  for (const line of ['cluster status x', 'admin info x/']) {
    const { stdout, stderr } = await mts(line);
    expect(stderr).toBe(`mts: ${first.url} did not answer (connection refused). This report is from ${second.url}.\n`);
    expect(stdout).toContain('online');
  }
  expect(readdirSync(folder)).toEqual(['certs', 'nodes']);
});

it('the CLI asks another node if that of the alias accepts connections but never answers', async () => {
  const { first, second, mts } = await twoNodes();
  first.isFrozen = true;
  expect((await mts('cluster status x')).stderr).toContain(
    `(no response within 3 s). This report is from ${second.url}`,
  );
});

it("a report whose alias's node is down refuses a node that now belongs to another deployment", async () => {
  const { first, second, mts } = await twoNodes();
  first.stop();
  second.deploymentID = 'theirs';
  const { code, stdout, stderr } = await mts('cluster status x');
  expect([code, stdout, stderr]).toEqual([4, '', expect.stringContaining('it belongs to another deployment')]);
});

it.each([
  ['an untrusted certificate', two],
  ['plain HTTP', undefined],
])('the CLI does not fail over from an HTTPS alias to a node with %s', async (_, certificate) => {
  const { first, second, mts } = await twoNodes(one, certificate);
  first.stop();
  expect([(await mts('cluster status x')).code, second.requests]).toEqual([4, []]);
});

it("the CLI does not fail over to another node for a command that changes something or reads one node's metrics", async () => {
  const { first, second, mts } = await twoNodes();
  first.stop();
  for (const line of [
    'admin heal -r x',
    'admin heal x/bucket',
    'admin user remove x ann',
    'admin prometheus metrics x',
  ])
    expect((await mts(line)).stderr, line).toContain('connection refused');
  expect(second.requests).toEqual([]);
});

it('a report succeeds without a warning if the locally cached list of nodes is damaged', async () => {
  const { mts, folder } = await twoNodes();
  for (const name of readdirSync(join(folder, 'nodes'))) writeFileSync(join(folder, 'nodes', name), '{"nodes":');
  expect((await mts('cluster status x')).stderr).toBe('');
});

it(
  'the CLI continues `cluster status --watch` on another node if its own fails meanwhile',
  { tags: ['long'] },
  async () => {
    const { first, second, environment } = await twoNodes();
    const stop = (): Promise<string> => Promise.resolve((first.stop(), ''));
    const answers = [
      [/online/, stop],
      [/report is from[^]*online/, '\u0003'],
    ] as const;
    const { code, screen } = await onTerminal(['cluster', 'status', '--watch', 'x'], answers, environment);
    expect([code, screen]).toEqual([130, expect.stringContaining(`This report is from ${second.url}`)]);
  },
);
