/** Events by the words that people type for them. */
import { UsageError } from '../../base/index.js';

/** Of objects: what rules of buckets may ask for. */
const OBJECT_EVENTS: Readonly<Record<string, readonly string[]>> = {
  put: ['s3:ObjectCreated:*'],
  delete: ['s3:ObjectRemoved:*'],
  get: ['s3:ObjectAccessed:*'],
  replica: ['s3:Replication:*'],
  ilm: ['s3:ObjectRestore:*', 's3:ObjectTransition:*'],
  scanner: ['s3:Scanner:ManyVersions', 's3:Scanner:BigPrefix'],
};

/** Those of buckets reach only who listens. */
const ALL_EVENTS: typeof OBJECT_EVENTS = {
  ...OBJECT_EVENTS,
  'bucket-creation': ['s3:BucketCreated:*'],
  'bucket-removal': ['s3:BucketRemoved:*'],
};

/** `put,delete` -> the events of a rule. Throws a UsageError. */
export const ruleEvents = (words: string): readonly string[] => named(words, OBJECT_EVENTS);
/** The same for who listens. */
export const listenEvents = (words: string): readonly string[] => named(words, ALL_EVENTS);

function named(words: string, events: typeof OBJECT_EVENTS): readonly string[] {
  return words.split(',').flatMap((word) => {
    const found = events[word.trim()];
    if (found !== undefined) return found;
    throw new UsageError(`Unknown event type "${word}".`, `Valid values: ${Object.keys(events).join(', ')}.`);
  });
}
