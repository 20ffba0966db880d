/** Reads the history, the stored log of changes, problems and jobs. Each node has its own entries, which are merged. */
import {
  cutoffOf,
  recentHistory,
  respond,
  selectEntries,
  startTimes,
  type Entry,
  type HistoryQuery,
  type HistoryResponse,
  type RecentHistory,
} from '../../../shared/history/index.js';
import type { History } from '../../history/index.js';
import { onAllNodes, type Cluster } from '../all-nodes.js';
import { REPORT_MS, type NodeReport } from '../node-report.js';

export interface HistoryReader {
  read(query: HistoryQuery, signal: AbortSignal): Promise<HistoryResponse>;
  /** The recent problems from the nodes' reports, and this node's daily samples of used space. Sends no message. */
  recent(reports: readonly NodeReport[]): RecentHistory;
}

interface Selection {
  readonly query: HistoryQuery;
  readonly cutoffMs: number | undefined;
}

export function historyReader(
  nodes: { readonly self: string; readonly cluster: Cluster },
  own: History,
): HistoryReader {
  const listTimes = onAllNodes(nodes, 'history.times', REPORT_MS, async (query: HistoryQuery) => {
    await own.recorder.flush();
    return startTimes(own.entries(), query);
  });
  // Send the entries as JSON text, because the internode encoding of many small objects takes several times as long.
  const listEntries = onAllNodes(nodes, 'history.entries', REPORT_MS, ({ query, cutoffMs }: Selection) =>
    Promise.resolve(JSON.stringify(selectEntries(own.entries(), query, cutoffMs ?? -Infinity))),
  );
  return {
    async read(query, signal) {
      // First ask only for the times of the entries, and derive a cutoff from them. The nodes together then send no
      // more entries than a response can hold.
      const cutoffMs = cutoffOf((await listTimes(query, signal)).results.flatMap(({ value }) => value));
      const { results, failures } = await listEntries({ query, cutoffMs }, signal);
      const entries = results.flatMap(({ value }) => JSON.parse(value) as Entry[]);
      return { ...respond(entries, query, cutoffMs), unreachable: failures, nowMs: own.now() };
    },
    recent: (reports) =>
      recentHistory([...reports.flatMap(({ problems = [] }) => problems), ...own.entries('sample')], own.now()),
  };
}
