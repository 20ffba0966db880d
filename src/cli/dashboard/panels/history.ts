/** The panel of the cluster's event history, newest first. `mts cluster events` prints the same events. */
import type { EventRow } from '../../views/index.js';
import type { PanelBox } from '../layout.js';
import { line, lineWidth, span, type Line } from '../line.js';
import { chosenId, historyItems } from '../lists.js';
import { wrapped } from '../problem-lines.js';
import { HISTORY_DAYS, type State } from '../state.js';
import { emptyList, listTitle, type PanelContent } from './panel.js';
import { MARK_COLUMNS, marked } from './rows.js';

const WARNINGS_SHOWN = 3;

export function historyPanel(state: State, { width, height }: Pick<PanelBox, 'width' | 'height'>): PanelContent {
  const { rows, warnings } = state.history;
  const items = historyItems(state);
  const shown = warnings.length > WARNINGS_SHOWN ? warnings.slice(0, WARNINGS_SHOWN - 1) : warnings;
  const more = shown.length < warnings.length ? [`and those of ${warnings.length - shown.length} more nodes`] : [];
  const head = [...shown, ...more].map((text) => line(text, 'bad'));
  const title = listTitle(`History of ${HISTORY_DAYS} days, newest first`, items.length, state.filters.history);
  if (rows === undefined) return { title, lines: head.length > 0 ? head : [line('Reading the history.', 'dim')] };
  if (items.length === 0) return { title, lines: [...head, ...emptyList(state.filters.history, 'No events.')] };

  const chosen = chosenId('history', state);
  const at = items.findIndex(({ id }) => id === chosen);
  const room = height - 1 - head.length;
  const linesOf = (part: readonly EventRow[]): Line[] => part.flatMap((row) => rowLines(row, row.id === chosen, width));
  const [before, after] = [linesOf(items.slice(Math.max(0, at - room), at)), linesOf(items.slice(at, at + room))];
  // Put the selected event in the middle of the panel. Near the end of the list, put it lower, so that no lines stay
  // empty at the bottom.
  const above = Math.max(Math.floor(room / 2), room - after.length);
  return { title, lines: [...head, ...before.slice(Math.max(0, before.length - above)), ...after] };
}

/** The lines of one event. A long sentence is wrapped rather than truncated, because its end often has the cause. */
function rowLines({ time, kind, text, tone }: EventRow, isChosen: boolean, width: number): Line[] {
  const start = [span(`${time} `, 'dim'), span(`${kind} `, tone === 'plain' ? 'strong' : tone)];
  const indent = lineWidth(start);
  return wrapped(text, width - MARK_COLUMNS - indent).map((part, index) =>
    marked([...(index === 0 ? start : [span(' '.repeat(indent))]), span(part)], isChosen && index === 0, width),
  );
}
