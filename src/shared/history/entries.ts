/** What a node stores. Several entries, of one node or of many, can make up one event. */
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
  /** The day, counted from 1970, against whose limit on entries it was counted. */
  readonly day: number;
  facts: Facts | SampleFacts;
  startMs: number;
  endMs?: number | undefined;
  isEndUnobserved?: true | undefined;
  count: number;
  /** `similar`: a sum of entries with one `sumKey`. `rest`: a sum of everything else of its kind and day. */
  readonly sum?: 'similar' | 'rest' | undefined;
  /** Entries are one event if one links to the ID of the other, or both have the same link. */
  links?: readonly string[] | undefined;
  /** Only for deletions: their counts by folder. Each folder becomes an event. */
  folders?: FolderSum[] | undefined;
  /**
   * Only in the entry of a node's start: the ID of that run of the node. It is kept until the run's end has been
   * recorded.
   */
  run?: string | undefined;
}

/** Who made a request. */
export type Requested = Actor & Pick<Subjects, 'user' | 'address'>;

/** Takes what requests have done. The calls return at once and never throw. */
export interface Recorder {
  changed(by: Requested, action: string, bucket: string | undefined, details: Readonly<Record<string, string>>): void;
  deleted(by: Requested, bucket: string, key: string, isNewMarker: boolean): void;
}
