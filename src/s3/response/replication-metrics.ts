/** The replication status of a bucket in the JSON of MinIO's `?replication-metrics`. */
import type { Amount, ReplicationStatus, TargetStatus } from '../../replication/index.js';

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

/** Averages and peaks are not kept; clients compare them with the current value. */
function queued(targets: readonly TargetStatus[]): object {
  const curr = sum(targets, (target) => target.backlog);
  return { curr, avg: curr, peak: curr, max: curr };
}

function transferRates(targets: readonly TargetStatus[]): object {
  const rate = targets.reduce((total, { bandwidth }) => total + bandwidth.current, 0);
  return { Total: { currRate: rate, avgRate: rate, peakRate: rate } };
}

export function metricsV1({ targets, buckets: [counts] }: ReplicationStatus): object {
  return {
    Stats: byArn(targets, (target) => ({
      ...totals([target]),
      limitInBits: target.bandwidth.limit,
      currentBandwidth: target.bandwidth.current,
    })),
    ...totals(targets),
    replicaCount: counts?.received.count ?? 0,
    replicaSize: counts?.received.bytes ?? 0,
    queued: queued(targets),
  };
}

/** `mts` has what MinIO's members cannot hold: the age of the backlog and the last error. */
export function metricsV2(status: ReplicationStatus, uptime: number): object {
  const { targets } = status;
  const workers = targets.reduce((total, { activeTransfers }) => total + activeTransfers, 0);
  const node = {
    nodeName: targets[0]?.node ?? '',
    uptime,
    workers: { curr: workers, avg: workers, max: workers },
    activeWorkers: { curr: workers, avg: workers, max: workers },
    transferSummary: transferRates(targets),
    tgtTransferStats: byArn(targets, (target) => transferRates([target])),
    queueStats: queued(targets),
  };
  return { uptime, currStats: metricsV1(status), queueStats: { nodes: [node], uptime }, mts: targets };
}
