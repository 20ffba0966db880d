/** Pools, sets and drives: a line or a cell of the map for each drive. */
import { plural } from '../../../shared/base/index.js';
import { lowestParity } from '../../../shared/health/index.js';
import {
  distinctNames,
  endOf,
  formatCallTime,
  formatPercent,
  formatSize,
  HEALTH_LABELS,
} from '../../framework/index.js';
import type { DriveView } from '../../operations/index.js';
import { bar, fillTone } from '../bars.js';
import { arrangeDrives, idsOfLine, type DriveLine } from '../drive-map.js';
import { DRIVE_MARKS, HEALTH_TONES } from '../drive-marks.js';
import { CELL_COLUMNS, DRIVE_FACTS_COLUMNS, firstShown, pathColumns, type PanelBox } from '../layout.js';
import { fit, span, type Line, type Span } from '../line.js';
import { chosenId, driveGroups, type DriveGroup } from '../lists.js';
import type { State } from '../state.js';
import { emptyList, listTitle, type PanelContent } from './panel.js';
import { marked } from './rows.js';

/** From this width, a set's line also shows its usage and how many failures it tolerates. */
const WIDE_COLUMNS = 70;
const BAR_COLUMNS = 10;
/** The host is omitted unless this many columns remain for the directory. */
const FOLDER_COLUMNS = 6;

export function drivesPanel(state: State, { width, height }: PanelBox): PanelContent {
  const groups = driveGroups(state);
  const lines = arrangeDrives(groups, width, height - 1);
  const chosen = chosenId('drives', state);
  const mark = state.panel === 'drives' ? chosen : undefined;
  const at = lines.findIndex((line) => chosen !== undefined && idsOfLine(line).includes(chosen));
  const first = firstShown(lines.length, at, height - 1);
  const hasFacts = width >= Math.max(WIDE_COLUMNS, DRIVE_FACTS_COLUMNS + pathColumns(state));
  const nameOf = driveNames(state, width - (hasFacts ? DRIVE_FACTS_COLUMNS : 24));
  return {
    title: listTitle(
      'Drives',
      groups.reduce((sum, { drives }) => sum + drives.length, 0),
      state.filters.drives,
    ),
    lines:
      lines.length === 0
        ? emptyList(state.filters.drives, 'The server did not report its drives.')
        : lines.slice(first, first + height - 1).map((line) => driveLine(line, mark, width, hasFacts, nameOf)),
  };
}

/** @param mark id of the row that is marked */
function driveLine(
  line: DriveLine,
  mark: string | undefined,
  width: number,
  hasFacts: boolean,
  nameOf: (endpoint: string) => string,
): Line {
  switch (line.kind) {
    case 'set':
      return marked(setRow(line.group, width), line.group.id === mark, width);
    case 'drive':
      return marked(
        driveRow(line.item.drive, nameOf(line.item.drive.endpoint), hasFacts),
        line.item.id === mark,
        width,
      );
    case 'cells':
      return fit(
        line.items.flatMap((item) => cell(item.drive, item.id === mark)),
        width,
      );
  }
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
  const { letter, tone } = DRIVE_MARKS[drive.state];
  const state = span(stateText(drive).padEnd(12), tone);
  const head = [span(`${slotText(drive)} `), span(letter, tone), span(' '), state];
  if (!hasFacts) return [...head, span(` ${usedText(drive).padStart(4)} `), span(name)];
  return [
    ...head,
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

/** ` 12 H100%`: healing progress or used space. */
function cell(drive: DriveView, isMarked: boolean): Span[] {
  const { letter, tone } = DRIVE_MARKS[drive.state];
  const number = drive.state === 'healing' ? healedText(drive) : usedText(drive);
  const text = `${slotText(drive)} ${letter}${number.padStart(4)}`.padEnd(CELL_COLUMNS - 1);
  return isMarked ? [span(`>${text}`, 'chosen')] : [span(' '), span(text, tone)];
}

const slotText = ({ slot }: DriveView): string => (slot < 0 ? '-' : String(slot + 1)).padStart(2);

/** Host and directory, without the shared scheme. To fit, drops the port first, then the start of the directory. */
function shortDrive(endpoint: string, width: number): string {
  if (endpoint === '') return '(none)';
  const full = endpoint.replace(/^https?:\/\//, '');
  const withoutPort = full.replace(/:\d+(?=\/)/, '');
  if (full.length <= width) return full;
  const host = withoutPort.split('/')[0] ?? '';
  const isHostShown = withoutPort.length > width && host !== '' && host.length + FOLDER_COLUMNS <= width;
  return isHostShown ? host + endOf(withoutPort.slice(host.length), width - host.length) : endOf(withoutPort, width);
}

function usedText({ usedBytes, totalBytes }: DriveView): string {
  return usedBytes === undefined || totalBytes === undefined || totalBytes === 0
    ? ''
    : formatPercent(usedBytes, totalBytes);
}

function healedText({ healing }: DriveView): string {
  return healing?.percent === undefined ? '' : `${Math.floor(healing.percent)}%`;
}

function stateText(drive: DriveView): string {
  return drive.state === 'healing' ? `healing ${healedText(drive)}`.trimEnd() : drive.state;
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
    `${endpoint === '' ? '(none)' : endpoint}: ${stateText(drive)}`,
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
