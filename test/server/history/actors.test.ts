/** What the history of one server says about changes, deletions and jobs, and who may read it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as sdk from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { UNRECORDED_CALLS } from '../../../src/server/admin/history/changes.js';
import { ADMIN_CALLS } from '../../../src/server/admin/routes.js';
import { openServer, type OpenServer } from '../../../src/server/main/server.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { Admin } from '../../../src/shared/client/admin/index.js';
import { Configuration } from '../../../src/shared/client/configuration/index.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import { S3 } from '../../../src/shared/client/index.js';
import type { HistoryEvent, HistoryQuery } from '../../../src/shared/history/index.js';
import { temporaryFolder, wipe } from '../../support/folders.js';
import { until } from '../../support/wait.js';

const SECRET = 'a-secret-key';
const folder = temporaryFolder('history');
const drives = [1, 2, 3, 4].map((number) => join(folder.toString(), `disk${number}`));
let server: OpenServer;

beforeAll(async () => {
  const path = join(folder.toString(), 'setup.yaml');
  writeFileSync(path, `buckets:\n  - name: docs\n`);
  server = await openServer({
    drives,
    address: '127.0.0.1:0',
    accessKey: 'root',
    secretKey: SECRET,
    allowRootDrive: true,
    log: silentLog,
    apply: { path, variables: {} },
    environment: { MTS_LIFECYCLE_DAY: '1s', MINIO_SCANNER_CYCLE: '1s' },
  });
  const { users, policies } = new Identities(own('root'));
  await users.put('ada', SECRET, undefined);
  await policies.attach(['readwrite'], { user: 'ada' });
});

afterAll(async () => {
  await server.close(0);
  folder[Symbol.dispose]();
});

const url = (): string => `http://127.0.0.1:${server.port}`;
const own = (accessKey: string): S3 =>
  new S3({ name: 'x', url: url(), accessKey, secretKey: SECRET, api: 's3v4', path: 'on', source: 'server' });
const s3 = (accessKeyId = 'ada'): sdk.S3Client =>
  new sdk.S3Client({
    endpoint: url(),
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId, secretAccessKey: SECRET },
  });
const events = async (query: HistoryQuery): Promise<readonly HistoryEvent[]> =>
  (await new Admin(own('root')).history(query)).events;
const eventually = (query: HistoryQuery) => expect.poll(() => events(query), { timeout: 60_000 });

async function bucketWith(Bucket: string, keys: readonly string[]): Promise<void> {
  await s3().send(new sdk.CreateBucketCommand({ Bucket }));
  for (const Key of keys) await s3().send(new sdk.PutObjectCommand({ Bucket, Key, Body: 'x' }));
}

it('reading the cluster history is refused for a user who may not read the server logs, and for an unknown kind of event', async () => {
  await expect(new Admin(own('ada')).history({})).rejects.toMatchObject({ code: 'AccessDenied' });
  await expect(events({ kinds: ['secrets' as 'job'] })).rejects.toThrow(/must list some of problem/);
});

it('the list of admin calls that the cluster history does not record names only calls that exist', () => {
  expect([...UNRECORDED_CALLS].filter((name) => !ADMIN_CALLS.some((row) => row.name === name))).toEqual([]);
});

it('the cluster history attributes a bucket that the provisioning file created at startup to the service "provisioning"', async () => {
  expect((await events({ bucket: 'docs' }))[0]).toMatchObject({ action: 'CreateBucket', service: 'provisioning' });
});

it('the cluster history names both the access key and its parent user for a change, and records neither refused changes nor secrets', async () => {
  await new Identities(own('ada')).accessKeys.create({ accessKey: 'robot', secretKey: SECRET });
  await expect(new Identities(own('robot')).users.put('eve', SECRET, undefined)).rejects.toThrow();
  await s3('robot').send(new sdk.CreateBucketCommand({ Bucket: 'robots' }));
  await new Configuration(own('root')).set(`audit_webhook enable=off auth_token=${SECRET}`);
  expect(await events({ user: 'robot' })).toMatchObject([
    { user: 'ada', action: 'AddServiceAccount', details: { accessKey: 'robot', user: 'ada' } },
    { user: 'ada', accessKey: 'robot', address: '127.0.0.1', action: 'CreateBucket', bucket: 'robots' },
  ]);
  const all = await events({ kinds: ['admin'] });
  expect(all.at(-1)).toMatchObject({ user: 'root', action: 'SetConfigKV', details: { setting: 'audit_webhook' } });
  expect(JSON.stringify(all)).not.toMatch(new RegExp(`${SECRET}|"eve"`));
});

it('the cluster history counts deleted objects by user and prefix, including delete markers, deleted versions and forced deletions', async () => {
  const Bucket = 'versions';
  await bucketWith(Bucket, ['a/1', 'a/2', 'b/1', 'c/1', 'c/2']);
  await s3().send(new sdk.PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
  for (const Key of ['a/1', 'a/2']) await s3().send(new sdk.DeleteObjectCommand({ Bucket, Key }));
  await s3().send(new sdk.DeleteObjectCommand({ Bucket, Key: 'b/1', VersionId: 'null' }));
  const headers = { 'x-minio-force-delete': 'true' };
  for (const plainPath of ['/versions/c/', '/versions'])
    (await own('root').stream({ method: 'DELETE', plainPath, headers })).body.resume();
  expect(await events({ bucket: Bucket })).toMatchObject([
    { action: 'CreateBucket' },
    { action: 'PutBucketVersioning', details: { status: 'Enabled' } },
    { user: 'ada', prefix: 'a/', count: 2, markers: 2 },
    { user: 'ada', prefix: 'b/1', count: 1, markers: 0 },
    { user: 'root', prefix: 'c/', count: 2, markers: 0 },
    { user: 'root', action: 'DeleteBucket', details: { force: 'true' } },
  ]);
});

it('the cluster history attributes expired objects to the lifecycle service, or to the user who started the batch job that expired them', async () => {
  const Bucket = 'expiring';
  await bucketWith(Bucket, ['old/1', 'old/2', 'tmp/1', 'tmp/2']);
  const Rules = [{ Status: 'Enabled' as const, Filter: { Prefix: 'old/' }, Expiration: { Days: 1 } }];
  await s3().send(new sdk.PutBucketLifecycleConfigurationCommand({ Bucket, LifecycleConfiguration: { Rules } }));
  const body = Buffer.from(
    `expire:\n  apiVersion: v1\n  bucket: ${Bucket}\n  prefix: tmp/\n  rules:\n    - type: object\n`,
  );
  (await own('root').stream({ method: 'POST', plainPath: '/minio/admin/v3/start-job', body })).body.resume();
  await eventually({ user: 'lifecycle' }).toMatchObject([{ service: 'lifecycle', prefix: 'old/', count: 2 }]);
  await eventually({ user: 'root', bucket: Bucket }).toMatchObject([{ kind: 'objects', prefix: 'tmp/', count: 2 }]);
  await eventually({ kinds: ['job'] }).toMatchObject([
    { jobKind: 'batch-expire', state: 'completed', user: 'root', done: 2 },
  ]);
});

it('the cluster history records the rebuild of a replaced drive, and a daily sample of the used space', async () => {
  const { samples } = await until(async () => {
    const response = await new Admin(own('root')).history({});
    return response.samples.length > 0 && response;
  });
  expect(samples[0]?.pools).toMatchObject([{ pool: 0, usedBytes: expect.any(Number) as number }]);
  wipe(join(drives[0]!, '.minio.sys'));
  await eventually({ kinds: ['job'], drive: drives[0]! }).toMatchObject([
    { jobKind: 'heal', state: 'completed', failed: 0 },
  ]);
});
