/** What `admin top`, `admin profile` and `perf` share. */
import { parseDurationMs, sanitize, UsageError } from '../../../shared/base/index.js';
import { renderTable } from '../../views/index.js';
import type { AdminCommand } from './admin-command.js';

const DURATION_MAX_MS = 24 * 3_600_000;

/** Prints a table, or one JSON object per row. `columns` has the heading and the text of each column. */
export async function sayRows<Row extends object>(
  command: AdminCommand,
  rows: readonly Row[],
  columns: Readonly<Record<string, (row: Row) => string>>,
  none: string,
): Promise<void> {
  for (const row of rows) command.say({ status: 'success', ...row }, undefined);
  if (command.flags.json) return;
  const cells = rows.map((row) => Object.values(columns).map((cell) => sanitize(cell(row))));
  command.print(rows.length === 0 ? none : await renderTable(Object.keys(columns), cells));
}

/** Parses the duration of a measurement. Throws a UsageError unless it is between 1 ms and 24 hours. */
export function samplingMs(text: string): number {
  const ms = parseDurationMs(text);
  if (ms === undefined || ms < 1 || ms > DURATION_MAX_MS)
    throw new UsageError(`\`${text}\` is not a valid duration.`, 'Use a value such as 10s or 1m, at most 24h.');
  return Math.round(ms);
}
