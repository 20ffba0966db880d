/**
 * The findings for things that hang. The servers and the checks run in this process, so that they share its clock.
 * @module-tag long
 */
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { Admin } from '../../src/client/admin/admin.js';
import type { S3 } from '../../src/client/index.js';
import { TierCalls } from '../../src/client/tiers/index.js';
import { examine } from '../../src/doctor/examine.js';
import type { Finding } from '../../src/doctor/index.js';
import { startServer, type RunningServer } from '../../src/server/index.js';
import { RemoteLink } from '../doubles/remote-link.js';
import { clientOf, hostOf, versionsIn } from '../tiers/clients.js';
import { mtsOn, WAIT } from './run-doctor.js';

const KEYS = { accessKey: 'operator', secretKey: 'operator-secret' };
let server: RunningServer;
let remote: RunningServer;
let link: RemoteLink;
let s3: S3;

beforeAll(async () => {
  [server, remote] = await Promise.all([startServer(KEYS), startServer(KEYS)]);
  link = await RemoteLink.open(remote.url);
  s3 = clientOf(server);
  const other = clientOf(remote);
  for (const client of [s3, other]) {
    for (const bucket of ['tiered', 'replicated']) await client.createBucket(bucket);
    await client.setVersioning('replicated', 'Enabled');
  }
  other.transport.close();
});

afterAll(async () => {
  s3.transport.close();
  await link[Symbol.asyncDispose]();
  await Promise.all([server.close(), remote.close()]);
});

/** `severity check: problem`. A server that is too busy for a short timeout gives none. */
async function findings(timeoutMs = 60_000, url = server.url): Promise<string[]> {
  const client = clientOf({ url, ...KEYS });
  const options = { timeoutMs, ignored: [], signal: new AbortController().signal };
  const found = await examine(new Admin(client), options).catch((): Finding[] => []);
  client.transport.close();
  return found.map(({ severity, check, problem }) => `${severity} ${check}: ${problem}`);
}

const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);

it('reports a status and a check that do not arrive in time', async () => {
  await using proxy = await RemoteLink.open(server.url);
  proxy.hold(({ url = '' }) => /\/v3\/info|\?policy/.test(url));
  await expect
    .poll(() => findings(1000, proxy.url), WAIT)
    .toEqual(
      expect.arrayContaining([
        matching(/^critical nodes: the cluster status gave no result/),
        matching(/^unknown public-buckets: the check gave no result/),
      ]),
    );
});

it('reports a tier, a job and a replication target that hang', async () => {
  const tiers = new TierCalls(s3);
  const MinIO = { Endpoint: link.url, AccessKey: KEYS.accessKey, SecretKey: KEYS.secretKey, Bucket: 'tiered' };
  await tiers.add({ Version: 'v1', Type: 'minio', Name: 'COLD', MinIO }, false);
  const transition = '<Transition><Days>0</Days><StorageClass>COLD</StorageClass></Transition>';
  const body = Buffer.from(
    `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>${transition}</Rule></LifecycleConfiguration>`,
  );
  const lifecycle = { bucket: 'tiered', query: { lifecycle: '' } };
  (await s3.request({ method: 'PUT', ...lifecycle, body })).body.resume();
  await s3.put('tiered', 'object', Buffer.from('text'));
  await expect.poll(() => versionsIn(s3, 'tiered'), WAIT).toMatchObject([{ storageClass: 'COLD' }]);
  (await s3.request({ method: 'DELETE', ...lifecycle })).body.resume();
  const target = `${hostOf({ url: link.url, ...KEYS })}/replicated`;
  expect((await mtsOn(server, ['replicate', 'add', 'srv/replicated', '--remote-bucket', target])).code).toBe(0);

  const hold = link.hold(({ url = '' }) => /^\/(tiered|replicated\/object)/.test(url));
  onTestFinished(hold.release);
  await tiers.recall('COLD');
  await s3.put('replicated', 'object', Buffer.from('text'));
  await expect.poll(() => findings(2000), WAIT).toContainEqual(matching(/^warning tiers: the tier is slow/));

  // Every attempt moves the clock, because the job may not have recorded its last progress before the first.
  vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  const later = (): Promise<string[]> => (vi.setSystemTime(Date.now() + 8 * 60_000), findings(2000));
  await expect
    .poll(later, WAIT)
    .toEqual(
      expect.arrayContaining([
        matching(/^warning jobs: the tier-recall job (has made no progress|is stalled)/),
        matching(/^warning queues: the replication target (lags|does not accept|is offline)/),
      ]),
    );
});
