/** The check `nodes`. A node that is offline or starting is one problem together with its drives. */
import { shell } from '../../../base/shell.js';
import { ageOf } from '../history/recent.js';
import { STOPPING, type DriveView, type NodeView } from '../cluster-views.js';
import { durationPhrase, namesPhrase, phrase, type Phrase } from '../phrases.js';
import { impactOn, problem, setsPhrase, type Problem, type ProblemContext } from '../problem.js';
import { isRefusedForClock, SET_CLOCK } from './clocks.js';
import { hasFault } from './drives.js';
import { isExcused } from './maintenance.js';
import { afterRepair, allDrives, byCause, isAbsent, ofAbsentNode, setsWith, type Group } from './subjects.js';

export const READ_SERVICE_LOG = 'journalctl -n 50 -u mts -u minio';

export function nodeProblems(context: ProblemContext): Problem[] {
  const { state } = context;
  const drives = allDrives(state);
  const absentDrives = drives.filter(ofAbsentNode(state));
  const faulty = state.nodes.filter((node) => node.state !== 'online' || (node.reason !== '' && !node.isClockSkewed));
  const isExpected = (node: NodeView): boolean =>
    isExcused(node, state) && (node.state !== 'online' || node.reason === STOPPING);
  const groups = byCause(
    faulty.filter((node) => !isExpected(node)),
    context,
    (node) => `${node.state} ${nodeDetail(node)}`,
  );
  const obstacles = state.waitingFor === undefined ? [] : (state.warnings ?? []);
  return [
    ...groups.map((nodes) => nodeProblem(nodes, absentDrives, context)),
    ...(faulty.length === 0 && !drives.some(hasFault) ? unusedDrives(context) : []),
    ...obstacles.map((detail) => problem('warning', phrase('warning'), READ_SERVICE_LOG, { detail })),
  ];
}

const NETWORK_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network unreachable',
  ETIMEDOUT: 'connection timed out',
  ENOTFOUND: 'host name not found',
  EAI_AGAIN: 'host name lookup failed',
};

/**
 * The node's `reason`, shortened and without the node's own address, so that nodes with the same fault have the same
 * text.
 */
function nodeDetail({ reason, endpoint }: NodeView): string {
  const [, code = ''] = /^(?:connect|read|getaddrinfo) (E\w+)/.exec(reason) ?? [];
  return NETWORK_ERRORS[code] ?? reason.replaceAll(`node ${endpoint} `, 'the node ').replace(/; synchronize .*/, '');
}

function nodeCause(nodes: Group<NodeView>, context: ProblemContext): Phrase {
  const { namesShown, isPerSubject } = context;
  const [{ endpoint, state, offlineMs }] = nodes;
  const word = phrase(state === 'online' ? 'impaired' : state === 'offline' ? 'offline' : 'starting');
  if (isPerSubject === true) return phrase('is', { name: phrase('theNode'), state: word });
  if (nodes.length > 1)
    return phrase('named', {
      text: phrase('nodesAre', { count: nodes.length, state: word }),
      names: namesPhrase(
        nodes.map((node) => node.endpoint),
        namesShown,
      ),
    });
  // Omit `offlineMs` if the server's stored event history has the problem's age, which is shown instead. That age
  // survives a restart of the node that answers the status request, and `offlineMs` does not.
  const hasAge = ageOf('nodes', { severity: 'critical', subjects: [endpoint] }, context.state) !== undefined;
  return offlineMs === undefined || state !== 'offline' || hasAge
    ? phrase('is', { name: endpoint, state: word })
    : phrase('offlineFor', { name: endpoint, age: durationPhrase(offlineMs) });
}

function nodeProblem(nodes: Group<NodeView>, absent: readonly DriveView[], context: ProblemContext): Problem {
  const [first] = nodes;
  const { state, alias } = context;
  const names = nodes.map(({ endpoint }) => endpoint);
  const [cause, detail] = [nodeCause(nodes, context), nodeDetail(first)];
  if (first.state === 'online')
    return problem('warning', cause, shell`mts admin logs ${alias} ${first.endpoint}`, {
      subjects: names,
      detail,
      ...impactOn([], state),
      remedy: phrase('readLog'),
      isExplained: detail.includes(': '),
    });
  const hasUnlisted = nodes.some(({ drivesTotal }) => drivesTotal === 0);
  const drives = isAbsent(first, state)
    ? absent.filter(({ node }) => names.includes(node) || (node === '' && hasUnlisted))
    : [];
  const isCounted = drives.length > 0 && context.isPerSubject !== true;
  const [remedy, command] =
    first.state === 'initializing'
      ? (['awaitStart', READ_SERVICE_LOG] as const)
      : isRefusedForClock(first)
        ? (['setClockToJoin', SET_CLOCK] as const)
        : ([
            nodes.length === 1 ? 'startNode' : 'startNodes',
            'systemctl restart mts || systemctl restart minio',
          ] as const);
  return problem('critical', isCounted ? phrase('withDrives', { text: cause, count: drives.length }) : cause, command, {
    subjects: [...names, ...drives.map(({ endpoint }) => endpoint)],
    detail,
    ...impactOn(setsWith(drives, state), state),
    remedy: phrase(remedy, { command }),
    followUp: first.state === 'offline' ? afterRepair(context) : undefined,
  });
}

/**
 * Reports erasure sets that are degraded although all their drives work. That happens while a node has not yet learned
 * that a drive is back online.
 */
function unusedDrives({ state, alias }: ProblemContext): Problem[] {
  const sets = state.sets.filter(({ health }) => health !== 'healthy');
  if (sets.length === 0) return [];
  const cause = phrase('unusedDrives', { sets: setsPhrase(sets, state) });
  const command = shell`mts admin logs --last 100 ${alias}`;
  return [problem('warning', cause, command, { ...impactOn(sets, state), remedy: phrase('readLogs', { command }) })];
}
