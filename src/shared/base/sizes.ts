/** Formats and parses human-readable sizes. Output is in powers of 1024. */
import { UsageError } from './errors.js';

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'] as const;

/** One decimal below 10, except for bytes, and none from 10 up: `2.9 KiB`, `19 MiB`, `12 B`. */
export function formatSize(bytes: number): string {
  return sizeAndUnit(bytes).join(' ');
}

export function sizeAndUnit(bytes: number): [count: string, unit: string] {
  const power = powerOf(bytes);
  const value = bytes / 1024 ** power;
  const isShort = power > 0 && value < 9.95;
  return [isShort ? value.toFixed(1) : String(Math.round(value)), UNITS[power] ?? 'B'];
}

/** Two decimals, as transfers show it: `19.08 MiB`, `12 B`. */
export function formatPreciseSize(bytes: number): string {
  const power = powerOf(bytes);
  return power === 0 ? `${bytes} B` : `${(bytes / 1024 ** power).toFixed(2)} ${UNITS[power] ?? 'B'}`;
}

function powerOf(bytes: number): number {
  let power = 0;
  for (let rest = bytes; rest >= 1024 && power < UNITS.length - 1; rest /= 1024) power += 1;
  return power;
}

const SIZE = /^(\d+(?:\.\d+)?)\s*([kmgtp]?)(i?)b?$/i;
const PREFIXES = ['', 'k', 'm', 'g', 't', 'p'];

/**
 * Reads `64MiB`, `1GB`, `10k`, `10ki`; without a suffix, bytes.
 * @throws UsageError naming `what` if the text is not a valid size.
 */
export function parseSize(text: string, what: string): number {
  const match = SIZE.exec(text.trim());
  if (!match) {
    throw new UsageError(`\`${text}\` is not a valid size for ${what}.`, 'Use a value such as 16MiB, 1GB or 4096.');
  }
  const [, number = '', unit = '', binary] = match;
  return Math.round(Number(number) * (binary ? 1024 : 1000) ** PREFIXES.indexOf(unit.toLowerCase()));
}
