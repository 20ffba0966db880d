/** The results of the health checks. They are evaluated for a scrape, so a server that nobody scrapes does no work. */
import { withLimit } from '../../../../shared/base/index.js';
import type { ServerInfo } from '../../../../shared/client/admin/types.js';
import { HEALTH_CHECKS } from '../../../../shared/health/status/checks/list.js';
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

/** Undefined if the state of the cluster could not be read in time. */
async function problemsOf(scrape: Scrape): Promise<CheckedProblem[] | undefined> {
  let info: ServerInfo | undefined;
  const described = describeCluster(scrape.context, scrape.cluster(), { withMetrics: false, host: undefined });
  await withLimit(Promise.allSettled([described.then((json) => (info = json as ServerInfo))]), EVALUATION_MS);
  return info && evaluateChecks({ state: clusterState({ info, nowMs: Date.now() }), alias: '', namesShown: 0 });
}

/** Without the state, the checks have no samples, because 0 would say that they passed. */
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
];
