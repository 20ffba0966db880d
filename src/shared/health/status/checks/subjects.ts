/**
 * What the health checks share: how they group subjects (the nodes, drives or other things that a problem is about)
 * into problems, and how they name them.
 */
import { groupBy } from '../../../base/values.js';
import type { ClusterState, DriveView, NodeView, SetView } from '../cluster-views.js';
import { isOnline } from '../health-facts.js';
import { namesPhrase, phrase, type Phrase } from '../phrases.js';
import { byUrgency, type ProblemContext } from '../problem.js';
import { isMinio } from '../summary.js';

export type Group<T> = readonly [T, ...T[]];

/** Subjects with the same cause are one problem, unless the context asks for a problem for each. */
export function byCause<T>(
  subjects: readonly T[],
  { isPerSubject }: Pick<ProblemContext, 'isPerSubject'>,
  causeOf: (subject: T) => string,
): Group<T>[] {
  const groups = isPerSubject === true ? subjects.map((one) => [one]) : [...groupBy(subjects, causeOf).values()];
  return groups.flatMap(([first, ...others]) => (first === undefined ? [] : [[first, ...others] as const]));
}

/** All drives, starting with those of the worst sets, because a problem names only its first few drives. */
export const allDrives = ({ sets, strays }: ClusterState): DriveView[] => [
  ...[...sets].sort(byUrgency).flatMap((set) => set.drives),
  ...strays,
];

/**
 * True for a node whose drives are not reported: it is offline or still starting. The exception is a starting node that
 * has itself answered the status request (`waitingFor` is then set), because its response includes its drives.
 */
export const isAbsent = ({ state }: NodeView, { waitingFor }: ClusterState): boolean =>
  state === 'offline' || (state === 'initializing' && waitingFor === undefined);

/**
 * Returns a test of whether a drive is offline because its node is offline or starting. Such a drive is reported as
 * part of the node's problem.
 */
export function ofAbsentNode(state: ClusterState): (drive: DriveView) => boolean {
  const absent = state.nodes.filter((node) => isAbsent(node, state));
  // If an absent node is listed without drives, its positions in the erasure sets hold placeholder drives with an empty
  // node name. So the empty name counts as absent too.
  const names = new Set(absent.flatMap(({ endpoint, drivesTotal }) => (drivesTotal === 0 ? [endpoint, ''] : endpoint)));
  return (drive) => names.has(drive.node) && !isOnline(drive);
}

export function setsWith(drives: readonly DriveView[], { sets }: ClusterState): SetView[] {
  const positions = new Set(drives.map(({ pool, set }) => `${pool} ${set}`));
  return sets.filter(({ pool, set }) => positions.has(`${pool} ${set}`));
}

/** `NAME is STATE`, or `3 drives are STATE (NAMES)`. */
export function drivesAre(drives: readonly DriveView[], state: Phrase, context: ProblemContext): Phrase {
  if (drives.length === 1) return phrase('is', { name: driveNames(drives, context), state });
  return phrase('named', {
    text: phrase('drivesAre', { count: drives.length, state }),
    names: driveNames(drives, context),
  });
}

/** `store-1:9000/mnt/disk3`, or only the path on a single node. Commands accept this name. */
export const driveName = ({ endpoint }: Pick<DriveView, 'endpoint'>): string => endpoint.replace(/^https?:\/\//, '');

/** `store-1:9000/mnt/disk3`. A drive on the same node as the one before it has only its path. */
export function driveNames(drives: readonly DriveView[], context: ProblemContext): Phrase['values'][string] {
  if (context.isPerSubject === true) return phrase('theDrive');
  const names = [...groupBy(drives, ({ node }) => node).values()].flatMap((own) =>
    own.map((drive, index) => (index > 0 ? drive.path : driveName(drive))),
  );
  return namesPhrase(names, context.namesShown);
}

/** `/dev/sdb1 ST16000NM S/N ZL2K`, as far as it is known. */
export function diskName({ hardware = {} }: DriveView): string {
  const { device, model, serial } = hardware;
  return [device, model, serial && `S/N ${serial}`].filter(Boolean).join(' ');
}

/**
 * A sentence with the device, model and serial number of each disk, so that an operator can find it. Empty if unknown.
 */
export function diskEffects(drives: readonly DriveView[], { namesShown }: ProblemContext): Phrase[] {
  const known = drives.filter((drive) => diskName(drive) !== '');
  if (known.length === 0) return [];
  const names = known.map((drive) => (drives.length === 1 ? diskName(drive) : `${drive.path} on ${diskName(drive)}`));
  return [phrase(drives.length === 1 ? 'disk' : 'disks', { names: namesPhrase(names, namesShown) })];
}

/**
 * The advice for after a drive or node is repaired. On mts it is to watch the automatic healing. On MinIO it is to heal
 * everything, because MinIO does not record all writes that a drive misses, so nothing else restores the parity soon.
 */
export const afterRepair = ({ state, alias }: ProblemContext): Phrase | undefined =>
  state.nodes.length === 0 || state.parity === 0
    ? undefined
    : phrase(isMinio(state) ? 'thenHeal' : 'thenFollow', { alias });
