/**
 * Drive rebuild speed. A server on four drives (2+2) stores small and large objects, stops, and restarts with one drive
 * wiped. It is compared with a synced raw copy of the same files to the same disk and, with MTS_MINIO=/path/to/minio,
 * with MinIO. Measured from the first object on the drive to the last.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { decodeHealingTracker } from '../src/shared/format/index.js';
import { BenchServer } from './server.js';

const MIB = 1024 * 1024;
const BUCKET = 'bench-heal';
const LOADS = [
  { name: 'heal 10 MiB objects', sizeBytes: 10 * MIB, count: 40 },
  { name: 'heal 4 KiB objects', sizeBytes: 4096, count: 2000 },
] as const;
type Load = (typeof LOADS)[number];
const LIMIT_MS = 10 * 60_000;

/** The write rate to the drive. */
export interface HealRate {
  readonly bytesPerSecond: number;
  readonly objectsPerSecond: number;
}

export interface HealRow {
  readonly name: string;
  readonly mts: HealRate;
  readonly rawCopy: HealRate;
  readonly minio: HealRate | undefined;
}

export async function run(print: (row: HealRow) => void): Promise<void> {
  for (const load of LOADS) print(await runLoad(load));
}

async function runLoad({ name, sizeBytes, count }: Load): Promise<HealRow> {
  const minio = process.env['MTS_MINIO'];
  const { healed, rawCopy } = await loseDrive(sizeBytes, count);
  return {
    name,
    mts: healed,
    rawCopy,
    minio: minio === undefined ? undefined : (await loseDrive(sizeBytes, count, minio)).healed,
  };
}

/** Fills four drives, copies one, wipes it, and lets the server rebuild it. */
async function loseDrive(
  sizeBytes: number,
  count: number,
  minio?: string,
): Promise<{ readonly healed: HealRate; readonly rawCopy: HealRate }> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  try {
    await fill(folder, sizeBytes, count, minio);
    const drive = join(folder, 'd2');
    const copy = join(folder, 'copy');
    execFileSync('sync');
    const copyStartedMs = performance.now();
    cpSync(drive, copy, { recursive: true });
    execFileSync('sync', ['-f', copy]);
    const copyMs = performance.now() - copyStartedMs;
    const bytes = bytesBelow(join(copy, BUCKET));
    for (const entry of readdirSync(drive)) rmSync(join(drive, entry), { recursive: true });

    const server = await BenchServer.start(folder, minio);
    try {
      const rate = (ms: number): HealRate => ({
        bytesPerSecond: (bytes * 1000) / ms,
        objectsPerSecond: (count * 1000) / ms,
      });
      return { healed: rate(await healMs(drive)), rawCopy: rate(copyMs) };
    } finally {
      await server.stop();
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function fill(folder: string, sizeBytes: number, count: number, minio: string | undefined): Promise<void> {
  const server = await BenchServer.start(folder, minio);
  try {
    const { url, accessKey, secretKey } = server.endpoint;
    const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey };
    const s3 = new S3Client({ endpoint: url.origin, region: 'us-east-1', forcePathStyle: true, credentials });
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
    const body = Buffer.alloc(sizeBytes, 'mts');
    let next = 0;
    const put = async (): Promise<void> => {
      for (let i = next++; i < count; i = next++)
        await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: `dir-${i % 10}/key-${i}`, Body: body }));
    };
    await Promise.all(Array.from({ length: 8 }, put));
  } finally {
    await server.stop();
  }
}

/** The time from the first healed object to the end of the drive's heal. */
async function healMs(drive: string): Promise<number> {
  const limitMs = performance.now() + LIMIT_MS;
  let startedMs: number | undefined;
  while (performance.now() < limitMs) {
    if (startedMs === undefined && holdsObjects(drive)) startedMs = performance.now();
    if (startedMs !== undefined && isHealed(drive)) return performance.now() - startedMs;
    await sleep(10);
  }
  throw new Error(`the drive ${drive} was not healed within ${LIMIT_MS / 60_000} minutes`);
}

function holdsObjects(drive: string): boolean {
  return existsSync(join(drive, BUCKET)) && readdirSync(join(drive, BUCKET)).length > 0;
}

function isHealed(drive: string): boolean {
  try {
    return decodeHealingTracker(readFileSync(join(drive, '.minio.sys/buckets/.healing.bin'))).isFinished;
  } catch {
    return false;
  }
}

function bytesBelow(folder: string): number {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files.reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0);
}
