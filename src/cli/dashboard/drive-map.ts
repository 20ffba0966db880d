/**
 * Arranges a cluster's drives: one line per drive if all fit, otherwise a map with several drives per line. Keyboard
 * navigation follows the displayed arrangement.
 */
import { driveGroups, type DriveGroup, type DriveItem } from './lists.js';
import { CELL_COLUMNS, panelBoxOf } from './layout.js';
import type { State } from './state.js';

export type DriveLine =
  | { readonly kind: 'set'; readonly group: DriveGroup }
  | { readonly kind: 'drive'; readonly item: DriveItem }
  | { readonly kind: 'cells'; readonly items: readonly DriveItem[] };

export function arrangeDrives(groups: readonly DriveGroup[], width: number, height: number): DriveLine[] {
  const isList = groups.reduce((sum, { drives }) => sum + 1 + drives.length, 0) <= height;
  const perLine = Math.max(1, Math.floor(width / CELL_COLUMNS));
  return groups.flatMap((group): DriveLine[] => [
    { kind: 'set', group },
    ...(isList
      ? group.drives.map((item): DriveLine => ({ kind: 'drive', item }))
      : Array.from({ length: Math.ceil(group.drives.length / perLine) }, (_, index): DriveLine => ({
          kind: 'cells',
          items: group.drives.slice(index * perLine, (index + 1) * perLine),
        }))),
  ]);
}

/** Ids by line, as the drives' panel shows them now. */
export function driveIdLines(state: State): string[][] {
  const { width, height } = panelBoxOf('drives', state);
  return arrangeDrives(driveGroups(state), width, height - 1).map(idsOfLine);
}

export function idsOfLine(line: DriveLine): string[] {
  if (line.kind === 'set') return [line.group.id];
  return line.kind === 'drive' ? [line.item.id] : line.items.map(({ id }) => id);
}
