/** The machine of a node: CPU, memory, network interfaces and block devices. */
import type { CpuQuantity, InterfaceQuantity, MemoryQuantity, Tracked } from '../../resource-meter.js';
import { gauge, metricGroup, NODE_LABEL, perNode, type Metric } from '../group.js';
import { eachDrive, V3_DRIVE_LABELS, type OfDrive } from './drives.js';

type Row = readonly [help: string, v3?: string];

/** v2 has the latest value of each quantity, its mean and its maximum; v3 only the latest. */
function tracked<Q extends string>(rows: Readonly<Record<Q, Row>>): Metric<{ readonly values: Tracked<Q> }>[] {
  type Subject = { readonly values: Tracked<Q> };
  return (Object.entries(rows) as [Q, Row][]).flatMap(([name, [help, v3]]) => [
    gauge({ v2: name, ...(v3 !== undefined && { v3 }) }, help, ({ values }: Subject) => values[name]?.latest),
    gauge({ v2: `${name}_avg` }, `${help}: mean`, ({ values }: Subject) => values[name]?.mean),
    gauge({ v2: `${name}_max` }, `${help}: maximum`, ({ values }: Subject) => values[name]?.maximum),
  ]);
}

const cpu = metricGroup(perNode(({ resources }) => (resources === undefined ? [] : [{ values: resources.cpu }])))({
  v2: { endpoints: ['resource'], prefix: 'minio_node_cpu_avg_', labels: NODE_LABEL },
  v3: { path: '/system/cpu', labels: NODE_LABEL },
  metrics: tracked<CpuQuantity>({
    user: ['CPU time in user mode, in percent', 'user'],
    system: ['CPU time in the kernel, in percent', 'system'],
    nice: ['CPU time of low-priority processes, in percent', 'nice'],
    steal: ['CPU time taken by the hypervisor, in percent', 'steal'],
    idle: ['Idle CPU time, in percent', 'avg_idle'],
    iowait: ['CPU time waiting for I/O, in percent', 'avg_iowait'],
    load1: ['1-minute load average', 'load'],
    load5: ['5-minute load average'],
    load15: ['15-minute load average'],
    load1_perc: ['1-minute load average, in percent of the CPU cores', 'load_perc'],
    load5_perc: ['5-minute load average, in percent of the CPU cores'],
    load15_perc: ['15-minute load average, in percent of the CPU cores'],
  }),
});

const memory = metricGroup(perNode(({ resources }) => (resources === undefined ? [] : [{ values: resources.memory }])))(
  {
    v2: { endpoints: ['resource'], prefix: 'minio_node_mem_', labels: NODE_LABEL },
    v3: { path: '/system/memory', labels: NODE_LABEL },
    metrics: tracked<MemoryQuantity>({
      total: ['Total memory', 'total'],
      used: ['Memory in use', 'used'],
      used_perc: ['Memory in use, in percent', 'used_perc'],
      free: ['Free memory', 'free'],
      available: ['Available memory', 'available'],
      buffers: ['Memory in kernel buffers', 'buffers'],
      cache: ['Memory in the page cache', 'cache'],
      shared: ['Shared memory', 'shared'],
    }),
  },
);

const interfaces = metricGroup(perNode(({ resources }) => resources?.interfaces ?? []))({
  v2: { endpoints: ['resource'], prefix: 'minio_node_if_', labels: { ...NODE_LABEL, interface: ({ name }) => name } },
  metrics: tracked<InterfaceQuantity>({
    rx_bytes: ['Bytes received per minute'],
    tx_bytes: ['Bytes sent per minute'],
    rx_errors: ['Receive errors per minute'],
    tx_errors: ['Transmit errors per minute'],
  }),
});

const deviceOf = ({ node, drive }: OfDrive) =>
  node.resources?.devices.find(({ deviceId }) => deviceId === drive.space?.deviceId);

const devices = metricGroup(eachDrive)({
  v2: {
    endpoints: ['resource'],
    prefix: 'minio_node_drive_',
    labels: { ...NODE_LABEL, drive: ({ drive }) => drive.endpoint },
  },
  v3: { path: '/system/drive', labels: V3_DRIVE_LABELS },
  metrics: [
    gauge({ v2: 'total_bytes' }, 'Capacity of the drive', ({ drive }) => drive.space?.totalBytes),
    gauge({ v2: 'used_bytes' }, 'Used space of the drive', ({ drive }) => drive.space?.usedBytes),
    gauge({ v2: 'free_bytes' }, 'Free space of the drive', ({ drive }) => drive.space?.freeBytes),
    gauge({ v2: 'used_inodes' }, 'Used inodes', ({ drive }) => drive.space?.usedInodes),
    gauge({ v2: 'total_inodes' }, 'Inodes', ({ drive: { space } }) => space && space.usedInodes + space.freeInodes),
    gauge('reads_per_sec', 'Reads per second on the block device', (s) => deviceOf(s)?.reads.perSecond),
    gauge('reads_kb_per_sec', 'KiB read per second', (s) => deviceOf(s)?.reads.kibPerSecond),
    gauge('reads_await', 'Mean duration of a read, in milliseconds', (s) => deviceOf(s)?.reads.awaitMs),
    gauge('writes_per_sec', 'Writes per second on the block device', (s) => deviceOf(s)?.writes.perSecond),
    gauge('writes_kb_per_sec', 'KiB written per second', (s) => deviceOf(s)?.writes.kibPerSecond),
    gauge('writes_await', 'Mean duration of a write, in milliseconds', (s) => deviceOf(s)?.writes.awaitMs),
    gauge('perc_util', 'Time that the block device was busy, in percent', (s) => deviceOf(s)?.busyPercent),
  ],
});

export const RESOURCE_METRICS = [cpu, memory, interfaces, devices];
