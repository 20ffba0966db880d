/**
 * The entries of the history, each node's stored log of problems, administrative changes, jobs and deletions. Readers
 * merge the entries into the events that they show. Several entries, of one node or of many, can make up one event.
 */
import type { Actor, DailySample, Facts, Subjects } from './events.js';
import type { FolderSum } from './folders.js';

interface SampleFacts extends DailySample {
  readonly kind: 'sample';
}

export type EntryKind = Facts['kind'] | 'sample';

/** Only the node that created an entry changes it, for example when its problem ends. */
export interface Entry {
  readonly id: string;
  /** Of two copies of an entry, the one with the higher revision is current. */
  revision: number;
  /** The name of the node that created it; empty on a single server, whose address can change. */
  readonly writer: string;
  /**
   * Each day may add only a limited volume of entries. This is the day that the entry counts against, in days since
   * 1970.
   */
  readonly day: number;
  facts: Facts | SampleFacts;
  startMs: number;
  endMs?: number | undefined;
  isEndUnobserved?: true | undefined;
  count: number;
  /**
   * Set if the entry combines several occurrences, because the day's limit on entries was reached. `similar`: it
   * combines occurrences with the same `sumKey` (sums.ts), such as one user's deletions in one bucket. `rest`: it
   * combines all remaining occurrences of its kind and day.
   */
  readonly sum?: 'similar' | 'rest' | undefined;
  /**
   * IDs that tie entries together. Two entries belong to the same event if one lists the `id` of the other, or if both
   * list the same ID.
   */
  links?: readonly string[] | undefined;
  /** Only for deletions: their counts by folder (key prefix). Each folder becomes an event. */
  folders?: FolderSum[] | undefined;
  /**
   * Only in the entry of a node's start: an ID for that run of the server process. It is removed once the end of the
   * run has been recorded.
   */
  run?: string | undefined;
}

/** Who made a request. */
export type Requested = Actor & Pick<Subjects, 'user' | 'address'>;

/**
 * Records the administrative changes and deletions that requests have made. The calls return at once and never throw.
 */
export interface Recorder {
  changed(by: Requested, action: string, bucket: string | undefined, details: Readonly<Record<string, string>>): void;
  deleted(by: Requested, bucket: string, key: string, isNewMarker: boolean): void;
}
