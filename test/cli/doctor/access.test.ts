/**
 * The findings for bucket policies, permissions and redundant services, on one server in this process.
 * @module-tag long
 */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { silentLog } from '../../../src/shared/base/index.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import type { S3 } from '../../../src/shared/client/index.js';
import type { Check, Finding } from '../../../src/cli/doctor/index.js';
import { openServer, type OpenServer } from '../../../src/server/main/server.js';
import { API_KEY, KesServer } from '../../support/doubles/kes-server.js';
import { RemoteLink } from '../../support/doubles/remote-link.js';
import { temporaryFolder } from '../../support/folders.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { clientOf } from '../../support/clients/tiers.js';
import { findingsOf, KEYS, lineOf, runFix, WAIT } from '../../support/clients/run-doctor.js';

const folder = temporaryFolder('doctor-access');
let kes: [KesServer, KesServer];
let auditTarget: RemoteLink;
let server: OpenServer;
let url: string;
let s3: S3;

beforeAll(async () => {
  kes = await Promise.all([KesServer.start(), KesServer.start()]);
  auditTarget = await RemoteLink.open('');
  auditTarget.isOffline = true;
  server = await openServer({
    ...KEYS,
    drives: [join(folder.toString(), 'drive')],
    address: '127.0.0.1:0',
    authorities: [one.cert],
    environment: {
      MINIO_KMS_KES_ENDPOINT: kes.map((each) => each.url).join(),
      MINIO_KMS_KES_KEY_NAME: 'main',
      MINIO_KMS_KES_API_KEY: API_KEY,
      MINIO_AUDIT_WEBHOOK_ENABLE_trail: 'on',
      MINIO_AUDIT_WEBHOOK_ENDPOINT_trail: auditTarget.url,
    },
    allowRootDrive: true,
    log: silentLog,
  });
  url = `http://127.0.0.1:${server.port}`;
  s3 = clientOf({ url, ...KEYS });
});

afterAll(async () => {
  s3.transport.close();
  await server.close(0);
  await Promise.all([...kes, auditTarget].map((each) => each[Symbol.asyncDispose]()));
  folder[Symbol.dispose]();
});

const findings = async (wanted: Check): Promise<Finding[]> =>
  (await findingsOf({ url })).filter(({ check }) => check === wanted);
const lines = async (check: Check): Promise<string[]> => (await findings(check)).map(lineOf);

const CONDITION = { Condition: { IpAddress: { 'aws:SourceIp': '127.0.0.0/8' } } };

it.each([
  ['some-reads', 's3:GetObject', CONDITION, 'warning', 'reads under conditions'],
  ['some-writes', 's3:PutObject', CONDITION, 'warning', 'writes under conditions'],
  ['wildcard', 's3:*', {}, 'critical', 'writes'],
])(
  'doctor reports a bucket policy that allows anonymous access (bucket %s), with a command that removes the access',
  async (bucket, Action, more, severity, access) => {
    const statement = { Effect: 'Allow', Principal: '*', Action, Resource: `arn:aws:s3:::${bucket}/*`, ...more };
    const body = Buffer.from(JSON.stringify({ Version: '2012-10-17', Statement: [statement] }));
    await s3.createBucket(bucket);
    (await s3.request({ method: 'PUT', bucket, query: { policy: '' }, body })).body.resume();
    const found = await findings('public-buckets');
    expect(found.map(lineOf)).toEqual([
      `${severity} public-buckets ${bucket}: the bucket policy allows anonymous ${access}`,
    ]);
    // `anonymous set` cannot remove these statements, so the command opens an editor.
    expect(found[0]?.command).toContain('vi policy.json');
    const prelude = 'vi() { sed s/Allow/Deny/ "$1" > edited && mv edited "$1"; }';
    await runFix({ url }, found[0]!, { prelude, cwd: folder.toString() });
    expect(await lines('public-buckets')).toEqual([]);
  },
);

it('doctor reports a check as unknown if the user lacks the permission to run it', async () => {
  const monitor = { accessKey: 'monitor', secretKey: 'monitor-secret' };
  const { users, policies } = new Identities(s3);
  await users.add(monitor.accessKey, monitor.secretKey);
  await policies.attach(['diagnostics'], { user: monitor.accessKey });
  const found = await findingsOf({ url, ...monitor });
  expect(found.find(({ check }) => check === 'public-buckets')).toMatchObject({
    severity: 'unknown',
    problem: expect.stringMatching(/^the check could not run: .*Access Denied/) as unknown,
    command: 'mts doctor --ignore public-buckets srv',
  });
});

it('doctor reports an audit target that is offline', async () => {
  await expect
    .poll(() => lines('queues'), WAIT)
    .toEqual([expect.stringMatching(/^warning queues audit-trail: the target is offline/)]);
  // Even `config get` prints the passwords in broker URLs and connection strings.
  const finding = (await findingsOf({ url })).find(({ check }) => check === 'queues');
  expect(finding?.command).not.toContain('config');
});

it('doctor reports one offline KMS server as a warning, and all of them as critical', async () => {
  const offline = (severity: string, { url: endpoint }: KesServer): unknown =>
    expect.stringMatching(`^${severity} kms .*${new URL(endpoint).host}.*: the KMS server is offline`);
  await kes[0].stop();
  await expect.poll(() => lines('kms'), WAIT).toEqual([offline('warning', kes[0])]);
  await kes[1].stop();
  await expect.poll(() => lines('kms'), WAIT).toEqual(kes.map((each) => offline('critical', each)));
});
