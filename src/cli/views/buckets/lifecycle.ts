/** Lifecycle rules, and the versions that they will expire. */
import type { DueExpiration, DueList, Lifecycle, LifecycleRule } from '../../operations/index.js';
import { renderTable } from '../output/table.js';
import { formatTime } from '../output/time.js';

const DAY_MS = 24 * 3_600_000;

type Row = readonly (string | number | boolean)[];

/** Up to four tables: transition and expiration, each for current and noncurrent versions. */
export function ruleTables({ rules }: Lifecycle, nowMs: number): string {
  const rowsOf = (cells: (rule: LifecycleRule) => readonly Row[]): Row[] =>
    rules.flatMap((rule) => cells(rule).map((row) => [...whichObjects(rule), ...row]));
  const days = (term: { readonly days?: number | undefined; readonly dateMs?: number | undefined }): number =>
    term.dateMs === undefined ? (term.days ?? 0) : Math.trunc((term.dateMs - nowMs) / DAY_MS);
  return [
    ruleTable(
      'Transition for latest version (Transition)',
      ['DAYS TO TIER', 'TIER'],
      rowsOf(({ transitions }) => transitions.map((one) => [days(one), one.tier])),
    ),
    ruleTable(
      'Transition for older versions (NoncurrentVersionTransition)',
      ['DAYS TO TIER', 'TIER'],
      rowsOf(({ noncurrentTransitions }) => noncurrentTransitions.map((one) => [days(one), one.tier])),
    ),
    ruleTable(
      'Expiration for latest version (Expiration)',
      ['DAYS TO EXPIRE', 'EXPIRE DELETEMARKER'],
      rowsOf(({ expiration }) => (expiration ? [[days(expiration), expiration.deleteMarker ?? false]] : [])),
    ),
    ruleTable(
      'Expiration for older versions (NoncurrentVersionExpiration)',
      ['DAYS TO EXPIRE', 'KEEP VERSIONS'],
      rowsOf(({ noncurrent }) => (noncurrent ? [[noncurrent.days ?? 0, noncurrent.newerVersions ?? 0]] : [])),
    ),
  ]
    .filter((table) => table !== '')
    .join('\n');
}

function whichObjects({ id, isEnabled, filter }: LifecycleRule): string[] {
  const tags = filter.tags.map(([key, value]) => `${key}=${value}`).join('&');
  return [id, isEnabled ? 'Enabled' : 'Disabled', filter.prefix || '-', tags || '-'];
}

/** A table with `title` across all columns; an empty string if there are no rows. */
function ruleTable(title: string, more: readonly string[], rows: readonly Row[]): string {
  if (rows.length === 0) return '';
  const head = ['ID', 'STATUS', 'PREFIX', 'TAGS', ...more];
  const widths = head.map((name, column) => Math.max(name.length, ...rows.map((row) => String(row[column]).length)));
  const rule = (left: string, middle: string, right: string): string =>
    left + widths.map((width) => '─'.repeat(width + 2)).join(middle) + right;
  const line = (cells: Row): string =>
    `│ ${cells.map((cell, column) => (typeof cell === 'number' ? String(cell).padStart(widths[column] ?? 0) : String(cell).padEnd(widths[column] ?? 0))).join(' │ ')} │`;
  return [
    rule('┌', '─', '┐'),
    `│ ${title.padEnd(rule('', '─', '').length - 2)} │`,
    rule('├', '┬', '┤'),
    line(head),
    rule('├', '┼', '┤'),
    ...rows.map(line),
    rule('└', '┴', '┘'),
  ].join('\n');
}

export const dueObject = ({ key, versionId, dueAt, ruleId, takes }: DueExpiration): object => ({
  status: 'success',
  key,
  versionId: versionId ?? '',
  due: dueAt.toISOString(),
  ruleId,
  takes,
});

export async function dueText({ first, count }: DueList): Promise<string> {
  if (count === 0) return 'Nothing will expire.';
  const rows = first.map(({ key, versionId = '', dueAt, ruleId, takes }) => [
    formatTime(dueAt),
    ruleId,
    key,
    takes === 'version' ? versionId : takes,
  ]);
  const table = await renderTable(['DUE', 'RULE', 'OBJECT', 'SCOPE'], rows);
  return count > first.length ? `${table}\nand ${count - first.length} more` : table;
}
