/**
 * `npm run bench [SECTION ...]`: the kernels, the throughput table, healing and the CLI, each with its baseline from
 * the same run. Figures vary with the machine, so compare the ratios. MTS_BENCH_SECONDS sets how long each load runs
 * (5).
 */
import { run as benchApply } from './apply.js';
import { run as benchBulk } from './bulk.js';
import { run as benchCli } from './cli.js';
import { run as benchDecommission } from './decommission.js';
import { run as benchEvents } from './events.js';
import { run as benchHeal } from './heal.js';
import { run as benchKernel } from './kernel.js';
import { run as benchLargeBodies } from './large-bodies.js';
import { run as benchMd5 } from './md5.js';
import { run as benchMemory } from './memory.js';
import { run as benchPeer } from './peer.js';
import { run as benchReactions, type ReactionRow } from './reactions.js';
import { run as benchReplication, runMemory as benchReplicationMemory } from './replication.js';
import { run as benchSelect } from './select.js';
import { run as benchServer, type ServerRow } from './server.js';
import { run as benchSftp } from './sftp.js';
import { run as benchStartUp } from './start-up.js';
import { run as benchThroughput } from './throughput/index.js';

const durationMs = Number(process.env['MTS_BENCH_SECONDS'] ?? 5) * 1000;
const sections = process.argv.slice(2);
const wants = (section: string): boolean => sections.length === 0 || sections.includes(section);

function rate(sizeBytes: number, bytesPerSecond: number, opsPerSecond: number): string {
  return sizeBytes >= 1024 * 1024
    ? `${(bytesPerSecond / 1024 / 1024).toFixed(0)} MiB/s`
    : `${opsPerSecond.toFixed(0)}/s`;
}

function printServerRow({ load, result, processor, floor }: ServerRow): void {
  const name = `${load.op} ${load.sizeBytes >= 1024 * 1024 ? `${load.sizeBytes / 1024 / 1024} MiB` : `${load.sizeBytes / 1024} KiB`} x${load.concurrency}`;
  const cells = result.rows.map((row, i) => {
    const figures = [`p50 ${row.p50Ms.toFixed(1)} ms`, `p99 ${row.p99Ms.toFixed(1)} ms`];
    const spent = processor[i];
    if (spent) figures.push(`CPU time ${spent.requestMs.toFixed(2)} ms`, `idle CPU ${(spent.idle * 100).toFixed(0)} %`);
    if (row.errors > 0) figures.push(`${row.errors} errors: ${row.firstError}`);
    return `${row.endpoint} ${rate(load.op === 'put' || load.op === 'get' ? load.sizeBytes : 0, row.bytesPerSecond, row.opsPerSecond)} (${figures.join(', ')})`;
  });
  if (result.ratio !== undefined) cells.push(`ratio ${result.ratio.toFixed(2)}`);
  if (floor) cells.push(`${floor.what} ${rate(load.sizeBytes, floor.bytesPerSecond, floor.opsPerSecond)}`);
  console.log(`${name.padEnd(18)} ${cells.join('  |  ')}`);
}

function printReactionRow({ what, mts, minio }: ReactionRow): void {
  const time = (ms = Infinity): string =>
    ms === Infinity ? 'over a minute' : ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
  const cell = (times: readonly number[]): string =>
    times.length < 10
      ? times.map((ms) => time(ms)).join(', ')
      : `p50 ${time(times[times.length >> 1])}, p99 ${time(times[Math.floor(times.length * 0.99)])}`;
  console.log([`${what}: mts ${cell(mts)}`, ...(minio === undefined ? [] : [`MinIO ${cell(minio)}`])].join('  |  '));
}

if (wants('kernel')) benchKernel();
if (wants('md5')) benchMd5();
if (wants('peer')) await benchPeer(durationMs);
if (wants('throughput')) await benchThroughput(durationMs);
// Only on request: the same loads on one node, beside the disk's limits or a server that is already running.
if (sections.includes('server')) {
  const { peakMb } = await benchServer(durationMs, printServerRow);
  console.log(`peak memory of the server: ${peakMb} MB`);
}
if (wants('decommission')) await benchDecommission();
if (wants('select')) await benchSelect();
if (wants('replication')) await benchReplication(durationMs);
if (wants('replication-memory')) await benchReplicationMemory(durationMs);
if (wants('reactions')) {
  if (process.getuid?.() === 0) await benchReactions(printReactionRow);
  else console.log('latency during failures: requires root to create network namespaces');
}
if (wants('heal')) await benchHeal();
if (wants('bulk')) await benchBulk();
// Only on request: it needs the services of `npm run test:rest`.
if (sections.includes('events')) await benchEvents(process.env['MTS_BENCH_TARGETS']);
if (sections.includes('large-bodies')) await benchLargeBodies(process.env['MTS_BENCH_ROUTES']);
if (sections.includes('memory')) await benchMemory();
if (sections.includes('sftp')) await benchSftp();
if (wants('start-up')) benchStartUp();
if (wants('cli')) await benchCli();
if (wants('apply')) await benchApply();
