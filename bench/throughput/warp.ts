/** MinIO's own load generator. Unlike that of `mts perf`, it sends signed chunks of 64 KiB, as minio-go does over HTTP. */
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BenchServer, KEYS } from '../server.js';
import type { BenchContext } from './table.js';

/** The servers take turns, so that a change in the machine's speed affects both. */
const ROUNDS = 2;
/** warp analyzes only the seconds in which all of its clients were busy. */
const SECONDS_MIN = 5;

/** Returns MiB/s. */
async function put(warp: string, { endpoint }: BenchServer, folder: string, durationMs: number): Promise<number> {
  execFileSync('sync');
  const seconds = Math.max(Math.ceil(durationMs / 1000), SECONDS_MIN);
  const server = ['--host', endpoint.url.host, '--access-key', KEYS.accessKey, '--secret-key', KEYS.secretKey];
  const load = ['--obj.size', '10MiB', '--concurrent', '8', '--duration', `${seconds}s`, '--noclear', '--no-color'];
  const { stdout } = await promisify(execFile)(warp, ['put', ...server, ...load], { cwd: folder });
  const rate = /Average: ([\d.]+) MiB\/s/.exec(stdout)?.[1];
  if (rate === undefined || /Errors: [1-9]/.test(stdout))
    throw new Error(`warp failed on ${endpoint.name}:\n${stdout}`);
  return Number(rate);
}

export async function warpPut({ table, folder, durationMs, warmUpMs, minio }: BenchContext): Promise<void> {
  if (!table.wants('warp-put-10m')) return;
  const warp = process.env['MTS_WARP'];
  if (warp === undefined)
    return table.add('warp-put-10m', { mts: 'Set MTS_WARP', comparedWith: undefined, value: undefined });
  await using mts = await BenchServer.start(join(folder, 'mts'));
  await using other = minio === undefined ? undefined : await BenchServer.start(join(folder, 'minio'), minio);
  const subjects = (other ? [mts, other] : [mts]).map((server) => ({ server, rate: 0 }));
  if (warmUpMs > 0) for (const { server } of subjects) await put(warp, server, folder, warmUpMs);
  for (let round = 0; round < ROUNDS; round++)
    for (const subject of round % 2 === 0 ? subjects : subjects.toReversed())
      subject.rate += (await put(warp, subject.server, folder, durationMs)) / ROUNDS;
  const [own = 0, theirs] = subjects.map(({ rate }) => rate);
  table.add('warp-put-10m', {
    mts: `${own.toFixed(0)} MiB/s`,
    comparedWith: theirs === undefined ? undefined : `MinIO: ${theirs.toFixed(0)} MiB/s`,
    value: theirs === undefined ? undefined : own / theirs,
  });
}
