/** The visible rows of a list, around the selected row, which is marked. */
import { firstShown } from '../layout.js';
import { fit, span, type Line } from '../line.js';

/** The width of the selection mark (`>` or a space) in front of each row. */
export const MARK_COLUMNS = 1;

/** The mark is a character, so that it shows without colours and without reverse video. */
export function marked(row: Line, isChosen: boolean, width: number): Line {
  return fit([isChosen ? span('>', 'chosen') : span(' '), ...row], width);
}

interface RowOptions<T> {
  readonly items: readonly T[];
  /** The index of the selected item, or -1 if there is none. */
  readonly chosen: number;
  /** The list has the keyboard focus, so its selected row is marked. */
  readonly isActive: boolean;
  readonly width: number;
  readonly height: number;
  readonly row: (item: T) => Line;
}

export function rowsAround<T>({ items, chosen, isActive, width, height, row }: RowOptions<T>): Line[] {
  const first = firstShown(items.length, chosen, height);
  return items
    .slice(first, first + height)
    .map((item, index) => marked(row(item), isActive && first + index === chosen, width));
}
