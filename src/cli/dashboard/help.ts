/** The help screen: key bindings and drive state letters. */
import type { DriveState } from '../operations/index.js';
import { DRIVE_MARKS } from './drive-marks.js';
import { line, span, type Line } from './line.js';

const KEYS: readonly (readonly [keys: string, meaning: string])[] = [
  ['arrows, j k, b w', 'move up, down, left and right'],
  ['g G, ctrl-d ctrl-u', 'first row, last row, half a page down or up'],
  ['tab, shift-tab', 'next or previous panel'],
  ['enter', 'toggle full screen for this panel'],
  ['/', 'filter rows by words (all must match); esc clears it'],
  ['h', 'heal the selected set, drive (with its set) or bucket'],
  ['o', 'toggle the browser of buckets and objects'],
  ['  enter, left', 'open a folder, return to its parent'],
  ['  s, r', 'change the order, count again'],
  ['  ? ≥ ~', 'size not counted, partly counted, from the last scan'],
  ['t', 'toggle the live trace of S3 requests'],
  ['?', 'toggle this help'],
  ['q, ctrl-c', 'quit'],
];
const KEY_COLUMNS = 20;
const MEANINGS: Readonly<Record<DriveState, string>> = {
  online: 'online',
  offline: 'offline',
  healing: 'healing',
  unformatted: 'unformatted',
  foreign: 'from another deployment',
  doubled: 'duplicate identity',
  misplaced: 'misplaced',
  full: 'full',
  'read-only': 'read-only',
  denied: 'permission denied',
  slow: 'slow',
  faulty: 'faulty (errors)',
  corrupt: 'corrupt',
  unknown: 'unknown',
};
const LETTER_COLUMNS = 26;

export function helpLines(width: number): Line[] {
  const letters = Object.entries(MEANINGS).map(([state, meaning]): Line => {
    const { letter, tone } = DRIVE_MARKS[state as DriveState];
    return [span(`${letter} `, tone), span(meaning.padEnd(LETTER_COLUMNS - 2))];
  });
  const perLine = Math.max(1, Math.floor(width / LETTER_COLUMNS));
  return [
    ...KEYS.map(([keys, meaning]): Line => [span(keys.padEnd(KEY_COLUMNS), 'accent'), span(meaning)]),
    line('Drive states; the number is the space used, or the progress of a healing drive', 'strong'),
    ...Array.from({ length: Math.ceil(letters.length / perLine) }, (_, index) =>
      letters.slice(index * perLine, (index + 1) * perLine).flat(),
    ),
  ];
}
