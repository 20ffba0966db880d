/**
 * S3 Select on 200 MB of CSV: the scan rate, and the latency of small GETs during a scan. With
 * MTS_MINIO=/path/to/minio, MinIO runs the same queries in alternating rounds.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateBucketCommand,
  GetObjectCommand,
  PutObjectCommand,
  S3Client,
  SelectObjectContentCommand,
} from '@aws-sdk/client-s3';
import { BenchServer } from './server.js';

const Bucket = 'select';
const TABLE_BYTES = 200_000_000;
const ROUNDS = 3;
const GET_PAUSE_MS = 5;
const LATENCY_SAMPLES_MIN = 500;

const QUERIES = {
  count: 'SELECT COUNT(*) FROM S3Object',
  filter: "SELECT s.id, s.customer FROM S3Object s WHERE s.total > 990 AND s.city = 'Oslo'",
  aggregate: "SELECT COUNT(*), AVG(CAST(s.quantity AS INT)) FROM S3Object s WHERE s.note LIKE '%door%'",
  'all rows': 'SELECT * FROM S3Object',
};

/** Orders of about 80 bytes. One in eight has a quoted field, and one in five has non-ASCII text. */
function table(): Buffer {
  const cities = ['Oslo', 'Rome', 'Zürich', 'Lisbon', 'Cork'];
  const chunks = [Buffer.from('id,time,customer,city,quantity,total,note\n')];
  for (let id = 0, size = 0; size < TABLE_BYTES; size += chunks.at(-1)!.length) {
    const lines = Array.from({ length: 1000 }, () => {
      const time = new Date(1.7e12 + ++id * 1000).toISOString().replace('.000', '');
      const note = id % 8 === 0 ? '"ring twice, back door"' : 'standard delivery';
      return `${id},${time},customer-${(id * 7919) % 100_003},${cities[id % 5]},${id % 17},${((id * 104_729) % 100_001) / 100},${note}\n`;
    });
    chunks.push(Buffer.from(lines.join('')));
  }
  return Buffer.concat(chunks);
}

class Subject {
  readonly s3: S3Client;

  constructor(
    readonly name: string,
    readonly server: BenchServer,
  ) {
    const { url, region, accessKey: accessKeyId, secretKey: secretAccessKey } = server.endpoint;
    const credentials = { accessKeyId, secretAccessKey };
    this.s3 = new S3Client({ endpoint: url.origin, region, credentials, forcePathStyle: true });
  }

  /** User and system time of all threads; the kernel counts hundredths of a second. */
  get cpuSeconds(): number {
    const fields = readFileSync(`/proc/${this.server.pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
    return (Number(fields[11]) + Number(fields[12])) / 100;
  }

  async scan(Expression: string): Promise<{ seconds: number; cpuSeconds: number; returnedBytes: number }> {
    const [startMs, startCpu] = [performance.now(), this.cpuSeconds];
    const { Payload } = await this.s3.send(
      new SelectObjectContentCommand({
        Bucket,
        Key: 'orders.csv',
        Expression,
        ExpressionType: 'SQL',
        InputSerialization: { CSV: { FileHeaderInfo: 'USE' } },
        OutputSerialization: { CSV: {} },
      }),
    );
    let returnedBytes = 0;
    for await (const { Records } of Payload!) returnedBytes += Records?.Payload?.length ?? 0;
    return { seconds: (performance.now() - startMs) / 1000, cpuSeconds: this.cpuSeconds - startCpu, returnedBytes };
  }

  /** The sorted latencies of 4 KiB GETs, sent one after the other until `isDone`. */
  async getLatencies(isDone: (count: number) => boolean): Promise<number[]> {
    const latencies: number[] = [];
    while (!isDone(latencies.length)) {
      const startMs = performance.now();
      const { Body } = await this.s3.send(new GetObjectCommand({ Bucket, Key: 'small' }));
      await Body!.transformToByteArray();
      latencies.push(performance.now() - startMs);
      await sleep(GET_PAUSE_MS);
    }
    return latencies.sort((a, b) => a - b);
  }

  async getLatenciesDuringScans(): Promise<number[]> {
    let isScanning = true;
    const latencies = this.getLatencies((count) => count >= LATENCY_SAMPLES_MIN).finally(() => (isScanning = false));
    while (isScanning) await this.scan(QUERIES.filter);
    return latencies;
  }
}

const percentile = (sorted: readonly number[], fraction: number): number =>
  sorted[Math.floor(sorted.length * fraction)]!;
const median = (values: readonly number[]): number =>
  percentile(
    values.toSorted((a, b) => a - b),
    0.5,
  );

async function printScanRate(subjects: readonly Subject[], name: string, query: string, bytes: number): Promise<void> {
  const rounds: Awaited<ReturnType<Subject['scan']>>[][] = subjects.map(() => []);
  for (let round = 0; round < ROUNDS; round++)
    for (const [i, subject] of subjects.entries()) rounds[i]!.push(await subject.scan(query));
  if (new Set(rounds.flat().map(({ returnedBytes }) => returnedBytes)).size > 1)
    console.log(`${name}: the results differ in size`);
  const results = rounds.map((scans) => ({
    rate: bytes / 1e6 / median(scans.map(({ seconds }) => seconds)),
    cpu: median(scans.map(({ cpuSeconds }) => cpuSeconds)),
  }));
  const cells = results.map(
    ({ rate, cpu }, i) => `${subjects[i]!.name} ${rate.toFixed(0)} MB/s (CPU ${cpu.toFixed(2)} s)`,
  );
  const [mts, minio] = results;
  if (mts && minio)
    cells.push(`ratio ${(mts.rate / minio.rate).toFixed(2)} (by CPU time ${(minio.cpu / mts.cpu).toFixed(2)})`);
  console.log(`select ${name.padEnd(11)} ${cells.join('  |  ')}`);
}

export async function run(): Promise<void> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  const minio = process.env['MTS_MINIO'];
  const subjects: Subject[] = [];
  try {
    subjects.push(new Subject('mts', await BenchServer.start(join(folder, 'mts'))));
    if (minio !== undefined) subjects.push(new Subject('MinIO', await BenchServer.start(join(folder, 'minio'), minio)));
    const Body = table();
    for (const { s3 } of subjects) {
      await s3.send(new CreateBucketCommand({ Bucket }));
      await s3.send(new PutObjectCommand({ Bucket, Key: 'orders.csv', Body }));
      await s3.send(new PutObjectCommand({ Bucket, Key: 'small', Body: Body.subarray(0, 4096) }));
    }
    for (const [name, query] of Object.entries(QUERIES)) await printScanRate(subjects, name, query, Body.length);
    for (const subject of subjects) {
      const idle = await subject.getLatencies((count) => count >= LATENCY_SAMPLES_MIN);
      const busy = await subject.getLatenciesDuringScans();
      const cell = (sorted: number[]): string =>
        `p50 ${percentile(sorted, 0.5).toFixed(1)} ms, p99 ${percentile(sorted, 0.99).toFixed(1)} ms`;
      console.log(
        `GET 4 KiB, ${subject.name.padEnd(7)} during a scan ${cell(busy)}  |  idle ${cell(idle)}  |  peak memory ${subject.server.peakMb} MB`,
      );
    }
  } finally {
    for (const { s3, server } of subjects) {
      s3.destroy();
      await server.stop();
    }
    rmSync(folder, { recursive: true });
  }
}
