// @module-tag long
/** Several processes serve the requests of one node. The response must not depend on which one gets a request. */
import { createHash, randomBytes } from 'node:crypto';
import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { Agent, createServer, request, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CompleteMultipartUploadCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  GetBucketVersioningCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutBucketVersioningCommand,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';

import { reservePort } from '../support/ports.js';
import { unfinishedPut } from '../support/cluster/s3.js';
import { temporaryFolder } from '../support/folders.js';
import {
  ACCESS_KEY,
  SECRET_KEY,
  ServerProcess,
  stagedOn,
  workersOf,
  writesPartFile,
} from '../support/servers/server-process.js';
import { WAIT_MS } from '../support/wait.js';

const WORKERS = 3;
const BUCKET = 'test1';
const WAIT = { timeout: WAIT_MS, interval: 50 };

/** A client that connects anew for every request, so that all workers get some. */
function clientOf(server: ServerProcess, maxAttempts = 1): S3Client {
  return new S3Client({
    endpoint: server.url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    requestHandler: { httpAgent: new Agent({ keepAlive: false }) },
  });
}

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

async function contentOf(s3: S3Client, Key: string): Promise<Uint8Array> {
  const { Body } = await s3.send(new GetObjectCommand({ Bucket: BUCKET, Key }));
  return Body!.transformToByteArray();
}

/** Returns the error names of the requests that fail. */
async function failuresOf(requests: readonly Promise<unknown>[]): Promise<string[]> {
  const outcomes = await Promise.allSettled(requests);
  return outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [(outcome.reason as Error).name] : []));
}

describe(`${WORKERS} request workers`, () => {
  const folder = temporaryFolder('workers');
  const drives = [1, 2, 3, 4].map((n) => join(folder.toString(), `d${n}`));
  let server: ServerProcess;
  let s3: S3Client;

  beforeAll(async () => {
    server = await ServerProcess.start(drives, {
      MTS_REQUEST_WORKERS: String(WORKERS),
      MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}`,
    });
    s3 = clientOf(server);
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
  });
  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder[Symbol.dispose]();
  });

  it('report once that the server is ready', () => {
    expect(workersOf(server)).toHaveLength(WORKERS);
    expect(server.output.match(/^API: /gm)).toHaveLength(1);
  });

  it('relay a request that offers an upgrade to HTTP/2', async () => {
    const headers = { Connection: 'Upgrade, HTTP2-Settings', Upgrade: 'h2c', 'HTTP2-Settings': 'AAMAAABk' };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`${server.url}/minio/health/live`, { headers, agent: false }, resolve).on('error', reject).end();
    });
    expect(response.resume().statusCode).toBe(200);
  });

  it('immediately see the writes, overwrites and deletions of another worker', async () => {
    for (const size of [100, 2_000_000]) {
      for (let round = 0; round < 2 * WORKERS; round++) {
        const Body = randomBytes(size);
        await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'a', Body }));
        for (let worker = 0; worker < WORKERS; worker++) expect(sha256(await contentOf(s3, 'a'))).toBe(sha256(Body));
      }
      await s3.send(new DeleteObjectCommand({ Bucket: BUCKET, Key: 'a' }));
      for (let worker = 0; worker < WORKERS; worker++) {
        await expect(s3.send(new HeadObjectCommand({ Bucket: BUCKET, Key: 'a' }))).rejects.toThrow();
        expect((await s3.send(new ListObjectsV2Command({ Bucket: BUCKET, Prefix: 'a' }))).KeyCount).toBe(0);
      }
    }
  });

  it('can each read an SSE-S3 object that one of them has written', async () => {
    const Body = randomBytes(100_000);
    await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'sealed', Body, ServerSideEncryption: 'AES256' }));
    for (let worker = 0; worker < WORKERS; worker++) expect(sha256(await contentOf(s3, 'sealed'))).toBe(sha256(Body));
  });

  it('let exactly one of many conditional creates succeed, and one of many conditional overwrites', async () => {
    const create = (): Promise<unknown> =>
      s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'once', Body: randomBytes(50), IfNoneMatch: '*' }));
    expect(await failuresOf(Array.from({ length: 12 }, create))).toEqual(Array<string>(11).fill('PreconditionFailed'));
    const { ETag } = await s3.send(new HeadObjectCommand({ Bucket: BUCKET, Key: 'once' }));
    const replace = (): Promise<unknown> =>
      s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'once', Body: randomBytes(50), IfMatch: ETag }));
    expect(await failuresOf(Array.from({ length: 12 }, replace))).toEqual(Array<string>(11).fill('PreconditionFailed'));
  });

  it('leave one complete object after concurrent writes to one key', async () => {
    const bodies = Array.from({ length: 12 }, (_, index) => randomBytes(index % 2 === 0 ? 5000 : 1_500_000));
    await Promise.all(bodies.map((Body) => s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'contended', Body }))));
    const last = sha256(await contentOf(s3, 'contended'));
    expect(bodies.map(sha256)).toContain(last);
    for (let worker = 0; worker < WORKERS; worker++) expect(sha256(await contentOf(s3, 'contended'))).toBe(last);
  });

  it('complete an upload whose parts arrived at different workers', async () => {
    const parts = [randomBytes(5 * 1024 * 1024), randomBytes(5 * 1024 * 1024), randomBytes(1000)];
    const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket: BUCKET, Key: 'parts' }));
    const Parts = await Promise.all(
      parts.map(async (Body, index) => {
        const { ETag } = await s3.send(
          new UploadPartCommand({ Bucket: BUCKET, Key: 'parts', UploadId, PartNumber: index + 1, Body }),
        );
        return { PartNumber: index + 1, ETag };
      }),
    );
    await s3.send(
      new CompleteMultipartUploadCommand({ Bucket: BUCKET, Key: 'parts', UploadId, MultipartUpload: { Parts } }),
    );
    expect(sha256(await contentOf(s3, 'parts'))).toBe(sha256(Buffer.concat(parts)));
  });

  it('finish a download of an object that other workers overwrite and delete', async () => {
    const Body = randomBytes(20 * 1024 * 1024);
    await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'read', Body }));
    const { Body: stream } = await s3.send(new GetObjectCommand({ Bucket: BUCKET, Key: 'read' }));
    await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'read', Body: randomBytes(2_000_000) }));
    await s3.send(new DeleteObjectCommand({ Bucket: BUCKET, Key: 'read' }));
    expect(sha256(await stream!.transformToByteArray())).toBe(sha256(Body));
  });

  it('see bucket changes immediately', async () => {
    for (let round = 0; round < WORKERS; round++) {
      const Bucket = `bucket-${round}`;
      await s3.send(new CreateBucketCommand({ Bucket }));
      for (const Status of ['Enabled', 'Suspended'] as const) {
        await s3.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status } }));
        for (let worker = 0; worker < WORKERS; worker++)
          expect((await s3.send(new GetBucketVersioningCommand({ Bucket }))).Status).toBe(Status);
      }
      await s3.send(new DeleteBucketCommand({ Bucket }));
      for (let worker = 0; worker < WORKERS; worker++)
        await expect(s3.send(new ListObjectsV2Command({ Bucket }))).rejects.toThrow(/bucket/);
    }
  });

  it('enforce a bucket quota together', async () => {
    const Bucket = 'limited';
    await s3.send(new CreateBucketCommand({ Bucket }));
    await server.mts('quota', 'set', `srv/${Bucket}`, '--size', '5KiB');
    const keys = Array.from({ length: 4 * WORKERS }, (_, index) => `key-${index}`);
    const fill = (): Promise<string[]> =>
      failuresOf(keys.map((Key) => s3.send(new PutObjectCommand({ Bucket, Key, Body: Buffer.alloc(1000) }))));
    // A write that is in progress can count twice for a moment, so that fewer than five may be admitted at once.
    expect(keys.length - (await fill()).length).toBeLessThanOrEqual(5);
    for (const Key of keys) await s3.send(new DeleteObjectCommand({ Bucket, Key }));
    for (const Key of keys.slice(0, 4)) await s3.send(new PutObjectCommand({ Bucket, Key, Body: Buffer.alloc(1000) }));
  });

  const restarts = (): number => server.output.match(/request worker \d is serving again/g)?.length ?? 0;

  it('write shards themselves, and one that is killed mid-upload leaves the old object and no staged data', async () => {
    await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'cut', Body: 'old' }));
    const upload = unfinishedPut(server, 'cut');
    const writer = await vi.waitUntil(() => workersOf(server).find(writesPartFile), WAIT);
    expect(writesPartFile(server.pid)).toBe(false);
    process.kill(writer, 'SIGKILL');
    await upload;
    await vi.waitFor(() => expect([stagedOn(drives), restarts()]).toEqual([[], 1]), WAIT);
    expect(Buffer.from(await contentOf(s3, 'cut')).toString()).toBe('old');
  });

  it('serve a connection that was being handed to a worker that died', async () => {
    const victim = workersOf(server)[0]!;
    process.kill(victim, 'SIGSTOP');
    let answered = 0;
    const requests = Array.from({ length: 4 * WORKERS }, () => contentOf(s3, 'cut').then(() => answered++));
    const failures = failuresOf(requests);
    await vi.waitUntil(() => answered >= requests.length - 1, WAIT).finally(() => process.kill(victim, 'SIGKILL'));
    expect(await failures).toEqual([]);
  });
});

it('requests that arrive at request workers during startup get audit records', { tags: ['soak'] }, async () => {
  let audited = '';
  const webhook = createServer((message, response) => {
    void text(message).then(
      (body) => {
        audited += body;
        response.end();
      },
      () => response.destroy(),
    );
  });
  onTestFinished(() => void webhook.close());
  await new Promise<void>((resolve) => webhook.listen(0, '127.0.0.1', resolve));
  using folder = temporaryFolder('early-audit');
  const port = await reservePort();
  const sendEarly = async (key: string): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${port}/${BUCKET}/${key}`, { method: 'HEAD' });
    expect(response.status).not.toBe(503);
  };
  const keys = ['early-1', 'early-2', 'early-3', 'early-4'];
  const early = Promise.all(keys.map((key) => vi.waitFor(() => sendEarly(key), WAIT)));
  await using server = await ServerProcess.start(
    [join(folder.toString(), 'd1')],
    {
      MTS_REQUEST_WORKERS: '2',
      MINIO_AUDIT_WEBHOOK_ENABLE: 'on',
      MINIO_AUDIT_WEBHOOK_ENDPOINT: `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`,
    },
    { port },
  );
  await early;
  await vi.waitFor(
    () =>
      expect(
        keys.filter((key) => !audited.includes(key)),
        server.output,
      ).toEqual([]),
    { timeout: WAIT_MS },
  );
});

it(
  'a server with request workers recovers from a shortage of file descriptors, and starts no new worker once its installed files have changed',
  { tags: ['soak'] },
  async () => {
    using folder = temporaryFolder('upgraded');
    const at = (path: string): string => join(folder.toString(), path);
    const root = join(import.meta.dirname, '../..');
    for (const path of ['bin', 'dist', 'package.json', 'oclif.manifest.json'])
      cpSync(join(root, path), at(path), { recursive: true });
    symlinkSync(join(root, 'node_modules'), at('node_modules'));
    writeFileSync(at('mts'), `#!/bin/sh\nulimit -n 256\nexec '${process.execPath}' '${at('bin/run.js')}' "$@"\n`, {
      mode: 0o755,
    });
    await using server = await ServerProcess.start([at('d1')], { MTS_REQUEST_WORKERS: '2' }, { program: at('mts') });
    const s3 = clientOf(server);
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
    await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'a', Body: 'content' }));
    const isServing = async (): Promise<void> => {
      for (let request = 0; request < 4; request++) expect(await contentOf(s3, 'a')).toHaveLength(7);
    };

    // A worker caps its connections according to its descriptor limit at startup, so it runs out of descriptors only if
    // the limit is lowered later.
    const limitFiles = (count: number): void => {
      for (const pid of workersOf(server)) execFileSync('prlimit', [`--pid=${pid}`, `--nofile=${count}:`]);
    };
    limitFiles(64);
    const held: Socket[] = [];
    const isExhausted = (pid: number): boolean => readdirSync(`/proc/${pid}/fd`).length >= 64;
    while (!workersOf(server).every(isExhausted)) {
      for (let count = 0; count < 10; count++)
        held.push(connect(server.port, '127.0.0.1').on('error', () => undefined));
      await sleep(20);
    }
    for (const socket of held) socket.destroy();
    limitFiles(256);
    await vi.waitFor(isServing, WAIT);

    appendFileSync(at('dist/src/server/main/workers/worker-process.js'), '// Another release.\n');
    for (const pid of workersOf(server)) process.kill(pid, 'SIGKILL');
    await vi.waitFor(() => expect(server.output).toContain('the installed files of mts have changed'), WAIT);
    await vi.waitFor(() => expect(workersOf(server)).toEqual([]), WAIT);
    await isServing();
  },
);

describe('a request worker that is killed', { tags: ['long'] }, () => {
  it('loses no acknowledged write, and leaves no staged data or lock', { tags: ['soak'] }, async () => {
    using folder = temporaryFolder('killed-worker');
    await using server = await ServerProcess.start(
      [1, 2, 3, 4].map((n) => join(folder.toString(), `d${n}`)),
      { MTS_REQUEST_WORKERS: String(WORKERS) },
    );
    const s3 = clientOf(server, 5);
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
    const written = new Map<string, string>();
    let isOver = false;
    const write = async (client: number): Promise<void> => {
      for (let round = 0; !isOver; round++) {
        const Key = `${client}/${round % 5}`;
        const Body = randomBytes(round % 3 === 0 ? 1_000_000 : 3000);
        await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key, Body }));
        written.set(Key, sha256(Body));
      }
    };
    const clients = Promise.all(Array.from({ length: 6 }, (_, client) => write(client)));
    const countOf = (line: RegExp): number => server.output.match(line)?.length ?? 0;
    for (let killed = 1; killed <= 3; killed++) {
      await sleep(300);
      process.kill(workersOf(server)[0]!, 'SIGKILL');
      while (countOf(/request worker \d is serving again/g) < killed) await sleep(50);
    }
    isOver = true;
    await clients;
    for (const [Key, content] of written) expect(sha256(await contentOf(s3, Key)), Key).toBe(content);
    for (const Key of written.keys()) await clientOf(server).send(new DeleteObjectCommand({ Bucket: BUCKET, Key }));
    await vi.waitFor(() => expect(stagedOn(server.drives)).toEqual([]), WAIT);
    expect(countOf(/request worker \d exited \(SIGKILL\) and is being restarted/g)).toBe(3);
    expect(await server.end('SIGTERM')).toBe(0);
  });
});
