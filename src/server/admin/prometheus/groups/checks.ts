/** The results of the health checks. This module evaluates them on each scrape, and does no work between scrapes. */
import { withLimit } from '../../../../shared/base/index.js';
import type { ServerInfo } from '../../../../shared/client/admin/types.js';
import { HEALTH_CHECKS } from '../../../../shared/health/status/checks/list.js';
import { isExcused, setsOfNode } from '../../../../shared/health/status/checks/maintenance.js';
import type { ClusterState } from '../../../../shared/health/status/cluster-views.js';
import { clusterState } from '../../../../shared/health/status/cluster-state.js';
import { evaluateChecks, type CheckedProblem } from '../../../../shared/health/status/problems.js';
import { describeCluster } from '../../calls/info.js';
import { CLUSTER_LABEL, gauge, metricGroup, type Scrape } from '../group.js';

/** The time limit for the checks. Prometheus gives up after 10 seconds, and would then lack all other metrics too. */
const EVALUATION_MS = 6000;

interface Result {
  readonly check: string;
  readonly severity: string;
  readonly isFailing: boolean;
}

const STATES = new WeakMap<Scrape, Promise<ClusterState | undefined>>();

/** Read once for each scrape. Undefined if the state of the cluster could not be read in time. */
function stateOf(scrape: Scrape): Promise<ClusterState | undefined> {
  const state = STATES.get(scrape) ?? readState(scrape);
  STATES.set(scrape, state);
  return state;
}

async function readState(scrape: Scrape): Promise<ClusterState | undefined> {
  let info: ServerInfo | undefined;
  const described = describeCluster(scrape.context, scrape.cluster(), { withMetrics: false, host: undefined });
  await withLimit(Promise.allSettled([described.then((json) => (info = json as ServerInfo))]), EVALUATION_MS);
  return info && clusterState({ info, nowMs: Date.now() });
}

async function problemsOf(scrape: Scrape): Promise<CheckedProblem[] | undefined> {
  const state = await stateOf(scrape);
  return state && evaluateChecks({ state, alias: '', namesShown: 0 }).filter(({ isAnnounced }) => isAnnounced !== true);
}

async function maintenanceOf(scrape: Scrape): Promise<{ pool: number; set: number; isAnnounced: boolean }[]> {
  const state = await stateOf(scrape);
  if (state === undefined) return [];
  const announced = new Set(state.nodes.flatMap((node) => (isExcused(node, state) ? setsOfNode(node, state) : [])));
  return state.sets.map((view) => ({ pool: view.pool, set: view.set, isAnnounced: announced.has(view) }));
}

/**
 * If the cluster's state could not be read in time, the only sample is that of the check `nodes` with the severity
 * `unknown`. The others are omitted, because a value of 0 would say that the checks passed.
 */
async function resultsOf(scrape: Scrape): Promise<Result[]> {
  const problems = await problemsOf(scrape);
  const unknown = { check: 'nodes', severity: 'unknown', isFailing: problems === undefined };
  if (problems === undefined) return [unknown];
  const results = HEALTH_CHECKS.filter(({ evaluate }) => evaluate !== undefined).flatMap((row) =>
    (['warning', 'critical'] as const)
      .map((severity) => ({
        check: row.code,
        severity,
        isFailing: problems.some((problem) => problem.check === row.code && problem.severity === severity),
      }))
      .filter(({ severity, isFailing }) => isFailing || row[severity] !== undefined),
  );
  return [...results, unknown];
}

export const CHECK_METRICS = [
  metricGroup(resultsOf)({
    v2: {
      endpoints: ['cluster'],
      prefix: 'mts_health_',
      labels: { ...CLUSTER_LABEL, check: ({ check }) => check, severity: ({ severity }) => severity },
    },
    metrics: [gauge('check', '1 if the health check finds a problem of this severity', (s) => s.isFailing)],
  }),
  metricGroup(maintenanceOf)({
    v2: {
      endpoints: ['cluster'],
      prefix: 'mts_erasure_set_',
      labels: { ...CLUSTER_LABEL, pool: ({ pool }) => pool, set: ({ set }) => set },
    },
    metrics: [
      gauge('in_maintenance', '1 if a node of the set is cordoned, within the announced time', (s) => s.isAnnounced),
    ],
  }),
];
