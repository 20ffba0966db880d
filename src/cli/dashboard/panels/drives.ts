/** Pools, erasure sets and drives: a line for each drive or, if those do not fit, a map with a symbol for each. */
import { plural } from '../../../shared/base/index.js';
import { lowestParity } from '../../../shared/health/index.js';
import {
  distinctNames,
  driveMark,
  driveStateText,
  endOf,
  formatCallTime,
  formatPercent,
  formatSize,
  HEALTH_LABELS,
  HEALTH_TONES,
  withoutDomain,
} from '../../views/index.js';
import type { DriveView } from '../../operations/index.js';
import { bar, fillTone } from '../bars.js';
import { arrangeDrives, idsOfLine, labelColumns, setColumns, type DriveLine } from '../drive-map.js';
import { DRIVE_FACTS_COLUMNS, firstShown, pathColumns, type PanelBox } from '../layout.js';
import { span, type Line, type Span } from '../line.js';
import { chosenId, driveGroups, type DriveGroup } from '../lists.js';
import type { State } from '../state.js';
import { emptyList, listTitle, type PanelContent } from './panel.js';
import { marked } from './rows.js';

/** From this width, a set's line also shows its usage and how many failures it tolerates. */
const WIDE_COLUMNS = 70;
const BAR_COLUMNS = 9;
const STATE_COLUMNS = 12;
/** The columns that a drive's line needs besides the name in the brief form, which shows only its state or usage. */
const BRIEF_COLUMNS = 15;
/** A shortened drive name keeps its whole host only if this many columns remain for the directory. */
const FOLDER_COLUMNS = 6;

export function drivesPanel(state: State, { width, height }: PanelBox): PanelContent {
  const groups = driveGroups(state);
  const lines = arrangeDrives(groups, width, height - 1);
  const chosen = chosenId('drives', state);
  const mark = state.panel === 'drives' ? chosen : undefined;
  const at = lines.findIndex((line) => chosen !== undefined && idsOfLine(line).includes(chosen));
  const first = firstShown(lines.length, at, height - 1);
  const hasFacts = width >= Math.max(WIDE_COLUMNS, DRIVE_FACTS_COLUMNS + pathColumns(state));
  const isList = lines[0]?.kind === 'set';
  const nameOf = isList ? driveNames(state, width - (hasFacts ? DRIVE_FACTS_COLUMNS : BRIEF_COLUMNS)) : String;
  const sizes = { label: labelColumns(groups), set: setColumns(groups) };
  const draw = (line: DriveLine): Line => {
    if (line.kind === 'set') return marked(setRow(line.group, width), line.group.id === mark, width);
    if (line.kind === 'drive')
      return marked(
        driveRow(line.item.drive, nameOf(line.item.drive.endpoint), hasFacts),
        line.item.id === mark,
        width,
      );
    const cells = line.groups.flatMap((group) => setCells(group, mark, sizes));
    const { health } = line.groups[0]?.set ?? {};
    const hasWord = health !== undefined && lines.length === groups.length;
    return hasWord ? [...cells, span(` ${HEALTH_LABELS[health]}`, HEALTH_TONES[health])] : cells;
  };
  const count = groups.reduce((sum, { drives }) => sum + drives.length, 0);
  const sets = state.value.cluster?.sets ?? [];
  const healthy = sets.filter(({ health }) => health === 'healthy').length;
  return {
    title:
      listTitle('Drives', count, state.filters.drives) +
      (sets.length > 1 ? `, ${healthy}/${sets.length} sets healthy` : ''),
    lines:
      lines.length === 0
        ? emptyList(state.filters.drives, 'The server did not report its drives.')
        : lines.slice(first, first + height - 1).map(draw),
  };
}

/**
 * Draws one erasure set in the map. Neighbouring drives of the same colour share a span (a run of styled text), which
 * keeps large maps cheap to draw.
 */
function setCells(group: DriveGroup, mark: string | undefined, sizes: Record<'label' | 'set', number>): Span[] {
  const { id, label, set, drives } = group;
  const cells: Span[] = [];
  for (const item of drives) {
    const { symbol, tone: own } = driveMark(item.drive);
    const tone = item.id === mark ? 'chosen' : own;
    const text = cells.at(-1)?.tone === tone ? (cells.pop()?.text ?? '') : '';
    cells.push({ text: text + symbol, tone });
  }
  const isChosen = id === mark || drives.some((item) => item.id === mark);
  return [
    span(isChosen ? '>' : ' ', id === mark ? 'chosen' : 'plain'),
    span(`${label.padStart(sizes.label)} `, set?.health === 'healthy' ? 'dim' : 'strong'),
    ...cells,
    span(' '.repeat(sizes.set - sizes.label - 2 - drives.length)),
  ];
}

function setRow({ set }: DriveGroup, width: number): Line {
  if (set === undefined) return [span('Unassigned drives', 'bad')];
  const { pool, size, parity, online, readFailuresLeft, writeFailuresLeft, health, drives } = set;
  const used = drives.reduce((sum, { usedBytes = 0 }) => sum + usedBytes, 0);
  const total = drives.reduce((sum, { totalBytes = 0 }) => sum + totalBytes, 0);
  return [
    span(`Pool ${pool + 1} set ${set.set + 1} `, 'strong'),
    span(HEALTH_LABELS[health], HEALTH_TONES[health]),
    span(` ${online}/${size} EC:${parity}`),
    ...(lowestParity(set) < parity ? [span(` (stored EC:${lowestParity(set)})`, 'warn')] : []),
    ...(width < WIDE_COLUMNS
      ? []
      : [
          span(
            `${total === 0 ? '' : `, ${formatPercent(used, total)} of ${formatSize(total)}`}; tolerates ` +
              `${Math.max(0, readFailuresLeft)} for reads, ${Math.max(0, writeFailuresLeft)} for writes`,
            'dim',
          ),
        ]),
  ];
}

function driveRow(drive: DriveView, name: string, hasFacts: boolean): Line {
  const { symbol, tone } = driveMark(drive);
  const head = [span(`${slotText(drive)} `), span(`${symbol} `, tone)];
  const word = drive.state === 'online' ? '' : driveStateText(drive);
  if (!hasFacts) return [...head, span(`${name} `), word === '' ? span(usedText(drive), 'dim') : span(word, tone)];
  return [
    ...head,
    span(`${word} `.padEnd(STATE_COLUMNS), tone),
    ...usedBar(drive),
    span(
      ` ${usedText(drive).padStart(4)}${drive.totalBytes === undefined ? '' : ` of ${formatSize(drive.totalBytes)}`}`.padEnd(
        17,
      ),
    ),
    span((drive.latencyMs === undefined ? '' : formatCallTime(drive.latencyMs)).padEnd(8), 'dim'),
    span(name),
  ];
}

function usedBar({ usedBytes, totalBytes }: DriveView): Span[] {
  const fraction =
    usedBytes === undefined || totalBytes === undefined || totalBytes === 0 ? undefined : usedBytes / totalBytes;
  return [
    fraction === undefined ? span(' '.repeat(BAR_COLUMNS)) : span(bar(fraction, BAR_COLUMNS), fillTone(fraction)),
  ];
}

const slotText = ({ slot }: DriveView): string => (slot < 0 ? '-' : String(slot + 1)).padStart(2);

/**
 * A drive's host and directory, without the URL scheme. If they exceed `width`, drops the host's domain first, then the
 * start of the directory.
 */
function shortDrive(endpoint: string, width: number): string {
  if (endpoint === '') return '(none)';
  const full = endpoint.replace(/^https?:\/\//, '');
  if (full.length <= width) return full;
  const [address = ''] = full === endpoint ? [] : full.split('/');
  const host = withoutDomain(address);
  const path = full.slice(address.length);
  return host.length + FOLDER_COLUMNS <= width ? host + endOf(path, width - host.length) : endOf(host + path, width);
}

function usedText({ usedBytes, totalBytes }: DriveView): string {
  return usedBytes === undefined || totalBytes === undefined || totalBytes === 0
    ? ''
    : formatPercent(usedBytes, totalBytes);
}

/** The full details of the selected drive or set. */
export function driveDetail(state: State): string {
  const id = chosenId('drives', state);
  const group = driveGroups(state).find((candidate) => candidate.id === id);
  if (group?.set !== undefined) {
    const { readQuorum, writeQuorum, readFailuresLeft, writeFailuresLeft, pool, set } = group.set;
    return (
      `Pool ${pool + 1} set ${set + 1}: tolerates ${Math.max(0, readFailuresLeft)} for reads, ` +
      `${Math.max(0, writeFailuresLeft)} for writes; quorum ${readQuorum} and ${writeQuorum}`
    );
  }
  const drive = driveGroups(state)
    .flatMap(({ drives }) => drives)
    .find((item) => item.id === id)?.drive;
  if (drive === undefined) return '';
  const { endpoint, usedBytes, totalBytes, latencyMs, healing, remark } = drive;
  return [
    `${endpoint === '' ? '(none)' : endpoint}: ${driveStateText(drive)}`,
    ...(remark === '' ? [] : [remark]),
    ...(totalBytes === undefined ? [] : [`${formatSize(usedBytes ?? 0)} of ${formatSize(totalBytes)}`]),
    ...(latencyMs === undefined ? [] : [`${formatCallTime(latencyMs)} latency`]),
    ...(healing === undefined ? [] : [`${plural(healing.itemsHealed, 'version')} healed`]),
  ].join('; ');
}

/** Shortens each drive's name to `width` columns, unless two drives would then look the same. */
export function driveNames({ value: { cluster } }: State, width: number): (endpoint: string) => string {
  const drives = [...(cluster?.sets ?? []).flatMap((set) => set.drives), ...(cluster?.strays ?? [])];
  return distinctNames(
    drives.map(({ endpoint }) => endpoint),
    (endpoint) => shortDrive(endpoint, width),
  );
}
