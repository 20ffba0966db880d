/**
 * Reports drives that an operator took offline, under the check `drives`, and nodes that an operator cordoned
 * (announced maintenance on), under the check `nodes`.
 */
import { shell } from '../../../base/shell.js';
import type { ClusterState, DriveView, NodeView, SetView } from '../cluster-views.js';
import { durationPhrase, phrase } from '../phrases.js';
import { impactOn, problem, type Problem, type ProblemContext } from '../problem.js';
import { mayNeedFailingDrives, needsFailingDrives } from '../replacement.js';
import { allDrives, diskEffects, driveName, drivesAre, isAbsent, setsWith } from './subjects.js';

export const driveCommand = (action: 'offline' | 'online', drive: DriveView, alias: string): string =>
  shell`mts drive ${action} ${alias} ${driveName(drive)}`;

export const nodeCommand = (action: 'cordon' | 'uncordon', node: string, alias: string): string =>
  shell`mts node ${action} ${alias} ${node}`;

/** True if requests fail because one of the sets lacks a quorum of drives or of nodes. */
const lacksQuorum = (sets: readonly SetView[], state: ClusterState): boolean =>
  state.waitingFor !== undefined ||
  ((state.health === 'no-reads' || state.health === 'no-writes') && impactOn(sets, state).failuresLeft < 0);

export function takenOfflineProblems(context: ProblemContext): Problem[] {
  const { state, alias } = context;
  return allDrives(state).flatMap((drive) => {
    if (drive.takenOffline === undefined) return [];
    const { by, ageMs } = drive.takenOffline;
    const sets = setsWith([drive], state);
    const command = driveCommand('online', drive, alias);
    const isUrgent = lacksQuorum(sets, state);
    const isNeeded = isUrgent || sets.some(needsFailingDrives);
    const isDoubtful = !isNeeded && sets.some((set) => mayNeedFailingDrives(set, state.nodes));
    const { failuresLeft, effects } = impactOn(sets, state);
    const cause = drivesAre([drive], phrase('takenOffline', { by, age: durationPhrase(ageMs) }), context);
    return problem(isUrgent ? 'critical' : 'warning', cause, command, {
      subjects: [drive.endpoint],
      // Problems are sorted by `failuresLeft`. If requests fail, list this problem before any drive failures, because
      // bringing the drive back online with one command may end the outage.
      failuresLeft: isUrgent ? -Infinity : failuresLeft,
      effects: [...effects, ...(isNeeded ? [phrase('keepDrives')] : []), ...diskEffects([drive], context)],
      remedy: phrase(isNeeded ? 'bringBack' : isDoubtful ? 'repairThenOnline' : 'replaceThenOnline', { command }),
      caution: isDoubtful ? phrase('replaceLast') : undefined,
    });
  });
}

export const setsOfNode = ({ endpoint }: NodeView, { sets }: ClusterState): SetView[] =>
  sets.filter(({ drives }) => drives.some(({ node }) => node === endpoint));

/**
 * True if the node may be down without counting as failed: it is cordoned, the announced maintenance period has not
 * ended, and every quorum holds.
 */
export const isExcused = (node: NodeView, state: ClusterState): boolean =>
  node.cordon?.isOverdue === false && !lacksQuorum(setsOfNode(node, state), state);

/**
 * Reports each cordoned node. If one is offline or starting and `isExcused` is false for it, nodes.ts also reports it
 * as a failure, like a node that is not cordoned.
 */
export function cordonProblems(context: ProblemContext): Problem[] {
  const { state, alias, isPerSubject } = context;
  return state.nodes.flatMap((node) => {
    if (node.cordon === undefined) return [];
    const { by, ageMs, leftMs, isOverdue } = node.cordon;
    const command = nodeCommand('uncordon', node.endpoint, alias);
    const cause = phrase('is', {
      name: isPerSubject === true ? phrase('theNode') : node.endpoint,
      state: phrase('cordoned', { by, age: durationPhrase(ageMs) }),
    });
    const isAnnounced = isExcused(node, state);
    const isDown = isAnnounced && isAbsent(node, state);
    const drives = isDown ? allDrives(state).filter((drive) => drive.node === node.endpoint) : [];
    const { failuresLeft, effects } = impactOn(setsWith(drives, state), state);
    const time = durationPhrase(Math.abs(leftMs));
    return problem('warning', cause, command, {
      subjects: [node.endpoint, ...drives.map(({ endpoint }) => endpoint)],
      failuresLeft,
      effects: [
        ...(isDown ? [phrase(node.state === 'offline' ? 'cordonedDown' : 'cordonedStarting')] : []),
        ...effects,
        ...(isOverdue ? [phrase('cordonEnded', { time })] : isAnnounced ? [phrase('cordonEnds', { time })] : []),
      ],
      remedy: phrase('uncordon', { command }),
      isAnnounced,
    });
  });
}
