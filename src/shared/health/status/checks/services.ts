/** The checks of what the server depends on or delivers to: `queues`, `kms`, `site-replication` and `isolation`. */
import { shell } from '../../../base/shell.js';
import { durationPhrase, phrase } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';

/** An older backlog means that replication is not keeping up. */
const REPLICATION_LAG_SECONDS = 15 * 60;

export const queueProblems = (context: ProblemContext): Problem[] => [...replication(context), ...targets(context)];

function replication({ state, alias, isPerSubject }: ProblemContext): Problem[] {
  return (state.replication ?? []).flatMap(({ endpoint, online, failing = 0, count, oldestAgeSeconds, lastError }) => {
    if (online && failing === 0 && oldestAgeSeconds < REPLICATION_LAG_SECONDS) return [];
    const cause = phrase('is', {
      name: isPerSubject === true ? phrase('theReplicationTarget') : phrase('replicationTarget', { name: endpoint }),
      state: phrase(online ? (failing > 0 ? 'rejecting' : 'lagging') : 'offline'),
    });
    return problem('warning', cause, `${shell`mts replicate status ${`${alias}/`}`}"$BUCKET"`, {
      subjects: [endpoint],
      detail: lastError ?? '',
      effects: count === 0 ? [] : [phrase('backlog', { count, age: durationPhrase(oldestAgeSeconds * 1000) })],
      remedy: phrase('checkTarget'),
    });
  });
}

function targets({ state, alias, isPerSubject }: ProblemContext): Problem[] {
  return (state.failingTargets ?? []).flatMap(({ name: subject, isOffline, reason, waiting, deadLetters }) => {
    const name = isPerSubject === true ? phrase('theTarget') : phrase('target', { name: subject });
    const logs = shell`mts admin logs --last 100 ${alias}`;
    const replay = shell`mts event dead-letter replay --all ${alias} ${subject}`;
    const offline = problem('warning', phrase('is', { name, state: phrase('offline') }), logs, {
      subjects: [subject],
      detail: reason,
      effects: waiting === 0 ? [] : [phrase('eventsQueued', { count: waiting })],
      remedy: phrase('startTarget'),
    });
    const rejected = problem('warning', phrase('deadLetters', { name, count: deadLetters }), replay, {
      subjects: [subject],
      remedy: phrase('replay', { command: replay }),
    });
    return [...(isOffline ? [offline] : []), ...(deadLetters > 0 ? [rejected] : [])];
  });
}

export function kmsProblems({ state, alias, isPerSubject }: ProblemContext): Problem[] {
  const { kms = [] } = state;
  const offline = kms.filter(({ isOffline }) => isOffline);
  const isDown = offline.length === kms.length;
  const command = shell`mts admin kms key status ${alias}`;
  return offline.map(({ endpoint, reason }) => {
    const name = isPerSubject === true || endpoint === '' ? phrase('theKms') : phrase('kms', { name: endpoint });
    return problem(isDown ? 'critical' : 'warning', phrase('is', { name, state: phrase('offline') }), command, {
      subjects: endpoint === '' ? [] : [endpoint],
      detail: reason,
      effects: isDown ? [phrase('kmsEffect')] : [],
      remedy: phrase('startKms', { command }),
    });
  });
}

/**
 * Reports the server's own warnings, whose text includes the remedy, under the check `site-replication`. While the
 * server waits to start (`waitingFor`), its warnings are about that instead, and the check `nodes` reports them.
 */
export function siteProblems({ state, alias }: ProblemContext): Problem[] {
  return (state.waitingFor === undefined ? (state.warnings ?? []) : []).map((detail) =>
    problem('warning', phrase('warning'), shell`mts admin replicate status ${alias}`, {
      detail,
      remedy: phrase('checkSites'),
      isExplained: true,
    }),
  );
}

export function isolationProblems({ state }: ProblemContext): Problem[] {
  if (state.isIsolated !== true) return [];
  const more = { remedy: phrase('endIsolation'), isExplained: true };
  return [problem('warning', phrase('isolated'), 'mts server --end-isolation $MINIO_VOLUMES', more)];
}
