/** Compares encrypted and unencrypted objects in alternating slices, with two servers on the same disk. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BenchServer, measure, type Load, type ServerRow } from './server.js';

const MIB = 1024 * 1024;
const LOADS: readonly Load[] = [
  { op: 'put', sizeBytes: 10 * MIB, concurrency: 8, objects: 0 },
  { op: 'get', sizeBytes: 10 * MIB, concurrency: 8, objects: 40 },
];

/** Runs all loads for `durationMs` each; prints a row as each is done. */
export async function run(durationMs: number, print: (row: ServerRow) => void): Promise<void> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  const encrypting = await BenchServer.start(join(folder, 'encrypted'), undefined, {
    MINIO_KMS_SECRET_KEY: `bench:${randomBytes(32).toString('base64')}`,
    MINIO_KMS_AUTO_ENCRYPTION: 'on',
  });
  const plain = await BenchServer.start(join(folder, 'plain'));
  try {
    const endpoints = [
      { ...encrypting.endpoint, name: 'encrypted' },
      { ...plain.endpoint, name: 'plain' },
    ];
    const pids = new Map([
      ['encrypted', encrypting.pid],
      ['plain', plain.pid],
    ]);
    for (const load of LOADS) for await (const row of measure(endpoints, pids, load, durationMs)) print(row);
  } finally {
    await encrypting.stop();
    await plain.stop();
    rmSync(folder, { recursive: true });
  }
}
