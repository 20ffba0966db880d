/**
 * The rebuild of a replaced drive of four (2+2), from the first object on it to the last. With MTS_MINIO=/path/to/minio,
 * MinIO takes turns with mts, on drives of its own.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { Agent, get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateBucketCommand, PutBucketPolicyCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import type { PerfEndpoint } from '../src/cli/operations/index.js';
import { BenchServer, MIB } from './server.js';
import { Delays } from './throughput/conditions.js';
import { entryOf, startCluster } from './throughput/loads.js';

const BUCKET = 'bench-heal';
/** They sort first. Large objects that are rebuilt concurrently would appear late, and so delay the start of the clock. */
const SMALL_KEYS = Array.from({ length: 4000 }, (_, i) => `a-${i % 10}/key-${i}`).sort();
const LARGE_KEYS = Array.from({ length: 40 }, (_, i) => `b/key-${i}`).sort();
const ROWS = ['node', 'clients', 'cluster'];
const RUNS = 3;
const CLIENTS = 8;
const UNDISTURBED_MS = 5000;
const LIMIT_MS = 10 * 60_000;

/** A deployment whose `drive` is replaced while the node that owns it is stopped. */
interface Subject {
  readonly drive: string;
  readonly start: () => Promise<PerfEndpoint>;
  readonly stop: () => Promise<unknown>;
}

export async function run(): Promise<void> {
  const only = process.env['MTS_BENCH_ONLY']?.split(',') ?? ROWS;
  const minio = process.env['MTS_MINIO'];
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  try {
    if (only.includes('node') || only.includes('clients')) await onOneNode(folder, minio, only);
    if (!only.includes('cluster')) return;
    if (process.getuid?.() === 0) await inCluster(folder, minio);
    else console.log('rebuild in a cluster: requires root to create network namespaces');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function onOneNode(folder: string, minio: string | undefined, only: readonly string[]): Promise<void> {
  const subjects = [undefined, ...(minio === undefined ? [] : [minio])].map((program, index): Subject => {
    const root = join(folder, `server-${index}`);
    let server: BenchServer | undefined;
    return {
      drive: join(root, 'd2'),
      start: async () => (server = await BenchServer.start(root, program)).endpoint,
      stop: async () => server?.stop(),
    };
  });
  for (const subject of subjects) await fill(await subject.start()).finally(subject.stop);
  if (only.includes('node')) await compare('rebuild on one node', subjects);
  if (only.includes('clients')) for (const subject of subjects) await withClients(subject);
}

async function inCluster(folder: string, minio: string | undefined): Promise<void> {
  const layout = { nodes: 4, drivesPerNode: 1, network: 'namespaces' } as const;
  using delays = new Delays(folder, 0);
  await using mts = await startCluster(layout, delays.launch);
  await using other = minio === undefined ? undefined : await startCluster({ ...layout, minio }, delays.launch);
  const subjects: Subject[] = [];
  for (const cluster of other ? [mts, other] : [mts]) {
    const { endpoint } = await entryOf(cluster);
    await fill(endpoint);
    const node = cluster.node(2);
    await node.stop();
    const start = async (): Promise<PerfEndpoint> => {
      delays.relaunch(node);
      await node.ready();
      return endpoint;
    };
    subjects.push({ drive: node.drive(1), start, stop: () => node.stop() });
  }
  await compare('rebuild with 2 ms between four nodes', subjects);
}

async function fill({ url, accessKey, secretKey }: PerfEndpoint): Promise<void> {
  const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey };
  const s3 = new S3Client({ endpoint: url.origin, region: 'us-east-1', forcePathStyle: true, credentials });
  await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
  const Statement = [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: `arn:aws:s3:::${BUCKET}/*` }];
  const Policy = JSON.stringify({ Version: '2012-10-17', Statement });
  await s3.send(new PutBucketPolicyCommand({ Bucket: BUCKET, Policy }));
  for (const [keys, Body] of [
    [SMALL_KEYS.values(), randomBytes(20_000)],
    [LARGE_KEYS.values(), randomBytes(10 * MIB)],
  ] as const) {
    const put = async (): Promise<void> => {
      for (const Key of keys) await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key, Body }));
    };
    await Promise.all(Array.from({ length: CLIENTS }, put));
  }
  s3.destroy();
}

async function compare(name: string, subjects: readonly Subject[]): Promise<void> {
  const results = subjects.map((subject) => ({ subject, seconds: [] as number[] }));
  for (let round = 0; round < RUNS; round++)
    for (const { subject, seconds } of results) {
      replaceDrive(subject);
      try {
        const [rebuilt] = await Promise.all([rebuildSeconds(subject.drive), subject.start()]);
        seconds.push(rebuilt);
      } finally {
        await subject.stop();
      }
    }
  const [own = NaN, other] = results.map(({ seconds }) => seconds.toSorted((a, b) => a - b)[RUNS >> 1]);
  const [ownRuns, otherRuns] = results.map(({ seconds }) => seconds.map((one) => one.toFixed(1)).join(', '));
  const beside =
    other === undefined ? [] : [`MinIO ${other.toFixed(1)} s (${otherRuns})`, `ratio ${(other / own).toFixed(2)}`];
  console.log([`${name}: mts ${own.toFixed(1)} s (${ownRuns})`, ...beside].join('  |  '));
}

/** Compares the rate of GET requests for the small objects during a rebuild with that afterwards. */
async function withClients(subject: Subject): Promise<void> {
  replaceDrive(subject);
  const { name, url } = await subject.start();
  const agent = new Agent({ keepAlive: true });
  let [count, failures, isOver] = [0, 0, false];
  const read = async (): Promise<void> => {
    while (!isOver) {
      const key = SMALL_KEYS[Math.floor(Math.random() * SMALL_KEYS.length)];
      if (await download(`${url.origin}/${BUCKET}/${key}`, agent)) count++;
      else failures++;
    }
  };
  const clients = Promise.all(Array.from({ length: CLIENTS }, read));
  try {
    let before = 0;
    const seconds = await rebuildSeconds(subject.drive, () => (before = count));
    const during = (count - before) / seconds;
    // The rebuild ends with a comparison of the drives.
    await sleep(UNDISTURBED_MS);
    before = count;
    await sleep(UNDISTURBED_MS);
    const after = ((count - before) * 1000) / UNDISTURBED_MS;
    console.log(
      `clients of ${name} during a rebuild of ${seconds.toFixed(1)} s: ${during.toFixed(0)} of ${after.toFixed(0)} GET/s, ` +
        `share ${(during / after).toFixed(2)}, ${failures} failures`,
    );
  } finally {
    isOver = true;
    await clients;
    agent.destroy();
    await subject.stop();
  }
}

function download(url: string, agent: Agent): Promise<boolean> {
  return new Promise((resolve) => {
    get(url, { agent }, (response) => {
      response.resume().on('close', () => resolve(response.statusCode === 200 && response.complete));
    }).on('error', () => resolve(false));
  });
}

/** The old files are kept, because ext4 is slow where files were just deleted. */
function replaceDrive({ drive }: Subject): void {
  renameSync(drive, join(mkdtempSync(`${drive}-replaced-`), 'drive'));
  mkdirSync(drive);
  execFileSync('sync');
}

async function rebuildSeconds(drive: string, onFirstObject?: () => void): Promise<number> {
  const bucket = join(drive, BUCKET);
  const limitMs = performance.now() + LIMIT_MS;
  const until = async (isMet: () => boolean): Promise<void> => {
    while (!isMet()) {
      if (performance.now() > limitMs) throw new Error(`${drive} was not rebuilt within ${LIMIT_MS / 60_000} minutes`);
      await sleep(20);
    }
  };
  await until(() => existsSync(bucket) && readdirSync(bucket).length > 0);
  const startedMs = performance.now();
  onFirstObject?.();
  for (const key of [...SMALL_KEYS, ...LARGE_KEYS]) await until(() => existsSync(join(bucket, key, 'xl.meta')));
  return (performance.now() - startedMs) / 1000;
}
