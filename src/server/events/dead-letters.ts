/** Lists, replays and removes dead letters, the events that a target has rejected, for the targets of one node. */
import type { Delivery } from './delivery.js';
import type { DeadLetter } from './dead-letter-store.js';
import type { QueueRecord } from './event-queue.js';

export type DeadLetterSource = Pick<Delivery<QueueRecord>, 'name' | 'deadLetters' | 'replay'>;

export interface ListedDeadLetter extends DeadLetter {
  readonly id: string;
  /** The target's name, such as `primary:webhook`. */
  readonly target: string;
}

export interface DeadLetterChange {
  /** The number of events that were replayed or removed. */
  readonly count: number;
  /** The number of selected events that are still in the store. */
  readonly skipped: number;
  /** The requested IDs that were found. Empty if the request was for `all`. */
  readonly found: readonly string[];
}

/** Returns up to `limit` events whose IDs sort after `after`, the oldest first. */
export function listDeadLetters(
  sources: readonly DeadLetterSource[],
  after: string,
  limit: number,
): Promise<ListedDeadLetter[]> {
  const candidates = sources.flatMap((source) => {
    const { ids } = source.deadLetters;
    const start = ids.findIndex((id) => id > after);
    return start < 0 ? [] : ids.slice(start, start + limit).map((id) => ({ id, source }));
  });
  const page = candidates.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, limit);
  return Promise.all(
    page.map(async ({ id, source }) => ({ id, target: source.name, ...(await source.deadLetters.read(id)) })),
  );
}

export async function changeDeadLetters(
  sources: readonly DeadLetterSource[],
  action: 'replay' | 'remove',
  ids: readonly string[] | 'all',
): Promise<DeadLetterChange> {
  const wanted = ids === 'all' ? undefined : new Set(ids);
  const change = { count: 0, skipped: 0, found: [] as string[] };
  for (const source of sources) {
    const selected = source.deadLetters.ids.filter((id) => wanted?.has(id) ?? true);
    const done = await (action === 'replay' ? source.replay(selected) : source.deadLetters.remove(selected));
    change.count += done.length;
    change.skipped += selected.length - done.length;
    if (wanted !== undefined) change.found.push(...selected);
  }
  return change;
}
