/**
 * Bucket and site replication. One node replicates each bucket, and the bucket's counters start when that node takes on
 * this task.
 */
import { getOrInsert } from '../../../../shared/base/index.js';
import type {
  Amount,
  BucketCounts,
  Load,
  ProxiedOperation,
  ReplicationStatus,
  TargetStatus,
} from '../../../replication/index.js';
import { CLUSTER_LABEL, counter, gauge, metricGroup, NODE_LABEL, sum } from '../group.js';
import type { Labels, Metric, OfNode, Scrape } from '../group.js';

const statuses = new WeakMap<Scrape, Promise<ReplicationStatus>>();

function statusOf(scrape: Scrape): Promise<ReplicationStatus> {
  return getOrInsert(statuses, scrape, () => scrape.context.replication.status());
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

/** Declares metrics whose value is a sum over the items of a subject. */
const summed =
  <S, T>(type: typeof counter, itemsIn: (subject: S) => readonly T[]) =>
  (names: Metric<S>['names'], help: string, of: (item: T) => number): Metric<S> =>
    type(names, help, (subject) => sum(itemsIn(subject), of));

/** The metrics of the transfers to one target, or to all targets on one site. */
function transferMetrics<S>(targetsIn: (subject: S) => readonly TargetStatus[]): Metric<S>[] {
  const [total, recent] = [summed(counter, targetsIn), summed(gauge, targetsIn)];
  return [
    total('sent_count', 'Versions and changes replicated to the target', (t) => t.replicated.count),
    total('sent_bytes', 'Size of the versions replicated to the target', (t) => t.replicated.bytes),
    total('total_failed_count', 'Failed replication attempts', (t) => t.failed.totals.count),
    total('total_failed_bytes', 'Size of the failed replication attempts', (t) => t.failed.totals.bytes),
    ...(['Minute', 'Hour'] as const).flatMap((period) => {
      const name = period.toLowerCase();
      const failed = (of: keyof Amount) => (t: TargetStatus) => t.failed[`last${period}`][of];
      return [
        recent(`last_${name}_failed_count`, `Failed attempts in the last ${name}`, failed('count')),
        recent(`last_${name}_failed_bytes`, `Size of the failed attempts in the last ${name}`, failed('bytes')),
      ];
    }),
    total({ v2: 'credential_errors' }, 'Attempts that failed with HTTP 403', (t) => t.failed.deniedCount),
  ];
}

const transfers = eachTarget({
  v2: { endpoints: ['bucket'], prefix: 'minio_bucket_replication_', labels: TARGET_LABELS },
  v3: { path: PATH, labels: TARGET_LABELS },
  metrics: transferMetrics((target) => [target]),
});

const LATENCY_LABELS: Labels<TargetStatus & { readonly range: string }> = {
  ...TARGET_LABELS,
  operation: () => 'upload',
  range: ({ range }) => range,
};

const latencies = metricGroup(async (scrape) =>
  (await targetsOf(scrape)).flatMap((target) => Object.keys(target.uploadMs).map((range) => ({ ...target, range }))),
)({
  v2: { endpoints: ['bucket'], prefix: 'minio_bucket_replication_', labels: LATENCY_LABELS },
  v3: { path: PATH, labels: LATENCY_LABELS },
  metrics: [
    gauge(
      'latency_ms',
      'Average upload time by object size, over the last minute with uploads',
      (t) => t.uploadMs[t.range],
    ),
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

const PROXIED: Readonly<Record<ProxiedOperation, string>> = {
  get: 'GET',
  head: 'HEAD',
  get_tagging: 'GetObjectTagging',
  put_tagging: 'PutObjectTagging',
  delete_tagging: 'DeleteObjectTagging',
};

/** The metrics of the requests for one bucket, or for all. */
function requestMetrics<S>(bucketsIn: (subject: S) => readonly BucketCounts[]): Metric<S>[] {
  const total = summed(counter, bucketsIn);
  return [
    total('received_count', 'Replicas received from other servers', (b) => b.received.count),
    total('received_bytes', 'Size of the replicas received from other servers', (b) => b.received.bytes),
    ...Object.entries(PROXIED).flatMap(([operation, name]) => [
      total(
        `proxied_${operation}_requests_total`,
        `${name} requests passed to replication targets`,
        (b) => b.proxied[operation]?.total ?? 0,
      ),
      total(
        `proxied_${operation}_requests_failures`,
        `${name} requests that no replication target could answer`,
        (b) => b.proxied[operation]?.failed ?? 0,
      ),
    ]),
  ];
}

/** Exported for every bucket, as in MinIO, because any bucket can be the target of another server. */
const requests = metricGroup(async (scrape): Promise<BucketCounts[]> => {
  const counted = new Map((await statusOf(scrape)).buckets.map((counts) => [counts.bucket, counts]));
  const nothing = { received: { count: 0, bytes: 0 }, proxied: {} };
  return ((await scrape.buckets()) ?? []).map((bucket) => counted.get(bucket) ?? { bucket, ...nothing });
})({
  v2: { endpoints: ['bucket'], prefix: 'minio_bucket_replication_', labels: BUCKET_LABELS },
  v3: { path: PATH, labels: BUCKET_LABELS },
  metrics: requestMetrics((counts) => [counts]),
});

const hostOf = ({ endpoint }: TargetStatus): string => new URL(endpoint).host;

/** The targets of site replication, by peer. */
async function sitesOf(scrape: Scrape): Promise<{ readonly host: string; readonly targets: TargetStatus[] }[]> {
  const targets = (await statusOf(scrape)).targets.filter(({ isSite }) => isSite);
  return [...new Set(targets.map(hostOf))].map((host) => ({
    host,
    targets: targets.filter((t) => hostOf(t) === host),
  }));
}

const SITE_METRICS = { endpoints: ['cluster'], prefix: 'minio_cluster_replication_' } as const;

const siteTransfers = metricGroup(sitesOf)({
  v2: { ...SITE_METRICS, labels: { ...CLUSTER_LABEL, endpoint: ({ host }) => host } },
  metrics: transferMetrics(({ targets }) => targets),
});

const siteRequests = metricGroup(async (scrape) =>
  (await sitesOf(scrape)).length === 0 ? [] : [await statusOf(scrape)],
)({
  v2: { ...SITE_METRICS, labels: CLUSTER_LABEL },
  metrics: requestMetrics(({ buckets }) => buckets),
});

interface Sender extends OfNode {
  readonly targets: readonly TargetStatus[];
  /** Undefined where the node did not respond. */
  readonly load: Load | undefined;
}

/** The nodes, each with the targets that it sends to. */
async function senders(scrape: Scrape): Promise<Sender[]> {
  const [{ targets, loads }, nodes] = await Promise.all([statusOf(scrape), scrape.nodes()]);
  return nodes.map((node) => ({
    node,
    targets: targets.filter((target) => target.node === node.endpoint),
    load: loads.find((load) => load.node === node.endpoint),
  }));
}

/**
 * Three gauges for one quantity: its current value, its average and its maximum.
 * @param current the prefix of MinIO's name for the gauge of the current value, such as `last_minute`
 */
function levelMetrics(
  of: keyof Load,
  current: string,
  { v2, v3 = v2 }: { v2: string; v3?: string },
  help: string,
): Metric<Sender>[] {
  const names = (prefix: string) => ({ v2: `${prefix}_${v2}`, v3: `${prefix}_${v3}` });
  return [
    gauge(names(current), help, ({ load }) => load?.[of].current),
    gauge(names('average'), `${help}, average since the node started`, ({ load }) => load?.[of].average),
    gauge(names('max'), `${help}, maximum since the node started`, ({ load }) => load?.[of].max),
  ];
}

const queues = metricGroup(senders)({
  v2: { endpoints: ['cluster', 'node'], prefix: 'minio_node_replication_', labels: NODE_LABEL },
  v3: { path: '/replication', labels: NODE_LABEL },
  metrics: [
    ...levelMetrics('transfers', 'current', { v2: 'active_workers' }, 'Keys being replicated'),
    ...levelMetrics('backlogCount', 'last_minute', { v2: 'queued_count' }, 'Versions and changes in the backlog'),
    ...levelMetrics('backlogBytes', 'last_minute', { v2: 'queued_bytes' }, 'Size of the backlog'),
    ...levelMetrics(
      'bytesPerSecond',
      'current',
      { v2: 'transfer_rate', v3: 'data_transfer_rate' },
      'Bytes replicated per second',
    ),
    gauge('recent_backlog_count', 'Versions and changes that wait for a retry', (n) =>
      sum(n.targets, (t) => t.failing.count),
    ),
  ],
});

/**
 * One sample for each node and remote server. A remote server can have several targets. If one of them is offline, the
 * sample has that target's values.
 */
const links = metricGroup(async (scrape) =>
  (await senders(scrape)).flatMap(({ node, targets }) => {
    const onlineFirst = targets.toSorted((a, b) => Number(b.online) - Number(a.online));
    return [...new Map(onlineFirst.map((target) => [target.endpoint, { node, target }])).values()];
  }),
)({
  v2: {
    endpoints: ['cluster', 'node'],
    prefix: 'minio_node_replication_',
    labels: { ...NODE_LABEL, endpoint: ({ target }) => hostOf(target) },
  },
  metrics: [
    gauge('link_online', '1 if the remote server is online', ({ target }) => target.online),
    gauge('link_offline_duration_seconds', 'Duration of its current outage', ({ target }) => target.offlineSeconds),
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

export const REPLICATION_METRICS = [
  transfers,
  latencies,
  backlog,
  requests,
  siteTransfers,
  siteRequests,
  queues,
  links,
];
