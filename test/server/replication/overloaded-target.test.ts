// @module-tag long
/** A target or a site that refuses requests because of its load is not offline, and lacks no object. */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { sitesStatusText, uncomparedSites } from '../../../src/cli/views/replication/sites.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import type { SitesStatus } from '../../../src/shared/client/replication/index.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';
import { Link, Site, WAIT } from '../../support/servers/replication-site.js';
import { until } from '../../support/wait.js';

let servers: RunningServer[];
let a: Site;
let b: Site;

beforeAll(async () => {
  servers = await Promise.all([startServer(), startServer()]);
  [a, b] = servers.map((server) => new Site(server)) as [Site, Site];
});
afterAll(async () => {
  for (const site of [a, b]) site.close();
  await Promise.all(servers.map((server) => server.close()));
});

async function replicated(bucket: string): Promise<Link> {
  const link = await Link.to(b.address);
  await Promise.all([a.makeBucket(bucket), b.makeBucket(bucket)]);
  await a.replicate(bucket, link.address);
  onTestFinished(async () => {
    await a.call({ method: 'DELETE', bucket, query: { replication: '' } });
    await link[Symbol.asyncDispose]();
  });
  return link;
}

const isCheck = ({ url = '' }: { url?: string | undefined }): boolean => url.includes('?versioning');

it('a target that responds with SlowDown stays online, and gets its changes afterwards', async () => {
  const link = await replicated('refusing');
  let checks = 0;
  link.disposition = (message) => {
    if (isCheck(message)) checks++;
    return 'slow-down';
  };
  await a.put('refusing', 'key');
  await until(() => checks >= 2);
  expect(await a.targets('refusing')).toMatchObject([{ online: true, offlineCount: 0, backlog: { count: 1 } }]);
  link.disposition = () => 'pass';
  await expect.poll(() => b.keys('refusing'), WAIT).toEqual(['key']);
});

it('a replication target is offline if its load balancer has no backend', async () => {
  const link = await replicated('down');
  link.disposition = () => 503;
  await a.put('down', 'key');
  await expect.poll(() => a.targets('down'), WAIT).toMatchObject([{ online: false }]);
});

it('a busy replication target stays online although the health check waits in its request queue', async () => {
  const link = await replicated('queued');
  let checks = 0;
  link.disposition = (message) => {
    if (isCheck(message)) return new Promise((resolve) => setTimeout(resolve, checks++ === 0 ? 5500 : 0));
    return message.url?.startsWith('/minio/health/') === true ? 'pass' : 'slow-down';
  };
  await a.put('queued', 'key');
  await until(() => checks >= 2);
  expect(await a.targets('queued')).toMatchObject([{ offlineCount: 0 }]);
});

it('an object that only an overloaded target has is not reported as missing', async () => {
  const link = await replicated('proxied');
  await b.put('proxied', 'key', 'content');
  link.disposition = () => 'slow-down';
  for (const method of ['GET', 'HEAD'] as const)
    await expect(a.call({ method, bucket: 'proxied', key: 'key' })).rejects.toMatchObject({ status: 503 });
  link.disposition = () => 'pass';
  expect(await a.call({ method: 'GET', bucket: 'proxied', key: 'key' })).toBe('content');
});

it('the site replication status shows a peer that responds with SlowDown as online but "overloaded, not compared"', async () => {
  const pair = await Promise.all([startServer(), startServer()]);
  const own = new Site(pair[0]);
  onTestFinished(async () => {
    own.close();
    await Promise.all(pair.map((server) => server.close()));
  });
  await using link = await Link.to(pair[1]);
  const sites = [own.address, link.address].map(({ url, accessKey, secretKey }, index) => ({
    name: `site${index}`,
    endpoints: url,
    accessKey,
    secretKey,
  }));
  const body = await sealPayload(own.address.secretKey, Buffer.from(JSON.stringify(sites)), { kind: 'pbkdf2-aes' });
  await own.admin('PUT', 'site-replication/add', {}, body);
  link.disposition = () => 'slow-down';
  const status = JSON.parse(await own.admin('GET', 'site-replication/status', {})) as SitesStatus;
  expect(status.mts?.peers).toMatchObject([{ online: true }]);
  expect(uncomparedSites(status)).toEqual(['site1']);
  expect(sitesStatusText(status, {})).toContain('Site site1: overloaded, not compared');
});
