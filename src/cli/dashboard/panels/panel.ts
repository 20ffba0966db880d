/** The type that each dashboard panel returns, and text helpers that the panels share. */
import { formatSize } from '../../views/index.js';
import { line, type Line } from '../line.js';

export interface PanelContent {
  /** For example `Buckets (3)`. */
  readonly title: string;
  readonly lines: readonly Line[];
}

/**
 * A title such as `Buckets (3) /pho`, where `pho` is the filter. An empty list without a filter gets no count: the
 * server may not have reported the items, and `(0)` would claim that there are none.
 */
export function listTitle(name: string, shown: number, filter: string): string {
  return `${name}${shown === 0 && filter === '' ? '' : ` (${shown})`}${filter === '' ? '' : ` /${filter}`}`;
}

/** The placeholder for an empty list. */
export function emptyList(filter: string, why: string): Line[] {
  return [line(filter === '' ? why : 'No matches. Press esc to clear the filter.', 'dim')];
}

/** A short object count, such as `999 obj` or `12k obj`. */
export function countText(objects: number | undefined): string {
  if (objects === undefined) return '';
  const short =
    objects < 10_000
      ? String(objects)
      : objects < 10_000_000
        ? `${Math.round(objects / 1000)}k`
        : `${Math.round(objects / 1_000_000)}M`;
  return `${short} obj`;
}

export const rateText = (value: number): string =>
  `${value < 10 && value > 0 ? value.toFixed(1) : Math.round(value)}/s`;
export const byteRateText = (value: number): string => `${formatSize(Math.round(value))}/s`;
