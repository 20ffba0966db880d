/** Graphs and bars. */
import type { Tone } from './line.js';

const EIGHTHS = ' ▁▂▃▄▅▆▇█';

/**
 * Returns the rows, from top to bottom, of a bar graph of the last `width` values, which must not be negative. The full
 * height stands for the largest of those values, or for `least` if that is larger. Zero is drawn as a thin line, and a
 * missing value as a gap.
 */
export function graph(values: readonly (number | undefined)[], width: number, height: number, least = 0): string[] {
  const shown = values.slice(Math.max(0, values.length - width));
  const top = Math.max(least, ...shown.map((value) => value ?? 0)) || 1;
  const levels = shown.map((value) => (value === undefined ? 0 : 1 + Math.ceil((value / top) * (8 * height - 1))));
  return Array.from({ length: height }, (_, row) =>
    levels
      .map((level) => EIGHTHS[Math.max(0, Math.min(8, level - 8 * (height - 1 - row)))])
      .join('')
      .padStart(width),
  );
}

export const fillTone = (fraction: number): Tone => (fraction >= 0.9 ? 'bad' : fraction >= 0.75 ? 'warn' : 'good');

export { bar } from '../views/index.js';
