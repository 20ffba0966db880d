/** Whether a node can be stopped now, so that no request to the remaining nodes fails for lack of quorum. */
import type { Obstacle } from '../client/admin/maintenance-types.js';
import {
  isCurrent,
  isUsedBy,
  isWritable,
  isWritableOrFull,
  type ClusterFacts,
  type DriveFacts,
  type NodeFacts,
  type SetFacts,
} from './facts.js';
import { lowestParity, quorumsOf, setTolerance } from './tolerance.js';

export interface StopDecision {
  readonly node: string;
  readonly canStop: boolean;
  readonly obstacles: readonly Obstacle[];
  /** The estimated time until the node can be stopped; undefined unless every obstacle has one. */
  readonly waitMs?: number | undefined;
}

/** @param need `read` accepts that writes fail while the node is stopped */
export function decideStop(facts: ClusterFacts, node: string, need: 'read' | 'write' = 'write'): StopDecision {
  const others = facts.nodes.filter(({ name }) => name !== node);
  const sets = facts.sets.filter(({ isRetired }) => isRetired !== true);
  const found = [
    ...sets.flatMap((set) => quorumObstacles(set, node, others, need)),
    // As in MinIO, any rebuild counts: it may need this node's shards of the objects that have less parity.
    ...sets.flatMap(({ drives }) => drives.filter((drive) => drive.node !== node && isRebuilding(drive)).map(rebuild)),
    ...facts.sets.flatMap((set) => (set.pool === 0 ? lockObstacles(set, node, others, need) : [])),
  ];
  if (found.length === 0) found.push(...unknowns(facts.nodes), ...unreportedViews(facts.nodes));
  const permanent = found.find(({ kind }) => kind === 'layout');
  const obstacles = permanent ? [permanent] : [...new Map(found.map((one) => [one.reason, one])).values()];
  const waits = obstacles.flatMap(({ remainingMs }) => remainingMs ?? []);
  const isTimed = waits.length > 0 && waits.length === obstacles.length;
  return { node, canStop: obstacles.length === 0, obstacles, ...(isTimed && { waitMs: Math.max(...waits) }) };
}

/**
 * Checks that the set keeps its quorum without the node. Changing a version needs a write quorum of drives that have
 * it. It is unknown which objects a drive has missed, so only fully current drives count, and every remaining node must
 * be able to use enough of them.
 */
function quorumObstacles(
  set: SetFacts,
  node: string,
  others: readonly NodeFacts[],
  need: 'read' | 'write',
): Obstacle[] {
  const remaining = set.drives.filter((drive) => drive.node !== node);
  if (remaining.length === set.drives.length) return [];
  const kind = need === 'read' ? 'readQuorum' : 'writeQuorum';
  const parity = lowestParity(set);
  const quorum = quorumsOf({ ...set, parity })[kind];
  if (remaining.length < quorum) {
    const reason =
      `pool ${set.pool + 1}, set ${set.set + 1} needs ${quorum} of its ${set.drives.length} drives for ${need}s, ` +
      `and only ${remaining.length} are on other nodes` +
      (remaining.length < quorumsOf(set)[kind]
        ? ''
        : `; its versions with EC:${parity} need "mts admin heal --upgrade-parity"`);
    return [{ kind: 'layout', reason }];
  }
  // If the set already takes no writes, count full drives too: stopping the node cannot make any more uploads fail.
  const takesWrites = setTolerance(set).writeFailuresLeft < 0 ? isWritableOrFull : isWritable;
  // Do not count the drives of a node that is starting or stopping. They respond, but may be gone at any moment.
  const down = new Set(others.flatMap(({ name, isOnline }) => (isOnline ? [] : name)));
  const isFit = (drive: DriveFacts): boolean =>
    isCurrent(drive) && !down.has(drive.node) && (need === 'read' || takesWrites(drive));
  const fit = remaining.filter(isFit);
  if (fit.length < quorum)
    return remaining.flatMap((drive) =>
      isFit(drive) ? [] : down.has(drive.node) ? offline(drive.node) : unfit(drive),
    );
  return others.flatMap((viewer) => {
    if (!viewer.isOnline) return [];
    const used = fit.filter((drive) => isUsedBy(viewer, drive));
    if (used.length >= quorum) return need === 'write' ? uploadObstacles(viewer, used, quorum) : [];
    return fit
      .filter((drive) => !used.includes(drive))
      .map((drive) => link(viewer, cannotReach(viewer, drive.node) ? drive.node : `drive ${drive.endpoint}`));
  });
}

/** An upload that began while a drive was offline continues without it, so it needs a quorum of the other drives. */
function uploadObstacles(viewer: NodeFacts, drives: readonly DriveFacts[], quorum: number): Obstacle[] {
  const { name, skippedDrives = [], hasUnknownUploads } = viewer;
  if (hasUnknownUploads === true) return [{ kind: 'unknown', reason: `${name} did not report its running uploads` }];
  const skipped = drives.filter(({ endpoint }) => skippedDrives.includes(endpoint));
  if (drives.length - skipped.length >= quorum) return [];
  return skipped.map(({ endpoint }) => ({
    kind: 'missed-writes',
    reason: `drive ${endpoint} is missing an upload that ${name} is still receiving`,
  }));
}

/** The nodes of a set in the first pool vote on the locks of its keys, whichever pool stores them. */
function lockObstacles(set: SetFacts, node: string, others: readonly NodeFacts[], need: 'read' | 'write'): Obstacle[] {
  const names = new Set(set.drives.flatMap((drive) => (drive.node === '' ? [] : drive.node)));
  if (!names.has(node)) return [];
  const quorum = need === 'read' ? Math.ceil(names.size / 2) : Math.floor(names.size / 2) + 1;
  if (names.size - 1 < quorum)
    return [
      { kind: 'layout', reason: `locks need ${quorum} of the ${names.size} nodes of pool 1, set ${set.set + 1}` },
    ];
  const voters = others.filter(({ name }) => names.has(name));
  const online = voters.filter(({ isOnline }) => isOnline);
  if (online.length < quorum) return voters.flatMap(({ name, isOnline }) => (isOnline ? [] : offline(name)));
  return others.flatMap((viewer) => {
    const lost = viewer.isOnline ? online.filter(({ name }) => cannotReach(viewer, name)) : [];
    return online.length - lost.length >= quorum ? [] : lost.map(({ name }) => link(viewer, name));
  });
}

function unknowns(nodes: readonly NodeFacts[]): Obstacle[] {
  const online = nodes.filter(({ isOnline }) => isOnline);
  return [...new Set(online.flatMap(({ unreported }) => unreported ?? []))].map((what) => {
    const names = online.flatMap(({ name, unreported }) => (unreported === what ? name : []));
    return {
      kind: 'unknown',
      reason: `${names.length === nodes.length ? 'the nodes' : names.join(', ')} did not report ${what}`,
    };
  });
}

/**
 * Obstacles for nodes that did not report, although another node is connected to them. Such a node is starting or
 * already serving. It may still consider a drive offline or rebuilding, and so lose its quorum when another node stops.
 */
function unreportedViews(nodes: readonly NodeFacts[]): Obstacle[] {
  const isRunning = (name: string): boolean => nodes.some((viewer) => viewer.isOnline && !cannotReach(viewer, name));
  return nodes
    .filter(({ name, isOnline, unreported }) => !isOnline && unreported !== undefined && isRunning(name))
    .map(({ name }) => ({ kind: 'unknown', reason: `${name} is running but did not report which drives it can use` }));
}

const isRebuilding = (drive: DriveFacts): boolean => drive.isOnline && drive.isRebuilding === true;

const cannotReach = (viewer: NodeFacts, node: string): boolean => viewer.unreachableNodes?.includes(node) === true;

const offline = (node: string): Obstacle => ({ kind: 'node', reason: `${node} is not online` });

const link = ({ name }: NodeFacts, what: string): Obstacle => ({
  kind: 'link',
  reason: `${name} cannot reach ${what}`,
});

function rebuild({ endpoint, isHindered, remainingMs }: DriveFacts): Obstacle {
  return isHindered === true
    ? { kind: 'drive', reason: `drive ${endpoint} cannot be rebuilt` }
    : { kind: 'rebuild', reason: `drive ${endpoint} is being rebuilt`, remainingMs };
}

const REFUSALS = { 'read-only': 'is read-only', denied: 'denies write access', full: 'is full' } as const;

function unfit(drive: DriveFacts): Obstacle {
  const { endpoint, refusesWrites, missedWrites = 0, remainingMs } = drive;
  const fault = (what: string): Obstacle => ({ kind: 'drive', reason: `drive ${endpoint || '(none)'} ${what}` });
  if (!drive.isOnline) return fault('is offline');
  if (refusesWrites !== undefined) return fault(REFUSALS[refusesWrites]);
  if (isRebuilding(drive)) return rebuild(drive);
  if (drive.isHindered === true) return fault('cannot be healed');
  const reason = `drive ${endpoint} has ${missedWrites} missed write${missedWrites === 1 ? '' : 's'} to heal`;
  return { kind: 'missed-writes', reason, remainingMs };
}
