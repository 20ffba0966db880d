// @module-tag long
/** Hung disks, too many requests and too few file descriptors, in server processes. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { Agent, request, type ClientRequest, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { S3 as Sdk } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';

import { Configuration } from '../../src/shared/client/configuration/index.js';
import { S3 } from '../../src/shared/client/s3.js';
import { temporaryFolder } from '../support/folders.js';
import { metricValues } from '../support/servers/metric-values.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess, workersOf } from '../support/servers/server-process.js';
import { sampled } from '../support/soak.js';
import { until } from '../support/wait.js';

const LARGE = randomBytes(3_000_000);
const PUBLIC = JSON.stringify({
  Version: '2012-10-17',
  Statement: [
    { Effect: 'Allow', Principal: '*', Action: 's3:*', Resource: ['arn:aws:s3:::bkt', 'arn:aws:s3:::bkt/*'] },
  ],
});

/**
 * Simulates a hung disk: if the FIFO `DRIVE.hung` exists, a sync on that drive opens the FIFO, which blocks the thread
 * that would have run the sync.
 */
const HANGING_SYNCS = `
const fs = require('node:fs');
const driveOf = (path) => /^.*\\/drive(\\d+)/.exec(path) ?? [];
for (const suffix of ['', 'Sync'])
  for (const name of ['fsync', 'fdatasync']) {
    const original = fs[name + suffix];
    fs[name + suffix] = (fd, done) => {
      const fifo = driveOf(fs.readlinkSync('/proc/self/fd/' + fd))[0] + '.hung';
      return fs.existsSync(fifo) ? fs['open' + suffix](fifo, 'r', done) : original(fd, done);
    };
  }
const { stat } = fs.promises;
if (process.env.SEPARATE_DISKS) fs.promises.stat = async (path) => Object.assign(await stat(path), { dev: driveOf(path)[1] });
`;

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

/** A server with the public bucket `bkt`, until the test ends. */
async function open(driveCount: number, env: Record<string, string>) {
  const folder = temporaryFolder('overload');
  const at = (name: string): string => join(folder.toString(), name);
  writeFileSync(at('syncs.cjs'), HANGING_SYNCS);
  writeFileSync(at('policy.json'), PUBLIC);
  const drives = times(driveCount, (index) => at(`drive${index}`));
  for (const drive of drives) mkdirSync(drive);
  const server = await ServerProcess.start(drives, {
    MTS_REQUEST_WORKERS: '1',
    NODE_OPTIONS: `--require ${at('syncs.cjs')}`,
    ...env,
  });
  const agent = new Agent({ keepAlive: true });
  onTestFinished(async () => {
    agent.destroy();
    for (const pid of workersOf(server)) process.kill(pid, 'SIGKILL');
    await server.end('SIGKILL');
    folder[Symbol.dispose]();
  });
  const { url } = server;
  const s3 = new S3({
    name: 'x',
    url,
    accessKey: ACCESS_KEY,
    secretKey: SECRET_KEY,
    api: 's3v4',
    path: 'auto',
    source: '',
  });
  await s3.createBucket('bkt');
  await server.mts('anonymous', 'set-json', at('policy.json'), 'srv/bkt');
  const begin = (method: string, path: string, headers = {}): ClientRequest =>
    request(`${url}/${path}`, { method, headers, agent }).on('error', () => undefined);
  return {
    server,
    drives,
    begin,
    send: (method: string, path: string, body?: Buffer | string) => responseTo(begin(method, path).end(body)),
    /** An upload that has been admitted, and lacks its only byte. */
    hold: async (index: number): Promise<ClientRequest> => {
      const upload = begin('PUT', `bkt/held${index}`, { 'content-length': 1, expect: '100-continue' });
      await once(upload, 'continue');
      return upload;
    },
    set: (line: string) => new Configuration(s3).set(line),
    refused: (resource: string) => metricValues(s3, 'mts_s3_requests_overloaded_total', { resource }),
    untilWaiting: (count: number) =>
      until(async () => (await metricValues(s3, 'minio_s3_requests_waiting_total'))[0] === count),
  };
}

async function responseTo(sent: ClientRequest) {
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const body = await buffer(response);
  const code = /<Code>(\w+)/.exec(body.toString('latin1'))?.[1];
  return { status: response.statusCode, retryAfter: response.headers['retry-after'], code, body };
}

const OK = { status: 200 };
const SLOW_DOWN = { status: 503, code: 'SlowDown', retryAfter: '1' };

const HANGS = sampled<[hungCount: number, driveCount: number, env: Record<string, string>]>(
  [
    [4, 16, {}],
    // A small libuv thread pool, as another program that calls `startServer` may have.
    [1, 4, { UV_THREADPOOL_SIZE: '1', SEPARATE_DISKS: 'on' }],
  ],
  [
    [3, 8, { MTS_REQUEST_WORKERS: '2' }],
    [4, 16, { UV_THREADPOOL_SIZE: '4', SEPARATE_DISKS: 'on' }],
    [4, 48, {}],
  ],
);

it.each(HANGS)(
  'the server keeps serving requests while %i of %i disks hang (environment: %j)',
  async (hungCount, driveCount, env) => {
    const { drives, send, refused } = await open(driveCount, env);
    execFileSync(
      'mkfifo',
      drives.slice(0, hungCount).map((drive) => `${drive}.hung`),
    );
    const bodies = times(24, (index) => (index % 6 === 0 ? LARGE : 'small'));
    for (const { status } of await Promise.all(bodies.map((body, index) => send('PUT', `bkt/${index}`, body))))
      expect(status).toBe(200);
    expect((await send('GET', 'bkt/0')).body).toEqual(LARGE);
    expect(await send('GET', 'minio/health/cluster')).toMatchObject(OK);
    // Metrics read files in libuv's pool.
    expect(await refused('files')).toEqual([0]);
  },
);

it.each(sampled(['2'], ['1']))(
  'requests_max limits the concurrent requests of a whole node, and further ones wait or get SlowDown (serving processes: %s)',
  async (workers) => {
    const { server, begin, send, hold, set, refused, untilWaiting } = await open(1, { MTS_REQUEST_WORKERS: workers });
    await set('api requests_max=3 requests_deadline=50ms');
    const held = await Promise.all(times(3, hold));
    for (const path of ['bkt', 'bkt/key?events=x']) expect(await send('GET', path)).toMatchObject(SLOW_DOWN);
    expect(await send('PUT', 'bkt/key', LARGE)).toMatchObject(SLOW_DOWN);
    expect(await refused('requests_max')).toEqual([3]);
    await until(() => server.output.includes('`api requests_max` is reached'));
    expect(await send('GET', 'minio/health/cluster')).toMatchObject(OK);
    const listener = begin('GET', 'bkt?events=s3:ObjectCreated:*').end();
    expect(((await once(listener, 'response')) as [IncomingMessage])[0].statusCode).toBe(200);

    await set('api requests_deadline=10m');
    const abandoned = begin('GET', 'bkt').end();
    const patient = send('PUT', 'bkt/key', LARGE);
    await untilWaiting(2);
    abandoned.destroy();
    await untilWaiting(1);
    held[0]?.destroy();
    expect(await patient).toMatchObject(OK);

    await hold(0);
    const beyond = send('GET', 'bkt/key');
    await untilWaiting(1);
    await set('api requests_max=4');
    expect((await beyond).body).toEqual(LARGE);

    const killed = workersOf(server);
    for (const pid of killed) process.kill(pid, 'SIGKILL');
    if (killed.length === 0) return;
    await until(() => !workersOf(server).some((pid) => killed.includes(pid)));
    await until(() => send('GET', 'bkt').catch(() => undefined));
    await Promise.all(times(4, hold));
  },
);

it('the server refuses a request whose secret key was replaced while it waited', async () => {
  const { server, hold, set, untilWaiting } = await open(1, {});
  await server.mts('admin', 'user', 'add', 'srv', 'reader', 'first-secret');
  await server.mts('admin', 'policy', 'attach', 'srv', 'readwrite', '--user', 'reader');
  await set('api requests_max=1 requests_deadline=10m');
  const held = await hold(0);
  const credentials = { accessKeyId: 'reader', secretAccessKey: 'first-secret' };
  const sdk = new Sdk({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
  const listed = sdk.listObjectsV2({ Bucket: 'bkt' });
  await untilWaiting(1);
  await server.mts('admin', 'user', 'add', 'srv', 'reader', 'second-secret');
  held.destroy();
  await expect(listed).rejects.toMatchObject({ $metadata: { httpStatusCode: 403 } });
});

it(
  'the server accepts an upload while 500 other transfers are open, with the memory budget of a 512 MB container',
  { tags: ['soak'] },
  async () => {
    const { send, hold } = await open(1, { MTS_MEMORY_BUDGET: '80MiB' });
    await Promise.all(times(500, hold));
    expect(await send('PUT', 'bkt/key', LARGE)).toMatchObject(OK);
  },
);

it('the server reports a lack of file descriptors as overload, and keeps its drives online', async () => {
  const { server, send, refused } = await open(4, {});
  await send('PUT', 'bkt/old', 'text');
  const requests = [
    ['GET', 'bkt/old'],
    ['GET', 'bkt'],
    ['PUT', 'bkt/small', 'text'],
    ['PUT', 'bkt/large', LARGE],
    ['POST', 'bkt/parts?uploads'],
    ['DELETE', 'bkt/old'],
  ] as const;
  // Open the connections now, because the server cannot accept any once its descriptor limit is lowered.
  await Promise.all(times(requests.length + 1, () => send('GET', 'minio/health/live')));
  const limitFiles = (count: number): void =>
    void execFileSync('prlimit', [`--pid=${server.pid}`, `--nofile=${count}:`]);
  const openCount = readdirSync(`/proc/${server.pid}/fd`).length;
  limitFiles(3);
  for (const [method, path, body] of requests)
    expect(await send(method, path, body), `${method} ${path}`).toMatchObject(SLOW_DOWN);
  expect(await send('GET', 'minio/health/cluster')).toMatchObject(OK);

  limitFiles(openCount + 200);
  expect(await refused('files')).toEqual([requests.length]);
  for (const [method, path, body] of requests) expect((await send(method, path, body)).status).toBeLessThan(300);
  expect(server.output).toContain('raise the open file limit');
  expect(server.output).not.toMatch(/check the drive|went offline/);
});

it.each(sampled(['1'], ['2']))(
  'synchronous replication to the same server does not deadlock when requests_max is reached (serving processes: %s)',
  async (workers) => {
    const { server, send, set } = await open(1, { MTS_REQUEST_WORKERS: workers });
    const credentials = { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY };
    const sdk = new Sdk({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
    await server.mts('version', 'enable', 'srv/bkt');
    await server.mts('mb', '--with-versioning', 'srv/copy');
    const target = server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`);
    await server.mts('replicate', 'add', 'srv/bkt', '--remote-bucket', `${target}/copy`, '--sync');
    await set('api requests_max=2 requests_deadline=10m');
    const write = async (index: number): Promise<void> => {
      expect(await send('PUT', `bkt/${index}`, 'text')).toMatchObject(OK);
      await expect(sdk.headObject({ Bucket: 'copy', Key: String(index) })).resolves.toMatchObject({ ContentLength: 4 });
    };
    await Promise.all(times(8, write));
  },
);
