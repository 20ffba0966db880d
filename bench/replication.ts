/**
 * Bucket replication between two servers on four drives each: the PUT rate with a rule, and how a backlog of small
 * objects drains after an outage. With MTS_MINIO=/path/to/minio, a pair of MinIO servers takes the same PUTs and drains
 * the same backlog with a resync. MTS_BENCH_OBJECTS is the size of the backlog (2,000).
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../test/e2e/server-process.js';
import { Site } from '../test/replication/site.js';

const BODY = Buffer.alloc(4096, 'x');
const CONCURRENCY = 16;
const POLL_MS = 100;
const GIVE_UP_MS = 1_800_000;

interface Figures {
  readonly putsPerSecond: number;
  /** From the last PUT until the target has that object. */
  readonly lagSeconds: number;
  /** From the target's return until it has the first object of the backlog. */
  readonly startSeconds: number;
  readonly drainedPerSecond: number;
  readonly peakMb: number;
}

const keyOf = (index: number): string =>
  `${String(Math.floor(index / 1000)).padStart(4, '0')}/${String(index).padStart(7, '0')}`;

/** Returns how many objects were written. */
async function write(site: Site, bucket: string, isDone: (count: number) => boolean): Promise<number> {
  let count = 0;
  const writer = async (): Promise<void> => {
    while (!isDone(count)) await site.put(bucket, keyOf(count++), BODY);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, writer));
  return count;
}

/** Returns the time at which the target had all of these objects. */
async function arrival(target: Site, bucket: string, indexes: readonly number[]): Promise<number> {
  const deadlineMs = performance.now() + GIVE_UP_MS;
  for (const index of indexes)
    while ((await target.s3.head(bucket, keyOf(index)).catch(() => undefined)) === undefined) {
      if (performance.now() > deadlineMs) throw new Error(`${keyOf(index)} was not replicated`);
      await sleep(POLL_MS);
    }
  return performance.now();
}

/** Both servers send in about the order of writing, so the last objects mark the end. */
const lastOf = (count: number): number[] => Array.from({ length: Math.min(count, 32) }, (_, i) => count - 1 - i);

async function measure(
  folder: string,
  minio: string | undefined,
  durationMs: number,
  backlog: number,
): Promise<Figures> {
  const start = (name: string): Promise<ServerProcess> =>
    ServerProcess.start(
      [join(folder, `${name}{1...4}`)],
      { MINIO_CI_CD: '1', MINIO_UPDATE: 'off' },
      minio ? { program: minio } : {},
    );
  await using sourceProcess = await start('source');
  await using targetProcess = await start('target');
  const siteOf = ({ url }: ServerProcess): Site => new Site({ url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  const [source, target] = [siteOf(sourceProcess), siteOf(targetProcess)];
  try {
    for (const bucket of ['warm', 'live', 'backlog'])
      for (const site of [source, target]) await site.makeBucket(bucket);
    for (const bucket of ['warm', 'live']) await source.replicate(bucket, target.address);
    const arn = await source.replicate('backlog', target.address);
    const writeFor = (bucket: string): Promise<number> => {
      const endMs = performance.now() + durationMs;
      return write(source, bucket, () => performance.now() > endMs);
    };
    await arrival(target, 'warm', lastOf(await writeFor('warm')));
    const startedMs = performance.now();
    const written = await writeFor('live');
    const writtenMs = performance.now();
    const lagSeconds = ((await arrival(target, 'live', lastOf(written))) - writtenMs) / 1000;

    await targetProcess.end();
    await write(source, 'backlog', (count) => count >= backlog);
    await targetProcess.start();
    const returnedMs = performance.now();
    if (minio !== undefined) {
      const isOnline = async (): Promise<boolean> =>
        (await source.admin('GET', 'list-remote-targets', { bucket: 'backlog', type: '' })).includes('"isOnline":true');
      while (!(await isOnline())) await sleep(POLL_MS);
      await source.call({ method: 'PUT', bucket: 'backlog', query: { 'replication-reset': '', arn } });
    }
    while ((await target.s3.listVersions('backlog', { maxKeys: 1 })).entries.length === 0) await sleep(POLL_MS);
    const firstMs = performance.now();
    await arrival(target, 'backlog', lastOf(backlog));
    if (minio === undefined) while (!(await source.isDrained('backlog'))) await sleep(POLL_MS);
    const status = readFileSync(`/proc/${sourceProcess.pid}/status`, 'utf8');
    return {
      putsPerSecond: (written * 1000) / (writtenMs - startedMs),
      lagSeconds,
      startSeconds: (firstMs - returnedMs) / 1000,
      drainedPerSecond: (backlog * 1000) / (performance.now() - firstMs),
      peakMb: Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024,
    };
  } finally {
    source.close();
    target.close();
  }
}

export async function run(durationMs: number): Promise<void> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  const program = process.env['MTS_MINIO'];
  const backlog = Number(process.env['MTS_BENCH_OBJECTS'] ?? 2000);
  try {
    const mts = await measure(join(folder, 'mts'), undefined, durationMs / 2, backlog);
    const minio =
      program === undefined ? undefined : await measure(join(folder, 'minio'), program, durationMs / 2, backlog);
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
    print(`replication: drain of ${backlog} objects`, 'drainedPerSecond', '/s');
    print('replication: peak memory of the source', 'peakMb', ' MB');
  } finally {
    rmSync(folder, { recursive: true });
  }
}
