/** Rows with a slow network, slow syncs and slow clients. They need root for network namespaces, and a C compiler. */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { TestCluster, TestNode } from '../../test/support/cluster/harness.js';
import { MIB, peakMb, readBytes, type Load, type ServerRow } from '../server.js';
import { SlowClients } from '../slow-clients.js';
import {
  compare,
  entryOf,
  GET_10M,
  measurementOf,
  PUT_10M,
  small,
  startCluster,
  warmUp,
  type Subject,
} from './loads.js';
import type { BenchContext, Measurement, RowId } from './table.js';

const ROUND_TRIP_US = 2000;
const SYNC_US = 8000;
/** The time in which a server fills the socket buffers of new clients. */
const SETTLE_MS = 2000;

const ONE_NODE = { nodes: 1, drivesPerNode: 4, network: 'namespaces' } as const;

/** By default, MinIO drops a client that has paused for 30 s. */
const MINIO_TIMEOUTS = { MINIO_IDLE_TIMEOUT: '10m', MINIO_DRIVE_MAX_TIMEOUT: '10m' };

type Loads = readonly (readonly [RowId, Load])[];

/** The result of one server. */
interface Figure {
  readonly text: string;
  readonly value: number;
  readonly error: string | undefined;
}

function beside(mts: Figure, minio: Figure | undefined): Measurement {
  return {
    mts: mts.text,
    comparedWith: minio && `MinIO: ${minio.text}`,
    value: mts.value,
    error: mts.error ?? minio?.error,
  };
}

function canRun({ table }: BenchContext, ids: readonly RowId[]): boolean {
  if (process.getuid?.() === 0) return table.wants(...ids);
  for (const id of ids) table.add(id, beside({ text: '', value: NaN, error: 'requires root' }, undefined));
  return false;
}

function commandOn({ cluster, machine }: TestNode, ...words: string[]): [string, string[]] {
  const [program = '', ...args] = [...cluster.hosts.on(machine), ...words];
  return [program, args];
}

type Launch = Pick<NonNullable<Parameters<TestNode['launch']>[0]>, 'args' | 'env' | 'before'>;

/** Launches nodes whose syncs, and whose packets to each other, pass through `delay.c`. */
export class Delays implements Disposable {
  readonly #program: string;
  readonly #relays: ChildProcess[] = [];

  /** @param syncUs 0 leaves the syncs as they are */
  constructor(
    folder: string,
    private readonly syncUs = SYNC_US,
  ) {
    this.#program = join(folder, 'delay');
    execFileSync('cc', ['-O2', '-o', this.#program, fileURLToPath(new URL('delay.c', import.meta.url))]);
  }

  readonly launch = (node: TestNode, more: Launch = {}): void => {
    const peers = node.cluster.nodes.filter((other) => other !== node);
    // The node's own packets go to the device. When they return from it, they are forwarded by the main table.
    const script = [
      'ip tuntap add delay mode tun',
      'ip link set delay txqueuelen 10000 up',
      'cd /proc/sys/net/ipv4',
      'echo 1 | tee ip_forward conf/delay/accept_local',
      'echo 0 | tee conf/*/rp_filter',
      'ip rule add iif lo table 1',
      ...peers.map(({ host }) => `ip route add ${host} dev delay src ${node.host} table 1`),
    ];
    execFileSync(...commandOn(node, 'sh', '-ec', script.join('\n')));
    const relay = commandOn(node, this.#program, 'packets', String(ROUND_TRIP_US / 2), 'delay');
    this.#relays.push(spawn(...relay, { stdio: 'inherit' }));
    this.relaunch(node, more);
  };

  /** Starts a node again, whose packets are still delayed. */
  relaunch(node: TestNode, more: Launch = {}): void {
    const delayed = this.syncUs === 0 ? [] : [this.#program, 'syncs', String(this.syncUs)];
    node.launch({ ...more, before: [...(more.before ?? []), ...delayed] });
  }

  [Symbol.dispose](): void {
    for (const relay of this.#relays) relay.kill();
  }
}

/** Numbers of clients. */
interface Crowd {
  readonly uploads: number;
  readonly downloads: number;
  readonly paused: number;
}

/** Runs a load while each subject also serves a crowd. */
async function compareInCrowd(
  subjects: readonly Subject[],
  crowd: Crowd,
  load: Load,
  durationMs: number,
): Promise<{ readonly row: ServerRow; readonly error: string | undefined }> {
  const all = await Promise.all(subjects.map(({ endpoint }) => SlowClients.prepare(endpoint)));
  try {
    await Promise.all(all.map((clients) => clients.upload(crowd.uploads)));
    for (const clients of all) void clients.download(crowd.downloads, MIB / 8);
    const checks = await Promise.all(all.map((clients) => clients.pause(crowd.paused)));
    await sleep(SETTLE_MS);
    const row = await compare(subjects, load, durationMs);
    await Promise.all(checks.map((check) => check()));
    return { row, error: measurementOf(row).error ?? all.find(({ error }) => error !== undefined)?.error };
  } finally {
    for (const clients of all) clients[Symbol.dispose]();
  }
}

export async function realCluster(context: BenchContext): Promise<void> {
  const { table, folder, durationMs, warmUpMs, minio } = context;
  const loads: Loads = [
    ['real-get-4k', small('get', 100)],
    ['real-get-10m', { ...GET_10M, objects: 8 }],
    ['real-put-4k', small('put')],
    ['real-put-10m', PUT_10M],
  ];
  const ids = loads.map(([id]) => id);
  if (!canRun(context, ids)) return;
  const layout = { nodes: 4, drivesPerNode: 1, network: 'namespaces', isTls: true } as const;
  using delays = new Delays(folder);
  await using mts = await startCluster(layout, delays.launch);
  await using other =
    minio === undefined ? undefined : await startCluster({ ...layout, minio, env: MINIO_TIMEOUTS }, delays.launch);
  const subjects = await Promise.all((other ? [mts, other] : [mts]).map(entryOf));
  await warmUp(subjects, context);
  // MinIO's nodes fill some 30 MB of socket buffers for each download. Above net.ipv4.tcp_mem, the kernel that all nodes
  // share would throttle the connections of both servers.
  const crowd = { uploads: 10, downloads: 5, paused: 15 };
  for (const [id, load] of loads) {
    if (!table.wants(id)) continue;
    const { row, error } = await compareInCrowd(subjects, crowd, { ...load, warmUpMs: warmUpMs / 5 }, durationMs);
    table.add(id, { ...measurementOf(row), error });
  }
}

/** The share of its throughput that a load keeps in a crowd. */
async function keptShare(cluster: TestCluster, load: Load, { durationMs, warmUpMs }: BenchContext): Promise<Figure> {
  const subjects = [await entryOf(cluster)];
  const alone = await compare(subjects, { ...load, warmUpMs: warmUpMs / 5 }, durationMs);
  const { row, error } = await compareInCrowd(subjects, { uploads: 200, downloads: 0, paused: 200 }, load, durationMs);
  const rate = ({ result }: ServerRow): number => (result.rows[0]?.bytesPerSecond ?? NaN) / MIB;
  return {
    text: `${rate(row).toFixed(0)} of ${rate(alone).toFixed(0)} MiB/s`,
    value: rate(row) / rate(alone),
    error: measurementOf(alone).error ?? error,
  };
}

/** The servers take turns, so that the crowd of one takes no CPU time from the other. */
export async function crowdedNode(context: BenchContext): Promise<void> {
  const { table, minio } = context;
  const loads: Loads = [
    ['crowd-get-10m', { ...GET_10M, objects: 8 }],
    ['crowd-put-10m', PUT_10M],
  ];
  if (!canRun(context, [...loads.map(([id]) => id), 'crowd-memory'])) return;
  await using mts = await startCluster(ONE_NODE);
  await using other = minio === undefined ? undefined : await startCluster({ ...ONE_NODE, minio, env: MINIO_TIMEOUTS });
  let error: string | undefined;
  for (const [id, load] of loads) {
    if (!table.wants(id, 'crowd-memory')) continue;
    const measurement = beside(await keptShare(mts, load, context), other && (await keptShare(other, load, context)));
    table.add(id, measurement);
    error ??= measurement.error;
  }
  const ownMb = peakMb(mts.node(1).pid);
  const otherMb = other && peakMb(other.node(1).pid);
  table.add('crowd-memory', {
    mts: `${ownMb} MB`,
    comparedWith: other && `MinIO: ${otherMb} MB`,
    value: otherMb && ownMb / otherMb,
    error,
  });
}

/** The downloads run to their end, so that bytes which were read ahead also count as sent. */
async function readPerByteSent(cluster: TestCluster): Promise<Figure> {
  const node = cluster.node(1);
  // The default send buffer would grow to hold much of the object.
  execFileSync(...commandOn(node, 'sh', '-c', 'echo 4096 16384 131072 > /proc/sys/net/ipv4/tcp_wmem'));
  using clients = await SlowClients.prepare((await entryOf(cluster)).endpoint, 10 * MIB);
  const before = readBytes(node.pid);
  await clients.download(100, MIB / 2);
  const read = readBytes(node.pid) - before;
  return {
    text: `${(read / MIB).toFixed(0)} MiB for ${(clients.receivedBytes / MIB).toFixed(0)}`,
    value: read / clients.receivedBytes,
    error: clients.error,
  };
}

export async function slowReads(context: BenchContext): Promise<void> {
  const { table, minio } = context;
  if (!canRun(context, ['slow-reads'])) return;
  await using mts = await startCluster(ONE_NODE);
  await using other = minio === undefined ? undefined : await startCluster({ ...ONE_NODE, minio, env: MINIO_TIMEOUTS });
  table.add('slow-reads', beside(...(await Promise.all([readPerByteSent(mts), other && readPerByteSent(other)]))));
}
