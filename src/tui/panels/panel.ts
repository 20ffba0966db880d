/** The content of a panel. */
import { line, type Line } from '../line.js';

export interface PanelContent {
  /** `Buckets (3)`. */
  readonly title: string;
  readonly lines: readonly Line[];
}

/** `Buckets (3) /pho`. */
export function listTitle(name: string, shown: number, filter: string): string {
  return `${name} (${shown})${filter === '' ? '' : ` /${filter}`}`;
}

/** The placeholder for an empty list. */
export function emptyList(filter: string, why: string): Line[] {
  return [line(filter === '' ? why : 'No matches. Press esc to clear the filter.', 'dim')];
}
