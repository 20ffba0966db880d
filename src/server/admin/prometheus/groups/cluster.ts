/** The cluster as a whole: nodes, drives, capacity, quorum, parity and the KMS. */
import { allSets, type ErasureSet } from '../../../../engine/cluster/index.js';
import { countedDrives, type DriveSpace, type NodeReport } from '../../node-report.js';
import { CLUSTER_LABEL, counter, gauge, metricGroup, NODE_LABEL, perNode, sum } from '../group.js';
import { HEALTH_METRICS } from './health.js';

const nodes = metricGroup(async (scrape) => [await scrape.cluster()])({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_cluster_', labels: CLUSTER_LABEL },
  v3: { path: '/cluster/health', labels: {} },
  metrics: [
    gauge({ v2: 'nodes_online_total', v3: 'nodes_online_count' }, 'Nodes online', (all) => inState(all, 'online')),
    gauge(
      { v2: 'nodes_offline_total', v3: 'nodes_offline_count' },
      'Nodes offline or starting',
      (all) => all.length - inState(all, 'online'),
    ),
  ],
});

const inState = (items: readonly { readonly state: string }[], state: string): number =>
  items.filter((item) => item.state === state).length;

interface Storage {
  readonly drives: NodeReport['drives'];
  /**
   * The drives whose space is summed. A disk that serves several pools, as during a resize, is included for only one.
   */
  readonly counted: NodeReport['drives'];
  readonly sets: readonly ErasureSet[];
}

const raw = ({ counted }: Storage, field: keyof DriveSpace & `${string}Bytes`): number =>
  sum(counted, ({ space }) => space?.[field] ?? 0);

function usable({ counted, sets }: Storage, field: keyof DriveSpace & `${string}Bytes`): number {
  const shares = new Map(sets.map((set) => [`${set.poolIndex}/${set.setIndex}`, 1 - set.defaultParity / set.size]));
  return Math.floor(
    sum(
      counted,
      ({ space, poolIndex, setIndex }) => (space?.[field] ?? 0) * (shares.get(`${poolIndex}/${setIndex}`) ?? 0),
    ),
  );
}

const storage = metricGroup(async (scrape): Promise<Storage[]> => [
  {
    drives: (await scrape.cluster()).flatMap(({ drives }) => drives),
    counted: countedDrives(await scrape.cluster()),
    sets: allSets(scrape.context.deployment),
  },
])({
  v2: { endpoints: ['cluster'], prefix: 'minio_cluster_', labels: CLUSTER_LABEL },
  v3: { path: '/cluster/health', labels: {} },
  metrics: [
    gauge({ v2: 'drive_total', v3: 'drives_count' }, 'Drives', ({ drives }) => drives.length),
    gauge({ v2: 'drive_online_total', v3: 'drives_online_count' }, 'Drives online', (s) => inState(s.drives, 'ok')),
    gauge(
      { v2: 'drive_offline_total', v3: 'drives_offline_count' },
      'Drives offline',
      ({ drives }) => drives.length - inState(drives, 'ok'),
    ),
    gauge('capacity_raw_total_bytes', 'Capacity of all online drives', (s) => raw(s, 'totalBytes')),
    gauge('capacity_raw_free_bytes', 'Free space of all online drives', (s) => raw(s, 'freeBytes')),
    gauge('capacity_usable_total_bytes', 'Capacity for objects, excluding parity', (s) => usable(s, 'totalBytes')),
    gauge('capacity_usable_free_bytes', 'Free space for objects, excluding parity', (s) => usable(s, 'freeBytes')),
  ],
});

const parity = metricGroup(({ context }) => allSets(context.deployment).slice(0, 1))({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_storage_class_', labels: CLUSTER_LABEL },
  v3: { path: '/cluster/config', labels: {} },
  metrics: [
    gauge('standard_parity', 'Parity of the standard storage class', (set) => set.defaultParity),
    gauge('rrs_parity', 'Parity of the reduced redundancy storage class', (set) => set.reducedParity),
  ],
});

const identitySync = metricGroup(perNode((node) => (node.identitySync === undefined ? [] : [node.identitySync])))({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_iam_', labels: NODE_LABEL },
  v3: { path: '/cluster/iam', labels: {} },
  metrics: [
    counter('sync_successes', 'Successful loads of the IAM data from the drives', (s) => s.successes),
    counter('sync_failures', 'Failed reloads of the IAM data', (s) => s.failures),
    gauge('last_sync_duration_millis', 'Duration of the last successful load', (s) => s.last?.durationMs),
    gauge(
      'since_last_sync_millis',
      'Time since the last successful load',
      (s) => s.last && s.node.nowMs - s.last.endedMs,
    ),
  ],
});

const provisioning = metricGroup(async ({ context }) => [
  (await context.provisioning?.report({ isFresh: false })) ?? { differences: [] },
])({
  v2: { endpoints: ['cluster', 'node'], prefix: 'mts_provisioning_', labels: CLUSTER_LABEL },
  v3: { path: '/cluster/config', prefix: 'mts_provisioning_', labels: {} },
  metrics: [
    gauge(
      'differences',
      "Differences between the server and the node's provisioning file",
      (s) => s.differences?.length,
    ),
  ],
});

const kmsStatus = metricGroup(async ({ context: { kms } }) =>
  kms === undefined ? [] : [{ faults: [...(await kms.status()).values()], uptimeSeconds: kms.uptimeSeconds }],
)({
  v2: { endpoints: ['cluster'], prefix: 'minio_cluster_kms_', labels: CLUSTER_LABEL },
  metrics: [
    gauge('online', '1 if the configured KMS is online', ({ faults }) => faults.includes(undefined)),
    counter('uptime', 'Seconds since KES started, or since the built-in KMS was opened', (s) => s.uptimeSeconds),
  ],
});

const kmsRequests = metricGroup(perNode((node) => (node.kms === undefined ? [] : [node.kms])))({
  v2: { endpoints: ['cluster'], prefix: 'minio_cluster_kms_', labels: NODE_LABEL },
  metrics: [
    counter('request_success', 'Successful KMS requests', (counts) => counts.answered),
    counter('request_error', 'Rejected KMS requests', (counts) => counts.refused),
    counter('request_failure', 'Failed KMS requests', (counts) => counts.failed),
  ],
});

export const CLUSTER_METRICS = [
  nodes,
  storage,
  ...HEALTH_METRICS,
  parity,
  identitySync,
  provisioning,
  kmsStatus,
  kmsRequests,
];
