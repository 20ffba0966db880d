/** Flags and output for lifecycle rules. */
import { Flags } from '@oclif/core';
import { parseSize, UsageError } from '../../../shared/base/index.js';
import {
  type DueExpiration,
  type DueList,
  type Lifecycle,
  type LifecycleRule,
  type RuleOptions,
} from '../../operations/index.js';
import type { FlagValues } from '../command/command.js';
import { formatTime, renderTable } from '../../views/index.js';

/** Names as mc has them; the aliases are those of its older releases. */
export const ruleFlags = {
  prefix: Flags.string({ description: 'filter by key prefix' }),
  tags: Flags.string({ description: 'filter by tags, all of which must match: key=value&key2=value2' }),
  'size-gt': Flags.string({ description: 'apply to objects larger than this size, e.g. 1MiB' }),
  'size-lt': Flags.string({ description: 'apply to objects smaller than this size' }),
  'expire-days': Flags.integer({
    min: 1,
    aliases: ['expiry-days'],
    description: 'number of days until objects expire',
  }),
  'expire-date': Flags.string({
    aliases: ['expiry-date'],
    description: 'date from which objects expire, e.g. 2030-01-31',
  }),
  'expire-delete-marker': Flags.boolean({
    aliases: ['expired-object-delete-marker'],
    description: 'remove delete markers that have no remaining versions',
  }),
  'expire-all-object-versions': Flags.boolean({
    description: 'with --expire-days, also expire all noncurrent versions of the object',
  }),
  'noncurrent-expire-days': Flags.integer({
    min: 1,
    aliases: ['noncurrentversion-expiration-days'],
    description: 'number of days until noncurrent versions expire',
  }),
  'noncurrent-expire-newer': Flags.integer({
    min: 0,
    aliases: ['newer-noncurrentversions-expiration'],
    description: 'number of newest noncurrent versions to keep',
  }),
  'transition-days': Flags.integer({ min: 0, description: 'number of days until objects transition to a tier' }),
  'transition-tier': Flags.string({ aliases: ['tier', 'storage-class'], description: 'tier to transition objects to' }),
  'noncurrent-transition-days': Flags.integer({
    min: 0,
    aliases: ['noncurrentversion-transition-days'],
    description: 'number of days until noncurrent versions transition to a tier',
  }),
  'noncurrent-transition-tier': Flags.string({
    aliases: ['noncurrentversion-tier', 'noncurrentversion-transition-storage-class'],
    description: 'tier to transition objects to',
  }),
};

/** @param prefix from the target argument, where older scripts put it */
export function ruleOptions(flags: FlagValues<typeof ruleFlags>, prefix: string): RuleOptions {
  const { 'expire-days': expireDays, 'expire-date': expireDate, 'expire-delete-marker': expireDeleteMarker } = flags;
  if ([expireDays, expireDate, expireDeleteMarker || undefined].filter((one) => one !== undefined).length > 1)
    throw new UsageError(
      'A rule can have only one of --expire-days, --expire-date and --expire-delete-marker.',
      'Add a separate rule for each.',
    );
  if (prefix !== '' && flags.prefix !== undefined && flags.prefix !== prefix)
    throw new UsageError(
      `The rule has two prefixes: \`${prefix}\` in the target and \`${flags.prefix}\` in --prefix.`,
      'Specify only one of them.',
    );
  const size = (name: 'size-gt' | 'size-lt'): number | undefined => {
    const text = flags[name];
    return text === undefined ? undefined : parseSize(text, `--${name}`);
  };
  return {
    prefix: flags.prefix ?? (prefix === '' ? undefined : prefix),
    tags: flags.tags,
    sizeAbove: size('size-gt'),
    sizeBelow: size('size-lt'),
    expireDays,
    expireDate: expireDate === undefined ? undefined : dayOf(expireDate),
    expireDeleteMarker: expireDeleteMarker || undefined,
    expireAllVersions: flags['expire-all-object-versions'] || undefined,
    noncurrentDays: flags['noncurrent-expire-days'],
    noncurrentNewer: flags['noncurrent-expire-newer'],
    transitionDays: flags['transition-days'],
    transitionTier: flags['transition-tier'],
    noncurrentTransitionDays: flags['noncurrent-transition-days'],
    noncurrentTransitionTier: flags['noncurrent-transition-tier'],
  };
}

function dayOf(text: string): Date {
  const day = new Date(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00:00Z` : NaN);
  if (Number.isNaN(day.getTime()))
    throw new UsageError(`\`${text}\` is not a valid date.`, 'Use the format 2030-01-31.');
  return day;
}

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

/** Drawn with a title over all columns; empty without rows. */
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
