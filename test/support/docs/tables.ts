/**
 * Generated tables in docs/. Each follows a comment with its name, such as `<!-- s3 errors -->`. The leading cells come
 * from the source; the remaining cells are written in the page and stay with their row.
 */
import { posix } from 'node:path';

import { ADMIN_ERRORS } from '../../../src/server/admin/errors.js';
import { METRIC_GROUPS } from '../../../src/server/admin/prometheus/catalog.js';
import { ADMIN_CALLS, KMS_CALLS } from '../../../src/server/admin/routes.js';
import { STORAGE_ERROR_CODES, StorageError } from '../../../src/shared/base/index.js';
import { CLIENT_DIFFERENCES } from '../../../src/cli/doctor/migration/client-differences.js';
import { DIFFERENCES } from '../../../src/cli/doctor/migration/differences.js';
import { HEALTH_CHECKS } from '../../../src/shared/health/status/checks/list.js';
import { KEYS_OF_ACTION } from '../../../src/shared/policy/action-keys.js';
import { S3_ERRORS } from '../../../src/server/s3/error-table.js';
import { toS3Error } from '../../../src/server/s3/errors.js';
import { operations } from '../../../src/server/s3/operations.js';
import { SUBSYSTEMS, type Subsystem } from '../../../src/shared/config/index.js';
import { OWN_SETTINGS, type Treatment } from '../../../src/server/main/settings/known.js';
import { DRIVE_MARKS } from '../../../src/cli/views/admin/marks.js';
import { EXIT, EXIT_HELP } from '../../../src/cli/framework/command/exit-codes.js';
import { readCommands } from './commands.js';

type Rows = readonly (readonly string[])[];

const TABLES: Readonly<Record<string, () => Rows>> = {
  's3 errors': () => errorRows(S3_ERRORS),
  'admin errors': () => errorRows(ADMIN_ERRORS),
  's3 operations': () => operations.map((row) => [code(row.operation), requestOf(row)]),
  'admin calls': () => ADMIN_CALLS.map(({ method, path }) => [code(`${method} ${path}`)]),
  'kms calls': () => KMS_CALLS.map(({ method, path }) => [code(`${method} ${path}`)]),
  'access differences': () => differenceRows('access'),
  'authentication differences': () => differenceRows('authentication'),
  'client differences': () => differenceRows('clients'),
  ...Object.fromEntries(
    Object.entries(CLIENT_DIFFERENCES).map(([name, rows]) => [
      `${name} differences`,
      () => rows.map((row) => row.map((cell) => cell.replaceAll('|', String.raw`\|`))),
    ]),
  ),
  'condition keys': conditionKeyRows,
  'storage errors': storageErrorRows,
  'metrics v2': () => metricRows('v2'),
  'metrics v3': () => metricRows('v3'),
  'exit codes of all': () => Object.values(EXIT).map((status) => [String(status)]),
  'exit codes': exitRows,
  checks: () =>
    HEALTH_CHECKS.map(({ code: name, evaluate, warning = '-', critical = '-' }) => [
      code(name),
      evaluate === undefined ? 'Only `doctor`' : 'Everywhere',
      warning,
      critical,
    ]),
  'drive states': () => Object.entries(DRIVE_MARKS).map(([state, { symbol }]) => [code(state), symbol]),
  honoured: () => settingRows('honoured'),
  refused: () => settingRows('refused'),
  'not served': () => settingRows('not served'),
  'no effect': () => settingRows('no effect'),
  'stored settings': () => storedRows((name) => !/^(identity|logger|audit|notify)_/.test(name)),
  'identity settings': () => storedRows((name) => name.startsWith('identity_')),
  'log settings': () => storedRows((name) => /^(logger|audit)_/.test(name)),
  'common target settings': () => targetRows().common,
  'target settings': () => targetRows().specific,
  'kept settings': keptRows,
};

const code = (text: string): string => `\`${text}\``;

const differenceRows = (wanted: string): Rows =>
  DIFFERENCES.filter(({ area }) => area === wanted).map(({ subject, onMinio, onMts }) => [subject, onMinio, onMts]);

/** Keys that exist for the same actions share a row. */
function conditionKeyRows(): Rows {
  const actionsOf = (key: string): string =>
    [...KEYS_OF_ACTION].flatMap(([action, keys]) => (keys.includes(key) ? action.slice('s3:'.length) : [])).join(', ');
  const keys = [...new Set([...KEYS_OF_ACTION.values()].flat())];
  return [...new Set(keys.map(actionsOf))].map((actions) => [
    keys
      .filter((key) => actionsOf(key) === actions)
      .map(code)
      .join(', '),
    actions,
  ]);
}

function errorRows(errors: Readonly<Record<string, { readonly status: number; readonly message: string }>>): Rows {
  return Object.entries(errors)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { status, message }]) => [code(name), String(status), message]);
}

/** Omits codes that never leave the store, which map to InternalError. */
function storageErrorRows(): Rows {
  return STORAGE_ERROR_CODES.map((name) => [code(name), code(toS3Error(new StorageError(name, '')).code)]).filter(
    ([, s3Code]) => s3Code !== code('InternalError'),
  );
}

/** Omits the `server` label of v2, which the page describes, and the variants `_avg` and `_max`. */
function metricRows(version: 'v2' | 'v3'): Rows {
  const rows = METRIC_GROUPS.flatMap((group) =>
    group
      .describe(version)
      .filter(({ help }) => !/: (mean|maximum)$/.test(help))
      .map(({ name, labels, help }) => [
        code(name),
        version === 'v2' ? group.endpoints.join(', ') : code(group.path ?? ''),
        labels.flatMap((label) => (version === 'v2' && label === 'server' ? [] : [code(label)])).join(', ') || 'None',
        help,
      ]),
  );
  return rows.sort(([a = ''], [b = '']) => Number(a > b) - Number(a < b));
}

/** Formats the request of an operation, for example `GET /BUCKET/KEY?attributes`. */
function requestOf({ level, method, query = [], equals, header }: (typeof operations)[number]): string {
  const path = { service: '/', bucket: '/BUCKET', object: '/BUCKET/KEY' }[level];
  const parameters = [...query, ...(equals === undefined ? [] : [equals.join('=')])].join('&');
  const request = code(`${method} ${path}${parameters === '' ? '' : `?${parameters}`}`);
  return header === undefined ? request : `${request} with ${code(header)}`;
}

/** Commands that define their own exit codes. */
function exitRows(): Rows {
  return readCommands().flatMap(({ id, description = '' }) => {
    const status = /Exit status: ([^.]*)\./.exec(description.replace(EXIT_HELP, ''))?.[1];
    return status === undefined ? [] : [[code(`mts ${id.replaceAll(':', ' ')}`), status.replaceAll('\n', ' ')]];
  });
}

function settingRows(treatment: Treatment): Rows {
  return OWN_SETTINGS.filter((row) => row.treatment === treatment).map(({ name, meaning, remedy, fulfilledBy }) => [
    code(name) + (treatment === 'refused' && fulfilledBy !== undefined ? ` other than ${code(fulfilledBy)}` : ''),
    meaning,
    ...(remedy === undefined ? [] : [remedy]),
  ]);
}

/** Stored settings that this server applies. */
function storedRows(isIncluded: (subsystem: string) => boolean): Rows {
  const subsystems = (SUBSYSTEMS as readonly Subsystem[]).filter(({ name }) => isIncluded(name));
  return subsystems.flatMap(({ name, settings, isLive }) =>
    settings
      .filter(({ isIdle }) => isIdle !== true)
      .map(({ key, default: value, meaning }) => [
        code(`${name} ${key}`),
        value === '' ? '' : code(value),
        isLive === true ? 'Immediately' : 'After a restart',
        meaning.replaceAll('|', String.raw`\|`),
      ]),
  );
}

/** A setting that is the same in every type of notification target is listed once, as `notify_* KEY`. */
function targetRows(): { readonly common: Rows; readonly specific: Rows } {
  const isTarget = (name: string): boolean => name.startsWith('notify_');
  const typeCount = SUBSYSTEMS.filter(({ name }) => isTarget(name)).length;
  const rows = storedRows(isTarget);
  const generic = (row: readonly string[]): string[] => row.map((cell) => cell.replace(/^`notify_\w+ /, '`notify_* '));
  const isCommon = (row: readonly string[]): boolean =>
    rows.filter((other) => generic(other).join() === generic(row).join()).length === typeCount;
  const common = new Map(rows.filter(isCommon).map((row) => [generic(row)[0], generic(row)]));
  return { common: [...common.values()], specific: rows.filter((row) => !isCommon(row)) };
}

function keptRows(): Rows {
  return (SUBSYSTEMS as readonly Subsystem[]).flatMap(({ name, settings, missing, meaning }) => {
    const kept = settings.filter(({ isIdle }) => isIdle === true);
    return kept.length === 0 ? [] : [[code(name), missing ?? meaning, kept.map(({ key }) => code(key)).join(', ')]];
  });
}

/** Links in the source are relative to docs/, because the program prints them. */
const withLinksFrom = (path: string, cell: string): string =>
  cell.replace(/(?<=\]\()[\w/-]+\.md/g, (target) => posix.relative(posix.dirname(path), target));

/** Regenerates the tables of the page at `path` in docs/. The remaining cells of a new row are left empty. */
export function withTables(path: string, page: string): string {
  return page.replace(
    /(<!-- ([a-z0-9 ]+) -->\n(\|.*\n)\|.*\n)((?:\|.*\n)*)/g,
    (_, head: string, name: string, titles: string, body: string) => {
      const rows = TABLES[name];
      if (rows === undefined) throw new Error(`test/support/docs/tables.ts does not define the table "${name}"`);
      const old = new Map(body.split('\n').map((line) => [cellsOf(line)[0], cellsOf(line)]));
      const width = cellsOf(titles).length;
      return (
        head +
        rows()
          .map((cells) => cells.map((cell) => withLinksFrom(path, cell)))
          .map((cells) => lineOf(cells, old.get(cells[0]) ?? [], width))
          .join('')
      );
    },
  );
}

const cellsOf = (line: string): string[] =>
  line
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map((text) => text.trim());

function lineOf(known: readonly string[], old: readonly string[], width: number): string {
  const cells = [...known, ...Array.from({ length: width - known.length }, (_, i) => old[known.length + i] ?? '')];
  return `| ${cells.join(' | ')} |\n`;
}
