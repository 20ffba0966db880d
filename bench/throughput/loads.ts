/** Rows that put two servers under the same load in alternating slices: one node, four nodes, TLS, encryption and request workers. */
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { PerfEndpoint, PerfOp } from '../../src/cli/operations/index.js';
import { TestCluster, type ClusterOptions, type TestNode } from '../../test/support/cluster/harness.js';
import { ACCESS_KEY, SECRET_KEY } from '../../test/support/servers/server-process.js';
import { writeCertificate } from '../certificate.js';
import {
  BenchServer,
  encryptionSettings,
  endpointOf,
  measure,
  MIB,
  type CpuUse,
  type Load,
  type ServerRow,
} from '../server.js';
import type { BenchContext, Measurement, RowId } from './table.js';

const PROJECTED_CORES = 16;

const large = (op: PerfOp, sizeBytes: number, objects = 0): Load => ({ op, sizeBytes, concurrency: 8, objects });
export const small = (op: PerfOp, objects = 0, concurrency = 16): Load => ({
  op,
  sizeBytes: 4096,
  concurrency,
  objects,
});
export const GET_10M = large('get', 10 * MIB, 24);
export const PUT_10M = large('put', 10 * MIB);

export interface Subject {
  readonly endpoint: PerfEndpoint;
  readonly pid?: number;
}

export async function compare(subjects: readonly Subject[], load: Load, durationMs: number): Promise<ServerRow> {
  // The writes and deletions of the previous row must not slow this one down.
  execFileSync('sync');
  const endpoints = subjects.map(({ endpoint }) => endpoint);
  const pids = new Map(subjects.flatMap(({ endpoint, pid }) => (pid === undefined ? [] : [[endpoint.name, pid]])));
  let last: ServerRow | undefined;
  for await (const row of measure(endpoints, pids, load, durationMs)) last = row;
  if (last === undefined) throw new Error(`the ${load.op} load gave no result`);
  return last;
}

/**
 * JIT compilation takes many seconds of CPU time in each process, which a server in production has behind it. All
 * subjects get the same load, because it also changes their directories: ext4 is slow where files were just deleted.
 */
export async function warmUp(subjects: readonly Subject[], { warmUpMs }: BenchContext): Promise<void> {
  if (warmUpMs === 0) return;
  await compare(subjects, small('mixed', 100), warmUpMs / 3);
  await compare(subjects, large('mixed', 2 * MIB, 16), warmUpMs / 3);
}

async function compareWarm(subjects: readonly Subject[], load: Load, context: BenchContext): Promise<ServerRow> {
  const { durationMs, warmUpMs } = context;
  // Deletions use up their objects, so they warm up in a run of their own.
  if (load.op === 'delete' && warmUpMs > 0) await compare(subjects, load, durationMs);
  return compare(subjects, { ...load, warmUpMs }, durationMs);
}

export function measurementOf({ load, result, processor }: ServerRow): Measurement {
  const [mts = '', other] = result.rows.map(({ bytesPerSecond, opsPerSecond }, index) => {
    const rate =
      load.sizeBytes >= MIB
        ? `${(bytesPerSecond / MIB).toFixed(0)} MiB/s`
        : `${opsPerSecond.toFixed(0)}${load.op === 'list' ? ' keys' : ''}/s`;
    const cpu = processor[index];
    return cpu === undefined ? rate : `${rate} (${cpu.requestMs.toPrecision(3)} ms)`;
  });
  const failed = result.rows.find(({ errors }) => errors > 0);
  return {
    mts,
    comparedWith: other && `${result.rows[1]?.endpoint}: ${other}`,
    value: result.ratio,
    error: failed && `${failed.endpoint}: ${failed.firstError}`,
  };
}

export async function oneNode(context: BenchContext): Promise<void> {
  const { table, folder, durationMs, minio } = context;
  const loads: readonly (readonly [RowId, Load])[] = [
    ['node-get-10m', GET_10M],
    ['node-get-1m', large('get', MIB, 100)],
    ['node-get-4k', small('get', 1000)],
    ['node-stat', small('stat', 1000)],
    ['node-list', small('list', 2000, 4)],
    ['node-put-4k', small('put')],
    // About as many objects as can be deleted in that time.
    ['node-delete', small('delete', Math.ceil(durationMs))],
    ['node-put-1m', large('put', MIB)],
    ['node-put-10m', PUT_10M],
  ];
  const wanted = loads.filter(([id]) => table.wants(id));
  if (wanted.length === 0) return;
  await using mts = await BenchServer.start(join(folder, 'mts'));
  await using other = minio === undefined ? undefined : await BenchServer.start(join(folder, 'minio'), minio);
  const subjects = other ? [mts, other] : [mts];
  await warmUp(subjects, context);
  for (const [id, load] of wanted) table.add(id, measurementOf(await compareWarm(subjects, load, context)));
}

type LargeRows = 'cluster' | 'tls-node' | 'tls-cluster' | 'sse';

const wantsLarge = ({ table }: BenchContext, name: LargeRows): boolean =>
  table.wants(`${name}-get-10m`, `${name}-put-10m`);

async function addLarge(context: BenchContext, name: LargeRows, subjects: readonly Subject[]): Promise<void> {
  const { table } = context;
  await warmUp(subjects, context);
  for (const [id, load] of [
    [`${name}-get-10m`, GET_10M],
    [`${name}-put-10m`, PUT_10M],
  ] as const)
    if (table.wants(id)) table.add(id, measurementOf(await compareWarm(subjects, load, context)));
}

/** MinIO's nodes verify each other, so the certificate must name all their addresses. */
export async function startCluster(
  options: ClusterOptions,
  launch = (node: TestNode): void => node.launch(),
): Promise<TestCluster> {
  const cluster = await TestCluster.prepare(options);
  try {
    const addresses = cluster.nodes.map(({ host }) => host);
    if (options.isTls === true) writeCertificate(cluster.certificates, addresses);
    for (const node of cluster.nodes) launch(node);
    await Promise.all(cluster.nodes.map((node) => node.ready()));
    return cluster;
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

/** The load enters through the first node. */
export async function entryOf(cluster: TestCluster): Promise<Subject> {
  if (cluster.nodes.length > 1) await Promise.all(cluster.nodes.map((node) => node.seesOthers()));
  const name = cluster.options.minio === undefined ? 'mts' : 'MinIO';
  const endpoint = endpointOf(name, new URL(cluster.node(1).url), { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  return { endpoint: { ...endpoint, tls: () => ({ rejectUnauthorized: false }) } };
}

/** Four drives in all, and all nodes on this machine. */
async function nodes(context: BenchContext, name: LargeRows, count: 1 | 4, isTls: boolean): Promise<void> {
  const { minio } = context;
  if (!wantsLarge(context, name)) return;
  // In some containers, MinIO waits forever for peers on loopback addresses.
  const network = process.getuid?.() === 0 ? 'namespaces' : 'loopback';
  const layout = { nodes: count, drivesPerNode: 4 / count, network, isTls } as const;
  await using cluster = await startCluster(layout);
  await using other = minio === undefined ? undefined : await startCluster({ ...layout, minio });
  const mts = await entryOf(cluster);
  await addLarge(context, name, other ? [mts, await entryOf(other)] : [mts]);
}

export const fourNodes = (context: BenchContext): Promise<void> => nodes(context, 'cluster', 4, false);

export async function withTls(context: BenchContext): Promise<void> {
  await nodes(context, 'tls-node', 1, true);
  await nodes(context, 'tls-cluster', 4, true);
}

export async function encrypted(context: BenchContext): Promise<void> {
  const { folder, minio } = context;
  if (!wantsLarge(context, 'sse')) return;
  const settings = encryptionSettings();
  await using mts = await BenchServer.start(join(folder, 'mts'), undefined, settings);
  await using other = minio === undefined ? undefined : await BenchServer.start(join(folder, 'minio'), minio, settings);
  await addLarge(context, 'sse', other ? [mts, other] : [mts]);
}

/** Resolves to the lines of the projection. */
export async function workers(context: BenchContext): Promise<string[]> {
  const { table, folder } = context;
  const loads: readonly (readonly [Load, RowId, RowId?])[] = [
    [GET_10M, 'workers-get-10m', 'serial-get-10m'],
    [small('get', 1000), 'workers-get-4k'],
    [small('put'), 'workers-put-4k'],
    [PUT_10M, 'workers-put-10m', 'serial-put-10m'],
  ];
  const wanted = loads.filter(([, id, serialId = id]) => table.wants(id, serialId));
  if (wanted.length === 0) return [];
  await using two = await BenchServer.start(join(folder, 'two'), undefined, { MTS_REQUEST_WORKERS: '2' });
  await using one = await BenchServer.start(join(folder, 'one'), undefined, { MTS_REQUEST_WORKERS: '1' });
  const subjects = [two, { pid: one.pid, endpoint: { ...one.endpoint, name: 'One worker' } }];
  await warmUp(subjects, context);
  const projections: string[] = [];
  for (const [load, id, serialId] of wanted) {
    const row = await compareWarm(subjects, load, context);
    const measurement = measurementOf(row);
    // The `node` rows have the figures of one worker.
    table.add(id, { ...measurement, comparedWith: 'One worker' });
    const [cpu, single] = row.processor;
    if (serialId === undefined || cpu === undefined || single === undefined) continue;
    table.add(serialId, {
      mts: `${percent(cpu.loopShare)} (whole main process: ${percent(cpu.mainShare)})`,
      comparedWith: `One worker: ${percent(single.loopShare)}`,
      value: cpu.loopShare * 100,
      error: measurement.error,
    });
    projections.push(projection(load, cpu));
  }
  if (projections.length === 0) return [];
  return [
    `Projection to ${PROJECTED_CORES} cores by Amdahl's law, from ${availableParallelism()} cores. It is not a ` +
      'measurement, and assumes that drives and network keep up.\n',
    `| Workload | Projected speedup over one core | Projected CPU limit |`,
    '|---|---|---|',
    ...projections,
  ];
}

const percent = (share: number): string => `${(share * 100).toFixed(1)} %`;

function projection({ op, sizeBytes }: Load, { loopShare, requestMs }: CpuUse): string {
  const speedup = 1 / (loopShare + (1 - loopShare) / PROJECTED_CORES);
  const mibPerSecond = (sizeBytes / MIB) * (1000 / requestMs) * speedup;
  const cells = [speedup.toFixed(1), `${mibPerSecond.toFixed(0)} MiB/s`];
  return `| ${op.toUpperCase()} ${sizeBytes / MIB} MiB | ${cells.join(' | ')} |`;
}
