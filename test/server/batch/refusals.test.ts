/** A batch job decides on the state at the moment of each change, not on that of its listing. */
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

import { TaskRun, newRecord } from '../../../src/engine/jobs/index.js';
import { Run } from '../../../src/server/batch/run.js';
import { SystemClock } from '../../../src/shared/base/index.js';
import { BatchCalls } from '../../../src/shared/client/batch/index.js';
import type { BatchStatus, S3 } from '../../../src/shared/client/index.js';
import { clientOf, versionsIn } from '../../support/clients/tiers.js';
import { AccessServer, policyOf, ROOT } from '../../support/servers/access-fixture.js';

const ALL = { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' };
const STARTS = { Effect: 'Allow', Action: 'admin:StartBatchJob' };
const job = (type: string, fields: object): string =>
  JSON.stringify({ [type]: { apiVersion: 'v1', bucket: 'data', ...fields } });
const EXPIRE = job('expire', { rules: [{ type: 'object' }] });
const ROTATE = job('keyrotate', { encryption: { type: 'sse-s3' } });

interface Scene {
  readonly server: AccessServer;
  readonly s3: S3;
  /** The batch calls of the user `ada`. */
  readonly calls: BatchCalls;
  readonly run: (yaml: string) => Promise<BatchStatus>;
  readonly sizes: () => Promise<number[]>;
}

afterEach(() => void vi.restoreAllMocks());

/** The bucket `data` has the object `key` of one byte. */
async function open(headers: Record<string, string> = {}, ...statements: object[]): Promise<Scene> {
  const server = await AccessServer.start({ MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 1).toString('base64')}` });
  const ada = await server.addUser('ada', ALL, STARTS, ...statements);
  const [s3, own] = [clientOf({ url: server.url, ...ROOT }), clientOf({ url: server.url, ...ada })];
  onTestFinished(() => [s3, own].forEach(({ transport }) => transport.close()));
  await s3.createBucket('data');
  await s3.put('data', 'key', Buffer.alloc(1), { headers });
  const [calls, operator] = [new BatchCalls(own), new BatchCalls(s3)];
  const run = async (yaml: string): Promise<BatchStatus> => {
    const { id } = await calls.start(yaml);
    await expect.poll(async () => (await operator.status(id)).state).toMatch(/completed|failed/);
    return operator.status(id);
  };
  return {
    server,
    s3,
    calls,
    run,
    sizes: async () => (await versionsIn(s3, 'data')).map(({ sizeBytes }) => sizeBytes),
  };
}

/** Runs `change` after the job has listed a version, and before it works on it. */
function afterListing(change: () => Promise<unknown>): void {
  const spy = vi.spyOn(Run.prototype, 'attempt');
  spy.mockImplementationOnce(async function (this: Run<never>, ...args) {
    await change();
    return this.attempt(...args);
  });
}

const overwrite = ({ s3 }: Scene): Promise<unknown> => s3.put('data', 'key', Buffer.alloc(2));
const setPolicy = ({ server }: Scene, ...statements: object[]): Promise<unknown> =>
  server.admin('PUT', 'add-canned-policy?name=ada', policyOf(...statements));

it.each<[string, (scene: Scene) => Promise<unknown>, number[], string]>([
  ['nothing changes', () => Promise.resolve(), [], 'completed'],
  ['the object is overwritten', overwrite, [2], 'completed'],
  [
    'the key gets a new version',
    (scene) => scene.s3.setVersioning('data', 'Enabled').then(() => overwrite(scene)),
    [2, 1],
    'completed',
  ],
  ['its starter is removed', ({ server }) => server.admin('DELETE', 'remove-user?accessKey=ada'), [1], 'failed'],
  ['its starter may no longer start jobs', (scene) => setPolicy(scene, ALL), [1], 'failed'],
  ['its starter may no longer delete', (scene) => setPolicy(scene, STARTS), [1], 'failed'],
])(
  'an expire job deletes only the versions that are still due if %s after the job has listed them',
  async (_, change, sizes, state) => {
    const scene = await open();
    afterListing(() => change(scene));
    expect([(await scene.run(EXPIRE)).state, await scene.sizes()]).toEqual([state, sizes]);
  },
);

it('the server refuses start-job with dryRun=true, and a dry run of a keyrotate job, instead of running the job', async () => {
  const { server, calls, sizes } = await open();
  expect(await server.status(ROOT, 'POST', '/minio/admin/v3/start-job?dryRun=true', { body: EXPIRE })).toBe(400);
  await expect(calls.dryRun(ROTATE).next()).rejects.toThrow('Only expire jobs have a dry run');
  expect(await sizes()).toEqual([1]);
});

it('a dry run names the versions that the user who started the job may not delete', async () => {
  const { calls } = await open({}, { Effect: 'Deny', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::data/key' });
  expect((await calls.dryRun(EXPIRE).next()).value).toMatchObject({
    key: 'key',
    reason: 'ada is not allowed s3:DeleteObject',
  });
});

it('keyrotate does not remove the KMS key from an object', async () => {
  const { run, s3 } = await open({ 'x-amz-server-side-encryption': 'aws:kms' });
  expect((await run(ROTATE)).failures).toMatchObject([
    { reason: expect.stringContaining('cannot be changed') as string },
  ]);
  expect((await s3.head('data', 'key')).headers['x-amz-server-side-encryption']).toBe('aws:kms');
});

it('keyrotate skips an object that was replaced by an unencrypted one after the listing', async () => {
  const scene = await open({ 'x-amz-server-side-encryption': 'AES256' });
  afterListing(() => overwrite(scene));
  expect([(await scene.run(ROTATE)).state, await scene.sizes()]).toEqual(['completed', [2]]);
});

it('a delete marker that fails again after its job has resumed is counted as failed once', async () => {
  const { signal } = new AbortController();
  const unused = { signal, lease: { signal }, throttle: {}, clock: new SystemClock() };
  const marker = { key: 'key', versionId: 'v', isDeleteMarker: true, bytes: 0 };
  let checkpoint = newRecord('run');
  for (let round = 0; round < 2; round++) {
    const task = new TaskRun({ ...unused, from: checkpoint } as never);
    const run = new Run({ task, definition: { bucket: 'data', retry: { attempts: 1 } } } as never);
    await run.attempt(marker, () => Promise.reject(new Error('refused')));
    checkpoint = task.record();
  }
  expect(checkpoint).toMatchObject({ failed: { objects: 1 }, counters: { deleteMarkersFailed: 1 } });
});
