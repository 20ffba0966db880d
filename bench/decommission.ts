/**
 * Decommission of one of two pools of four drives: its rate on an idle server, the server's peak memory, and the
 * throughput of clients meanwhile. With MTS_MINIO=/path/to/minio, MinIO empties a pool with the same objects.
 * MTS_BENCH_SCALE multiplies the number of objects.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolsClient, poolPhase } from '../src/client/admin/index.js';
import { S3 } from '../src/client/s3.js';
import { BenchServer } from './server.js';

const MIB = 1024 * 1024;
const SCALE = Number(process.env['MTS_BENCH_SCALE'] ?? 1);
const LOADS = [
  { name: '4 KiB', sizeBytes: 4096, count: Math.ceil(2000 * SCALE) },
  { name: '10 MiB', sizeBytes: 10 * MIB, count: Math.ceil(30 * SCALE) },
];
const CLIENTS = 8;
const FOREGROUND_MS = 3000;

type Load = (typeof LOADS)[number];

interface Subject {
  readonly s3: S3;
  readonly pools: PoolsClient;
  readonly server: BenchServer;
  readonly source: string;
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
  load: Load,
  minio: string | undefined,
  measure: (it: Subject) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-decommission-'));
  const [source, destination] = [join(folder, 'old{1...4}'), join(folder, 'new{1...4}')];
  const serving = async <R>(drives: string[], work: (server: BenchServer, s3: S3) => Promise<R>): Promise<R> => {
    const server = await BenchServer.start(folder, minio, {}, drives);
    const s3 = clientOf(server);
    try {
      return await work(server, s3);
    } finally {
      s3.transport.close();
      await server.stop();
    }
  };
  try {
    await serving([source], async (_, s3) => {
      await s3.createBucket('bench');
      const body = randomBytes(load.sizeBytes);
      let next = 0;
      await concurrently(async () => next < load.count && Boolean(await s3.put('bench', `object-${next++}`, body)));
    });
    return await serving([source, destination], (server, s3) =>
      measure({ server, s3, source, pools: new PoolsClient(s3) }),
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function decommission({ pools, source, server }: Subject): Promise<{ seconds: number; peakMb: number }> {
  const startMs = performance.now();
  await pools.startDecommission(source);
  for (;;) {
    const phase = poolPhase(await pools.status(source));
    if (phase === 'Complete') return { seconds: (performance.now() - startMs) / 1000, peakMb: server.peakMb };
    if (phase !== 'Draining') throw new Error(`the decommission ended as ${phase}`);
    await sleep(200);
  }
}

/** Requests per second of three GETs to one PUT, each of 4 KiB. */
async function foregroundRate(s3: S3): Promise<number> {
  const body = randomBytes(4096);
  const startMs = performance.now();
  let count = 0;
  await concurrently(async () => {
    const key = `client-${count % 64}`;
    if (count++ % 4 === 0) await s3.put('clients', key, body);
    else await (await s3.get('clients', key)).body.toArray();
    return performance.now() - startMs < FOREGROUND_MS;
  });
  return (count * 1000) / (performance.now() - startMs);
}

async function printForeground(load: Load, { s3, pools, source }: Subject): Promise<void> {
  await s3.createBucket('clients');
  for (let i = 0; i < 64; i++) await s3.put('clients', `client-${i}`, randomBytes(4096));
  await foregroundRate(s3);
  const before = await foregroundRate(s3);
  await pools.startDecommission(source);
  const during = await foregroundRate(s3);
  const note = poolPhase(await pools.status(source)) === 'Draining' ? '' : '; it ended early, raise MTS_BENCH_SCALE';
  console.log(
    `clients during a decommission of ${load.name} objects  ${before.toFixed(0)}/s before, ${during.toFixed(0)}/s ` +
      `during: ${((100 * during) / before).toFixed(0)} % (required 70 %)${note}`,
  );
}

export async function run(): Promise<void> {
  const minio = process.env['MTS_MINIO'];
  for (const load of LOADS) {
    const cell = (name: string, { seconds, peakMb }: Awaited<ReturnType<typeof decommission>>): string =>
      `${name} ${(load.count / seconds).toFixed(0)}/s, ${((load.count * load.sizeBytes) / MIB / seconds).toFixed(1)} MiB/s` +
      ` (peak memory ${peakMb} MB)`;
    const own = await withFilledPool(load, undefined, decommission);
    const other = minio === undefined ? undefined : await withFilledPool(load, minio, decommission);
    const beside = other && [cell('MinIO', other), `ratio ${(other.seconds / own.seconds).toFixed(2)} (required 1.0)`];
    console.log([`decommission of ${load.count} x ${load.name}  ${cell('mts', own)}`, ...(beside ?? [])].join('  |  '));
    await withFilledPool(load, undefined, (subject) => printForeground(load, subject));
  }
}
