/**
 * Selects events of the cluster's history by key prefix, and finds what is new when the history is polled repeatedly.
 * The server combines similar events, such as one user's deletions in a folder, into one event whose `count` grows.
 * This file calls such a combined event a sum.
 */
import { groupBy } from '../../../shared/base/index.js';
import type { HistoryEvent } from '../../../shared/history/index.js';

/**
 * True if the event may concern keys that start with `wanted`. For example, a sum of deletions with the prefix `a/` may
 * include keys below `a/b/`. A change to the whole bucket, such as a lifecycle rule, concerns every key.
 */
export function mayConcern(event: HistoryEvent, wanted: string): boolean {
  const { prefix = '', count } = event;
  const isOneKey = event.kind === 'objects' && count === 1 && event.isForced !== true && event.prefix !== undefined;
  return prefix.startsWith(wanted) || (!isOneKey && wanted.startsWith(prefix));
}

/** Remembers the events that `cluster events --watch` has shown. */
export class ShownEvents {
  readonly #shown = new Map<string, HistoryEvent>();

  /**
   * Returns the events that are new, and the problems and jobs that have ended. Of a sum that has grown, it returns the
   * increase, so that the counts of all results add up to the total.
   */
  takeNews(events: readonly HistoryEvent[]): HistoryEvent[] {
    const present = new Set(events.map(({ id }) => id));
    const vanished = groupBy(
      [...this.#shown.values()].filter(({ id }) => !present.has(id)),
      seriesOf,
    );
    return events.flatMap((event) => {
      // An event that is merged from several nodes has the ID of the first node's entry, so its ID changes while that
      // node is down. It is then recognized as a shown event that is missing from this response, has the same
      // `seriesOf` key, and overlaps it in time.
      const before = this.#shown.get(event.id) ?? vanished.get(seriesOf(event))?.find((old) => overlap(old, event));
      const news = before === undefined ? event : changeOf(before, event);
      if (before !== undefined) this.#shown.delete(before.id);
      // While a node is down, a sum can be smaller than the one that was shown. Keep the larger one, or the difference
      // would be shown again when the node returns.
      this.#shown.set(event.id, before === undefined || news !== undefined ? event : { ...before, id: event.id });
      return news ?? [];
    });
  }

  /**
   * Forgets the events that ended before `sinceMs`, to limit memory use. The caller must stop requesting those events,
   * or they would be reported as new again.
   */
  forgetBefore(sinceMs: number): void {
    for (const [id, event] of this.#shown) if (lastMs(event) < sinceMs) this.#shown.delete(id);
  }
}

const canEnd = ({ kind }: HistoryEvent): boolean => kind === 'problem' || kind === 'job';
const lastMs = (event: HistoryEvent): number => event.endMs ?? (canEnd(event) ? Infinity : event.startMs);
const overlap = (a: HistoryEvent, b: HistoryEvent): boolean => a.startMs <= lastMs(b) && b.startMs <= lastMs(a);
const folderOf = (prefix = ''): string => prefix.slice(0, prefix.lastIndexOf('/') + 1);

/**
 * A key that is equal for events about the same thing, such as one health check of one drive. Different events about
 * the same thing never overlap in time, so two with the same key that do overlap are the same event.
 */
function seriesOf(event: HistoryEvent): string {
  if (event.kind === 'problem') return JSON.stringify([event.check, event.subject, event.severity]);
  if (event.kind !== 'objects') return event.kind === 'job' ? (event.job ?? event.id) : event.id;
  const { user, service, accessKey, address, bucket, prefix } = event;
  return JSON.stringify([user, service, accessKey, address, bucket, folderOf(prefix)]);
}

function changeOf(before: HistoryEvent, event: HistoryEvent): HistoryEvent | undefined {
  if (event.count > before.count) {
    const increase = { ...event, startMs: before.endMs ?? before.startMs, count: event.count - before.count };
    if (increase.kind !== 'objects' || before.kind !== 'objects') return increase;
    // `prefix` is what all keys of the sum have in common. With a count of 1 it would be shown as the deleted key, so
    // cut it back to its folder.
    const prefix = increase.count === 1 ? folderOf(increase.prefix) : increase.prefix;
    return { ...increase, markers: increase.markers - before.markers, prefix };
  }
  return canEnd(event) && before.endMs === undefined && event.endMs !== undefined ? event : undefined;
}
