/**
 * Decommission of one of two pools of four drives: its rate on an idle server, the server's peak memory, and the
 * throughput of clients meanwhile. With MTS_MINIO=/path/to/minio, MinIO empties a pool with the same objects.
 * MTS_BENCH_SCALE multiplies the number of objects, and MTS_BENCH_ONLY selects among rate and clients.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolsClient, poolPhase } from '../src/shared/client/admin/index.js';
import { S3 } from '../src/shared/client/s3.js';
import { BenchServer } from './server.js';

const MIB = 1024 * 1024;
const SCALE = Number(process.env['MTS_BENCH_SCALE'] ?? 1);
const SMALL: Load = { name: '4 KiB', sizeBytes: 4096, count: Math.ceil(4000 * SCALE) };
const LARGE: Load = { name: '10 MiB', sizeBytes: 10 * MIB, count: Math.ceil(40 * SCALE) };
const CLIENTS = 8;
const CLIENT_KEYS = 64;
const FOREGROUND_MS = 4000;
/** Both servers do some work in the background just after their start. */
const SETTLE_MS = 1500;
const POLL_MS = 200;

interface Load {
  readonly name: string;
  readonly sizeBytes: number;
  readonly count: number;
}

interface Result {
  readonly seconds: number;
  /** The peak memory after each quarter of the objects. */
  readonly peaksMb: readonly number[];
}

const keyOf = (index: number): string => `object-${index}`;

interface Subject {
  readonly s3: S3;
  readonly pools: PoolsClient;
  readonly server: BenchServer;
  readonly folder: string;
  readonly source: string;
  readonly load: Load;
}

function clientOf({ endpoint: { url, accessKey, secretKey } }: BenchServer): S3 {
  return new S3({ name: 'bench', url: url.origin, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
}

/** Calls `request` from several clients until it returns false. */
async function concurrently(request: () => Promise<boolean>): Promise<void> {
  const client = async (): Promise<void> => {
    while (await request());
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}

/** Fills one pool, restarts the server with a second one, and measures. */
async function withFilledPool<T>(
  { root, minio }: { readonly root: string; readonly minio?: string },
  load: Load,
  measure: (it: Subject) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(root, 'run-'));
  const [source, destination] = [join(folder, 'old{1...4}'), join(folder, 'new{1...4}')];
  const serving = async <R>(drives: string[], work: (server: BenchServer, s3: S3) => Promise<R>): Promise<R> => {
    await using server = await BenchServer.start(folder, minio, {}, drives);
    const s3 = clientOf(server);
    return await work(server, s3).finally(() => s3.transport.close());
  };
  await serving([source], async (_, s3) => {
    await s3.createBucket('bench');
    const body = randomBytes(load.sizeBytes);
    let next = 0;
    await concurrently(async () => next < load.count && Boolean(await s3.put('bench', keyOf(next++), body)));
  });
  return serving([source, destination], async (server, s3) => {
    execFileSync('sync');
    await sleep(SETTLE_MS);
    return measure({ server, s3, folder, source, load, pools: new PoolsClient(s3) });
  });
}

async function decommission({ pools, source, server, folder, load }: Subject): Promise<Result> {
  const startMs = performance.now();
  await pools.startDecommission(source);
  const peaksMb: number[] = [];
  for (let phase = 'Draining'; phase !== 'Complete';) {
    if (phase !== 'Draining') throw new Error(`the decommission ended as ${phase}`);
    await sleep(POLL_MS);
    const status = await pools.status(source);
    phase = poolPhase(status);
    const share = phase === 'Complete' ? 1 : (status.decommissionInfo?.objectsDecommissioned ?? 0) / load.count;
    while (peaksMb.length < Math.floor(share * 4) && peaksMb.length < 4) peaksMb.push(server.peakMb);
  }
  const seconds = (performance.now() - startMs) / 1000;
  for (let i = 0; i < load.count; i++)
    if (!existsSync(join(folder, 'new1/bench', keyOf(i), 'xl.meta'))) throw new Error(`${keyOf(i)} was not moved`);
  return { seconds, peaksMb };
}

/** Requests per second of three GETs to one PUT, each of 4 KiB. */
async function foregroundRate(s3: S3, durationMs: number): Promise<number> {
  const body = randomBytes(4096);
  const startMs = performance.now();
  let count = 0;
  await concurrently(async () => {
    const key = `client-${count % CLIENT_KEYS}`;
    if (count++ % 4 === 0) await s3.put('clients', key, body);
    else await (await s3.get('clients', key)).body.toArray();
    return performance.now() - startMs < durationMs;
  });
  return (count * 1000) / (performance.now() - startMs);
}

/** The baseline is the mean of the rates before the start and after a cancellation, because the server warms up. */
async function printForeground({ s3, pools, source, load }: Subject): Promise<void> {
  await s3.createBucket('clients');
  for (let i = 0; i < CLIENT_KEYS; i++) await s3.put('clients', `client-${i}`, randomBytes(4096));
  await foregroundRate(s3, FOREGROUND_MS);
  const before = await foregroundRate(s3, FOREGROUND_MS / 2);
  const [during] = await Promise.all([foregroundRate(s3, FOREGROUND_MS), pools.startDecommission(source)]);
  const status = await pools.status(source);
  if (poolPhase(status) !== 'Draining')
    return console.log(`the decommission of ${load.name} objects ended before the clients; raise MTS_BENCH_SCALE`);
  await pools.cancelDecommission(source);
  const baseline = (before + (await foregroundRate(s3, FOREGROUND_MS / 2))) / 2;
  console.log(
    `clients during a decommission of ${load.name} objects  ${baseline.toFixed(0)}/s without, ${during.toFixed(0)}/s ` +
      `with it: ${((100 * during) / baseline).toFixed(0)} %; ` +
      `${status.decommissionInfo?.objectsDecommissioned} objects moved meanwhile`,
  );
}

function cell(name: string, { count, sizeBytes }: Load, { seconds, peaksMb }: Result): string {
  const rates = `${(count / seconds).toFixed(0)}/s, ${((count * sizeBytes) / MIB / seconds).toFixed(1)} MiB/s`;
  return `${name} ${rates} (peak memory ${peaksMb.at(-1)} MB)`;
}

async function printRates(root: string, load: Load, minio: string | undefined): Promise<void> {
  const own = await withFilledPool({ root }, load, decommission);
  const cells = [`decommission of ${load.count} x ${load.name}  ${cell('mts', load, own)}`];
  if (minio !== undefined) {
    const other = await withFilledPool({ root, minio }, load, decommission);
    cells.push(cell('MinIO', load, other), `ratio ${(other.seconds / own.seconds).toFixed(2)}`);
  }
  console.log(cells.join('  |  '));
  console.log(`  peak memory of mts after each quarter of the objects: ${own.peaksMb.join(', ')} MB`);
}

export async function run(): Promise<void> {
  const only = process.env['MTS_BENCH_ONLY']?.split(',') ?? ['rate', 'clients'];
  // Drives are removed at the end: on ext4, a mass deletion slows down the creation of files for some time.
  const root = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-decommission-'));
  try {
    if (only.includes('rate'))
      for (const load of [SMALL, LARGE]) await printRates(root, load, process.env['MTS_MINIO']);
    if (only.includes('clients'))
      for (const load of [{ ...SMALL, count: Math.ceil(SMALL.count / 2) }, LARGE])
        await withFilledPool({ root }, load, printForeground);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
