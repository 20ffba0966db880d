/**
 * The figures of a run (one command that copies, moves or removes items) as text: the fields of the progress display,
 * the line of `--stats`, and the summary.
 */
import { formatRemaining } from '../output/short-time.js';
import { formatPreciseSize, formatSize } from '../output/size.js';
import { NO_COLOURS, type Palette } from '../output/terminal.js';
import type { Pace, Run, Status } from './status.js';

const DONE = { copy: 'copied', move: 'moved', remove: 'removed' } as const;

/** `20,000`. This avoids Intl, which takes longer to load than a small copy takes. */
const grouped = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',');
const counted = (count: number, one: string, many = `${one}s`): string =>
  `${grouped(count)} ${count === 1 ? one : many}`;
const present = (fields: readonly (string | false)[]): string[] => fields.filter((field) => field !== false);

export const percentText = ({ fraction }: Pace): string =>
  fraction === undefined ? 'listing' : `${Math.floor(fraction * 100)}%`;
export const rateText = (bytesPerSecond: number): string => `${formatSize(bytesPerSecond)}/s`;
export const etaText = ({ leftMs }: Pace): string => `ETA ${leftMs === undefined ? '-' : formatRemaining(leftMs)}`;

/** A `+` to append to a total that is still growing, because the listing of the items has not finished. */
const plus = ({ totals }: Run): string => (totals.isCounted ? '' : '+');

export function byteFields(status: Status): string[] {
  const { run } = status;
  const { movedBytes, expected } = run.totals;
  return present([
    `${formatPreciseSize(movedBytes)} / ${formatPreciseSize(expected.sizeBytes)}${plus(run)}`,
    run.action !== 'remove' && rateText(status.bytesPerSecond),
    etaText(status),
  ]);
}

export function countFields({ run, itemsPerSecond, elapsedMs }: Status, paint: Palette): string[] {
  const { doneCount, expected, skippedCount, removedCount, extraCount, failedCount } = run.totals;
  return present([
    `${grouped(doneCount)} / ${grouped(expected.itemCount)}${plus(run)} ${run.noun}s`,
    itemsPerSecond >= 1 && `${grouped(Math.round(itemsPerSecond))}/s`,
    skippedCount > 0 && `${grouped(skippedCount)} skipped`,
    extraCount > 0 && `${grouped(removedCount)} / ${grouped(extraCount)} removed`,
    (failedCount > 0 ? paint.bad : String)(`${grouped(failedCount)} failed`),
    (run.retryCount > 0 ? paint.size : String)(counted(run.retryCount, 'retry', 'retries')),
    `${formatRemaining(elapsedMs - (elapsedMs % 1000))} elapsed`,
  ]);
}

/**
 * Strips the method and URL from the error's message, because the failed request is only one of many that are retried.
 */
export const stallText = ({ durationMs, error }: NonNullable<Status['stall']>): string =>
  `Retrying for ${formatRemaining(durationMs)}: ${error.message.replace(/^\w+ ".*": /s, '')}`;

export function statsLine(status: Status, now: Date): string {
  const fields = [percentText(status), ...byteFields(status), ...countFields(status, NO_COLOURS)];
  return `[${now.toISOString()}] ${fields.join(', ')}${status.stall === undefined ? '' : `. ${stallText(status.stall)}`}`;
}

export function statsObject({ run, bytesPerSecond, leftMs }: Status, now: Date): object {
  const { expected, movedBytes, isCounted } = run.totals;
  return {
    type: 'stats',
    time: now.toISOString(),
    total: expected.sizeBytes,
    totalCount: expected.itemCount,
    listing: !isCounted,
    transferred: movedBytes,
    speed: bytesPerSecond,
    etaSeconds: leftMs === undefined ? null : Math.ceil(leftMs / 1000),
    ...countsObject(run),
  };
}

export function countsObject({ action, totals, retryCount, isDryRun }: Run): object {
  return {
    copied: action === 'remove' ? 0 : totals.doneCount,
    skipped: totals.skippedCount,
    removed: action === 'copy' ? totals.removedCount : totals.doneCount,
    failed: totals.failedCount,
    retries: retryCount,
    ...(totals.backedUpCount > 0 && { backedUp: totals.backedUpCount }),
    ...(isDryRun && { dryRun: true }),
  };
}

export type Ending = 'Done' | 'Incomplete' | 'Interrupted';

export function summaryText(run: Run, ending: Ending, elapsedMs: number, paint: Palette): string {
  const { action, totals, retryCount } = run;
  const { doneCount, movedBytes, skippedCount, conflictCount, removedCount, backedUpCount, failedCount } = totals;
  const counts = present([
    `${counted(doneCount, run.noun)} ${DONE[action]} (${formatPreciseSize(movedBytes)})`,
    action !== 'remove' && `${grouped(skippedCount)} skipped`,
    action === 'copy' && `${grouped(removedCount)} removed`,
    backedUpCount > 0 && `${grouped(backedUpCount)} backed up`,
    (failedCount > 0 ? paint.bad : String)(
      `${grouped(failedCount)} failed${conflictCount > 0 ? ` (${grouped(conflictCount)} different)` : ''}`,
    ),
  ]).join(', ');
  if (run.isDryRun)
    return `${ending === 'Interrupted' ? 'Interrupted dry run' : 'Dry run'}: ${counts}.\nNothing was changed.`;
  const heading = present([
    `${(ending === 'Done' ? paint.good : paint.bad)(ending)} after ` +
      (elapsedMs < 10_000 ? `${(elapsedMs / 1000).toFixed(1)}s` : formatRemaining(elapsedMs)),
    action !== 'remove' && movedBytes > 0 && rateText((movedBytes * 1000) / elapsedMs),
    retryCount > 0 && counted(retryCount, 'retry', 'retries'),
  ]);
  return `${heading.join(', ')}:\n  ${counts}`;
}
