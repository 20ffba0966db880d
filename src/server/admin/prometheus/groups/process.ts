/** The processes of a node, its version, its locks and its connections to other nodes. */
import { counter, eachNode, gauge, metricGroup, NODE_LABEL, perNode, sum, type OfNode } from '../group.js';

const eachProcess = perNode((node) => (node.process === undefined ? [] : [node.process]));

const processes = metricGroup(eachProcess)({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_', labels: NODE_LABEL },
  v3: { path: '/system/process', labels: NODE_LABEL },
  metrics: [
    gauge('file_descriptor_open_total', 'Open file descriptors', (p) => p.openFiles),
    gauge('file_descriptor_limit_total', 'File descriptor limit of each process', (p) => p.openFilesMax),
    gauge('go_routine_total', 'Threads', (p) => p.threads),
    counter('io_rchar_bytes', 'Bytes read by system calls', (p) => p.readBytes),
    counter('io_wchar_bytes', 'Bytes written by system calls', (p) => p.writtenBytes),
    counter('io_read_bytes', 'Bytes read from block devices', (p) => p.deviceReadBytes),
    counter('io_write_bytes', 'Bytes written to block devices', (p) => p.deviceWrittenBytes),
    counter('syscall_read_total', 'Read system calls', (p) => p.readCalls),
    counter('syscall_write_total', 'Write system calls', (p) => p.writeCalls),
    counter({ v2: 'process_cpu_total_seconds', v3: 'cpu_total_seconds' }, 'CPU time', (p) => p.cpuSeconds),
    gauge(
      { v2: 'process_resident_memory_bytes', v3: 'resident_memory_bytes' },
      'Resident memory',
      (p) => p.residentBytes,
    ),
    gauge({ v2: 'process_virtual_memory_bytes', v3: 'virtual_memory_bytes' }, 'Virtual memory', (p) => p.virtualBytes),
    gauge({ v3: 'virtual_memory_max_bytes' }, 'Virtual memory limit', (p) => p.virtualBytesMax),
    gauge(
      { v2: 'process_starttime_seconds', v3: 'start_time_seconds' },
      'Start time, as a Unix timestamp',
      ({ node }) => node.startedMs / 1000,
    ),
    gauge(
      { v2: 'process_uptime_seconds', v3: 'uptime_seconds' },
      'Uptime',
      ({ node }) => (node.nowMs - node.startedMs) / 1000,
    ),
  ],
});

/** The standard process metrics of Prometheus client libraries, with MinIO's prefix. */
const standard = metricGroup(eachProcess)({
  v2: { endpoints: ['node'], prefix: 'minio_process_', labels: {} },
  metrics: [
    counter('cpu_seconds_total', 'CPU time', (p) => p.cpuSeconds),
    gauge('open_fds', 'Open file descriptors', (p) => p.openFiles),
    gauge('max_fds', 'File descriptor limit of each process', (p) => p.openFilesMax),
    gauge('resident_memory_bytes', 'Resident memory', (p) => p.residentBytes),
    gauge('virtual_memory_bytes', 'Virtual memory', (p) => p.virtualBytes),
    gauge('virtual_memory_max_bytes', 'Virtual memory limit', (p) => p.virtualBytesMax),
    gauge('start_time_seconds', 'Start time, as a Unix timestamp', ({ node }) => node.startedMs / 1000),
    counter('network_receive_bytes_total', 'Bytes received by all network interfaces', ({ networks }) =>
      networks.length === 0 ? undefined : sum(networks, (network) => network.receivedBytes),
    ),
    counter('network_transmit_bytes_total', 'Bytes sent by all network interfaces', ({ networks }) =>
      networks.length === 0 ? undefined : sum(networks, (network) => network.sentBytes),
    ),
  ],
});

const software = (label: 'version' | 'commit', help: string, prefix: string) =>
  metricGroup(eachNode)({
    v2: {
      endpoints: ['cluster', 'node'],
      prefix: 'minio_software_',
      labels: {
        ...NODE_LABEL,
        [label]: ({ node }: OfNode) => prefix + node.version,
      },
    },
    metrics: [gauge(`${label}_info`, help, () => 1)],
  });

const locks = metricGroup(perNode((node) => (node.locks === undefined ? [] : [node.locks])))({
  v2: { endpoints: ['node'], prefix: 'minio_', labels: NODE_LABEL },
  v3: { path: '/system/process', labels: NODE_LABEL },
  metrics: [
    gauge({ v2: 'locks_total' }, 'Distributed locks that the node has granted', ({ read, write }) => read + write),
    gauge('locks_read_total', 'Read locks that the node has granted', ({ read }) => read),
    gauge('locks_write_total', 'Write locks that the node has granted', ({ write }) => write),
  ],
});

const internode = metricGroup(perNode((node) => [node.peerTraffic]))({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_inter_node_traffic_', labels: NODE_LABEL },
  v3: { path: '/system/network/internode', labels: NODE_LABEL },
  metrics: [
    counter(
      { v2: 'received_bytes', v3: 'recv_bytes_total' },
      'Bytes received from other nodes',
      (t) => t.receivedBytes,
    ),
    counter({ v2: 'sent_bytes', v3: 'sent_bytes_total' }, 'Bytes sent to other nodes', (t) => t.sentBytes),
    counter(
      'errors_total',
      'Connections to other nodes that failed or were lost',
      (t) => t.dialErrors + t.lostConnections,
    ),
    counter(
      { v2: 'dial_errors', v3: 'dial_errors_total' },
      'Failed attempts to connect to other nodes',
      (t) => t.dialErrors,
    ),
    gauge(
      { v2: 'dial_avg_time', v3: 'dial_avg_time_nanos' },
      'Mean time to connect to another node, in nanoseconds',
      ({ dials, dialMs }) => (dials === 0 ? undefined : Math.round((dialMs * 1e6) / dials)),
    ),
  ],
});

export const PROCESS_METRICS = [
  processes,
  standard,
  software('version', 'Always 1; the label is the version of the node', ''),
  software('commit', 'Always 1; the label is the commit ID that `minio --version` prints', 'mts-'),
  locks,
  internode,
];
