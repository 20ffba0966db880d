/** Remote tiers: their usage, transitions, and reads from them. */
import { TIER_READ_BOUNDS_SECONDS } from '../../../tiers/index.js';
import { usageByTier } from '../../tier-usage.js';
import { CLUSTER_LABEL, counter, gauge, metricGroup, NODE_ENDPOINTS, NODE_LABEL, perNode } from '../group.js';

/** As in MinIO, data on the cluster's own drives is reported as the tier STANDARD. */
const usage = metricGroup(({ context }) => {
  const tiers = [...usageByTier(context.healing)].map(([tier, amounts]) => ({ tier, ...amounts }));
  return tiers.length > 1 ? tiers : [];
})({
  v2: {
    endpoints: ['cluster'],
    prefix: 'minio_cluster_ilm_transitioned_',
    labels: { ...CLUSTER_LABEL, tier: ({ tier }) => tier },
  },
  metrics: [
    gauge('bytes', 'Bytes on the tier', ({ size }) => size),
    gauge('objects', 'Objects on the tier', ({ objects }) => objects),
    gauge('versions', 'Object versions on the tier', ({ versions }) => versions),
  ],
});

const action = (name: string): { readonly v2: string } => ({ v2: `action_count_${name}_action` });

const transitions = metricGroup(perNode(({ tiering }) => (tiering === undefined ? [] : [tiering])))({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_node_ilm_', labels: NODE_LABEL },
  v3: { path: '/ilm', labels: NODE_LABEL },
  metrics: [
    gauge('transition_active_tasks', 'Object versions that are being transitioned', (t) => t.transitioning),
    gauge('transition_pending_tasks', 'Objects queued for a transition, restore or remote deletion', (t) => t.queued),
    counter(
      'transition_missed_immediate_tasks',
      'Objects left to the scanner because that queue was full',
      (t) => t.missed,
    ),
    counter(action('transition'), 'Current versions transitioned', (t) => t.transitionedCurrent),
    counter(action('transition_version'), 'Noncurrent versions transitioned', (t) => t.transitionedNoncurrent),
    counter(action('delete_restored'), 'Restored copies of current versions expired', (t) => t.expiredCopiesCurrent),
    counter(
      action('delete_restored_version'),
      'Restored copies of noncurrent versions expired',
      (t) => t.expiredCopiesNoncurrent,
    ),
  ],
});

const reads = metricGroup(perNode(({ tierReads = [] }) => tierReads))({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_node_tier_', labels: { ...NODE_LABEL, tier: ({ tier }) => tier } },
  metrics: [
    counter('requests_success', 'Successful reads from the tier', ({ within }) => within.at(-1)),
    counter('requests_failure', 'Failed reads from the tier', ({ failed }) => failed),
  ],
});

const readTimes = metricGroup(
  perNode(({ tierReads = [] }) =>
    tierReads.flatMap(({ tier, within }) =>
      TIER_READ_BOUNDS_SECONDS.map((bound, index) => ({ tier, bound, count: within[index] })),
    ),
  ),
)({
  v2: {
    endpoints: NODE_ENDPOINTS,
    prefix: 'minio_node_tier_',
    labels: {
      ...NODE_LABEL,
      tier: ({ tier }) => tier,
      le: ({ bound }) => (bound === Infinity ? '+Inf' : bound.toFixed(3)),
    },
  },
  metrics: [counter('ttlb_seconds_distribution', 'Cumulative histogram of the time to last byte', (s) => s.count)],
});

export const TIER_METRICS = [usage, transitions, reads, readTimes];
