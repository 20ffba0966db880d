/**
 * Bucket replication between two servers on four drives each: the PUT rate with a rule, and how a backlog of small
 * objects drains after an outage. With MTS_MINIO=/path/to/minio, a pair of MinIO servers takes the same PUTs and drains
 * the same backlog with a resync. MTS_BENCH_OBJECTS is the size of the backlog (500). `replication-memory` measures the
 * memory of an mts source with that backlog and with one ten times as large.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Marker } from '../src/shared/client/index.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../test/support/servers/server-process.js';
import { Site } from '../test/support/servers/replication-site.js';

const BODY = Buffer.alloc(4096, 'x');
const CONCURRENCY = 16;
const POLL_MS = 100;
const GIVE_UP_MS = 600_000;
const BACKLOG = Number(process.env['MTS_BENCH_OBJECTS'] ?? 500);

interface Figures {
  readonly putsPerSecond: number;
  /** From the last PUT until the target has that object. */
  readonly lagSeconds: number;
  /** From the target's return until it has the first object of the backlog. */
  readonly startSeconds: number;
  readonly drainedPerSecond: number;
}

type Server = Site & { readonly process: ServerProcess } & AsyncDisposable;

async function startServer(drives: string, program?: string): Promise<Server> {
  const env = { MINIO_CI_CD: '1', MINIO_UPDATE: 'off', MINIO_BROWSER: 'off' };
  const process = await ServerProcess.start([drives], env, program === undefined ? {} : { program });
  const site = new Site({ url: process.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  const dispose = async (): Promise<void> => {
    site.close();
    await process.end('SIGKILL');
  };
  return Object.assign(site, { process, [Symbol.asyncDispose]: dispose });
}

const keyOf = (index: number): string =>
  `${String(Math.floor(index / 1000)).padStart(4, '0')}/${String(index).padStart(7, '0')}`;

/** Returns the index after that of the last object. */
async function write(site: Site, bucket: string, isDone: (index: number) => boolean, first = 0): Promise<number> {
  let index = first;
  const writer = async (): Promise<void> => {
    while (!isDone(index)) await site.put(bucket, keyOf(index++), BODY);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, writer));
  return index;
}

/** Returns the time at which the condition held. */
async function until(what: string, condition: () => Promise<boolean>): Promise<number> {
  const deadlineMs = performance.now() + GIVE_UP_MS;
  while (!(await condition())) {
    if (performance.now() > deadlineMs) throw new Error(`gave up waiting for ${what}`);
    await sleep(POLL_MS);
  }
  return performance.now();
}

async function countObjects({ s3 }: Site, bucket: string): Promise<number> {
  let count = 0;
  let marker: Marker | undefined;
  do {
    const page = await s3.listVersions(bucket, { marker });
    count += page.entries.length;
    marker = page.next;
  } while (marker !== undefined);
  return count;
}

/**
 * Returns the time at which the target had all objects. Both servers send in about the order of writing, so it polls
 * only the last ones, which costs the servers little. A listing then confirms that none is missing.
 */
async function arrival(target: Site, bucket: string, count: number): Promise<number> {
  const has = async (key: string): Promise<boolean> =>
    (await target.s3.head(bucket, key).catch(() => undefined)) !== undefined;
  for (let index = count - 1; index >= Math.max(0, count - 128); index--)
    await until(keyOf(index), () => has(keyOf(index)));
  let listedMs = 0;
  await until(`all objects of ${bucket}`, async () => {
    listedMs = performance.now();
    return (await countObjects(target, bucket)) === count;
  });
  return listedMs;
}

async function measure(
  folder: string,
  minio: string | undefined,
  durationMs: number,
  backlog: number,
): Promise<Figures> {
  await using source = await startServer(join(folder, 'source{1...4}'), minio);
  await using target = await startServer(join(folder, 'target{1...4}'), minio);
  for (const bucket of ['live', 'backlog']) for (const site of [source, target]) await site.makeBucket(bucket);
  await source.replicate('live', target.address);
  const arn = await source.replicate('backlog', target.address);

  await target.process.end();
  await write(source, 'backlog', (index) => index >= backlog);
  await target.process.start();
  const returnedMs = performance.now();
  if (minio !== undefined) {
    const query = { bucket: 'backlog', type: '' };
    await until('the target', async () =>
      (await source.admin('GET', 'list-remote-targets', query)).includes('"isOnline":true'),
    );
    await source.call({ method: 'PUT', bucket: 'backlog', query: { 'replication-reset': '', arn } });
  }
  const firstMs = await until(
    'the first object',
    async () => (await target.s3.listVersions('backlog', { maxKeys: 1 })).entries.length > 0,
  );
  const drainedMs = await arrival(target, 'backlog', backlog);

  // Last, so that the drain has warmed up both servers.
  const startedMs = performance.now();
  const written = await write(source, 'live', () => performance.now() > startedMs + 2 * durationMs);
  const writtenMs = performance.now();
  const lagSeconds = ((await arrival(target, 'live', written)) - writtenMs) / 1000;
  return {
    putsPerSecond: (written * 1000) / (writtenMs - startedMs),
    lagSeconds,
    startSeconds: (firstMs - returnedMs) / 1000,
    drainedPerSecond: (backlog * 1000) / (drainedMs - firstMs),
  };
}

/**
 * The peak resident memory of a source with a backlog of each size, in MB. At each size the target returns for a while,
 * so the figure covers the outage, the listing of the backlog and sending.
 */
async function measureMemory(folder: string, durationMs: number, sizes: readonly number[]): Promise<number[]> {
  await using source = await startServer(join(folder, 'source'));
  await using target = await startServer(join(folder, 'target'));
  for (const site of [source, target]) await site.makeBucket('backlog');
  const arn = await source.replicate('backlog', target.address);
  const status = async () => (await source.targets('backlog'))[0];
  const peaks: number[] = [];
  let written = 0;
  for (const size of sizes) {
    await target.process.end('SIGKILL');
    const end = written + size - ((await status())?.backlog.count ?? 0);
    written = await write(source, 'backlog', (index) => index >= end, written);
    // A change of the rules makes the source list the bucket, as a restart does.
    await source.setRules('backlog', { arn, priority: size });
    await until('the listing', async () => (await status())?.scanning === false);
    await target.process.start();
    await until('the target', async () => (await status())?.online === true);
    await sleep(durationMs / 2);
    const report = readFileSync(`/proc/${source.process.pid}/status`, 'utf8');
    peaks.push(Number(/VmHWM:\s+(\d+)/.exec(report)?.[1]) / 1024);
  }
  return peaks;
}

export async function run(durationMs: number): Promise<void> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  const program = process.env['MTS_MINIO'];
  try {
    const mts = await measure(join(folder, 'mts'), undefined, durationMs, BACKLOG);
    const minio =
      program === undefined ? undefined : await measure(join(folder, 'minio'), program, durationMs, BACKLOG);
    const print = (what: string, name: keyof Figures, unit: string): void => {
      const cell = (figures: Figures): string => `${figures[name].toFixed(unit === ' s' ? 1 : 0)}${unit}`;
      const ratio = minio && unit === '/s' ? [`ratio ${(mts[name] / minio[name]).toFixed(2)}`] : [];
      console.log(
        [`${what.padEnd(44)} mts ${cell(mts)}`, ...(minio ? [`MinIO ${cell(minio)}`] : []), ...ratio].join('  |  '),
      );
    };
    print(`replication: PUT 4 KiB x${CONCURRENCY} with a rule`, 'putsPerSecond', '/s');
    print('replication: lag after the last PUT', 'lagSeconds', ' s');
    print('replication: first object after an outage', 'startSeconds', ' s');
    print(`replication: drain of ${BACKLOG} objects`, 'drainedPerSecond', '/s');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** On single drives in RAM where possible: that makes the writes quick, and files do not count as resident memory. */
export async function runMemory(durationMs: number): Promise<void> {
  const folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'mts-bench-'));
  try {
    const sizes = [BACKLOG, 10 * BACKLOG];
    const peaks = await measureMemory(folder, durationMs, sizes);
    const cells = peaks.map((peak, index) => `${peak.toFixed(0)} MB at ${sizes[index]}`);
    console.log(`${'replication: peak memory by backlog'.padEnd(44)} mts ${cells.join('  |  ')}`);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
