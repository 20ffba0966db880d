/** Polls the cluster's event history while a view that shows it is open. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../shared/base/index.js';
import { isUnknownAdminCall, type Admin } from '../../shared/client/index.js';
import type { HistoryQuery } from '../../shared/history/index.js';
import { loadEventsView } from '../views/index.js';
import { HISTORY_DAYS, type HistoryUpdate } from './state.js';

const EVERY_MS = 5000;
const LIMIT_MS = 15_000;

/** Runs until the signal is aborted. */
export async function followHistory(
  admin: Admin,
  subject: HistoryQuery,
  onUpdate: (update: HistoryUpdate) => void,
  signal: AbortSignal,
): Promise<void> {
  const { eventRow, gapText } = await loadEventsView();
  while (!signal.aborted) {
    const query = { ...subject, sinceMs: Date.now() - HISTORY_DAYS * 86_400_000 };
    const update = await admin.history(query, AbortSignal.any([signal, AbortSignal.timeout(LIMIT_MS)])).then(
      ({ events, unreachable, isTruncated }): HistoryUpdate => ({
        rows: events.map(eventRow).reverse(),
        warnings: [
          ...(isTruncated ? ['Older events are left out; see `mts cluster events --help`.'] : []),
          ...unreachable.map((gap) => gapText(gap)),
        ],
      }),
      (error: unknown): HistoryUpdate => ({
        warnings: [
          isUnknownAdminCall(error)
            ? 'This server has no history, because it runs MinIO or an older mts.'
            : `Unable to get the history: ${errorMessage(error)}`,
        ],
      }),
    );
    if (!signal.aborted) onUpdate(update);
    await sleep(EVERY_MS, undefined, { signal }).catch(() => undefined);
  }
}
