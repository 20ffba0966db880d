/** Bucket replication. Counters start when a node begins to send for a bucket. */
import type { BucketCounts, ReplicationStatus, TargetStatus } from '../../../replication/index.js';
import { CLUSTER_LABEL, counter, gauge, metricGroup, NODE_LABEL, sum, type Labels, type Scrape } from '../group.js';

const statuses = new WeakMap<Scrape, Promise<ReplicationStatus>>();

function statusOf(scrape: Scrape): Promise<ReplicationStatus> {
  let status = statuses.get(scrape);
  if (status === undefined) statuses.set(scrape, (status = scrape.context.replication.status()));
  return status;
}

async function targetsOf(scrape: Scrape): Promise<TargetStatus[]> {
  const { targets } = await statusOf(scrape);
  const names = new Set(targets.length === 0 ? [] : await scrape.buckets());
  return targets.filter(({ bucket }) => names.has(bucket));
}

const BUCKET_LABELS: Labels<{ readonly bucket: string }> = { ...CLUSTER_LABEL, bucket: ({ bucket }) => bucket };
const TARGET_LABELS: Labels<TargetStatus> = { ...BUCKET_LABELS, targetArn: ({ arn }) => arn };
const PATH = '/bucket/replication';

const eachTarget = metricGroup(targetsOf);

const transfers = eachTarget({
  v2: { endpoints: ['bucket'], prefix: 'minio_bucket_replication_', labels: TARGET_LABELS },
  v3: { path: PATH, labels: TARGET_LABELS },
  metrics: [
    counter('sent_count', 'Versions and changes replicated to the target', (t) => t.replicated.count),
    counter('sent_bytes', 'Size of the versions replicated to the target', (t) => t.replicated.bytes),
    counter('total_failed_count', 'Failed replication attempts', (t) => t.failed.totals.count),
    counter('total_failed_bytes', 'Size of the failed replication attempts', (t) => t.failed.totals.bytes),
    gauge('last_minute_failed_count', 'Failed attempts in the last minute', (t) => t.failed.lastMinute.count),
    gauge(
      'last_minute_failed_bytes',
      'Size of the failed attempts in the last minute',
      (t) => t.failed.lastMinute.bytes,
    ),
    gauge('last_hour_failed_count', 'Failed attempts in the last hour', (t) => t.failed.lastHour.count),
    gauge('last_hour_failed_bytes', 'Size of the failed attempts in the last hour', (t) => t.failed.lastHour.bytes),
  ],
});

const backlog = eachTarget({
  v2: { endpoints: ['cluster', 'bucket'], prefix: 'mts_replication_', labels: TARGET_LABELS },
  v3: { path: PATH, prefix: 'mts_replication_', labels: TARGET_LABELS },
  metrics: [
    gauge('target_online', '1 if the replication target is online', (t) => t.online),
    gauge('backlog_count', 'Versions and changes that the target lacks', (t) => t.backlog.count),
    gauge('backlog_bytes', 'Size of the versions that the target lacks', (t) => t.backlog.bytes),
    gauge(
      'backlog_oldest_seconds',
      'Age of the oldest change that the target lacks',
      (t) => t.backlog.oldestAgeSeconds,
    ),
    gauge('failing_count', 'Versions and changes whose last attempt failed', (t) => t.failing.count),
  ],
});

/** Of every bucket, as in MinIO: any of them can be a target. */
const requests = metricGroup(async (scrape): Promise<BucketCounts[]> => {
  const counted = new Map((await statusOf(scrape)).buckets.map((counts) => [counts.bucket, counts]));
  const nothing = { received: { count: 0, bytes: 0 }, proxied: {} };
  return ((await scrape.buckets()) ?? []).map((bucket) => counted.get(bucket) ?? { bucket, ...nothing });
})({
  v2: { endpoints: ['bucket'], prefix: 'minio_bucket_replication_', labels: BUCKET_LABELS },
  v3: { path: PATH, labels: BUCKET_LABELS },
  metrics: [
    counter('received_count', 'Replicas received from other servers', (b) => b.received.count),
    counter('received_bytes', 'Size of the replicas received from other servers', (b) => b.received.bytes),
    ...Object.entries({ get: 'GET', head: 'HEAD', get_tagging: 'GetObjectTagging' }).flatMap(([operation, name]) => [
      counter<BucketCounts>(
        `proxied_${operation}_requests_total`,
        `${name} requests passed to replication targets`,
        (b) => b.proxied[operation]?.total ?? 0,
      ),
      counter<BucketCounts>(
        `proxied_${operation}_requests_failures`,
        `${name} requests that no replication target could answer`,
        (b) => b.proxied[operation]?.failed ?? 0,
      ),
    ]),
  ],
});

/** The nodes that send, each with its targets. */
async function senders(scrape: Scrape) {
  const [{ targets }, nodes] = await Promise.all([statusOf(scrape), scrape.nodes()]);
  return nodes.map((node) => ({ node, targets: targets.filter((target) => target.node === node.endpoint) }));
}

const queues = metricGroup(senders)({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_replication_', labels: NODE_LABEL },
  v3: { path: '/replication', labels: NODE_LABEL },
  metrics: [
    gauge('current_active_workers', 'Keys being replicated', (n) => sum(n.targets, (t) => t.activeTransfers)),
    gauge('last_minute_queued_count', 'Versions and changes in the backlog', (n) =>
      sum(n.targets, (t) => t.backlog.count),
    ),
    gauge('last_minute_queued_bytes', 'Size of the backlog', (n) => sum(n.targets, (t) => t.backlog.bytes)),
    gauge('recent_backlog_count', 'Versions and changes that wait for a retry', (n) =>
      sum(n.targets, (t) => t.failing.count),
    ),
    gauge({ v2: 'current_transfer_rate', v3: 'current_data_transfer_rate' }, 'Bytes replicated per second', (n) =>
      sum(n.targets, (t) => t.bandwidth.current),
    ),
  ],
});

/** One for each node and remote server; an offline target stands for the others there. */
const links = metricGroup(async (scrape) =>
  (await senders(scrape)).flatMap(({ node, targets }) => {
    const onlineFirst = targets.toSorted((a, b) => Number(b.online) - Number(a.online));
    return [...new Map(onlineFirst.map((target) => [target.endpoint, { node, target }])).values()];
  }),
)({
  v2: {
    endpoints: ['cluster', 'node'],
    prefix: 'minio_node_replication_',
    labels: { ...NODE_LABEL, endpoint: ({ target }) => new URL(target.endpoint).host },
  },
  metrics: [
    gauge('link_online', '1 if the remote server is online', ({ target }) => target.online),
    gauge(
      'link_downtime_duration_seconds',
      'Total time for which it was offline',
      ({ target }) => target.downtimeSeconds,
    ),
    gauge('current_link_latency_ms', 'Latency of the last health check', ({ target }) => target.latencyMs.current),
    gauge('average_link_latency_ms', 'Average latency of health checks', ({ target }) => target.latencyMs.average),
    gauge('max_link_latency_ms', 'Highest latency of a health check', ({ target }) => target.latencyMs.max),
  ],
});

export const REPLICATION_METRICS = [transfers, backlog, requests, queues, links];
