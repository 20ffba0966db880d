/** Runs the health checks, and converts the problems that they find to the form that the event history stores. */
import type { ServerInfo } from '../../../shared/client/admin/types.js';
import { clusterState } from '../../../shared/health/status/cluster-state.js';
import { phraseText } from '../../../shared/health/status/phrases.js';
import { evaluateChecks, type CheckedProblem } from '../../../shared/health/status/problems.js';
import type { ProblemFacts } from '../../../shared/history/index.js';

/**
 * The checks whose problems are recorded by the node that has the drive. Only that node knows the cause, and it can
 * record the problem even while it is cut off from the cluster.
 */
export const DRIVE_CHECKS: readonly string[] = ['drives', 'drive-errors', 'space', 'inodes'];
const NODE_CHECKS: readonly string[] = ['nodes', 'clock', 'certificate'];
const DETAIL_LENGTH_MAX = 300;

/**
 * Returns the problems that the health checks find, except that a drive is being healed. The history already records a
 * drive's rebuild as a job, and the outage that made a drive miss writes as a problem.
 */
export function findingsIn(info: ServerInfo, nowMs: number): ProblemFacts[] {
  const state = clusterState({ info, nowMs });
  const drives = new Map(
    [...state.sets.flatMap((set) => set.drives), ...state.strays].map((one) => [one.endpoint, one]),
  );
  return evaluateChecks({ state, alias: '', namesShown: 3, isPerSubject: true })
    .filter(({ isHealing }) => isHealing !== true)
    .map((problem) => {
      const { check, severity, subjects, cause } = problem;
      const [subject = ''] = subjects;
      const drive = DRIVE_CHECKS.includes(check) ? drives.get(subject) : undefined;
      const condition = conditionOf(problem);
      const isSlow = condition === 'slow' && drive?.latencyMs !== undefined;
      // In a drive's detail, the text after the semicolon is advice on what to do. Remove it, because the history is
      // still read after the problem has ended, when the advice is wrong.
      const reason = drive === undefined ? problem.detail : problem.detail.replace(/; .*/s, '');
      const detail = isSlow ? `${Math.round(drive.latencyMs)} ms per call` : reason.slice(0, DETAIL_LENGTH_MAX);
      const about = drive ? { drive: subject, node: drive.node } : NODE_CHECKS.includes(check) && { node: subject };
      return { kind: 'problem', check, subject, severity, condition, cause: phraseText(cause), detail, ...about };
    });
}

function conditionOf({ cause }: CheckedProblem): string {
  const state = cause.values['state'];
  return typeof state === 'object' && 'id' in state ? state.id : cause.id;
}
