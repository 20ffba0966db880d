/** The symbols of the cluster views. They differ in shape, so that they need no colour, and have ASCII forms. */
import type { Problem } from '../../../shared/health/status/problem.js';
import type { Summary } from '../../../shared/health/status/summary.js';
import type { DriveState, DriveView, NodeView, SetHealth } from '../../operations/index.js';

export interface Mark {
  readonly symbol: string;
  readonly tone: 'good' | 'warn' | 'bad';
}

const WORKING: Mark = { symbol: '●', tone: 'good' };
const HEALING: Mark = { symbol: '◐', tone: 'warn' };
const IMPAIRED: Mark = { symbol: '▲', tone: 'warn' };
const FAILED: Mark = { symbol: '✖', tone: 'bad' };

export const DRIVE_MARKS: Readonly<Record<DriveState, Mark>> = {
  online: WORKING,
  offline: FAILED,
  healing: HEALING,
  unformatted: FAILED,
  foreign: FAILED,
  doubled: FAILED,
  misplaced: IMPAIRED,
  full: IMPAIRED,
  'read-only': IMPAIRED,
  denied: IMPAIRED,
  slow: IMPAIRED,
  faulty: FAILED,
  corrupt: FAILED,
  unknown: FAILED,
};

export function driveMark({ state, isHindered, missedChanges, isReadable, isWritable }: DriveView): Mark {
  if (state === 'misplaced' && !isReadable && !isWritable) return FAILED;
  if (isHindered && (state === 'online' || state === 'healing')) return IMPAIRED;
  return state === 'online' && missedChanges > 0 ? HEALING : DRIVE_MARKS[state];
}

export const nodeMark = ({ state, reason, cordon }: Pick<NodeView, 'state' | 'reason' | 'cordon'>): Mark =>
  state === 'offline' ? FAILED : state === 'online' && reason === '' && cordon === undefined ? WORKING : IMPAIRED;

export const problemMark = ({ isHealing, severity }: Problem): Mark =>
  severity === 'critical' ? FAILED : isHealing === true ? HEALING : IMPAIRED;

export const HEALTH_TONES: Readonly<Record<SetHealth | Summary['level'], Mark['tone']>> = {
  healthy: 'good',
  warning: 'warn',
  degraded: 'warn',
  unknown: 'warn',
  critical: 'bad',
  'no-writes': 'bad',
  'no-reads': 'bad',
};

/**
 * True if the terminal can show the Unicode symbols. The locale variables decide, as for other terminal programs, with
 * two exceptions: Windows has no such variables and is assumed to show the symbols, and the Linux console
 * (`TERM=linux`) lacks their glyphs.
 */
export function hasUnicode({ LC_ALL, LC_CTYPE, LANG, TERM }: NodeJS.ProcessEnv = process.env): boolean {
  return process.platform === 'win32' || (TERM !== 'linux' && /utf-?8/i.test(LC_ALL || LC_CTYPE || LANG || ''));
}

const UNICODE = '●◐▲✖▶─…·≥µ█░▁▂▃▄▅▆▇';
const ASCII = 'oH!X>-~.>u#.__--==#';

/** Replaces each symbol of the views with one ASCII character, and leaves all other text as it is. */
export const toAscii = (text: string): string =>
  text.replace(/[^ -~]/g, (character) => ASCII[UNICODE.indexOf(character)] ?? character);
