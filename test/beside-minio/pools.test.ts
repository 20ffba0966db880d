/** Decommission and rebalance, driven by mc, under writes and with a kill midway. Both servers then serve the result. */
import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { S3, type CreateMultipartUploadRequest } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';

import type { PoolInfo, RebalanceInfo } from '../../src/shared/client/index.js';
import { startServer } from '../../src/server/main/index.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { reservePort } from '../support/ports.js';
import { MINIO } from './servers.js';

const MIB = 1024 * 1024;
const WAIT = { timeout: 120_000, interval: 100 };
const [LOCKED, PLAIN, COLD] = ['locked', 'plain', 'cold'];
const ENV = {
  MINIO_CI_CD: '1',
  MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 5).toString('base64')}`,
  MINIO_COMPRESSION_ENABLE: 'on',
  MINIO_COMPRESSION_ALLOW_ENCRYPTION: 'on',
  MINIO_COMPRESSION_EXTENSIONS: '.txt',
};
/** Under load, a decommission or rebalance with this MTS_JOB_SHARE is slow enough to be killed midway. */
const SLOW = { MTS_JOB_SHARE: '1' };

const md5 = (bytes: Uint8Array): string => createHash('md5').update(bytes).digest('hex');

/** Two pools, and clients for whichever server is running on them. */
class Site implements AsyncDisposable {
  readonly #folder = temporaryFolder('pools');
  readonly root = this.#folder.toString();
  readonly old = join(this.root, 'old{1...4}');
  readonly fresh = join(this.root, 'new{1...4}');
  readonly s3: S3;
  #server: ServerProcess | undefined;

  constructor(readonly port: number) {
    this.s3 = new S3({
      endpoint: `http://127.0.0.1:${port}`,
      region: 'us-east-1',
      forcePathStyle: true,
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      requestHandler: { httpAgent: { keepAlive: false } },
      maxAttempts: 1,
    });
  }

  get #env(): Record<string, string> {
    return { HOME: this.root, MC_HOST_srv: `http://${ACCESS_KEY}:${SECRET_KEY}@127.0.0.1:${this.port}` };
  }

  async serve(by: 'mts' | 'MinIO', pools: readonly string[], env: Record<string, string> = {}): Promise<void> {
    await this.#server?.end();
    const launch = { port: this.port, ...(by === 'MinIO' && { program: MINIO }) };
    this.#server = await ServerProcess.start(pools, { ...ENV, ...env }, launch);
  }

  async kill(): Promise<void> {
    await this.#server?.end('SIGKILL');
  }

  async mc(...words: string[]): Promise<string> {
    return (await promisify(execFile)(process.env['MTS_MC'] ?? 'mc', words, { env: this.#env })).stdout;
  }

  async mts(...words: string[]): Promise<unknown> {
    const { stdout } = await promisify(execFile)(process.execPath, [MTS, ...words, '--json'], { env: this.#env });
    return JSON.parse(stdout);
  }

  async decommissionInfo(): Promise<PoolInfo['decommissionInfo']> {
    const status = await this.mc('admin', 'decommission', 'status', '--json', 'srv', this.old);
    return (JSON.parse(status) as PoolInfo).decommissionInfo;
  }

  async rebalanceOfOld(): Promise<RebalanceInfo['pools'][number] | undefined> {
    return (JSON.parse(await this.mc('admin', 'rebalance', 'status', '--json', 'srv')) as RebalanceInfo).pools[0];
  }

  /** The names directly in a bucket's directory on the first drive of a pool. */
  names(pool: 'old' | 'new', bucket: string): string[] {
    return readdirSync(join(this.root, `${pool}1`, bucket));
  }

  /** Makes mts see the old pool 60 % full and the new one empty, although they share a file system. */
  unevenSizes(drivesMib: number): Record<string, string> {
    const path = join(this.root, 'sizes.cjs');
    const script = `const fs = require('node:fs');
      const real = fs.statfsSync;
      fs.statfsSync = (path) => {
        const free = Math.round(${drivesMib} * 256 * (/old\\d/.test(String(path)) ? 0.4 : 1));
        return { ...real(path), bsize: 4096, blocks: ${drivesMib} * 256, bfree: free, bavail: free };
      };
      require('node:module').syncBuiltinESMExports();`;
    writeFileSync(path, script);
    return { NODE_OPTIONS: `--require ${path}` };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.s3.destroy();
    await this.kill();
    this.#folder[Symbol.dispose]();
  }
}

async function beginUpload(s3: S3, request: CreateMultipartUploadRequest, sizes: readonly number[]) {
  const { Bucket, Key } = request;
  const { UploadId } = await s3.createMultipartUpload(request);
  const bytes = sizes.map((size) => (Key?.endsWith('.txt') ? Buffer.alloc(size, 'some words ') : randomBytes(size)));
  const Parts = [];
  for (const [index, Body] of bytes.entries()) {
    const { ETag } = await s3.uploadPart({ Bucket, Key, UploadId, PartNumber: index + 1, Body });
    Parts.push({ PartNumber: index + 1, ETag });
  }
  return { completion: { Bucket, Key, UploadId, MultipartUpload: { Parts } }, digest: md5(Buffer.concat(bytes)) };
}

async function fillPlain(s3: S3, count: number, size: number): Promise<void> {
  await s3.createBucket({ Bucket: PLAIN });
  for (let first = 0; first < count; first += 10)
    await Promise.all(
      Array.from({ length: 10 }, (_, i) =>
        s3.putObject({ Bucket: PLAIN, Key: `kept-${first + i}`, Body: randomBytes(size) }),
      ),
    );
}

/** Versions, markers, tags, locks, encrypted, compressed and tiered objects, and a user. */
async function fill(site: Site): Promise<void> {
  const { s3 } = site;
  const tier = await startServer();
  onTestFinished(() => tier.close());
  const Bucket = LOCKED;
  await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
  const put = (Key: string, Body: Buffer, more: object = {}): Promise<unknown> =>
    s3.putObject({ Bucket, Key, Body, ContentMD5: createHash('md5').update(Body).digest('base64'), ...more });
  const retained = { ObjectLockMode: 'COMPLIANCE', ObjectLockRetainUntilDate: new Date(Date.now() + 86_400_000) };
  await put('versions', randomBytes(10), { Tagging: 'a=b', Metadata: { owner: 'me' }, ...retained });
  await put('versions', randomBytes(2 * MIB), { ObjectLockLegalHoldStatus: 'ON' });
  await s3.deleteObject({ Bucket, Key: 'versions' });
  await put('versions', Buffer.alloc(0));
  await put('deleted', randomBytes(100));
  await s3.deleteObject({ Bucket, Key: 'deleted' });
  await put('words.txt', Buffer.alloc(MIB, 'some words '), { Tagging: 'kind=text' });
  await put('kms', randomBytes(300_000), { ServerSideEncryption: 'aws:kms' });
  for (const Key of ['parts', 'parts.txt']) {
    const upload = await beginUpload(s3, { Bucket, Key, ServerSideEncryption: 'AES256', Tagging: 'c=d' }, [5 * MIB, 9]);
    await s3.completeMultipartUpload(upload.completion);
  }
  const keys = ['--access-key', tier.accessKey, '--secret-key', tier.secretKey];
  await site.mc('alias', 'set', 'tier', tier.url, tier.accessKey, tier.secretKey);
  await site.mc('mb', `tier/${COLD}`);
  await site.mc('ilm', 'tier', 'add', 'minio', 'srv', 'COLD', '--endpoint', tier.url, ...keys, '--bucket', COLD);
  const transition = ['--prefix', 'cold/', '--transition-days', '0', '--transition-tier', 'COLD'];
  await site.mc('ilm', 'rule', 'add', `srv/${Bucket}`, ...transition);
  await put('cold/object', randomBytes(200_000), { Tagging: 'e=f' });
  await expect.poll(async () => (await s3.headObject({ Bucket, Key: 'cold/object' })).StorageClass, WAIT).toBe('COLD');
  await site.mc('admin', 'user', 'add', 'srv', 'alice', 'alice-secret');
}

/** What clients see of every version, apart from the keys that the writers change. */
async function describeAll(s3: S3, buckets: readonly string[]): Promise<object[]> {
  const described: object[] = [];
  for (const Bucket of buckets) {
    const { Versions = [], DeleteMarkers = [] } = await s3.listObjectVersions({ Bucket });
    described.push(...DeleteMarkers.map(({ Key, VersionId, IsLatest }) => ({ Key, VersionId, IsLatest })));
    for (const { Key, VersionId, IsLatest, ETag, LastModified } of Versions) {
      if (Key?.startsWith('busy-')) continue;
      const got = await s3.getObject({ Bucket, Key, VersionId });
      const { Metadata, ObjectLockMode, ObjectLockRetainUntilDate, ObjectLockLegalHoldStatus, StorageClass } = got;
      const lock = { ObjectLockMode, ObjectLockRetainUntilDate, ObjectLockLegalHoldStatus };
      const digest = md5(await got.Body!.transformToByteArray());
      const tags = Bucket === PLAIN ? [] : (await s3.getObjectTagging({ Bucket, Key, VersionId })).TagSet;
      const more = { Metadata, StorageClass, lock, tags, digest, encryption: got.ServerSideEncryption };
      described.push({ Key, VersionId, IsLatest, ETag, LastModified, ...more });
    }
  }
  return described;
}

/** Clients that overwrite and delete keys of their own, and check every read and listing. */
class Writers {
  readonly wrong: string[] = [];
  /** The digests that a key can have; more than one after a request without a response. */
  readonly #possible = new Map<string, Set<string>>();
  #running: Promise<unknown> = Promise.resolve();
  #isStopped = true;

  constructor(
    private readonly s3: S3,
    private readonly keptCount: number,
  ) {}

  async prepare(): Promise<void> {
    for (let i = 0; i < 12; i++) await this.#change(`busy-${i % 2}-${i >> 1}`, 0);
  }

  start(): void {
    this.#isStopped = false;
    onTestFinished(() => this.stop());
    this.#running = Promise.all([0, 1].map((writer) => this.#write(writer)));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async expectFinalState(): Promise<void> {
    for (const key of this.#possible.keys()) await this.#check(key);
    expect(this.wrong).toEqual([]);
  }

  async #write(writer: number): Promise<void> {
    for (let round = 0; !this.#isStopped; round++) {
      const key = `busy-${writer}-${round % 7}`;
      try {
        await this.#check(key);
        await this.#change(key, round);
        const { KeyCount } = await this.s3.listObjectsV2({ Bucket: PLAIN, Prefix: 'kept-' });
        if (KeyCount !== this.keptCount) this.wrong.push(`${KeyCount} keys are listed`);
      } catch (error) {
        // No response, or 503, while the server is down or starting.
        const status = (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode;
        if (status !== undefined && status !== 503 && status !== 200) this.wrong.push(`${key}: ${String(error)}`);
      }
      await sleep(20);
    }
  }

  async #change(Key: string, round: number): Promise<void> {
    const Body = round % 5 === 4 ? undefined : randomBytes(round % 3 === 0 ? 300_000 : 100);
    const digest = Body === undefined ? 'deleted' : md5(Body);
    this.#possible.set(Key, new Set([...(this.#possible.get(Key) ?? ['deleted']), digest]));
    await (Body ? this.s3.putObject({ Bucket: PLAIN, Key, Body }) : this.s3.deleteObject({ Bucket: PLAIN, Key }));
    this.#possible.set(Key, new Set([digest]));
  }

  async #check(Key: string): Promise<void> {
    const digest = await this.s3.getObject({ Bucket: PLAIN, Key }).then(
      async ({ Body }) => md5(await Body!.transformToByteArray()),
      (error: unknown) => {
        if ((error as Error).name !== 'NoSuchKey') throw error;
        return 'deleted';
      },
    );
    if (!(this.#possible.get(Key) ?? new Set(['deleted'])).has(digest)) this.wrong.push(`${Key} is ${digest}`);
  }
}

/** A webhook that rejects events until `accept` is called. */
async function startWebhook(): Promise<{ url: string; keys: string[]; accept: () => void }> {
  const keys: string[] = [];
  let isAccepting = false;
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      if (isAccepting && body !== '') keys.push((JSON.parse(body) as { Key: string }).Key);
      response.writeHead(isAccepting || body === '' ? 200 : 503).end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    keys,
    accept: () => (isAccepting = true),
  };
}

it(
  'after the first pool is decommissioned, mts and MinIO serve all data without that pool',
  { timeout: 400_000, tags: ['exhaustive'] },
  async () => {
    await using site = new Site(await reservePort());
    const { s3, old, fresh } = site;
    const webhook = await startWebhook();
    const hook = { MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK: 'on', MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK: webhook.url };
    await site.serve('mts', [old], hook);
    await fill(site);
    await fillPlain(s3, 150, 1000);
    await site.mc(
      'event',
      'add',
      `srv/${LOCKED}`,
      'arn:minio:sqs::HOOK:webhook',
      '--event',
      'put',
      '--prefix',
      'nested',
    );
    await s3.createBucket({ Bucket: 'nested' });
    for (const Key of ['a', 'a/b']) await s3.putObject({ Bucket: 'nested', Key, Body: Key });
    await s3.putObject({ Bucket: LOCKED, Key: 'nested', Body: 'queued' });
    const uploads = [];
    for (const Key of ['for-mts', 'for-MinIO'])
      uploads.push(await beginUpload(s3, { Bucket: 'nested', Key, ServerSideEncryption: 'AES256' }, [5 * MIB, 1000]));
    const writers = new Writers(s3, 150);
    await writers.prepare();
    const before = await describeAll(s3, [LOCKED, PLAIN]);

    await site.serve('mts', [old, fresh], { ...hook, ...SLOW, MTS_REQUEST_WORKERS: '2' });
    expect(await site.mts('admin', 'decommission', 'start', '--dry-run', 'srv', old)).toMatchObject({
      fits: true,
      counted: { uploads: 2 },
    });
    writers.start();
    await site.mc('admin', 'decommission', 'start', 'srv', old);
    await expect.poll(async () => (await site.decommissionInfo())?.objectsDecommissioned, WAIT).toBeGreaterThan(0);
    await site.kill();
    expect(site.names('old', PLAIN).length).toBeGreaterThan(0);
    await site.serve('mts', [old, fresh], { ...hook, MTS_JOB_SHARE: '100' });
    await expect.poll(() => site.decommissionInfo(), WAIT).toMatchObject({ complete: true, failed: false });
    await writers.stop();
    expect(await site.mc('admin', 'decommission', 'status', 'srv')).toMatch(/Complete[^]*Active/);
    await site.kill();

    for (const [index, by] of (['mts', 'MinIO'] as const).entries()) {
      await site.serve(by, [fresh], hook);
      expect(await describeAll(s3, [LOCKED, PLAIN]), by).toEqual(before);
      await writers.expectFinalState();
      const { completion, digest } = uploads[index]!;
      await s3.completeMultipartUpload(completion);
      const read = async (Key: string | undefined): Promise<Uint8Array> =>
        (await s3.getObject({ Bucket: 'nested', Key })).Body!.transformToByteArray();
      expect(md5(await read(completion.Key)), by).toBe(digest);
      expect(Buffer.concat([await read('a'), await read('a/b')]).toString(), by).toBe('aa/b');
      expect(await site.mc('admin', 'user', 'info', 'srv', 'alice'), by).toContain('enabled');
      webhook.accept();
      await expect.poll(() => webhook.keys, WAIT).toContain(`${LOCKED}/nested`);
    }
  },
);

it('a rebalance survives a kill of mts, and MinIO reads its result', { timeout: 400_000, tags: ['soak'] }, async () => {
  await using site = new Site(await reservePort());
  const { s3, old, fresh } = site;
  await site.serve('mts', [old]);
  await fill(site);
  await fillPlain(s3, 150, 100_000);
  const writers = new Writers(s3, 150);
  await writers.prepare();
  const before = await describeAll(s3, [LOCKED, PLAIN]);

  // 30 % of 4 x 32 MiB have to move: the locked bucket, and most of the other.
  const sizes = site.unevenSizes(32);
  await site.serve('mts', [old, fresh], { ...sizes, ...SLOW });
  writers.start();
  await site.mc('admin', 'rebalance', 'start', 'srv');
  await expect.poll(() => site.names('new', LOCKED).length, WAIT).toBeGreaterThan(0);
  expect(await site.rebalanceOfOld()).toMatchObject({ status: 'Started' });
  await site.kill();
  await site.serve('mts', [old, fresh], { ...sizes, MTS_JOB_SHARE: '100' });
  await expect.poll(() => site.rebalanceOfOld(), WAIT).toMatchObject({ status: 'Completed' });
  await writers.stop();
  expect(site.names('old', LOCKED)).toEqual([]);
  expect(site.names('new', PLAIN).filter((name) => name.startsWith('kept-')).length).toBeGreaterThan(50);

  expect(await describeAll(s3, [LOCKED, PLAIN])).toEqual(before);
  await site.serve('MinIO', [old, fresh]);
  expect(await describeAll(s3, [LOCKED, PLAIN])).toEqual(before);
  await writers.expectFinalState();
  expect(await site.mts('admin', 'rebalance', 'status', 'srv')).toMatchObject({ pools: [{ status: 'Completed' }, {}] });
  expect(await site.mts('admin', 'decommission', 'start', '--dry-run', 'srv', old)).toMatchObject({ dryRun: true });
  expect(await site.mts('admin', 'decommission', 'status', 'srv', old)).toMatchObject({
    decommissionInfo: { startTime: '0001-01-01T00:00:00Z' },
  });
});

// MinIO waits three minutes before it continues a decommission.
for (const [first, second] of [
  ['MinIO', 'mts'],
  ['mts', 'MinIO'],
] as const)
  it(`${second} finishes a decommission that ${first} began`, { timeout: 600_000, tags: ['exhaustive'] }, async () => {
    await using site = new Site(await reservePort());
    const { s3, old, fresh } = site;
    await site.serve(first, [old]);
    await fillPlain(s3, 500, 1000);
    const before = await describeAll(s3, [PLAIN]);
    await site.serve(first, [old, fresh]);
    await site.mc('admin', 'decommission', 'start', 'srv', old);
    await expect.poll(() => site.names('new', PLAIN).length, { ...WAIT, interval: 10 }).toBeGreaterThan(0);
    await site.kill();
    expect(site.names('old', PLAIN).length).toBeGreaterThan(0);
    await site.serve(second, [old, fresh]);
    await expect
      .poll(() => site.decommissionInfo(), { timeout: 300_000, interval: 2000 })
      .toMatchObject({ complete: true });
    await site.serve(second, [fresh]);
    expect(await describeAll(s3, [PLAIN])).toEqual(before);
  });

it(
  'mts admin decommission and mts admin rebalance control those jobs on a MinIO server',
  { timeout: 400_000, tags: ['exhaustive'] },
  async () => {
    await using site = new Site(await reservePort());
    const { s3, old, fresh } = site;
    const refusal = (...words: string[]): Promise<unknown> =>
      site.mts('admin', ...words).catch(({ stdout, stderr }: { stdout: string; stderr: string }) => stdout + stderr);
    await site.serve('MinIO', [old]);
    await fillPlain(s3, 400, 1000);
    expect(await refusal('decommission', 'start', 'srv', old)).toContain('at least two pools');
    await site.serve('MinIO', [old, fresh]);
    expect(await refusal('decommission', 'start', 'srv', '/other')).toContain(`the pools are ${old} and ${fresh}`);
    const success = { status: 'success' };
    expect(await site.mts('admin', 'decommission', 'start', 'srv', old)).toMatchObject(success);
    expect(await site.mts('admin', 'decommission', 'cancel', 'srv', old)).toMatchObject(success);
    expect(await site.decommissionInfo()).toMatchObject({ complete: false, startTime: '0001-01-01T00:00:00Z' });
    // MinIO can refuse the first start after a cancellation, with a quorum error.
    await expect.poll(() => refusal('decommission', 'start', 'srv', old), WAIT).toMatchObject(success);
    await expect.poll(() => site.decommissionInfo(), WAIT).toMatchObject({ complete: true });
    expect(await site.mts('admin', 'rebalance', 'start', 'srv')).toMatchObject(success);
    expect(await site.mts('admin', 'rebalance', 'stop', 'srv')).toMatchObject(success);
  },
);

it('MinIO finishes a rebalance that mts began', { timeout: 400_000, tags: ['exhaustive'] }, async () => {
  await using site = new Site(await reservePort());
  const { s3, old, fresh } = site;
  await site.serve('mts', [old]);
  await fillPlain(s3, 200, 100_000);
  const before = await describeAll(s3, [PLAIN]);
  await site.serve('mts', [old, fresh], site.unevenSizes(32));
  await site.mc('admin', 'rebalance', 'start', 'srv');
  await site.kill();
  await site.serve('MinIO', [old, fresh]);
  await expect.poll(() => site.rebalanceOfOld(), WAIT).toMatchObject({ status: 'Completed' });
  expect(site.names('new', PLAIN).length).toBeGreaterThan(100);
  expect(await describeAll(s3, [PLAIN])).toEqual(before);
});

it(
  'MinIO reads its own versions from half of the drives after a parity upgrade',
  { timeout: 200_000, tags: ['exhaustive'] },
  async () => {
    await using site = new Site(await reservePort());
    await site.serve('MinIO', [site.old], { MINIO_STORAGE_CLASS_STANDARD: 'EC:1' });
    await fill(site);
    const before = await describeAll(site.s3, [LOCKED]);
    await expect(site.mts('heal', '--upgrade-parity', 'srv')).rejects.toMatchObject({
      stdout: expect.stringContaining('cannot change the parity') as string,
    });
    await site.serve('mts', [site.old]);
    expect(await site.mts('heal', '--upgrade-parity', 'srv')).toMatchObject({ done: { objects: 9 } });
    expect(await describeAll(site.s3, [LOCKED])).toEqual(before);
    await site.kill();
    for (const drive of ['old1', 'old2'].map((name) => join(site.root, name, LOCKED)))
      for (const name of readdirSync(drive, { recursive: true, encoding: 'utf8' }))
        if (/part\.\d+$/.test(name)) rmSync(join(drive, name));
    await site.serve('MinIO', [site.old]);
    expect(await describeAll(site.s3, [LOCKED])).toEqual(before);
  },
);
