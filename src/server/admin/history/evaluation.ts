/**
 * Runs the health checks that need the reports of all nodes, and takes the sample of used space that the event history
 * stores once a day. One node does this for the whole cluster.
 */
import { sum } from '../../../shared/base/index.js';
import type { ServerInfo } from '../../../shared/client/admin/types.js';
import type { DailySample, ProblemFacts } from '../../../shared/history/index.js';
import { describeCluster } from '../calls/info.js';
import type { AdminContext } from '../context.js';
import { countedDrives, type NodeReport } from '../node-report.js';
import { DRIVE_CHECKS, findingsIn } from './findings.js';
import type { Evaluation } from './gossip.js';

const SAMPLED_BUCKETS = 20;

export async function evaluateCluster(context: AdminContext, nowMs: number): Promise<Evaluation> {
  const reports = await context.nodes.reports();
  const view = { withMetrics: false, host: undefined };
  const info = (await describeCluster(context, Promise.resolve(reports), view)) as ServerInfo;
  return {
    findings: findingsIn(info, nowMs).filter(isClusterWide),
    silent: reports.flatMap(({ state, endpoint }) => (state === 'online' ? [] : endpoint)),
    sample: sampleOf(context, reports, nowMs),
  };
}

/**
 * False for the problems that each node records by itself: those of its own drives and connections. Of the check
 * `nodes`, only a slow node is left to the cluster-wide evaluation.
 */
function isClusterWide({ check, condition, detail }: ProblemFacts): boolean {
  if (check === 'nodes') return condition === 'impaired' && detail.includes('round trip');
  return !DRIVE_CHECKS.includes(check);
}

/** Undefined if a drive is missing or being rebuilt, because the pool would seem to have shrunk. */
function sampleOf(context: AdminContext, reports: readonly NodeReport[], timeMs: number): DailySample | undefined {
  const inUse = (context.pools.inUse?.() ?? context.deployment).pools;
  const complete = reports
    .flatMap(({ drives }) => drives)
    .filter((one) => one.state === 'ok' && one.space && !one.isHealing);
  const lacksDrives = inUse.some(
    ({ index, sets }) =>
      complete.filter(({ poolIndex }) => poolIndex === index).length < sum(sets.map(({ size }) => size)),
  );
  if (lacksDrives) return undefined;
  const pools = inUse.map(({ index: pool }) => {
    const spaces = countedDrives(reports).flatMap(({ poolIndex, space }) => (poolIndex === pool ? (space ?? []) : []));
    return {
      pool,
      usedBytes: sum(spaces.map((one) => one.usedBytes)),
      totalBytes: sum(spaces.map((one) => one.totalBytes)),
    };
  });
  const buckets = [...context.healing.usage().buckets].map(([bucket, { size }]) => ({ bucket, bytes: size }));
  return { timeMs, pools, buckets: buckets.sort((a, b) => b.bytes - a.bytes).slice(0, SAMPLED_BUCKETS) };
}
