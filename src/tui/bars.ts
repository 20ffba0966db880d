/** Sparklines and bars. */
const LEVELS = '▁▂▃▄▅▆▇█';

/** The last `width` values as heights, scaled to the largest; a space for a missing value. Values must be >= 0. */
export function sparkline(values: readonly (number | undefined)[], width: number): string {
  const shown = values.slice(-Math.max(0, width));
  const top = Math.max(0, ...shown.map((value) => value ?? 0));
  return shown
    .map((value) =>
      value === undefined ? ' ' : (LEVELS[top === 0 ? 0 : Math.ceil((value / top) * (LEVELS.length - 1))] ?? ' '),
    )
    .join('')
    .padStart(width);
}

/** A fraction as a bar: `█████░░░`. */
export function bar(fraction: number, width: number): string {
  const full = Math.round(Math.min(1, Math.max(0, fraction)) * width);
  return '█'.repeat(full) + '░'.repeat(Math.max(0, width - full));
}
