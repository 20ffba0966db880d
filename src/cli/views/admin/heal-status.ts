/** `admin heal ALIAS`: what is being healed and until when, what prevents healing, and how to start a heal. */
import { plural } from '../../../shared/base/index.js';
import type { Problem } from '../../../shared/health/status/problem.js';
import { problemsOf, type CheckedProblem } from '../../../shared/health/status/problems.js';
import { isMinio } from '../../../shared/health/status/summary.js';
import type { ClusterState, DriveView } from '../../operations/index.js';
import { printable } from '../output/printable.js';
import { formatRemaining } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { paragraph, problemLines, type StatusStyle } from './status-style.js';

interface HealedSoFar {
  readonly itemsHealed: number;
  readonly bytesHealed: number;
}

export function backgroundHealText(state: ClusterState, healed: HealedSoFar, style: StatusStyle): string {
  const { alias, width } = style;
  const problems = problemsOf(state, alias);
  const drives = new Map(state.sets.flatMap((set) => set.drives.map((drive) => [drive.endpoint, drive] as const)));
  const unhealable = new Set(unhealableDrives(state).map(({ endpoint }) => endpoint));
  const isRunning = ({ isHealing }: Problem): boolean => isHealing === true;
  const isObstacle = ({ check, severity, subjects }: CheckedProblem): boolean =>
    check === 'nodes' ? severity === 'critical' : subjects.some((endpoint) => unhealable.has(endpoint));
  // Omit a problem's `followUp`, because it advises running `mts admin heal ALIAS`, which is this very command. The
  // exception is a problem on MinIO that is not being healed: there the advice is to start a heal with `-r`.
  const lines = (problem: Problem): string[] =>
    problemLines(isMinio(state) && !isRunning(problem) ? problem : { ...problem, followUp: undefined }, style);
  const section = (title: string, body: readonly string[]): string[] => (body.length === 0 ? [] : [title, ...body]);
  const running = problems
    .filter(isRunning)
    .flatMap((problem) => [
      ...lines(problem),
      ...problem.subjects.flatMap((endpoint) => rebuildLines(drives.get(endpoint), problem.subjects.length > 1)),
    ]);
  const obstacles = problems.filter((problem) => !isRunning(problem) && isObstacle(problem)).flatMap(lines);
  const manual = problems.filter(({ check }) => check === 'unreadable-objects' || check === 'parity').flatMap(lines);
  const pending = [
    ...section('Healing now:', running),
    ...section('Healing waits until this is fixed:', obstacles),
    ...section('Not healed automatically:', manual),
  ];
  const done = `Healed in the background since startup: ${plural(healed.itemsHealed, 'version')}, ${formatSize(healed.bytesHealed)}`;
  const known = isMinio(state)
    ? 'MinIO does not report which objects need healing.'
    : 'Nothing is known to need healing.';
  const start = `${known} To check every object and heal what is damaged, run \`mts admin heal -r --scan deep ${alias}\`.`;
  return [
    // This sentence is mc's, and scripts search for it, so its wording must not change.
    ...(pending.length > 0 ? pending : ['No active healing is detected for new drives.']),
    ...(healed.itemsHealed === 0 ? [] : [done]),
    ...(pending.length > 0 || state.parity === 0 ? [] : paragraph(start, width)),
  ].join('\n');
}

const isUnhealable = ({ isHindered, isWritable, isReadable, missedChanges, state }: DriveView): boolean =>
  isHindered || (!isWritable && (state !== 'full' || !isReadable || missedChanges > 0));

/**
 * The drives that healing cannot reach or write to. A drive that is merely full is included only if it has missed
 * writes or cannot be read.
 */
export function unhealableDrives({ sets, strays }: ClusterState): DriveView[] {
  const drives = [...sets.flatMap((set) => (set.isRetired === true ? [] : set.drives)), ...strays];
  return drives.filter((drive) => drive.endpoint !== '' && isUnhealable(drive));
}

/**
 * The progress of one drive's rebuild, which is printed below the problem that reports the rebuild.
 * @param isNamed true if that problem covers several drives. It then gives no percentage or time left for this drive,
 * so these lines add both, and the drive's name.
 */
function rebuildLines(drive: DriveView | undefined, isNamed: boolean): string[] {
  if (drive?.healing === undefined) return [];
  const { percent, itemsHealed, bytesHealed, bytesPerSecond, remainingMs, current } = drive.healing;
  const progress = [
    ...(isNamed && percent !== undefined ? [`${Math.floor(percent)}%`] : []),
    `${plural(itemsHealed, 'version')}, ${formatSize(bytesHealed)} healed`,
    ...(bytesPerSecond > 0 ? [`${formatSize(Math.round(bytesPerSecond))}/s`] : []),
    ...(remainingMs === undefined
      ? ['the end is not known yet']
      : isNamed
        ? [`${formatRemaining(remainingMs)} left`]
        : []),
    ...(current === '' || isNamed ? [] : [`at ${printable(current)}`]),
  ].join('; ');
  return isNamed ? [`  ${printable(drive.endpoint)}`, `    ${progress}`] : [`  ${progress}`];
}
