/**
 * Shared by the targets that store events, such as databases. With `format=namespace` they keep the latest event of
 * each object, and with `format=access` every event.
 */
import type { SentEvent } from '../record.js';

/** The stored form of an event. */
export const recordsOf = ({ record }: SentEvent): string => `{"Records":[${record}]}`;

const GONE: readonly string[] = ['s3:ObjectRemoved:Delete', 's3:ObjectRemoved:DeleteAllVersions'];
/** The event of a deletion that found nothing to remove. */
const NOTHING = 's3:ObjectRemoved:NoOP';

interface Kept {
  readonly kept: readonly SentEvent[];
  /** Events whose objects' entries are to be deleted. */
  readonly gone: readonly SentEvent[];
}

/**
 * Divides events into those to store and those that delete a stored entry.
 * @param isByObject true for format `namespace`. There, deleting an object removes its entry, while the creation of a
 * delete marker is stored like any other event.
 */
export function sortEvents(events: readonly SentEvent[], isByObject: boolean): Kept {
  if (!isByObject) return { kept: events, gone: [] };
  const gone = events.filter(({ name }) => GONE.includes(name));
  return { kept: events.filter((event) => event.name !== NOTHING && !gone.includes(event)), gone };
}
