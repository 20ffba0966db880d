/**
 * The throughput table (see bench/README.md), as Markdown. MTS_MINIO and MTS_MC are the paths of the programs to compare
 * with, and MTS_BENCH_ONLY selects rows.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crowdedNode, realCluster, slowReads } from './conditions.js';
import { flatBucket } from './flat-bucket.js';
import { encrypted, fourNodes, oneNode, withTls, workers } from './loads.js';
import { mirror } from './mirror.js';
import { Table, type BenchContext } from './table.js';
import { warpPut } from './warp.js';

const WARM_UP_SECONDS = 15;

export async function run(durationMs: number): Promise<void> {
  if (!(durationMs > 0)) throw new Error('MTS_BENCH_SECONDS must be a number above 0.');
  const warmUpMs = 1000 * Number(process.env['MTS_BENCH_WARM_UP'] ?? WARM_UP_SECONDS);
  if (!(warmUpMs >= 0)) throw new Error('MTS_BENCH_WARM_UP must be a number of seconds, 0 or more.');
  const table = new Table(process.env['MTS_BENCH_ONLY']);
  const inFolder = async <T>(group: (context: BenchContext) => Promise<T>): Promise<T> => {
    const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
    try {
      return await group({ table, folder, durationMs, warmUpMs, minio: process.env['MTS_MINIO'] });
    } finally {
      rmSync(folder, { recursive: true });
    }
  };
  await inFolder(oneNode);
  await inFolder(warpPut);
  await inFolder(fourNodes);
  await inFolder(withTls);
  await inFolder(encrypted);
  await inFolder(realCluster);
  await inFolder(crowdedNode);
  await inFolder(slowReads);
  const projection = await inFolder(workers);
  await inFolder(mirror);
  await inFolder(flatBucket);
  table.summarize();
  if (projection.length > 0) console.log(['', ...projection].join('\n'));
}
