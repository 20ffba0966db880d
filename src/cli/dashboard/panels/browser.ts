/** The dashboard's object browser: the buckets, or the prefixes and objects of one folder, with their sizes. */
import { plural } from '../../../shared/base/index.js';
import type { Folder, FolderEntry, Tally } from '../../operations/index.js';
import { endOf, formatPercent, formatSize, formatTime } from '../../views/index.js';
import { bar } from '../bars.js';
import { COUNTED_MAX } from '../folders.js';
import type { PanelBox } from '../layout.js';
import { line, span, spread, type Line } from '../line.js';
import { chosenEntry, folderItems } from '../lists.js';
import type { State } from '../state.js';
import { countText, emptyList, type PanelContent } from './panel.js';
import { MARK_COLUMNS, rowsAround } from './rows.js';

const SIGNS: Readonly<Record<Tally['accuracy'], string>> = { exact: '', partial: '≥', scanner: '~' };
const QUALIFIERS: typeof SIGNS = { exact: '', partial: 'at least ', scanner: 'about ' };
/** From this width on, rows have longer bars and show each object's modification time. */
const WIDE_COLUMNS = 120;

export function browserPanel(state: State, folder: Folder, { width, height }: Omit<PanelBox, 'panel'>): PanelContent {
  const items = folderItems(state);
  const filter = state.filters.browser;
  const notes = notesOf(folder);
  const chosen = chosenEntry(state);
  const largest = items.reduce((most, { tally }) => Math.max(most, tally?.bytes ?? 0), 1);
  const isEmpty = folder.status === 'done' && folder.failure === '';
  return {
    title: endOf(`${state.alias}/${folder.path}`, width - 4),
    lines: [
      spread(
        line(` Total: ${tallyText(folder.total)}`, 'strong'),
        line(`${filter && `/${filter}  `}by ${state.order}`, 'dim'),
        width,
      ),
      ...(items.length === 0
        ? emptyList(filter, isEmpty ? ` No ${folder.path === '' ? 'buckets' : 'objects'}.` : '')
        : rowsAround({
            items,
            width,
            height: height - 2 - notes.length,
            isActive: true,
            chosen: items.findIndex((one) => one === chosen),
            row: (entry) => entryRow(entry, folder, largest, width - MARK_COLUMNS),
          })),
      ...notes,
    ],
  };
}

function notesOf({ status, isTruncated, entries, failure }: Folder): Line[] {
  const progress = {
    listing: 'Listing…',
    counting: 'Counting…',
    limited: `Stopped after ${COUNTED_MAX.toLocaleString('en')} objects. Press r to count all.`,
    done: '',
  }[status];
  return [
    ...(progress === '' ? [] : [line(` ${progress}`, 'warn')]),
    ...(isTruncated
      ? [line(` Only the first ${entries.length.toLocaleString('en')} entries by name are shown.`, 'warn')]
      : []),
    ...(failure === '' ? [] : [line(` ${failure}`, 'bad')]),
  ];
}

function entryRow({ path, tally, object }: FolderEntry, folder: Folder, largest: number, width: number): Line {
  const isWide = width >= WIDE_COLUMNS;
  const barColumns = isWide ? 30 : 10;
  const { total } = folder;
  const share = tally && total && total.accuracy !== 'partial' ? formatPercent(tally.bytes, total.bytes) : '';
  const row = [
    span((tally ? SIGNS[tally.accuracy] + formatSize(tally.bytes) : '?').padStart(9), 'strong'),
    span(share.padStart(5), 'dim'),
    span(` ${tally ? bar(tally.bytes / largest, barColumns) : ' '.repeat(barColumns)}`, 'accent'),
    span(`${(object ? '' : countText(tally?.objects)).padStart(10)}  `, 'dim'),
    span(path.slice(folder.path.length) || '(folder object)', object ? 'plain' : 'accent'),
  ];
  return isWide && object ? spread(row, line(` ${formatTime(new Date(object.modifiedMs))}`, 'dim'), width) : row;
}

const tallyText = (tally: Tally | undefined): string =>
  tally === undefined
    ? 'not counted'
    : `${QUALIFIERS[tally.accuracy]}${formatSize(tally.bytes)} in ${plural(tally.objects, 'object')}`;

export function entryDetail(state: State): string {
  const entry = chosenEntry(state);
  if (entry === undefined) return '';
  const { path, tally, object } = entry;
  if (object === undefined)
    return `${tallyText(tally)}${tally?.accuracy === 'scanner' ? ' at the last scan' : ''}; ${path}`;
  return [tally && plural(tally.bytes, 'byte'), formatTime(new Date(object.modifiedMs)), object.storageClass, path]
    .filter(Boolean)
    .join('; ');
}
