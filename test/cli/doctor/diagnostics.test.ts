/**
 * Top lists, speed tests and support bundles, on two nodes with request workers.
 * @module-tag long
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { SystemClock } from '../../../src/shared/base/index.js';
import { ListedLocker, LocalLocker } from '../../../src/engine/cluster/index.js';
import { readZip } from '../../../src/shared/encoding/index.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { makeBucket, put } from '../../support/cluster/s3.js';
import { SECRET_KEY } from '../../support/servers/server-process.js';
import { mtsOn, START_MS, WAIT } from '../../support/clients/run-doctor.js';
import { until } from '../../support/wait.js';

let cluster: TestCluster;
const mts = (...words: string[]) => mtsOn(cluster.node(1), [...words, 'srv']);

beforeAll(async () => {
  const env = {
    MTS_REQUEST_WORKERS: '2',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_env: 'http://127.0.0.1:1/path-token',
    MINIO_LOGGER_WEBHOOK_ENABLE_env: 'on',
    MINIO_LOGGER_WEBHOOK_ENDPOINT_env: 'http://user:url-password@127.0.0.1:1/log-token',
  };
  cluster = await TestCluster.start({ nodes: 2, drivesPerNode: 2, env, startLimitMs: START_MS });
  await Promise.all(
    cluster.nodes.map((node) => until(() => node.isHealthy(), 'the cluster is healthy', { limitMs: WAIT.timeout })),
  );
  await makeBucket(cluster.node(1), 'test1');
});
afterAll(() => cluster[Symbol.asyncDispose]());

/** Runs a command while the other node serves writes. */
async function underLoad<T>(run: () => Promise<T>): Promise<T> {
  const stop = new AbortController();
  const writers = ['a', 'b', 'c'].map(async (key) => {
    while (!stop.signal.aborted) await put(cluster.node(2), key, 'text');
  });
  try {
    return await run();
  } finally {
    stop.abort();
    await Promise.all(writers);
  }
}

it('lists held locks, oldest first, until they are released', async () => {
  const locker = new ListedLocker(new LocalLocker(), new SystemClock());
  const first = await locker.acquire(['a'], 'write', { timeoutMs: 1000 });
  await locker.acquire(['b', 'c'], 'read', { timeoutMs: 1000 });
  expect(locker.oldest(2)).toMatchObject([
    { name: 'a', mode: 'write' },
    { name: 'b', mode: 'read' },
  ]);
  first.release();
  expect(locker.oldest(10).map(({ name }) => name)).toEqual(['b', 'c']);
});

it('shows the top API calls, drives and locks of all nodes', async () => {
  const values = async (field: string, ...words: string[]) =>
    (await mts('admin', 'top', ...words, '--json')).objects.map((row) => row[field]);
  await underLoad(async () => {
    await expect.poll(() => values('api', 'api', '-d', '1s'), WAIT).toEqual(['s3.PutObject']);
    await expect.poll(() => values('resource', 'locks'), WAIT).toContainEqual(expect.stringMatching(/^test1\/[abc]$/));
  });
  expect((await values('calls', 'drives')).filter((calls) => Number(calls) > 0)).toHaveLength(4);
});

it('measures every drive and the network, and leaves no file', async () => {
  const drives = await mts('perf', '--drives', '--file-size', '8MiB', '--json');
  expect(drives.objects.map(({ path }) => path).sort()).toEqual(cluster.nodes.flatMap((node) => node.drives));
  expect(drives.objects.every((row) => Number(row['readThroughput']) > 0 && Number(row['writeThroughput']) > 0)).toBe(
    true,
  );
  expect(
    readdirSync(join(cluster.node(1).drive(1), '.minio.sys')).filter((name) => /^[\da-f-]{36}$/.test(name)),
  ).toEqual([]);
  const [first, second] = (await mts('perf', '--network', '-d', '300ms', '--json')).objects;
  expect(first?.['tx']).toBeGreaterThan(0);
  expect(first?.['tx']).toBe(second?.['rx']);
  expect((await mts('perf', '--drives', '--file-size', '17GiB')).stderr).toContain('filesize must be');
  expect((await mts('perf', '--drives', '--file-size', '1MiB')).stderr).toContain('--file-size must be at least 4');
  expect((await mts('perf', '--drives', '--op', 'get')).code).toBe(1);
});

it('saves a support bundle without secrets', async () => {
  const node = cluster.node(1);
  const target = ['notify_redis:cache', 'enable=off', 'address=127.0.0.1:1', 'key=k', 'password=stored-password'];
  expect(await node.mts('admin', 'config', 'set', 'local', ...target)).toBeUndefined();
  expect(await node.mts('admin', 'config', 'set', 'local', 'site', 'name=hall-one')).toBeUndefined();
  const file = join(cluster.root, 'bundle.zip');
  expect(await mts('admin', 'support-bundle', '-o', file)).toMatchObject({ code: 0, stderr: '' });
  const files = new Map(
    (await readZip(readFileSync(file))).map(({ name, bytes }) => [name, Buffer.from(bytes).toString()]),
  );
  expect(files.get('doctor.json')).toContain('node-loss');
  expect(files.get('storage.json')).toContain(cluster.args[0]);
  expect(files.get('info.json')).toContain('MINIO_NOTIFY_WEBHOOK_ENDPOINT_env');
  expect(JSON.parse(files.get('settings.json') ?? '')).toMatchObject({
    site: { name: '*REDACTED*' },
    scanner: { speed: 'default' },
  });
  for (const secret of [SECRET_KEY, 'stored-password', 'path-token', 'url-password', 'log-token'])
    expect([...files.values()].join()).not.toContain(secret);
});

it('denies every diagnostic command to a user without admin permissions', async () => {
  const node = cluster.node(1);
  expect(await node.mts('admin', 'user', 'add', 'local', 'reader', 'reader-secret')).toBeUndefined();
  const reader = { url: node.url, accessKey: 'reader', secretKey: 'reader-secret' };
  for (const words of ['admin top locks', 'admin profile', 'perf --drives', 'perf --network'])
    expect((await mtsOn(reader, [...words.split(' '), 'srv'])).stderr).toContain('Access Denied');
});
