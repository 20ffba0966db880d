/** Turns the problems that `cluster status` also shows into findings, one for each affected node, drive or object. */
import { expiryProblems } from '../../../shared/health/status/checks/certificates.js';
import { skewProblems, type ClockOffset } from '../../../shared/health/status/checks/clocks.js';
import { READ_SERVICE_LOG } from '../../../shared/health/status/checks/nodes.js';
import type { ClusterState } from '../../../shared/health/status/cluster-views.js';
import { problemText, type Problem } from '../../../shared/health/status/problem.js';
import { evaluateChecks } from '../../../shared/health/status/problems.js';
import type { Check, Finding } from '../finding.js';

const EACH_SUBJECT = { namesShown: Infinity, isPerSubject: true };

function findingOf(check: Check, problem: Problem, alias: string): Finding {
  const { severity, subjects, command } = problem;
  const { cause, advice } = problemText({ ...problem, isExplained: false });
  const text = cause
    .replace(/^Warning: /, '')
    .replace(/^[A-Z](?=[a-z])/, (letter) => letter.toLowerCase())
    .replace(/\.$/, '');
  return { check, severity, subject: subjects[0] ?? alias, problem: text, advice, command };
}

export const checkState = (state: ClusterState, alias: string): Finding[] =>
  evaluateChecks({ state, alias, ...EACH_SUBJECT }).map((problem) => findingOf(problem.check, problem, alias));

/** Findings for the clock offsets that doctor measures itself. */
export const checkClocks = (offsets: readonly ClockOffset[]): Finding[] =>
  skewProblems(offsets, EACH_SUBJECT).map((problem) => findingOf('clock', problem, ''));

/**
 * Checks the certificate of the alias's endpoint, which may be a proxy.
 *
 * @param expiresMs undefined if the connection failed because the certificate has expired
 */
export function checkCertificate(url: string, expiresMs: number | undefined): Finding[] {
  const expiry =
    expiresMs === undefined
      ? { leftMs: 0 }
      : { leftMs: expiresMs - Date.now(), expires: new Date(expiresMs).toISOString() };
  return expiryProblems([{ endpoint: new URL(url).host, ...expiry }], EACH_SUBJECT).map((problem) => {
    const finding = findingOf('certificate', problem, '');
    return { ...finding, advice: `${finding.advice} If a proxy serves this address, renew its certificate.` };
  });
}

export const startingFinding = (alias: string): Finding => ({
  check: 'nodes',
  severity: 'critical',
  subject: alias,
  problem: 'the server is still waiting for other nodes or drives',
  advice: 'Start the other nodes and mount all drives. The log of the server names those that it waits for.',
  command: READ_SERVICE_LOG,
});
