/** Shared by the targets that store events. Format `namespace`: each object's latest event. `access`: every event. */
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
 * @param isByObject true for format `namespace`, where a deletion removes the object's entry but a delete marker does
 * not
 */
export function sortEvents(events: readonly SentEvent[], isByObject: boolean): Kept {
  if (!isByObject) return { kept: events, gone: [] };
  const gone = events.filter(({ name }) => GONE.includes(name));
  return { kept: events.filter((event) => event.name !== NOTHING && !gone.includes(event)), gone };
}
