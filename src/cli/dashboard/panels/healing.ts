/** Drives being rebuilt, heals started from the dashboard, background healing, and the scanner. */
import { plural } from '../../../shared/base/index.js';
import { DRIVE_MARKS, formatRemaining, formatRoughDuration, formatSize } from '../../views/index.js';
import type { DriveView } from '../../operations/index.js';
import { bar } from '../bars.js';
import type { PanelBox } from '../layout.js';
import { fit, line, lineWidth, span, type Line } from '../line.js';
import type { HealJob, State } from '../state.js';
import { driveNames } from './drives.js';
import type { PanelContent } from './panel.js';

const BAR_COLUMNS = 8;
/** In a narrower panel, a drive's row omits the progress bar and the transfer rate. */
const WIDE_COLUMNS = 64;

export function healingPanel(state: State, { width, height }: PanelBox): PanelContent {
  const all = (state.value.cluster?.sets ?? []).flatMap((set) => set.drives);
  const drives = all.filter((drive) => drive.state === 'healing');
  const missed = all.reduce((sum, { missedChanges }) => sum + missedChanges, 0);
  const { healing } = state.value;
  const { itemsFailed = 0, queued = 0 } = healing ?? {};
  const passing = [
    healing === undefined
      ? 'Background: not reported'
      : `Background: ${plural(healing.itemsHealed, 'version')}, ${formatSize(healing.bytesHealed)}`,
    ...(itemsFailed > 0 ? [`${itemsFailed} failed`] : []),
    ...(queued > 0 ? [`${queued} queued`] : []),
    ...(missed > 0 ? [`${missed} missed`] : []),
  ].join(', ');
  const lines = [
    ...[...state.heals].reverse().map((job) => jobRow(job, state.nowMs)),
    ...drives.slice(0, height).map((drive) => driveRow(drive, state, width)),
    line(passing, itemsFailed > 0 ? 'warn' : 'plain'),
    line(scannerText(state)),
  ];
  return {
    title: drives.length === 0 ? 'Healing' : `Healing (${plural(drives.length, 'drive')})`,
    lines: lines.slice(0, height - 1).map((one) => fit(one, width)),
  };
}

function driveRow({ endpoint, healing }: DriveView, state: State, width: number): Line {
  const { percent, bytesPerSecond = 0, remainingMs, itemsFailed = 0 } = healing ?? {};
  const rest = [
    percent === undefined ? 'healing' : `${Math.floor(percent)}%`,
    ...(remainingMs === undefined ? [] : [`${formatRemaining(remainingMs)} left`]),
    ...(bytesPerSecond > 0 && width >= WIDE_COLUMNS ? [`${formatSize(Math.round(bytesPerSecond))}/s`] : []),
    ...(itemsFailed > 0 ? [`${itemsFailed} failed`] : []),
  ].join(' ');
  const meter = width < WIDE_COLUMNS ? '' : `${bar((percent ?? 0) / 100, BAR_COLUMNS)} `;
  const columns = Math.max(12, width - meter.length - rest.length - 3);
  // Truncate the name rather than the time left. The problems panel shows the name in full.
  const name = line(driveNames(state, columns)(endpoint));
  return [
    span(`${DRIVE_MARKS.healing.symbol} `, 'warn'),
    ...fit(name, Math.min(columns, lineWidth(name))),
    span(` ${meter}`, 'warn'),
    span(rest),
  ];
}

/** The row of a heal started from the dashboard. */
function jobRow({ target, startedMs, objects, healed, failed, bytes, end }: HealJob, nowMs: number): Line {
  const elapsedMs = Math.max(1, (end?.atMs ?? nowMs) - startedMs);
  const counts = `${plural(objects, 'object')}, ${healed} healed${failed > 0 ? `, ${failed} failed` : ''}`;
  if (end !== undefined) {
    if (end.failure !== '') return [span(`Heal of ${target.label} failed: ${end.failure}`, 'bad')];
    return [
      span(`Healed ${target.label}: `, failed > 0 ? 'bad' : 'good'),
      span(`${counts} in ${formatRemaining(elapsedMs)}`),
    ];
  }
  const fraction =
    target.objectsTotal === undefined || target.objectsTotal === 0
      ? undefined
      : Math.min(1, objects / target.objectsTotal);
  const rest = [
    ...(fraction === undefined ? [] : [`${Math.floor(fraction * 100)}%`]),
    ...(fraction === undefined || fraction === 0
      ? []
      : [`${formatRemaining((elapsedMs * (1 - fraction)) / fraction)} left`]),
    `${formatSize(Math.round((bytes * 1000) / elapsedMs))}/s`,
  ].join(' ');
  return [span(`Healing ${target.label}: `, 'warn'), span(`${rest}, ${counts}`)];
}

function scannerText({ value }: State): string {
  const { scanner } = value;
  if (scanner === undefined) return 'Scanner: status not reported';
  const { isRunning, cycle = 0, scanned, checked, bucket = '', finishedMs } = scanner;
  if (isRunning !== true)
    return `Scanner: idle, ${plural(cycle, 'cycle')} done${finishedMs === undefined ? '' : `, ${formatRoughDuration(value.atMs - finishedMs)} ago`}`;
  return [
    `Scanner: cycle ${cycle + 1}`,
    ...(scanned === undefined ? [] : [`${scanned} scanned`]),
    ...(checked === undefined ? [] : [`${checked} checked`]),
    ...(bucket === '' ? [] : [`in ${bucket}`]),
  ].join(', ');
}
