/** `cluster status` as text for a given terminal width, and as a JSON object. */
import stringWidth from 'string-width';
import { ISOLATED_NOTICE, plural, sanitize } from '../../../shared/base/index.js';
import type { ClusterState, DriveState, DriveView, NodeView, SetHealth, SetView } from '../../operations/index.js';
import {
  drivesSentence,
  formatPercent,
  HEALTH_LABELS,
  lossSentence,
  toleranceSentence,
  usageSentence,
} from './cluster-summary.js';
import { distinctNames, endOf } from './drive-names.js';
import { maintenanceSentences } from './maintenance.js';
import { formatCallTime, formatRemaining, formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import type { Paint, Palette } from '../output/terminal.js';
import { paritySentences } from './stored-parity.js';

/** Clock skew of this size is reported. */
const CLOCK_WARNING_MS = 1000;
/** From this width on, remarks go on the drive's own line. */
const WIDE_COLUMNS = 120;
const LOST_KEYS_SHOWN = 10;

type NameOf = (endpoint: string) => string;

/** Lines of at most `width` columns. */
export function clusterText(state: ClusterState, width: number, paint: Palette, nowMs = Date.now()): string {
  const nameOf = distinctNames(
    [...state.sets.flatMap(({ drives }) => drives), ...state.strays].map(({ endpoint }) => endpoint),
    (endpoint) => endOf(endpoint, width >= WIDE_COLUMNS ? 60 : 34),
  );
  return [
    headLines(state, paint).join('\n'),
    ...[...(state.isIsolated ? [ISOLATED_NOTICE] : []), ...(state.warnings ?? [])].map((warning) =>
      wrap(`Warning: ${warning}.`.split(' '), width, ' ')
        .map((line) => paint.bad(line))
        .join('\n'),
    ),
    ...(lossSentence(state) === '' ? [] : [lossLines(state, paint).join('\n')]),
    ...(state.nodes.length === 0 ? [] : [nodeLines(state.nodes, width, paint).join('\n')]),
    ...(state.maintenance === undefined
      ? []
      : [section('Maintenance', maintenanceSentences(state.maintenance), width)]),
    ...(state.moves === undefined ? [] : [section('Running jobs', state.moves.map(moveSentence), width)]),
    ...(state.parity > 0 && state.health !== 'no-reads'
      ? [section('Stored parity', paritySentences(state, nowMs), width)]
      : []),
    ...(state.replication === undefined ? [] : [replicationLines(state.replication, width, paint).join('\n')]),
    ...state.sets.map((set) => setLines(set, nameOf, width, paint).join('\n')),
    ...(state.strays.length === 0
      ? []
      : [['Unassigned drives', ...driveLines(state.strays, nameOf, width, paint)].join('\n')]),
  ].join('\n\n');
}

function headLines(state: ClusterState, paint: Palette): string[] {
  const usage = usageSentence(state);
  return [
    `${healthPaint(state.health, paint)(drivesSentence(state))}${state.parity > 0 ? `, EC:${state.parity}` : ''}`,
    toleranceSentence(state),
    ...(usage === '' ? [] : [usage]),
  ];
}

function lossLines(state: ClusterState, paint: Palette): string[] {
  const names = (state.unreadable ?? []).map(({ bucket, key }) => `  ${sanitize(`${bucket}/${key}`)}`).sort();
  return [
    paint.bad(lossSentence(state)),
    ...names.slice(0, LOST_KEYS_SHOWN),
    ...(names.length > LOST_KEYS_SHOWN ? ['  …'] : []),
  ];
}

function replicationLines(lags: NonNullable<ClusterState['replication']>, width: number, paint: Palette): string[] {
  const rows = lags.map(({ endpoint, online, buckets, count, bytes, oldestAgeSeconds }) => [
    dot(online ? 'online' : 'offline', paint),
    sanitize(endpoint),
    online ? 'online' : 'offline',
    plural(buckets, 'bucket'),
    count === 0 ? 'up to date' : `lag ${formatRoughDuration(oldestAgeSeconds * 1000)}`,
    count === 0 ? '' : `${plural(count, 'change')}, ${formatSize(bytes)}`,
  ]);
  return [
    'Replication',
    ...withNotes(
      columns(rows, width),
      lags.map(({ lastError = '' }) => sanitize(lastError)),
      width,
    ),
  ];
}

function nodeLines(nodes: readonly NodeView[], width: number, paint: Palette): string[] {
  const rows = nodes.map((node) => [
    dot(node.state === 'online' ? 'online' : node.state === 'initializing' ? 'healing' : 'offline', paint),
    node.endpoint,
    node.state,
    node.state === 'online' && (node.uptimeMs > 0 || node.version !== '')
      ? `up ${formatRoughDuration(node.uptimeMs)}`
      : '',
    `${node.drivesOnline}/${node.drivesTotal} drives`,
    node.version,
    clockText(node, paint),
  ]);
  return [
    'Nodes',
    ...notedRows(
      rows,
      nodes.map(({ reason }) => reason),
      width,
    ),
  ];
}

function moveSentence({ id, kind, percent }: NonNullable<ClusterState['moves']>[number]): string {
  return sanitize(`${kind}${percent === undefined ? '' : `, ${Math.floor(percent)}% done`} (job ${id})`);
}

function section(title: string, sentences: readonly string[], width: number): string {
  const lines = sentences.flatMap((sentence) =>
    wrap(sentence.split(' '), width - 4, ' ').map((line, index) => cut(`${index === 0 ? '  ' : '    '}${line}`, width)),
  );
  return [title, ...lines].join('\n');
}

function clockText({ clockOffsetMs }: NodeView, paint: Palette): string {
  if (clockOffsetMs === undefined) return '';
  const text = `clock ${clockOffsetMs < 0 ? '-' : '+'}${(Math.abs(clockOffsetMs) / 1000).toFixed(Math.abs(clockOffsetMs) < 100 ? 3 : 1)}s`;
  return Math.abs(clockOffsetMs) >= CLOCK_WARNING_MS ? paint.bad(text) : text;
}

function setLines(set: SetView, nameOf: NameOf, width: number, paint: Palette): string[] {
  const { size, parity, online, healing, readQuorum, writeQuorum, readFailuresLeft, writeFailuresLeft } = set;
  const info = [
    `${size - parity}+${parity} drives`,
    `${online} of ${size} online${healing > 0 ? ` (${healing} healing)` : ''}`,
    `read quorum ${readQuorum}, write quorum ${writeQuorum}`,
    `tolerates ${Math.max(0, readFailuresLeft)} for reads, ${Math.max(0, writeFailuresLeft)} for writes`,
  ];
  return [
    `Pool ${set.pool + 1}, set ${set.set + 1}: ${healthPaint(set.health, paint)(HEALTH_LABELS[set.health])}`,
    ...wrap(info, width - 2).map((line) => `  ${line}`),
    ...driveLines(set.drives, nameOf, width, paint),
  ];
}

function driveLines(drives: readonly DriveView[], nameOf: NameOf, width: number, paint: Palette): string[] {
  const rows = drives.map((drive) => [
    dot(drive.state, paint),
    drive.slot < 0 ? '-' : String(drive.slot + 1),
    drive.endpoint === '' ? '(none)' : nameOf(drive.endpoint),
    statePaint(drive.state, paint)(stateText(drive)),
    drive.totalBytes === undefined
      ? ''
      : `${formatPercent(drive.usedBytes ?? 0, drive.totalBytes)} of ${formatSize(drive.totalBytes)}`,
    drive.latencyMs === undefined ? '' : formatCallTime(drive.latencyMs),
  ]);
  return notedRows(rows, drives.map(noteOf), width);
}

/** On a wide terminal, a note goes on its row if all of it fits there. */
function notedRows(rows: readonly (readonly string[])[], notes: readonly string[], width: number): string[] {
  const joined = columns(
    rows.map((row, index) => [...row, notes[index] ?? '']),
    Infinity,
  );
  return columns(rows, width).flatMap((row, index) => {
    const whole = joined[index] ?? row;
    return width >= WIDE_COLUMNS && stringWidth(whole) <= width ? whole : withNotes([row], [notes[index] ?? ''], width);
  });
}

/** Each line followed by its note, if any. */
function withNotes(lines: readonly string[], notes: readonly string[], width: number): string[] {
  return lines.flatMap((line, index) => [
    line,
    ...wrap(
      (notes[index] ?? '').split(' ').filter((word) => word !== ''),
      width - 8,
      ' ',
    ).map((part) => `        ${part}`),
  ]);
}

function stateText({ state, healing }: DriveView): string {
  return state === 'healing' && healing?.percent !== undefined ? `healing ${Math.floor(healing.percent)}%` : state;
}

function noteOf({ remark, healing, isHindered }: DriveView): string {
  if (healing === undefined || isHindered) return remark;
  const { itemsHealed, itemsFailed, bytesPerSecond, remainingMs, current } = healing;
  return [
    `${plural(itemsHealed, 'version')} healed`,
    ...(itemsFailed > 0 ? [`${itemsFailed} failed`] : []),
    ...(bytesPerSecond > 0 ? [`${formatSize(Math.round(bytesPerSecond))}/s`] : []),
    ...(remainingMs === undefined ? [] : [`${formatRemaining(remainingMs)} left`]),
    ...(current === '' ? [] : [`at ${current}`]),
  ].join(', ');
}

function statePaint(state: DriveState, paint: Palette): Paint {
  if (state === 'online') return paint.good;
  return state === 'healing' ||
    state === 'slow' ||
    state === 'misplaced' ||
    state === 'full' ||
    state === 'read-only' ||
    state === 'denied'
    ? paint.size
    : paint.bad;
}

function healthPaint(health: SetHealth, paint: Palette): Paint {
  return health === 'healthy' ? paint.good : health === 'degraded' ? paint.size : paint.bad;
}

/** Each state has a symbol, so that the output is readable without colour. */
const DOTS: Readonly<Record<DriveState, string>> = {
  online: '●',
  offline: '✖',
  unformatted: '○',
  foreign: '!',
  doubled: '!',
  misplaced: '↔',
  healing: '◐',
  full: '■',
  'read-only': 'R',
  denied: 'P',
  slow: 'S',
  faulty: '✖',
  corrupt: '✖',
  unknown: '?',
};

function dot(state: DriveState, paint: Palette): string {
  return statePaint(state, paint)(DOTS[state]);
}

/** Aligns cells in columns two spaces apart. Omits empty columns and truncates long lines. */
function columns(rows: readonly (readonly string[])[], width: number): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => stringWidth(row[column] ?? ''))));
  return rows.map((row) => {
    const cells = row.flatMap((cell, column) =>
      (widths[column] ?? 0) === 0 ? [] : [cell + ' '.repeat((widths[column] ?? 0) - stringWidth(cell))],
    );
    return cut(`  ${cells.join('  ')}`.trimEnd(), width);
  });
}

/** Truncates a coloured line. Only the plain remark text at its end is cut. */
function cut(line: string, width: number): string {
  if (stringWidth(line) <= width) return line;
  const characters = [...line];
  while (characters.length > 0 && stringWidth(characters.join('')) > width - 1) characters.pop();
  return `${characters.join('')}…`;
}

/** Joins the parts into as few lines as possible. */
function wrap(parts: readonly string[], width: number, separator = '; '): string[] {
  const lines: string[] = [];
  for (const part of parts) {
    const last = lines.at(-1);
    if (last === undefined || stringWidth(`${last}${separator}${part}`) > width) lines.push(part);
    else lines[lines.length - 1] = `${last}${separator}${part}`;
  }
  return lines;
}

/** The status as a JSON object. */
export function clusterObject(state: ClusterState): object {
  const { buckets = null, objects = null, usedByObjectsBytes = null } = state;
  return { status: 'success', ...state, buckets, objects, usedByObjectsBytes };
}
