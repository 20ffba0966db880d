/** The users and addresses that cause the load. */
import type { PanelBox } from '../layout.js';
import { fit, line, span, spread } from '../line.js';
import type { State } from '../state.js';
import { byteRateText, rateText, type PanelContent } from './panel.js';

/** From this width, rows have the most frequent operation. */
const WIDE_COLUMNS = 70;

export function clientsPanel({ value: { clients, traceFailure } }: State, { width, height }: PanelBox): PanelContent {
  const title = 'Busiest clients';
  if (clients === undefined)
    return { title, lines: [line(traceFailure ? `Unknown: ${traceFailure}` : 'Sampling requests.', 'dim')] };
  if (clients.length === 0) return { title, lines: [line('No request ended in the last sample.', 'dim')] };
  return {
    title: `${title} (${clients.length})`,
    lines: clients
      .slice(0, height - 1)
      .map(({ user, address, requestsPerSecond, bytesPerSecond, operation }) =>
        spread(
          [span(user || 'anonymous'), span(` ${address}`, 'dim')],
          [
            ...(width < WIDE_COLUMNS ? [] : fit(line(` ${operation.replace(/^s3\./, '')}`), 25)),
            span(rateText(requestsPerSecond).padStart(7) + byteRateText(bytesPerSecond).padStart(11), 'strong'),
          ],
          width,
        ),
      ),
  };
}
