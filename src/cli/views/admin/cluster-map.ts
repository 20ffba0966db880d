/** The overview of pools and drives in `cluster status`, in as much detail as fits into a given number of lines. */
import stringWidth from 'string-width';
import { groupBy, plural, sanitize, sum } from '../../../shared/base/index.js';
import { numberRanges } from '../../../shared/health/status/phrases.js';
import { byUrgency } from '../../../shared/health/status/problem.js';
import type { ClusterState, DriveView, SetView } from '../../operations/index.js';
import { formatPercent, HEALTH_LABELS } from './cluster-summary.js';
import { driveMark, HEALTH_TONES } from './marks.js';
import { alignedRows, markText, padded, paintOf, paragraph, type StatusStyle } from './status-style.js';

/** The drives are listed by name only if the cluster has at most this many. */
const NAMED_DRIVES = 16;
const RANGES_SHOWN = 3;

/** At most `height` lines; none if not even the headings of the pools fit. */
export function mapLines(state: ClusterState, height: number, style: StatusStyle): string[] {
  const pools = [...groupBy(state.sets, ({ pool }) => String(pool)).values()];
  const render = (body: (sets: readonly SetView[]) => string[]): string[] =>
    pools.flatMap((sets) => [...paragraph(poolHeading(sets), style.width), ...body(sets)]);
  if (state.drivesOnline + state.drivesOffline <= NAMED_DRIVES) {
    const named = render((sets) => nodeRows(sets, style));
    if (named.length <= height) return named;
  }
  for (let rows = height; rows >= 0; rows--) {
    const folded = render((sets) => (rows === 0 ? [] : setRows(sets, rows, style)));
    if (folded.length <= height) return folded;
  }
  return [];
}

function poolHeading(sets: readonly SetView[]): string {
  const { pool = 0, size = 0, parity = 0, isRetired = false } = sets[0] ?? {};
  const drives = sets.flatMap((set) => set.drives);
  const nodes = new Set(drives.flatMap(({ node }) => node || [])).size;
  const total = sum(drives.map(({ totalBytes = 0 }) => totalBytes));
  const used = sum(drives.map(({ usedBytes = 0 }) => usedBytes));
  return [
    `Pool ${pool + 1}: ${plural(sets.length, 'set')} of ${size - parity}+${parity} drives${nodes > 1 ? ` on ${nodes} nodes` : ''}`,
    ...(total === 0 ? [] : [`${formatPercent(used, total)} full`]),
    ...(isRetired ? ['decommissioned'] : []),
  ].join(', ');
}

/** Each node once, followed by the paths of its drives. */
function nodeRows(sets: readonly SetView[], style: StatusStyle): string[] {
  const drives = sets.flatMap((set) => set.drives).filter(({ endpoint }) => endpoint !== '');
  const nodes = groupBy(drives, ({ node }) => node);
  const cell = (drive: DriveView): string => `${markText(driveMark(drive), style)} ${sanitize(drive.path)}`;
  const nameWidth = nodes.size > 1 ? Math.max(...[...nodes.keys()].map((node) => node.length + 2)) : 0;
  const cellWidth = Math.max(0, ...drives.map((drive) => stringWidth(cell(drive)))) + 2;
  // A long host name gets its own line.
  const isBeside = nameWidth + cellWidth <= style.width;
  const indent = isBeside ? nameWidth : Math.min(2, nameWidth);
  const perLine = Math.max(1, Math.floor((style.width - indent) / cellWidth));
  return [...nodes].flatMap(([node, own]) => {
    const name = nameWidth === 0 ? '' : sanitize(node);
    const rows = Array.from({ length: Math.ceil(own.length / perLine) }, (_, row) => {
      const cells = own.slice(row * perLine, (row + 1) * perLine).map((drive) => padded(cell(drive), cellWidth));
      return `  ${(row === 0 && isBeside ? name : '').padEnd(indent)}${cells.join('')}`.trimEnd();
    });
    return isBeside || name === '' ? rows : [`  ${name}`, ...rows];
  });
}

/** A row for each group of sets with the same health and drive symbols, the worst first. */
function setRows(sets: readonly SetView[], height: number, style: StatusStyle): string[] {
  const look = ({ drives, health }: SetView): string =>
    health + drives.map((drive) => driveMark(drive).symbol).join('');
  const groups = [...groupBy([...sets].sort(byUrgency), look).values()];
  const shown = groups.length <= height ? groups : groups.slice(0, height - 1);
  const rest = groups.slice(shown.length).flat();
  const rows = shown.map((group) => {
    const { drives = [], health = 'healthy' } = group[0] ?? {};
    const ranges = numberRanges(group.map(({ set }) => set + 1).sort((a, b) => a - b));
    const isCounted = ranges.length > (health === 'healthy' ? 1 : RANGES_SHOWN);
    return [
      isCounted
        ? `${group.length}${health === 'healthy' ? ' other' : ''} sets`
        : `${group.length === 1 ? 'set' : 'sets'} ${ranges.join(', ')}`,
      drives.map((drive) => markText(driveMark(drive), style)).join(''),
      paintOf(HEALTH_TONES[health], style)(HEALTH_LABELS[health]),
    ];
  });
  const counts = [...groupBy(rest, ({ health }) => HEALTH_LABELS[health])].map(
    ([word, all]) => `${all.length} ${word}`,
  );
  const others = `  ${rest.length} ${rows.length === 0 ? '' : 'other '}sets: ${counts.join(', ')}`;
  return [...alignedRows(rows), ...(rest.length === 0 ? [] : [others])];
}
