/**
 * What the checks and diagnostics report when a part of a cluster cannot be read: never success, and never less than
 * was found.
 * @module-tag long
 */
import { once } from 'node:events';
import { createServer, request, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { Diagnostics } from '../../../src/shared/client/admin/diagnostics.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import type { LogLine, S3 } from '../../../src/shared/client/index.js';
import { assess } from '../../../src/cli/doctor/migration/assess.js';
import { serverInventory } from '../../../src/cli/doctor/migration/from-server.js';
import type { Inventory } from '../../../src/cli/doctor/migration/inventory.js';
import { supportBundle } from '../../../src/cli/doctor/support-bundle.js';
import { topApis } from '../../../src/cli/operations/diagnostics/top.js';
import { putBucketPolicy } from '../../../src/cli/operations/buckets/policy.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { readZip, writeZip } from '../../../src/shared/encoding/index.js';
import { RemoteLink } from '../../support/doubles/remote-link.js';
import { temporaryFolder } from '../../support/folders.js';
import { clientOf } from '../../support/clients/tiers.js';
import { findingsOf, KEYS, lineOf, mtsOn, WAIT } from '../../support/clients/run-doctor.js';

const signal = new AbortController().signal;
const LIMITED = { accessKey: 'limited', secretKey: 'limited-secret' };
const PUBLIC = 'critical public-buckets public: the bucket policy allows anonymous writes';
let server: RunningServer;
let s3: S3;

const policyOf = (...Statement: object[]): string => JSON.stringify({ Version: '2012-10-17', Statement });

beforeAll(async () => {
  server = await startServer(KEYS);
  s3 = clientOf(server);
  for (const bucket of ['denied', 'public']) await s3.createBucket(bucket);
  const writes = { Effect: 'Allow', Principal: '*', Action: 's3:PutObject', Resource: 'arn:aws:s3:::public/*' };
  await putBucketPolicy(s3, 'public', policyOf(writes));
  const body = Buffer.from(
    policyOf(
      { Effect: 'Allow', Action: 'admin:ServerInfo' },
      { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' },
      { Effect: 'Deny', Action: 's3:GetBucketPolicy', Resource: 'arn:aws:s3:::denied' },
    ),
  );
  const plainPath = '/minio/admin/v3/add-canned-policy';
  (await s3.request({ method: 'PUT', plainPath, query: { name: 'limited' }, body })).body.resume();
  const { users, policies } = new Identities(s3);
  await users.add(LIMITED.accessKey, LIMITED.secretKey);
  await policies.attach(['limited'], { user: LIMITED.accessKey });
});

afterAll(async () => {
  s3.transport.close();
  await server.close();
});

function adminOf(url: string, keys = KEYS): Admin {
  const client = clientOf({ url, ...keys });
  onTestFinished(() => client.transport.close());
  return new Admin(client);
}

async function serve(listener: RequestListener): Promise<string> {
  const other = createServer(listener).listen(0, '127.0.0.1');
  await once(other, 'listening');
  onTestFinished(() => void other.close().closeAllConnections());
  return `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
}

it('doctor reports a public bucket even if it is denied access to the policy of another bucket', async () => {
  expect((await findingsOf({ url: server.url, ...LIMITED })).map(lineOf)).toEqual(
    expect.arrayContaining([
      PUBLIC,
      expect.stringMatching(/^unknown public-buckets srv: the check could not run: denied: Access Denied/),
    ]),
  );
});

it('doctor keeps the findings that it has at its deadline, and reports a missing cluster status even if the `nodes` check is ignored', async () => {
  await using proxy = await RemoteLink.open(server.url);
  proxy.hold(({ url = '' }) => /\/v3\/info|^\/denied/.test(url));
  // The deadline grows, because a busy machine needs longer for the first finding.
  let timeoutMs = 250;
  await expect
    .poll(async () => (await findingsOf(proxy, { timeoutMs: (timeoutMs *= 2), ignored: ['nodes'] })).map(lineOf), WAIT)
    .toEqual(
      expect.arrayContaining([
        PUBLIC,
        expect.stringMatching(/^unknown nodes srv: the cluster status gave no result/),
        expect.stringMatching(/^unknown public-buckets srv: the check gave no result/),
      ]),
    );
});

it.each([
  [500, ['unknown']],
  [403, ['unknown']],
  [426, []],
  [501, []],
])(
  'doctor reports the tier check as unknown if its request fails, and omits it only if the server does not implement that call: status %i',
  async (status, severities) => {
    const url = await serve((message, response) => {
      const { method, url: path = '', headers } = message;
      if (path.includes('unavailable-tiers')) return void response.writeHead(status).end();
      const forwarded = request(server.url, { method, path, headers, agent: false }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
      );
      message.pipe(forwarded.on('error', () => response.destroy()));
    });
    const findings = (await findingsOf({ url })).filter(({ check }) => check === 'tiers');
    expect(findings.map(({ severity }) => severity)).toEqual(severities);
  },
);

it('the migration check lists the features of the other buckets if one bucket is deleted or unreadable', async () => {
  const admin = adminOf(server.url);
  await s3.createBucket('deleted');
  const exportBuckets = admin.exportBuckets.bind(admin);
  vi.spyOn(admin, 'exportBuckets').mockImplementation(async (bucket) => {
    if (bucket === 'denied') throw new Error('no quorum');
    if (bucket === 'deleted') (await s3.request({ method: 'DELETE', bucket })).body.resume();
    return exportBuckets(bucket);
  });
  const uses = assess(await serverInventory(admin, signal));
  expect(uses.filter(({ feature }) => feature.startsWith('bucket'))).toEqual([
    { support: 'unknown', feature: 'bucket configuration', usedBy: ['denied'], note: 'no quorum' },
    { support: 'supported', feature: 'bucket policy', usedBy: ['public'], note: '' },
  ]);
});

it('the migration check reports a variable whose value comes from another server (env://) as blocking', () => {
  const environment = { MINIO_REGION: 'env://127.0.0.1:1/region' };
  const uses = assess({ backend: 'erasure', environment, gaps: [] } as unknown as Inventory);
  expect(uses[0]).toMatchObject({ support: 'blocking', usedBy: ['MINIO_REGION'] });
});

it('a support bundle omits the credentials and paths of URLs, even of those that are no longer configured', async () => {
  const admin = adminOf(server.url);
  const minio_env_vars = { MINIO_AUDIT_WEBHOOK_ENDPOINT: 'https://hooks.example.com' };
  const info = await admin.info();
  const servers = (info.servers ?? []).map((node) => ({ ...node, minio_env_vars }));
  vi.spyOn(admin, 'info').mockResolvedValue({ ...info, servers });
  vi.spyOn(admin, 'logs').mockImplementation(async function* () {
    for (const url of ['https://hooks.example.com/hidden', 'nats://hidden@broker:4222', 'https://hidden:x@host/a'])
      yield await Promise.resolve({ ConsoleMsg: `cannot reach ${url}` } as LogLine);
  });
  const files = await readZip((await supportBundle(admin, signal)).archive);
  const log = Buffer.from(files.find(({ name }) => name === 'log.json')?.bytes ?? []).toString();
  expect(log).toContain('broker:4222');
  expect(log).not.toContain('hidden');
});

it('the list of top API calls fails, instead of reporting an idle server, if the server refuses the trace', async () => {
  let requests = 0;
  // The client retries a 502, so the final error arrives after the duration.
  const url = await serve((_, response) => response.writeHead(++requests === 1 ? 502 : 403).end());
  await expect(topApis(adminOf(url), 10, signal)).rejects.toMatchObject({ status: 403 });
});

it('admin and diagnostic calls fail if the response is a web page, such as the login page of a proxy', async () => {
  const url = await serve((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<html>'));
  const admin = adminOf(url);
  const diagnostics = new Diagnostics(admin.s3, signal);
  for (const call of [
    () => admin.info(),
    () => admin.metrics('cluster'),
    () => diagnostics.cpuProfile(100),
    () => diagnostics.driveSpeed(1, 1),
  ])
    await expect(call()).rejects.toThrow('responded with a web page');
});

it('admin profile saves the profile even if a node is offline, names that node, and exits with 1', async () => {
  using folder = temporaryFolder('profile');
  const archive = writeZip([{ name: 'errors.txt', bytes: Buffer.from('node2:9000: offline\n') }]);
  const url = await serve((_, response) => response.end(archive));
  const ended = await mtsOn({ url }, ['admin', 'profile', '-o', join(folder.toString(), 'profile.zip'), 'srv']);
  expect(ended.stdout).toContain('Saved the profile');
  expect(ended.stderr).toContain('node2:9000: offline');
  expect(ended.code).toBe(1);
});

it('a metrics request of a user without admin:Prometheus fails with an error that names this permission', async () => {
  await expect(adminOf(server.url, LIMITED).metrics('cluster')).rejects.toThrow('admin:Prometheus');
});
