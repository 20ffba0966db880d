/** Maps command-line event names to S3 event types. */
import { UsageError } from '../../../shared/base/index.js';

/** Object events, which bucket notification rules can use. */
const OBJECT_EVENTS: Readonly<Record<string, readonly string[]>> = {
  put: ['s3:ObjectCreated:*'],
  delete: ['s3:ObjectRemoved:*'],
  get: ['s3:ObjectAccessed:*'],
  replica: ['s3:Replication:*'],
  ilm: ['s3:ObjectRestore:*', 's3:ObjectTransition:*'],
  scanner: ['s3:Scanner:ManyVersions', 's3:Scanner:BigPrefix'],
};

/** Bucket events are delivered only to live listeners. */
const ALL_EVENTS: typeof OBJECT_EVENTS = {
  ...OBJECT_EVENTS,
  'bucket-creation': ['s3:BucketCreated:*'],
  'bucket-removal': ['s3:BucketRemoved:*'],
};

/** Converts a list such as `put,delete` into the S3 event types for a notification rule. Throws a UsageError. */
export const ruleEvents = (words: string): readonly string[] => named(words, OBJECT_EVENTS);
/** Like `ruleEvents`, for live listeners. */
export const listenEvents = (words: string): readonly string[] => named(words, ALL_EVENTS);

function named(words: string, events: typeof OBJECT_EVENTS): readonly string[] {
  return words.split(',').flatMap((word) => {
    const found = events[word.trim()];
    if (found !== undefined) return found;
    throw new UsageError(`Unknown event type "${word}".`, `Valid values: ${Object.keys(events).join(', ')}.`);
  });
}
