/** The health of the cluster: quorums and tolerances, the progress of rebuilds, and which nodes can be stopped. */
import {
  clusterHealth,
  isWritable,
  decideStop,
  type SetFacts,
  type SetTolerance,
} from '../../../../shared/health/index.js';
import { percentOf } from '../../../../engine/jobs/index.js';
import { CLUSTER_LABEL, gauge, metricGroup, NODE_LABEL, perNode, type Labels, type Scrape } from '../group.js';

interface SetHealth extends SetFacts, SetTolerance {
  /** True if the set has write quorum. Also true if the set is full, as long as another pool takes the new objects. */
  readonly takesWrites: boolean;
}

async function setsOf(scrape: Scrape): Promise<SetHealth[]> {
  const facts = await scrape.health();
  const { sets, canWrite } = clusterHealth(facts);
  return sets.flatMap((tolerance, index) => {
    const set = facts.sets[index];
    if (set === undefined || set.isRetired === true) return [];
    return [{ ...set, ...tolerance, takesWrites: canWrite || tolerance.writeFailuresLeft >= 0 }];
  });
}

const SET_LABELS: Labels<SetHealth> = { ...CLUSTER_LABEL, pool: (s) => s.pool, set: (s) => s.set };
const READ_TOLERANCE = 'Further drive failures that reads tolerate';
const WRITE_TOLERANCE = 'Further drive failures that writes tolerate';

const erasureSets = metricGroup(setsOf)({
  v2: { endpoints: ['cluster'], prefix: 'minio_cluster_health_erasure_set_', labels: SET_LABELS },
  v3: { path: '/cluster/erasure-set', labels: { pool_id: (s) => s.pool, set_id: (s) => s.set } },
  metrics: [
    gauge({ v2: 'status', v3: 'health' }, '1 if the set has write quorum', (s) => s.takesWrites),
    gauge({ v2: 'online_drives', v3: 'online_drives_count' }, 'Online drives in the set', (s) => s.online),
    gauge({ v2: 'healing_drives', v3: 'healing_drives_count' }, 'Healing drives in the set', (s) => s.healing),
    gauge('read_quorum', 'Read quorum of the set', (s) => s.readQuorum),
    gauge('write_quorum', 'Write quorum of the set', (s) => s.writeQuorum),
    gauge({ v3: 'read_health' }, '1 if the set has read quorum', (s) => s.readFailuresLeft >= 0),
    gauge({ v3: 'write_health' }, '1 if the set has write quorum', (s) => s.takesWrites),
    gauge({ v3: 'read_tolerance' }, READ_TOLERANCE, (s) => s.readFailuresLeft),
    gauge({ v3: 'write_tolerance' }, WRITE_TOLERANCE, (s) => s.writeFailuresLeft),
  ],
});

const quorum = metricGroup(async (scrape) => [await setsOf(scrape)])({
  v2: { endpoints: ['cluster'], prefix: 'minio_cluster_', labels: CLUSTER_LABEL },
  v3: { path: '/cluster/erasure-set', labels: {} },
  metrics: [
    gauge({ v2: 'health_status', v3: 'overall_health' }, '1 if every set has write quorum', (sets) =>
      sets.every(({ takesWrites }) => takesWrites),
    ),
    gauge({ v2: 'write_quorum', v3: 'overall_write_quorum' }, 'Write quorum of the largest set', (sets) =>
      Math.max(...sets.map(({ writeQuorum }) => writeQuorum)),
    ),
  ],
});

const tolerances = metricGroup(setsOf)({
  v2: { endpoints: ['cluster'], prefix: 'mts_erasure_set_', labels: SET_LABELS },
  metrics: [
    gauge('read_tolerance', READ_TOLERANCE, (s) => s.readFailuresLeft),
    gauge('write_tolerance', WRITE_TOLERANCE, (s) => s.writeFailuresLeft),
    gauge('degraded', '1 if a drive of the set is not fully usable by every node', (s) => s.health !== 'healthy'),
    gauge(
      'lowest_parity',
      'Lowest parity of the STANDARD versions in the set',
      (s) => s.stored?.counted && s.stored.lowest,
    ),
    gauge(
      'counted_timestamp_seconds',
      'When the last count of the set began',
      ({ stored }) => stored?.counted && Math.floor(stored.counted.atMs / 1000),
    ),
  ],
});

const parities = metricGroup(async (scrape) =>
  (await setsOf(scrape)).flatMap((set) => (set.stored?.counted?.parities ?? []).map((usage) => ({ ...set, usage }))),
)({
  v2: {
    endpoints: ['cluster'],
    prefix: 'mts_erasure_set_',
    labels: {
      ...SET_LABELS,
      parity: (s) => s.usage.parity,
      storage_class: (s) => (s.usage.isReduced ? 'REDUCED_REDUNDANCY' : 'STANDARD'),
    },
  },
  metrics: [
    gauge('versions', 'Object versions that are stored with this parity', (s) => s.usage.versions),
    gauge('version_bytes', 'Size of the versions that are stored with this parity', (s) => s.usage.bytes),
  ],
});

const losses = metricGroup(async ({ context }) => [await context.healing.losses.summary()])({
  v2: { endpoints: ['cluster'], prefix: 'mts_cluster_', labels: CLUSTER_LABEL },
  metrics: [
    gauge('lost_versions', 'Lost versions that are neither restored nor acknowledged', ({ count, countedMs }) =>
      count === 0 && countedMs === undefined ? undefined : count,
    ),
  ],
});

const drives = metricGroup(async (scrape) => {
  const facts = new Map((await setsOf(scrape)).flatMap((set) => set.drives.map((one) => [one.endpoint, one] as const)));
  return perNode((node) =>
    node.drives.flatMap(({ endpoint, path, id, isHealing }) => {
      const drive = facts.get(endpoint);
      const job = isHealing ? node.heals.find(({ driveId }) => driveId === id)?.job : undefined;
      return drive?.isOnline === true ? [{ ...drive, path, job }] : [];
    }),
  )(scrape);
})({
  v2: { endpoints: ['cluster'], prefix: 'mts_drive_', labels: { ...NODE_LABEL, drive: ({ path }) => path } },
  metrics: [
    gauge('writable', '0 if the online drive is read-only or full, or denies write access', isWritable),
    gauge('missed_writes', 'Writes that the drive missed and that are not healed yet', (s) => s.missedWrites ?? 0),
    gauge('rebuilding', '1 if the drive is being rebuilt or waits for its rebuild', (s) => s.isRebuilding),
    gauge('rebuild_versions_done', 'Versions that the rebuild has processed', (s) =>
      s.isRebuilding === true ? (s.job?.done.objects ?? 0) : undefined,
    ),
    gauge('rebuild_progress_percent', 'Estimated progress of the rebuild', ({ job }) => job && percentOf(job)),
    gauge('rebuild_remaining_seconds', 'Estimated time until the rebuild ends', ({ job }) =>
      job?.etaMs === undefined ? undefined : Math.ceil(job.etaMs / 1000),
    ),
  ],
});

const nodes = metricGroup(async (scrape) => {
  const facts = await scrape.health();
  const online = facts.nodes.filter(({ isOnline }) => isOnline);
  return online.map(({ name, unreachableNodes }) => ({
    name,
    canStop: decideStop(facts, name).canStop,
    brokenLinks: online.filter((other) => unreachableNodes?.includes(other.name)).length,
  }));
})({
  v2: { endpoints: ['cluster'], prefix: 'mts_node_', labels: { server: ({ name }) => name } },
  metrics: [
    gauge('can_stop', '1 if the cluster can serve every request without the node', (s) => s.canStop),
    gauge('broken_links', 'Online nodes that the node cannot reach', (s) => s.brokenLinks),
  ],
});

export const HEALTH_METRICS = [erasureSets, quorum, tolerances, parities, losses, drives, nodes];
