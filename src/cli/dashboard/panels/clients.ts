/** The panel of the busiest clients. A client is a pair of a user and an address. */
import type { PanelBox } from '../layout.js';
import { fit, line, span, spread } from '../line.js';
import { chosenId, clientItems, idsOf } from '../lists.js';
import type { State } from '../state.js';
import { byteRateText, listTitle, rateText, type PanelContent } from './panel.js';
import { MARK_COLUMNS, rowsAround } from './rows.js';

/** From this width on, each row also shows the client's most frequent operation. */
const WIDE_COLUMNS = 70;

export function clientsPanel(state: State, { width, height }: PanelBox): PanelContent {
  const { clients, traceFailure } = state.value;
  const title = 'Busiest clients';
  if (clients === undefined)
    return { title, lines: [line(traceFailure ? `Unknown: ${traceFailure}` : 'Sampling requests.', 'dim')] };
  if (clients.length === 0) return { title, lines: [line('No request ended in the last sample.', 'dim')] };
  const items = clientItems(state);
  return {
    title: listTitle(title, items.length, state.filters.clients),
    lines: rowsAround({
      items,
      width,
      height: height - 1,
      isActive: state.panel === 'clients',
      chosen: idsOf('clients', state).indexOf(chosenId('clients', state) ?? ''),
      row: ({ user, address, requestsPerSecond, bytesPerSecond, operation }) =>
        spread(
          [span(user || 'anonymous'), span(` ${address}`, 'dim')],
          [
            ...(width < WIDE_COLUMNS ? [] : fit(line(` ${operation.replace(/^s3\./, '')}`), 25)),
            span(rateText(requestsPerSecond).padStart(7) + byteRateText(bytesPerSecond).padStart(11), 'strong'),
          ],
          width - MARK_COLUMNS,
        ),
    }),
  };
}
