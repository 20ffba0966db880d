/** The help screen: key bindings and the symbols of drives. */
import { DRIVE_MARKS } from '../views/index.js';
import { span, type Line } from './line.js';

const KEYS: readonly (readonly [keys: string, meaning: string])[] = [
  ['arrows, j k, b w', 'move up, down, left and right'],
  ['g G, ctrl-d ctrl-u', 'first row, last row, half a page down or up'],
  ['tab, shift-tab', 'next or previous panel'],
  ['enter, esc, z', 'open the page of the selection, return, zoom the panel'],
  ['d u, c u, c', 'drive offline, online; node cordon, uncordon; job cancel'],
  ['/', 'filter rows by words (all must match); esc clears it'],
  ['h', 'heal the selected set, drive (with its set) or bucket'],
  ['o', 'toggle the browser of buckets and objects'],
  ['  enter, left', 'open a folder, return to its parent'],
  ['  s, r', 'change the order, count again'],
  ['  ? ≥ ~', 'size not counted, partly counted, from the last scan'],
  ['e', 'toggle the history of problems, changes and deletions'],
  ['t', 'toggle the live trace of S3 requests'],
  ['?', 'toggle this help'],
  ['q, ctrl-c', 'quit'],
];
const KEY_COLUMNS = 20;
const SYMBOLS = [
  [DRIVE_MARKS.online, 'online drive or node'],
  [DRIVE_MARKS.healing, 'being rebuilt, or healing missed writes'],
  [DRIVE_MARKS.full, 'impaired: full, read-only, slow, misplaced or cordoned'],
  [DRIVE_MARKS.offline, 'offline, or not usable'],
] as const;

export function helpLines(): Line[] {
  return [
    ...KEYS.map(([keys, meaning]): Line => [span(keys.padEnd(KEY_COLUMNS), 'accent'), span(meaning)]),
    ...SYMBOLS.map(([{ symbol, tone }, meaning]): Line => [span(`${symbol} `, tone), span(meaning)]),
  ];
}
