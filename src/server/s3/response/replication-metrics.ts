/** The replication status of a bucket in the JSON of MinIO's `?replication-metrics`. */
import type { Amount, BucketCounts, Level, Load, ReplicationStatus, TargetStatus } from '../../replication/index.js';

function sum(targets: readonly TargetStatus[], of: (target: TargetStatus) => Amount): Amount {
  return targets
    .map(of)
    .reduce((a, b) => ({ count: a.count + b.count, bytes: a.bytes + b.bytes }), { count: 0, bytes: 0 });
}

function totals(targets: readonly TargetStatus[]): object {
  const replicated = sum(targets, (target) => target.replicated);
  const backlog = sum(targets, (target) => target.backlog);
  const failing = sum(targets, (target) => target.failing);
  return {
    replicationCount: replicated.count,
    completedReplicationSize: replicated.bytes,
    pendingReplicationCount: backlog.count,
    pendingReplicationSize: backlog.bytes,
    failedReplicationCount: failing.count,
    failedReplicationSize: failing.bytes,
    failed: {
      lastMinute: sum(targets, ({ failed }) => failed.lastMinute),
      lastHour: sum(targets, ({ failed }) => failed.lastHour),
      totals: sum(targets, ({ failed }) => failed.totals),
    },
  };
}

const byArn = (targets: readonly TargetStatus[], of: (target: TargetStatus) => object): object =>
  Object.fromEntries(targets.map((target) => [target.arn, of(target)]));

function queued([load]: readonly Load[]): object {
  const amount = (of: keyof Level): Amount => ({
    count: load?.backlogCount[of] ?? 0,
    bytes: load?.backlogBytes[of] ?? 0,
  });
  return { curr: amount('current'), avg: amount('average'), peak: amount('max'), max: amount('max') };
}

const rate = ({ current, average, max }: Level): object => ({ currRate: current, avgRate: average, peakRate: max });

function proxied(counts: BucketCounts | undefined): object {
  const names = {
    get: 'get',
    head: 'head',
    get_tagging: 'getTagging',
    put_tagging: 'putTagging',
    delete_tagging: 'removeTagging',
  };
  return Object.fromEntries(
    Object.entries(names).flatMap(([operation, name]) => [
      [`${name}ProxyTotal`, counts?.proxied[operation]?.total ?? 0],
      [`${name}ProxyFailed`, counts?.proxied[operation]?.failed ?? 0],
    ]),
  );
}

export function metricsV1({ targets, buckets: [counts], loads }: ReplicationStatus): object {
  return {
    Stats: byArn(targets, (target) => ({
      ...totals([target]),
      limitInBits: target.bandwidth.limit,
      currentBandwidth: target.bandwidth.current,
    })),
    ...totals(targets),
    replicaCount: counts?.received.count ?? 0,
    replicaSize: counts?.received.bytes ?? 0,
    queued: queued(loads),
  };
}

/** The extra field `mts` has what MinIO's format has no field for: the age of the backlog and the last error. */
export function metricsV2(status: ReplicationStatus, uptime: number): object {
  const { targets, buckets, loads } = status;
  const nodes = loads.map((load) => {
    const { node, transfers, bytesPerSecond, smallBytesPerSecond, largeBytesPerSecond } = load;
    const workers = { curr: transfers.current, avg: transfers.average, max: transfers.max };
    return {
      nodeName: node,
      uptime,
      workers,
      activeWorkers: workers,
      transferSummary: {
        Total: rate(bytesPerSecond),
        Small: rate(smallBytesPerSecond),
        Large: rate(largeBytesPerSecond),
      },
      tgtTransferStats: byArn(targets, ({ bandwidth }) => ({ Total: rate(bandwidth) })),
      queueStats: queued([load]),
    };
  });
  const proxyStats = proxied(buckets[0]);
  return { uptime, currStats: metricsV1(status), queueStats: { nodes, uptime }, proxyStats, mts: targets };
}
