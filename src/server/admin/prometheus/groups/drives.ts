/** The drives of a node: space, errors and latency. */
import type { DriveReport } from '../../node-report.js';
import { counter, eachNode, gauge, metricGroup, NODE_LABEL, perNode, type Labels, type OfNode } from '../group.js';

export interface OfDrive extends OfNode {
  readonly drive: DriveReport;
}

const V2_LABELS: Labels<OfDrive> = { ...NODE_LABEL, drive: ({ drive }) => drive.path };
export const V3_DRIVE_LABELS: Labels<OfDrive> = {
  ...V2_LABELS,
  pool_index: ({ drive }) => drive.poolIndex,
  set_index: ({ drive }) => drive.setIndex,
  drive_index: ({ drive }) => drive.slot,
};

export const eachDrive = perNode((node) => node.drives.map((drive) => ({ drive })));

const online = ({ node }: OfNode): number => node.drives.filter(({ state }) => state === 'ok').length;

const counts = metricGroup(eachNode)({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_drive_', labels: NODE_LABEL },
  v3: { path: '/system/drive', labels: NODE_LABEL },
  metrics: [
    gauge({ v2: 'total', v3: 'count' }, 'Drives of the node', ({ node }) => node.drives.length),
    gauge({ v2: 'online_total', v3: 'online_count' }, 'Drives of the node that are online', online),
    gauge(
      { v2: 'offline_total', v3: 'offline_count' },
      'Drives of the node that are offline',
      (s) => s.node.drives.length - online(s),
    ),
  ],
});

const drives = metricGroup(eachDrive)({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_drive_', labels: V2_LABELS },
  v3: { path: '/system/drive', labels: V3_DRIVE_LABELS },
  metrics: [
    gauge('total_bytes', 'Capacity of the drive', ({ drive }) => drive.space?.totalBytes),
    gauge('used_bytes', 'Used space of the drive', ({ drive }) => drive.space?.usedBytes),
    gauge('free_bytes', 'Free space of the drive', ({ drive }) => drive.space?.freeBytes),
    gauge('free_inodes', 'Free inodes', ({ drive }) => drive.space?.freeInodes),
    gauge('used_inodes', 'Used inodes', ({ drive }) => drive.space?.usedInodes),
    gauge('total_inodes', 'Inodes', ({ drive: { space } }) => space && space.usedInodes + space.freeInodes),
    gauge({ v3: 'health' }, '0 if the drive is offline, 1 if it is healthy, 2 if it is healing', ({ drive }) =>
      drive.state === 'ok' ? 1 + Number(drive.isHealing) : 0,
    ),
    gauge({ v2: 'io_waiting', v3: 'waiting_io' }, 'Operations in flight', ({ drive }) => drive.calls?.waiting),
    counter(
      { v2: 'errors_availability', v3: 'availability_errors_total' },
      'Operations that failed because the drive was offline or faulty, or timed out',
      ({ drive: { calls } }) => calls && calls.availabilityErrors + calls.ioErrors + calls.timeoutErrors,
    ),
    counter(
      { v2: 'errors_timeout', v3: 'timeout_errors_total' },
      'Operations that timed out',
      ({ drive }) => drive.calls?.timeoutErrors,
    ),
    counter(
      { v2: 'errors_ioerror', v3: 'io_errors_total' },
      'Operations that failed with an I/O error',
      ({ drive }) => drive.calls?.ioErrors,
    ),
  ],
});

const records = metricGroup(eachDrive)({
  v2: { endpoints: ['cluster', 'node'], prefix: 'mts_drive_', labels: V2_LABELS },
  metrics: [
    counter(
      'corrupt_shards_total',
      'Corrupt shards found on the drive, until it is replaced',
      ({ drive }) => drive.record?.corruptShards,
    ),
    gauge(
      'last_deep_scan_timestamp_seconds',
      'When all shards of the drive were last verified',
      ({ drive: { record } }) =>
        record?.lastDeepScanMs === undefined ? undefined : Math.floor(record.lastDeepScanMs / 1000),
    ),
  ],
});

const latencies = metricGroup(
  perNode((node) =>
    node.drives.flatMap((drive) =>
      Object.entries(drive.calls?.recent ?? {}).map(([name, calls]) => ({ drive, api: `storage.${name}`, ...calls })),
    ),
  ),
)({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_drive_', labels: { ...V2_LABELS, api: (s) => s.api } },
  v3: { path: '/system/drive', labels: { ...V3_DRIVE_LABELS, api: (s) => s.api } },
  metrics: [
    gauge(
      { v2: 'latency_us', v3: 'api_latency_micros' },
      'Mean operation latency over the last minute, in microseconds',
      ({ count, totalMs }) => Math.round((totalMs * 1000) / count),
    ),
  ],
});

export const DRIVE_METRICS = [counts, drives, records, latencies];
