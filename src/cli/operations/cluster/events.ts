/** Selects events of the history by key prefix, and finds what is new in repeated responses. */
import type { HistoryEvent } from '../../../shared/history/index.js';

/**
 * True if the event may concern keys that start with the prefix. A deletion that is summed under `a/` may include
 * `a/b/`, and a change to the whole bucket, such as a lifecycle rule, concerns every key.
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
    return events.flatMap((event) => {
      const before = this.#shown.get(event.id);
      const news = before === undefined ? event : changeOf(before, event);
      // A response without some node's entries has smaller sums, which must not replace those that were shown.
      if (news !== undefined) this.#shown.set(event.id, event);
      return news ?? [];
    });
  }

  /** Limits the memory. The caller must no longer request events that ended before this time. */
  forgetBefore(sinceMs: number): void {
    for (const [id, { kind, startMs, endMs }] of this.#shown) {
      const isOpen = endMs === undefined && (kind === 'problem' || kind === 'job');
      if (!isOpen && (endMs ?? startMs) < sinceMs) this.#shown.delete(id);
    }
  }
}

function changeOf(before: HistoryEvent, event: HistoryEvent): HistoryEvent | undefined {
  if (event.count > before.count) {
    const increase = { ...event, startMs: before.endMs ?? before.startMs, count: event.count - before.count };
    if (increase.kind !== 'objects' || before.kind !== 'objects') return increase;
    // `prefix` is what all keys of the sum have in common. With a count of 1 it would be shown as the deleted key, so
    // cut it back to its folder.
    const { prefix = '', markers } = increase;
    const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    return { ...increase, markers: markers - before.markers, prefix: increase.count === 1 ? folder : prefix };
  }
  const canEnd = event.kind === 'problem' || event.kind === 'job';
  return canEnd && before.endMs === undefined && event.endMs !== undefined ? event : undefined;
}
