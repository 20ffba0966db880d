/** A drive in words, for `drive info`, `cluster status --all` and the dashboard. */
import { plural } from '../../../shared/base/index.js';
import type { DriveView } from '../../operations/index.js';
import { formatCallTime, formatRemaining } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { formatTime } from '../output/time.js';
import { formatPercent } from './cluster-summary.js';

export function driveStateText({ state, healing, isUnmounted, takenOffline }: DriveView): string {
  if (takenOffline !== undefined) return 'taken offline';
  if (isUnmounted === true) return 'not mounted';
  return healing?.percent === undefined ? state : `healing ${Math.floor(healing.percent)}%`;
}

/** The total of a drive's errors; undefined if the server reported no error counts. */
export const errorCount = ({ record, errorsSinceStart }: DriveView): number | undefined =>
  record === undefined ? errorsSinceStart : record.corruptShards + record.ioErrors + record.timeouts;

const dateOf = (time: string): string => time.slice(0, 'YYYY-MM-DD'.length);

/** `2 corrupt shards, 1 timeout since 2027-01-04`; empty without errors. */
export function errorsText({ record, errorsSinceStart = 0 }: DriveView): string {
  if (record === undefined) return errorsSinceStart === 0 ? '' : `${errorsSinceStart} since its node started`;
  const counts = Object.entries({
    'corrupt shard': record.corruptShards,
    'I/O error': record.ioErrors,
    timeout: record.timeouts,
  }).flatMap(([noun, count]) => (count === 0 ? [] : plural(count, noun)));
  return counts.length === 0 ? '' : `${counts.join(', ')} since ${dateOf(record.since)}`;
}

function rebuildText({ healing }: DriveView): string {
  if (healing === undefined) return '';
  const { itemsHealed, bytesHealed, itemsFailed, remainingMs } = healing;
  return [
    `${plural(itemsHealed, 'version')}, ${formatSize(bytesHealed)}`,
    ...(itemsFailed > 0 ? [`${itemsFailed} failed`] : []),
    ...(remainingMs === undefined ? [] : [`${formatRemaining(remainingMs)} left`]),
  ].join(', ');
}

export type Fact = readonly [label: string, text: string];

/** The text of a fact is empty if the fact is unknown or does not apply. */
export function driveFacts(drive: DriveView): Fact[] {
  const { takenOffline, pool, set, slot, usedBytes = 0, totalBytes, latencyMs, hardware, missedChanges } = drive;
  const who = takenOffline && ` by ${takenOffline.by} on ${formatTime(new Date(takenOffline.since))}`;
  return [
    ['State', driveStateText(drive) + (who ?? '')],
    ['Position', slot < 0 ? '' : `pool ${pool + 1}, set ${set + 1}, drive ${slot + 1}`],
    ['Used', totalBytes === undefined ? '' : `${formatPercent(usedBytes, totalBytes)} of ${formatSize(totalBytes)}`],
    ['Latency', latencyMs === undefined ? '' : formatCallTime(latencyMs)],
    ['Errors', errorCount(drive) === 0 ? 'none' : errorsText(drive)],
    ['Device', hardware?.device ?? drive.device ?? ''],
    ['Model', hardware?.model ?? ''],
    ['Serial', hardware?.serial ?? 'not reported'],
    ['Rebuilt', rebuildText(drive)],
    ['Missed', missedChanges === 0 ? '' : plural(missedChanges, 'write')],
  ];
}
