/**
 * Arranges a cluster's drives, grouped by erasure set, in the lines of a dashboard panel. If there are enough lines,
 * each set and each drive gets one. Otherwise the panel shows a map: one symbol for each drive, and one or more sets on
 * each line. Keyboard navigation follows the displayed arrangement.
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

/**
 * The width of one set in the map, in screen columns. A set is shown with a selection marker, its label and its drives,
 * such as `>12 ●●●●●●✖●`.
 */
export const setColumns = (groups: readonly DriveGroup[]): number =>
  2 + labelColumns(groups) + Math.max(0, ...groups.map(({ drives }) => drives.length));

/** In the map, each set gets its own line if `height` allows that. Otherwise each line has as many sets as fit. */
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
