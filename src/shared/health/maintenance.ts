/**
 * Decides whether a node can be stopped or a drive taken offline now, so that no request fails for lack of quorum. A
 * node is cordoned when an operator has announced maintenance on it. It may then stop at any time, so it counts as
 * stopped.
 */
import type { Obstacle, SetAfterChange } from '../client/admin/maintenance-types.js';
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
    ...sets.flatMap((set) => quorumObstacles(set, (drive) => drive.node === node, others, need, 'are on other nodes')),
    // As in MinIO, a drive rebuild on any other node is an obstacle, even if the quorum would hold. To rebuild objects
    // that were written with a lower parity, it may need this node's shards.
    ...sets.flatMap(({ drives }) => drives.filter((drive) => drive.node !== node && isRebuilding(drive)).map(rebuild)),
    ...facts.sets.flatMap((set) => (set.pool === 0 ? lockObstacles(set, node, others, need) : [])),
  ];
  const obstacles = completed(found, facts);
  const waits = obstacles.flatMap(({ remainingMs }) => remainingMs ?? []);
  const isTimed = waits.length > 0 && waits.length === obstacles.length;
  return { node, canStop: obstacles.length === 0, obstacles, ...(isTimed && { waitMs: Math.max(...waits) }) };
}

/**
 * The obstacles to cordoning `node`: those of `decideStop`, or none if no online node can reach `node`, because it is
 * then already out of service.
 */
export function decideCordon(facts: ClusterFacts, node: string): readonly Obstacle[] {
  const isRunning = facts.nodes.some((viewer) => viewer.isOnline && !cannotReach(viewer, node));
  return isRunning ? decideStop(facts, node).obstacles : [];
}

/** Applies the rule of `decideStop` to one drive of `node`. Finds no obstacles if no node can use the drive anyway. */
export function decideOffline(facts: ClusterFacts, endpoint: string, node: string): readonly Obstacle[] {
  const isLeaving = (drive: DriveFacts): boolean => drive.endpoint === endpoint;
  const set = facts.sets.find(({ drives }) => drives.some(isLeaving));
  if (set?.isRetired === true) return [];
  const drive = set?.drives.find(isLeaving) ?? { endpoint, node, isOnline: false };
  // If the drive's node has not reported, `isOnline` is false although other nodes may still be using the drive.
  const isReported = facts.nodes.some(({ name, isOnline }) => name === node && isOnline);
  const isUsed = !isReported && facts.nodes.some((viewer) => viewer.isOnline && isUsedBy(viewer, drive));
  if (!drive.isOnline && !isUsed) return [];
  if (set === undefined) return [{ kind: 'unknown', reason: `the erasure set of drive ${endpoint} is not known` }];
  const rebuilds = set.drives.filter((other) => !isLeaving(other) && isRebuilding(other)).map(rebuild);
  return completed([...quorumObstacles(set, isLeaving, facts.nodes, 'write', 'would remain'), ...rebuilds], facts);
}

/**
 * What the sets of a drive or node tolerate once it is out of service or back, with all cordoned nodes stopped. A drive
 * that comes back still lacks the writes that it has missed.
 * @param name the drive's endpoint or the node's name
 */
export function toleranceAfter(facts: ClusterFacts, name: string, change: 'out' | 'back'): SetAfterChange[] {
  const isMeant = ({ endpoint, node }: DriveFacts): boolean => endpoint === name || node === name;
  const cordoned = new Set(facts.nodes.flatMap((node) => (node.isCordoned === true ? node.name : [])));
  if (change === 'back') cordoned.delete(name);
  const after = (drive: DriveFacts): DriveFacts => {
    if (cordoned.has(drive.node) || (change === 'out' && isMeant(drive))) return { ...drive, isOnline: false };
    return drive.endpoint === name && drive.isTakenOffline === true ? { ...drive, isOnline: true } : drive;
  };
  return facts.sets
    .filter(({ drives }) => drives.some(isMeant))
    .map((set) => {
      const { readFailuresLeft, writeFailuresLeft } = setTolerance({ ...set, drives: set.drives.map(after) });
      return { pool: set.pool, set: set.set, readFailuresLeft, writeFailuresLeft };
    });
}

/**
 * Removes repeated obstacles. If none was found, adds obstacles for the information that nodes have not reported. A
 * `layout` obstacle (even a healthy cluster needs the node or drive) is returned alone, because it is permanent.
 */
function completed(found: readonly Obstacle[], { nodes }: ClusterFacts): Obstacle[] {
  const all = found.length > 0 ? found : [...unknowns(nodes), ...unreportedViews(nodes)];
  const permanent = all.find(({ kind }) => kind === 'layout');
  return permanent ? [permanent] : [...new Map(all.map((one) => [one.reason, one])).values()];
}

/**
 * Checks that the set keeps its quorum without the leaving drives. Changing an object version needs a write quorum of
 * drives that have that version. It is unknown which objects a drive has missed, so only drives without missed writes
 * count, and every remaining node must be able to use enough of them.
 */
function quorumObstacles(
  set: SetFacts,
  isLeaving: (drive: DriveFacts) => boolean,
  others: readonly NodeFacts[],
  need: 'read' | 'write',
  remainText: string,
): Obstacle[] {
  const remaining = set.drives.filter((drive) => !isLeaving(drive));
  if (remaining.length === set.drives.length) return [];
  const kind = need === 'read' ? 'readQuorum' : 'writeQuorum';
  const parity = lowestParity(set);
  const quorum = quorumsOf({ ...set, parity })[kind];
  if (remaining.length < quorum) {
    const reason =
      `pool ${set.pool + 1}, set ${set.set + 1} needs ${quorum} of its ${set.drives.length} drives for ${need}s, ` +
      `and only ${remaining.length} ${remainText}` +
      (remaining.length < quorumsOf(set)[kind]
        ? ''
        : `; its versions with EC:${parity} need "mts admin heal --upgrade-parity"`);
    return [{ kind: 'layout', reason }];
  }
  // If the set already takes no writes, count full drives too: stopping the node cannot make any more uploads fail.
  const takesWrites = setTolerance(set).writeFailuresLeft < 0 ? isWritableOrFull : isWritable;
  // Do not count the drives of a node that is starting, stopping or cordoned. They may be gone at any moment.
  const down = new Map(others.flatMap((other) => (isReliable(other) ? [] : [[other.name, absent(other)] as const])));
  const isFit = (drive: DriveFacts): boolean =>
    isCurrent(drive) && !down.has(drive.node) && (need === 'read' || takesWrites(drive));
  const fit = remaining.filter(isFit);
  if (fit.length < quorum)
    return remaining.flatMap((drive) => (isFit(drive) ? [] : (down.get(drive.node) ?? unfit(drive))));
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

/**
 * Checks the lock quorum. The nodes of a set in the first pool grant the locks on all keys that hash to that set,
 * whichever pool stores the objects.
 */
function lockObstacles(set: SetFacts, node: string, others: readonly NodeFacts[], need: 'read' | 'write'): Obstacle[] {
  const names = new Set(set.drives.flatMap((drive) => (drive.node === '' ? [] : drive.node)));
  if (!names.has(node)) return [];
  const quorum = need === 'read' ? Math.ceil(names.size / 2) : Math.floor(names.size / 2) + 1;
  if (names.size - 1 < quorum)
    return [
      { kind: 'layout', reason: `locks need ${quorum} of the ${names.size} nodes of pool 1, set ${set.set + 1}` },
    ];
  const voters = others.filter(({ name }) => names.has(name));
  const online = voters.filter(isReliable);
  if (online.length < quorum) return voters.filter((voter) => !isReliable(voter)).map(absent);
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

const isReliable = ({ isOnline, isCordoned }: NodeFacts): boolean => isOnline && isCordoned !== true;

const absent = ({ name, isCordoned }: NodeFacts): Obstacle =>
  isCordoned === true
    ? { kind: 'maintenance', reason: `${name} is cordoned, until \`mts node uncordon\`` }
    : { kind: 'node', reason: `${name} is not online` };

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
  if (drive.isTakenOffline === true)
    return { kind: 'maintenance', reason: `drive ${endpoint} was taken offline, until \`mts drive online\`` };
  if (!drive.isOnline) return fault('is offline');
  if (refusesWrites !== undefined) return fault(REFUSALS[refusesWrites]);
  if (isRebuilding(drive)) return rebuild(drive);
  if (drive.isHindered === true) return fault('cannot be healed');
  const reason = `drive ${endpoint} has ${missedWrites} missed write${missedWrites === 1 ? '' : 's'} to heal`;
  return { kind: 'missed-writes', reason, remainingMs };
}
