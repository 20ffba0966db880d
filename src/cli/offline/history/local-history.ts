/** `cluster events --local DRIVE...`: reads the history from drives without a server, and writes nothing. */
import type { HistoryQuery, HistoryResponse } from '../../../shared/history/index.js';

/** Throws a UsageError if none of the paths is a drive. Ellipses such as `/mnt/disk{1...4}` are expanded. */
export function localHistory(_locations: readonly string[], _query: HistoryQuery): Promise<HistoryResponse> {
  return Promise.reject(new Error('reading the history from drives is not implemented yet'));
}
