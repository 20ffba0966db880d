/** What `cluster status --all` adds: every node, erasure set and drive, with names that are never shortened. */
import { plural, sanitize } from '../../../shared/base/index.js';
import { diskName } from '../../../shared/health/status/checks/subjects.js';
import { storedData } from '../../../shared/health/status/stored-data.js';
import type { ClusterState, DriveView, NodeView, SetView } from '../../operations/index.js';
import { formatCallTime, formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { formatPercent, HEALTH_LABELS } from './cluster-summary.js';
import { driveStateText, errorsText } from './drive-facts.js';
import { maintenanceSentences } from './maintenance.js';
import { driveMark, HEALTH_TONES, nodeMark, toAscii } from './marks.js';
import { alignedRows, markText, paintOf, paragraph, type StatusStyle } from './status-style.js';

/** Clock skew of at least this size is highlighted. */
const CLOCK_WARNING_MS = 1000;

/** The lines of each section; a section without content has none. */
export function detailSections(state: ClusterState, style: StatusStyle, nowMs: number): string[][] {
  const section = (title: string, lines: readonly string[]): string[] => (lines.length === 0 ? [] : [title, ...lines]);
  const sentences = (all: readonly string[]): string[] =>
    all.flatMap((one) => paragraph(one, style.width - 4).map((line, index) => `${index === 0 ? '  ' : '    '}${line}`));
  return [
    section('Nodes', alignedRows(state.nodes.map((node) => nodeCells(node, style)))),
    section('Maintenance', sentences(maintenanceSentences(state.maintenance ?? []))),
    section('Stored parity', sentences(paritySentences(state, nowMs))),
    section('Replication', replicationLines(state, style)),
    ...state.sets.map((set) => setLines(set, style)),
    section('Unassigned drives', driveLines(state.strays, style)),
  ];
}

function nodeCells(node: NodeView, style: StatusStyle): string[] {
  const { endpoint, state, uptimeMs, version, drivesOnline, drivesTotal } = node;
  return [
    markText(nodeMark(node), style),
    sanitize(endpoint),
    node.cordon === undefined ? state : `${state}, cordoned`,
    state === 'online' && (uptimeMs > 0 || version !== '') ? `up ${formatRoughDuration(uptimeMs)}` : '',
    `${drivesOnline}/${drivesTotal} drives`,
    sanitize(version),
    clockText(node, style),
  ];
}

function clockText({ clockOffsetMs }: NodeView, { paint }: StatusStyle): string {
  if (clockOffsetMs === undefined) return '';
  const ms = Math.abs(clockOffsetMs);
  const text = `clock ${clockOffsetMs < 0 ? '-' : '+'}${(ms / 1000).toFixed(ms < 100 ? 3 : 1)}s`;
  return ms >= CLOCK_WARNING_MS ? paint.bad(text) : text;
}

function paritySentences(state: ClusterState, nowMs: number): string[] {
  const { parities, sets, countedSets, countedMs } = storedData(state);
  if (countedMs === undefined || parities.length === 0) return [];
  return [
    ...[...parities]
      .sort((a, b) => Number(a.isReduced) - Number(b.isReduced))
      .map(
        ({ parity, versions, bytes, isReduced }) =>
          `EC:${parity}: ${plural(versions, 'version')}, ${formatSize(bytes)}${isReduced ? ' with reduced redundancy' : ''}`,
      ),
    `${countedSets} of ${plural(sets, 'set')} counted ${formatRoughDuration(nowMs - countedMs)} ago.`,
  ];
}

function replicationLines({ replication = [] }: ClusterState, style: StatusStyle): string[] {
  return alignedRows(
    replication.map(({ endpoint, online, buckets, count, bytes, oldestAgeSeconds }) => [
      markText(nodeMark({ state: online ? 'online' : 'offline', reason: '' }), style),
      sanitize(endpoint),
      online ? 'online' : 'offline',
      plural(buckets, 'bucket'),
      count === 0 ? 'up to date' : `lag ${formatRoughDuration(oldestAgeSeconds * 1000)}`,
      count === 0 ? '' : `${plural(count, 'change')}, ${formatSize(bytes)}`,
    ]),
  );
}

function setLines(set: SetView, style: StatusStyle): string[] {
  const { size, parity, online, healing, readQuorum, writeQuorum, readFailuresLeft, writeFailuresLeft, health } = set;
  return [
    `Pool ${set.pool + 1}, set ${set.set + 1}: ${paintOf(HEALTH_TONES[health], style)(HEALTH_LABELS[health])}`,
    `  ${size - parity}+${parity} drives; ${online} of ${size} online${healing > 0 ? ` (${healing} healing)` : ''}; ` +
      `read quorum ${readQuorum}, write quorum ${writeQuorum}`,
    `  tolerates ${Math.max(0, readFailuresLeft)} for reads, ${Math.max(0, writeFailuresLeft)} for writes`,
    ...driveLines(set.drives, style),
  ];
}

function driveLines(drives: readonly DriveView[], style: StatusStyle): string[] {
  const rows = alignedRows(
    drives.map((drive) => {
      const { slot, endpoint, usedBytes = 0, totalBytes, latencyMs } = drive;
      const latency = latencyMs === undefined ? '' : formatCallTime(latencyMs);
      return [
        markText(driveMark(drive), style),
        slot < 0 ? '-' : String(slot + 1),
        endpoint === '' ? '(none)' : sanitize(endpoint),
        driveStateText(drive),
        totalBytes === undefined ? '' : `${formatPercent(usedBytes, totalBytes)} of ${formatSize(totalBytes)}`,
        style.hasUnicode ? latency : toAscii(latency),
      ];
    }),
  );
  return drives.flatMap((drive, index) => [rows[index] ?? '', ...recordLines(drive, style)]);
}

/** The lines below a drive's row: its physical disk, its errors and the date of its last deep scan, each if known. */
function recordLines(drive: DriveView, { width }: StatusStyle): string[] {
  const scanned = drive.record?.lastDeepScan?.slice(0, 'YYYY-MM-DD'.length);
  const parts = [diskName(drive), errorsText(drive), scanned && `deep scan on ${scanned}`];
  const indent = ' '.repeat(8);
  return paragraph(parts.filter(Boolean).join('; '), width - indent.length).map((line) => indent + line);
}
