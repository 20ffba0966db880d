/**
 * Arranges a cluster's drives: one line per drive if all fit, otherwise a map with a symbol for each drive and several
 * sets per line. Keyboard navigation follows the displayed arrangement.
 */
import type { DriveGroup, DriveItem } from './lists.js';

export type DriveLine =
  | { readonly kind: 'set'; readonly group: DriveGroup }
  | { readonly kind: 'drive'; readonly item: DriveItem }
  | { readonly kind: 'map'; readonly groups: readonly DriveGroup[] };

export const listHeight = (groups: readonly DriveGroup[]): number =>
  groups.reduce((sum, { drives }) => sum + 1 + drives.length, 0);

export const labelColumns = (groups: readonly DriveGroup[]): number =>
  Math.max(0, ...groups.map(({ label }) => label.length));

/** The columns of a set in the map: `>12 ●●●●●●✖●`. */
export const setColumns = (groups: readonly DriveGroup[]): number =>
  2 + labelColumns(groups) + Math.max(0, ...groups.map(({ drives }) => drives.length));

/** In the map, each set gets its own line if there are enough. */
export function arrangeDrives(groups: readonly DriveGroup[], width: number, height: number): DriveLine[] {
  if (listHeight(groups) <= height)
    return groups.flatMap((group): DriveLine[] => [
      { kind: 'set', group },
      ...group.drives.map((item): DriveLine => ({ kind: 'drive', item })),
    ]);
  const perLine = groups.length <= height ? 1 : Math.max(1, Math.floor(width / setColumns(groups)));
  return Array.from({ length: Math.ceil(groups.length / perLine) }, (_, index) => ({
    kind: 'map',
    groups: groups.slice(index * perLine, (index + 1) * perLine),
  }));
}

export function idsOfLine(line: DriveLine): string[] {
  if (line.kind === 'set') return [line.group.id];
  if (line.kind === 'drive') return [line.item.id];
  return line.groups.flatMap(({ id, drives }) => [id, ...drives.map((item) => item.id)]);
}
