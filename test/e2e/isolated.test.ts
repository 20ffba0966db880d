// @module-tag system
/** `mts server --isolated` on drives that are configured to reach other servers, with work pending for each of them. */
import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import type { ServerConfig } from '../../src/server/main/open-node.js';
import { openServer, type OpenServer } from '../../src/server/main/server.js';
import { startServer } from '../../src/server/main/start-server.js';
import { silentLog } from '../../src/shared/base/index.js';
import { Admin } from '../../src/shared/client/admin/admin.js';
import { KEYS, mtsOn } from '../support/clients/run-doctor.js';
import { API_KEY, KesServer } from '../support/doubles/kes-server.js';
import { one } from '../support/fixtures/test-certificates.js';
import { temporaryFolder } from '../support/folders.js';
import { reservePort } from '../support/ports.js';
import { withKeys } from '../support/servers/remote-server.js';
import { Link, Site, WAIT } from '../support/servers/replication-site.js';
import { ServerProcess } from '../support/servers/server-process.js';

const REFUSAL = /is isolated and does not/;

async function checkIsolation(workers: number, isThorough: boolean): Promise<void> {
  using folder = temporaryFolder('isolated');
  const at = (name: string): string => join(String(folder), name);
  await using peer = await startServer({ drives: [at('peer')], ...KEYS });
  await using cold = await startServer({ drives: [at('cold')], ...KEYS });
  await using toPeer = await Link.to(peer);
  await using toTier = await Link.to(cold);
  await using hooks = await Link.to(cold);
  hooks.disposition = () => 503;
  const env: Record<string, string> = {
    MTS_REQUEST_WORKERS: '1',
    MINIO_SCANNER_SPEED: 'fastest',
    MINIO_NOTIFY_WEBHOOK_QUEUE_DIR: at('queue'),
  };
  for (const kind of ['NOTIFY', 'AUDIT', 'LOGGER']) {
    env[`MINIO_${kind}_WEBHOOK_ENABLE`] = 'on';
    env[`MINIO_${kind}_WEBHOOK_ENDPOINT`] = `${hooks.address.url}/${kind}`;
  }
  await using original = await ServerProcess.start([at('drive')], env);
  const site = new Site({ url: original.url, ...KEYS });
  onTestFinished(() => site.close());
  const aliases = { MC_HOST_peer: withKeys(toPeer.address.url), MC_HOST_cold: withKeys(cold.url) };
  const mts = async (command: string): Promise<string> => {
    const { code, stdout, stderr } = await mtsOn(original, command.split(' '), aliases);
    if (code !== 0) throw new Error(`${command}: ${stdout}${stderr}`);
    return stdout;
  };
  await mts('admin replicate add srv peer');
  await mts('mb cold/tier srv/data');
  const keys = `--access-key ${KEYS.accessKey} --secret-key ${KEYS.secretKey}`;
  await mts(`ilm tier add minio srv COLD --endpoint ${toTier.address.url} --bucket tier ${keys}`);
  await mts('ilm rule add srv/data --prefix cold/ --transition-days 0 --transition-tier COLD');
  await mts('event add srv/data arn:minio:sqs::_:webhook');
  const tiered = await site.put('data', 'cold/old');
  await expect.poll(() => mts('ls --json srv/data/cold/'), WAIT).toContain('"COLD"');
  await expect.poll(() => site.statusOf('data', 'cold/old'), WAIT).toBe('COMPLETED');
  await site.put('data', 'expiring');
  await expect.poll(() => site.statusOf('data', 'expiring'), WAIT).toBe('COMPLETED');
  toPeer.isDown = true;
  await site.put('data', 'pending');
  await original.end();

  const peerSite = new Site(peer);
  onTestFinished(() => peerSite.close());
  const { deploymentID: peerId } = await new Admin(peerSite.s3).info();
  const received: string[] = [];
  toPeer.disposition = ({ url = '', headers }) => {
    // Ignore the calls that the peer periodically sends to its own address to check that it is not a clone of the site.
    if (!String(headers['x-mts-sender']).startsWith(`${peerId}/`)) received.push(url);
    return 'pass';
  };
  hooks.disposition = ({ url = '' }) => (received.push(url), 200);
  toTier.passed.length = 0;
  const queued = (): unknown[] => readdirSync(at('queue'), { recursive: true });
  const queuedBefore = queued();
  const launch = { port: original.port, flags: ['--isolated'] };
  await using flagged = await ServerProcess.start([at('drive')], env, launch);
  await flagged.end('SIGKILL');
  // The drives remember the flag.
  await using isolated = await ServerProcess.start(
    [at('drive')],
    { ...env, MTS_REQUEST_WORKERS: String(workers) },
    { port: original.port },
  );
  expect(await mts('cluster status srv')).toContain('the server is isolated');
  expect(isolated.output).toContain('NOTE: the server is isolated');
  await mts('ilm rule add srv/data --prefix expiring --expiry-date 2020-01-01');
  expect(await mts('cat srv/data/cold/old')).toBe('cold/old');
  await site.s3.delete('data', 'cold/old', { versionId: tiered });
  await site.put('data', 'cold/new');
  await expect(site.s3.head('data', 'absent')).rejects.toMatchObject({ status: 404 });
  await mts('mb srv/drill');
  await mts('admin user add srv tester tester-secret');
  await mts(`admin config set srv notify_webhook:more endpoint=${hooks.address.url}/more`);
  await mts('admin replicate info srv');
  await mts('admin replicate status srv').catch(String);

  const remote = { type: 's3', bucket: 'data', endpoint: toPeer.address.url, credentials: KEYS };
  const replicate = { apiVersion: 'v1', source: { type: 'minio', bucket: 'data' }, target: remote };
  const expire = {
    apiVersion: 'v1',
    bucket: 'drill',
    rules: [{ type: 'deleted' }],
    notify: { endpoint: hooks.address.url },
  };
  writeFileSync(at('push.yaml'), JSON.stringify({ replicate }));
  writeFileSync(at('expire.yaml'), JSON.stringify({ expire }));
  const [, id] = /"id":\s*"([^"]+)"/.exec(await mts(`batch start --json srv ${at('expire.yaml')}`)) ?? [];
  await mts(`batch status srv ${id}`);
  for (const command of [
    `batch start srv ${at('push.yaml')}`,
    'admin replicate remove srv --all --force',
    'replicate verify --repair srv/data',
    'ilm tier check srv COLD',
  ])
    await expect(mts(command)).rejects.toThrow(REFUSAL);
  await expect(site.admin('POST', 'mts/tier-recall', { tier: 'COLD' })).rejects.toThrow(REFUSAL);
  await expect(site.call({ method: 'PUT', bucket: 'data', query: { 'replication-reset': '' } })).rejects.toThrow(
    REFUSAL,
  );

  if (isThorough) {
    // The scanner has seen the new rule once it has counted a later object.
    await site.put('drill', 'counted', Buffer.alloc(10_000));
    await expect.poll(async () => (await new Admin(site.s3).info()).usage?.size, WAIT).toBeGreaterThan(10_000);
  }
  expect(await site.keys('data')).toContain('expiring');
  await isolated.end();
  expect([...received, ...toTier.writes]).toEqual([]);
  expect(queued()).toEqual(queuedBefore);
  if (!isThorough) return;

  // As a control, a server on the same drives sends the pending requests once the isolation has ended.
  await using _ = await ServerProcess.start([at('drive')], env, { ...launch, flags: ['--end-isolation'] });
  for (const path of ['/NOTIFY', '/AUDIT', '/data/pending'])
    await expect.poll(() => site.keys('data').then(() => received.join()), WAIT).toContain(path);
  await expect.poll(() => mts('admin user list peer'), WAIT).toContain('tester');
  await expect.poll(() => toTier.writes.join(), WAIT).toContain('PUT');
  await expect.poll(() => site.keys('data'), WAIT).not.toContain('expiring');
}

it('an isolated server with request workers changes nothing outside its drives', () => checkIsolation(2, false));
for (const workers of [1, 2])
  it(
    `an isolated server holds back its outgoing work through a scan, until the isolation ends (workers: ${workers})`,
    { tags: ['soak'] },
    () => checkIsolation(workers, true),
  );

const CONFIG = { ...KEYS, address: '127.0.0.1:0', allowRootDrive: true, log: silentLog };

it('an isolated server creates no key in the KMS', async () => {
  using folder = temporaryFolder('isolated');
  await using kes = await KesServer.start();
  const environment = {
    MINIO_KMS_KES_ENDPOINT: kes.url,
    MINIO_KMS_KES_KEY_NAME: 'lost',
    MINIO_KMS_KES_API_KEY: API_KEY,
  };
  const errors: string[] = [];
  const log = { ...silentLog, error: (message: string): void => void errors.push(message) };
  const server = await openServer({
    ...CONFIG,
    drives: [String(folder)],
    environment,
    authorities: [one.cert],
    log,
    isIsolated: true,
  });
  await using _ = { [Symbol.asyncDispose]: () => server.close(0) };
  await expect.poll(() => errors.join(), WAIT).toContain('"lost"');
  const { stderr } = await mtsOn(
    { url: `http://127.0.0.1:${server.port}` },
    'admin kms key create srv other'.split(' '),
  );
  expect(stderr).toMatch(REFUSAL);
  expect(kes.keys.size).toBe(0);
});

it('an isolated node forms no cluster with a node that is not isolated', async () => {
  using folder = temporaryFolder('isolated');
  const addresses = [`127.0.0.1:${await reservePort()}`, `127.0.0.1:${await reservePort()}`];
  const drives = addresses.map((address, index) => `http://${address}${String(folder)}/${index}`);
  let stop: () => void;
  const stopped = new Promise<void>((resolve) => (stop = resolve));
  const warn = (message: string): void => (message.includes('is isolated, and node') ? stop() : undefined);
  const nodes = addresses.map((address, index) =>
    openServer({ ...CONFIG, address, drives, stopped, log: { ...silentLog, warn }, isIsolated: index === 0 }).then(
      (server) => server.close(0),
    ),
  );
  expect(await Promise.allSettled(nodes)).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }]);
  await stopped;
});

const isIsolated = ({ notice = '' }: OpenServer): boolean => notice.includes('isolated');
const recordOn = (drive: string): string => join(drive, '.minio.sys/mts/isolation.json');

/** Starts and stops a server. */
async function startsIsolated(drives: readonly string[], flags: Partial<ServerConfig> = {}): Promise<boolean> {
  const server = await openServer({ ...CONFIG, drives, ...flags });
  await server.close(0);
  return isIsolated(server);
}

const drivesIn = (folder: { toString(): string }): [string, string, string, string] =>
  [0, 1, 2, 3].map((index) => join(String(folder), String(index))) as [string, string, string, string];

it('a server stays isolated until --end-isolation, also in startServer and with --read-only', async () => {
  using folder = temporaryFolder('isolated');
  const drives = drivesIn(folder);
  expect(await startsIsolated(drives)).toBe(false);
  expect(await startsIsolated(drives, { isIsolated: true, isReadOnly: true })).toBe(true);
  expect(await startsIsolated(drives, { endsIsolation: true })).toBe(false);
  expect(drives.map(recordOn).filter(existsSync)).toEqual([]);

  await startsIsolated(drives, { isIsolated: true });
  expect(await startsIsolated(drives, { isReadOnly: true })).toBe(true);
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (message: string): void => void warnings.push(message) };
  {
    await using embedded = await startServer({ drives, log, ...KEYS });
    expect((await mtsOn(embedded, ['cluster', 'status', 'srv'])).stdout).toContain('--end-isolation');
    expect(warnings.join()).toContain('--end-isolation');
  }
  for (const flags of [{ isIsolated: true }, { isReadOnly: true }])
    await expect(startsIsolated(drives, { ...flags, endsIsolation: true })).rejects.toThrow('cannot be combined');
  expect(await startsIsolated(drives)).toBe(true);
  expect(await startsIsolated(drives, { endsIsolation: true })).toBe(false);
  expect(await startsIsolated(drives)).toBe(false);
});

it('a start with --isolated on the drives of a running server is refused, and does not mark them as isolated', async () => {
  using folder = temporaryFolder('isolated');
  const drives = drivesIn(folder);
  {
    await using _ = await startServer({ drives, ...KEYS });
    await expect(startsIsolated(drives, { isIsolated: true })).rejects.toThrow('already in use');
  }
  expect(await startsIsolated(drives)).toBe(false);
});

it('the isolation flag of the latest start applies even if one drive missed that start', async () => {
  using folder = temporaryFolder('isolated');
  const drives = drivesIn(folder);
  const withoutFirst = async (flags: Partial<ServerConfig>): Promise<void> => {
    renameSync(drives[0], `${drives[0]}.away`);
    await startsIsolated(drives, flags);
    rmSync(drives[0], { recursive: true, force: true });
    renameSync(`${drives[0]}.away`, drives[0]);
  };
  await startsIsolated(drives, { isIsolated: true });
  await withoutFirst({ endsIsolation: true });
  expect(await startsIsolated(drives)).toBe(false);
  await withoutFirst({ isIsolated: true });
  expect(await startsIsolated(drives)).toBe(true);
});

it('a server stays isolated if its isolation records are damaged', async () => {
  using folder = temporaryFolder('isolated');
  const drives = drivesIn(folder);
  await startsIsolated(drives, { isIsolated: true });
  for (const drive of drives) writeFileSync(recordOn(drive), '');
  expect(await startsIsolated(drives)).toBe(true);
  await startsIsolated(drives, { endsIsolation: true });
  expect(await startsIsolated(drives)).toBe(false);
});

it('an isolated server records the isolation on a drive that is replaced while it runs', async () => {
  using folder = temporaryFolder('isolated');
  const drives = drivesIn(folder);
  const server = await openServer({ ...CONFIG, drives, isIsolated: true });
  await using _ = { [Symbol.asyncDispose]: () => server.close(0) };
  renameSync(drives[0], `${drives[0]}.lost`);
  await expect.poll(() => existsSync(recordOn(drives[0])), WAIT).toBe(true);
});

it('keeps all nodes of a cluster isolated until all have --end-isolation', async () => {
  using folder = temporaryFolder('isolated');
  const addresses = [`127.0.0.1:${await reservePort()}`, `127.0.0.1:${await reservePort()}`];
  const drives = addresses.map((address, index) => `http://${address}${String(folder)}/${index}`);
  const start = async (flags: Partial<ServerConfig>): Promise<boolean[]> => {
    const nodes = await Promise.all(addresses.map((address) => openServer({ ...CONFIG, address, drives, ...flags })));
    await Promise.all(nodes.map((node) => node.close(0)));
    return nodes.map(isIsolated);
  };
  await start({ isIsolated: true });
  expect(await start({})).toEqual([true, true]);
  expect(await start({ endsIsolation: true })).toEqual([false, false]);
  expect(await start({})).toEqual([false, false]);
});
