/**
 * The findings for things that hang. The servers and the checks run in this process, so that they share its clock.
 * @module-tag long
 */
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import type { S3 } from '../../../src/shared/client/index.js';
import { ReplicationAdmin } from '../../../src/shared/client/replication/index.js';
import { TierCalls } from '../../../src/shared/client/tiers/index.js';
import type { Check, Finding } from '../../../src/cli/doctor/index.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { RemoteLink } from '../../support/doubles/remote-link.js';
import { temporaryFolder } from '../../support/folders.js';
import { reservePort } from '../../support/ports.js';
import { clientOf, hostOf, versionsIn } from '../../support/clients/tiers.js';
import { findingsOf, KEYS, mtsOn, runFix, WAIT } from '../../support/clients/run-doctor.js';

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

/** Returns each finding as `severity check: problem`, or no findings if the server is too busy for a short timeout. */
async function findings(timeoutMs = 60_000, url = server.url, ignored: Check[] = []): Promise<string[]> {
  const found = await findingsOf({ url }, { timeoutMs, ignored }).catch((): Finding[] => []);
  return found.map(({ severity, check, problem }) => `${severity} ${check}: ${problem}`);
}

/** These checks are ignored, because the temporary directory may be on a disk that is nearly full. */
const ANY_DISK: Check[] = ['space', 'inodes'];

/** Runs the commands of the jobs' and sites' findings. Other remedies could change this machine, such as its clock. */
async function runCommands(on: RunningServer): Promise<void> {
  for (const finding of await findingsOf(on))
    if (finding.check === 'jobs' || finding.check === 'site-replication') await runFix(on, finding);
}

const expectNoFinding = (on: RunningServer): Promise<void> =>
  expect.poll(() => findingsOf(on, { ignored: [...ANY_DISK, 'clock'] }), WAIT).toEqual([]);

const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);

/** Moves `Date` forward until the end of the test. Timers are not affected. */
function advanceClock(minutes: number): void {
  if (!vi.isFakeTimers()) {
    vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
  }
  vi.setSystemTime(Date.now() + minutes * 60_000);
}

/** Adds the tier COLD at `url`, and transitions an object of the bucket `tiered` to it. */
async function withTieredObject(client: S3, url: string): Promise<TierCalls> {
  const tiers = new TierCalls(client);
  const MinIO = { Endpoint: url, AccessKey: KEYS.accessKey, SecretKey: KEYS.secretKey, Bucket: 'tiered' };
  await tiers.add({ Version: 'v1', Type: 'minio', Name: 'COLD', MinIO }, false);
  const transition = '<Transition><Days>0</Days><StorageClass>COLD</StorageClass></Transition>';
  const body = Buffer.from(
    `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>${transition}</Rule></LifecycleConfiguration>`,
  );
  const lifecycle = { bucket: 'tiered', query: { lifecycle: '' } };
  (await client.request({ method: 'PUT', ...lifecycle, body })).body.resume();
  await client.put('tiered', 'object', Buffer.from('text'));
  await expect.poll(() => versionsIn(client, 'tiered'), WAIT).toMatchObject([{ storageClass: 'COLD' }]);
  (await client.request({ method: 'DELETE', ...lifecycle })).body.resume();
  return tiers;
}

it(
  'doctor reports a cluster status that times out as critical, and another check that times out as unknown',
  { tags: ['soak'] },
  async () => {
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
  },
);

it('doctor reports a tier, a job and a replication target that hang, until the network works', async () => {
  const tiers = await withTieredObject(s3, link.url);
  const target = `${hostOf({ url: link.url, ...KEYS })}/replicated`;
  expect((await mtsOn(server, ['replicate', 'add', 'srv/replicated', '--remote-bucket', target])).code).toBe(0);

  const hold = link.hold(({ url = '' }) => /^\/(tiered|replicated\/object)/.test(url));
  onTestFinished(hold.release);
  await tiers.recall('COLD');
  await s3.put('replicated', 'object', Buffer.from('text'));
  await expect.poll(hold.count, WAIT).toBeGreaterThanOrEqual(2);
  await expect.poll(() => findings(2000), WAIT).toContainEqual(matching(/^warning tiers: the tier is slow/));

  // Each poll advances the clock, because the job may record more progress after the first advance.
  const later = (): Promise<string[]> => (advanceClock(8), findings(60_000, server.url, ['tiers']));
  await expect
    .poll(later, WAIT)
    .toEqual(
      expect.arrayContaining([
        matching(/^warning jobs: the tier-recall job has made no progress for \d+ minutes/),
        matching(/^warning queues: the replication target is lagging/),
      ]),
    );
  hold.release();
  await expectNoFinding(server);
});

it('doctor reports a job that waits for an offline tier, until the tier is started', { tags: ['soak'] }, async () => {
  using folder = temporaryFolder('doctor-tier');
  const ofCold = { ...KEYS, drives: [String(folder)], port: await reservePort() };
  await using source = await startServer(KEYS);
  await using cold = await startServer(ofCold);
  const [own, other] = [clientOf(source), clientOf(cold)];
  onTestFinished(() => [own, other].forEach(({ transport }) => transport.close()));
  for (const client of [own, other]) await client.createBucket('tiered');
  const tiers = await withTieredObject(own, cold.url);
  await cold.close();
  await tiers.recall('COLD');
  await expect
    .poll(() => findings(60_000, source.url, ['tiers']), WAIT)
    .toContainEqual(matching(/^warning jobs: the tier-recall job is stalled: ./));
  await runCommands(source);
  await using _restarted = await startServer(ofCold);
  await expectNoFinding(source);
});

it(
  'doctor reports an offline site that lacks changes of the primary site, until the offline site is started again',
  { tags: ['soak'] },
  async () => {
    using folder = temporaryFolder('doctor-site');
    const ofSecond = { ...KEYS, drives: [String(folder)], port: await reservePort() };
    await using first = await startServer(KEYS);
    await using second = await startServer(ofSecond);
    const client = clientOf(first);
    onTestFinished(() => client.transport.close());
    const sites = Object.entries({ first, second }).map(([name, { url }]) => ({ name, endpoints: url, ...KEYS }));
    await new ReplicationAdmin(client).addSites(sites, { replicateILMExpiry: false, force: false });
    await second.close();
    await client.createBucket('missed');
    await expect
      .poll(() => findings(60_000, first.url), WAIT)
      .toContainEqual(
        matching(/^warning site-replication: site "second" (lacks 1 change|may lack changes) .*it is offline/),
      );
    await using restarted = await startServer(ofSecond);
    await expectNoFinding(first);
    await expect.poll(() => mtsOn(restarted, ['ls', 'srv/missed']), WAIT).toMatchObject({ code: 0 });
  },
);
