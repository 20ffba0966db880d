/** The scanner, lifecycle expiration and healing. */
import {
  counter,
  eachNode,
  gauge,
  metricGroup,
  NODE_ENDPOINTS,
  NODE_LABEL,
  perNode,
  sum,
  type OfNode,
} from '../group.js';

const eachScanner = perNode(({ scanner }) => (scanner?.totals === undefined ? [] : [scanner.totals]));

/** The time since the scanner last finished a cycle; 0 while it runs, and undefined before its first cycle. */
function idleMs({ node: { scanner, nowMs } }: OfNode): number | undefined {
  if (scanner?.isRunning === true) return 0;
  return scanner?.finishedMs === undefined ? undefined : Math.max(0, nowMs - scanner.finishedMs);
}

const scanner = metricGroup(eachScanner)({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_node_scanner_', labels: NODE_LABEL },
  v3: { path: '/scanner', labels: NODE_LABEL },
  metrics: [
    counter('objects_scanned', 'Objects scanned', (totals) => totals.objects),
    counter('versions_scanned', 'Object versions scanned', (totals) => totals.versions),
    counter('directories_scanned', 'Buckets and prefixes scanned', (totals) => totals.directories),
    counter('bucket_scans_started', 'Scans of a bucket in one erasure set that were started', (t) => t.bucketsStarted),
    counter(
      'bucket_scans_finished',
      'Scans of a bucket in one erasure set that were finished',
      (t) => t.bucketsFinished,
    ),
    gauge(
      { v3: 'last_activity_seconds' },
      'Time since the scanner was last active',
      (s) => (idleMs(s) ?? Number.NaN) / 1000,
    ),
  ],
});

const lifecycle = metricGroup(eachScanner)({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_node_ilm_', labels: NODE_LABEL },
  v3: { path: '/ilm', labels: NODE_LABEL },
  metrics: [
    counter('versions_scanned', 'Object versions checked for expiration', (totals) => totals.lifecycleVersions),
    gauge('expiry_pending_tasks', 'Objects whose expiration is in progress', (totals) => totals.expiring),
    counter({ v2: 'action_count_delete_action' }, 'Current versions expired', (totals) => totals.expiredObjects),
    counter({ v2: 'action_count_delete_version_action' }, 'Versions permanently expired', (t) => t.expiredVersions),
  ],
});

const healed =
  (field: 'itemsHealed' | 'itemsFailed') =>
  ({ node }: OfNode): number =>
    (node.background?.[field] ?? 0) + sum(node.heals, (heal) => heal[field]);

const healedObjects = metricGroup(eachNode)({
  v2: { endpoints: ['cluster'], prefix: 'minio_heal_objects_', labels: { ...NODE_LABEL, type: () => 'object' } },
  metrics: [
    counter(
      'total',
      'Objects that the scanner checked on all their drives',
      ({ node }) => node.scanner?.totals?.checked,
    ),
    counter('heal_total', 'Object versions healed', healed('itemsHealed')),
    counter('errors_total', 'Object versions that could not be healed', healed('itemsFailed')),
  ],
});

const healing = metricGroup(eachNode)({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_', labels: NODE_LABEL },
  metrics: [
    gauge('node_healing_queue_length', 'Objects queued for healing', ({ node }) => node.background?.queued),
    gauge(
      'heal_time_last_activity_nano_seconds',
      'Time since the scanner or a drive rebuild last checked objects, in nanoseconds',
      (subject) => {
        const { heals, nowMs } = subject.node;
        const ms = Math.min(idleMs(subject) ?? Infinity, ...heals.map(({ lastUpdateMs }) => nowMs - lastUpdateMs));
        return ms === Infinity ? undefined : Math.max(0, ms) * 1e6;
      },
    ),
  ],
});

export const SCANNER_METRICS = [scanner, lifecycle, healedObjects, healing];
