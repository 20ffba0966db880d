/** A letter and a tone for each state, so that states are distinguishable without colours. */
import type { DriveState, NodeView, SetHealth } from '../operations/index.js';
import type { Tone } from './line.js';

interface Mark {
  readonly letter: string;
  readonly tone: Tone;
}

export const DRIVE_MARKS: Readonly<Record<DriveState, Mark>> = {
  online: { letter: 'O', tone: 'good' },
  offline: { letter: 'X', tone: 'bad' },
  healing: { letter: 'H', tone: 'warn' },
  unformatted: { letter: 'U', tone: 'bad' },
  foreign: { letter: 'A', tone: 'bad' },
  doubled: { letter: 'D', tone: 'bad' },
  misplaced: { letter: 'M', tone: 'warn' },
  full: { letter: 'F', tone: 'warn' },
  'read-only': { letter: 'R', tone: 'warn' },
  denied: { letter: 'P', tone: 'warn' },
  slow: { letter: 'S', tone: 'warn' },
  faulty: { letter: 'E', tone: 'bad' },
  corrupt: { letter: 'C', tone: 'bad' },
  unknown: { letter: '?', tone: 'bad' },
};

export const NODE_MARKS: Readonly<Record<NodeView['state'], Mark>> = {
  online: { letter: 'O', tone: 'good' },
  initializing: { letter: 'I', tone: 'warn' },
  offline: { letter: 'X', tone: 'bad' },
};

export const HEALTH_TONES: Readonly<Record<SetHealth, Tone>> = {
  healthy: 'good',
  degraded: 'warn',
  'no-writes': 'bad',
  'no-reads': 'bad',
};
