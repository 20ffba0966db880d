/** A drive's record: what has gone wrong on its disk, and when all of its shards were last verified. */
import { storedDocument } from '../../shared/encoding/index.js';

/**
 * The record's path in the system volume (`.minio.sys`). It is a plain file that belongs to one drive, so no heal
 * copies it to a replacement.
 */
export const RECORD_PATH = 'mts/drive-record.json';

/** What any process can report about a drive. The main process of the drive's node adds it to the record. */
export type DriveEvent =
  | {
      readonly kind: 'corrupt';
      /** `bucket/key`, for the log. */
      readonly object: string;
      /** Identifies the shard among the object's shards on this drive. */
      readonly shard: string;
      readonly isRepaired: boolean;
    }
  | { readonly kind: 'io-error'; readonly message: string }
  | { readonly kind: 'timeout' }
  /**
   * A deep scan (bitrot check) divides all keys into `stepCount` groups, called steps. This event reports that `count`
   * steps were verified, starting at step `first` and wrapping around after the last step.
   */
  | { readonly kind: 'verified'; readonly first: number; readonly count: number; readonly stepCount: number };

export interface DriveRecord {
  /** When counting began. */
  readonly sinceMs: number;
  readonly corruptShards: number;
  readonly ioErrors: number;
  readonly timeouts: number;
  readonly lastErrorMs?: number | undefined;
  readonly lastDeepScanMs?: number | undefined;
}

export interface StoredRecord extends DriveRecord {
  /** Digests of the corrupt shards that are counted and not repaired, so that the next heal does not count them again. */
  readonly unrepaired: readonly string[];
  /** A hexadecimal number with one bit for each step that was verified since `lastDeepScanMs`. */
  readonly verifiedSteps: string;
}

export const emptyRecord = (sinceMs: number): StoredRecord => ({
  sinceMs,
  corruptShards: 0,
  ioErrors: 0,
  timeouts: 0,
  unrepaired: [],
  verifiedSteps: '0',
});

export const recordDocument = storedDocument<StoredRecord>({
  name: 'drive record',
  version: 1,
  schema: (v) => {
    const count = v.pipe(v.number(), v.integer(), v.minValue(0));
    const time = v.pipe(count, v.maxValue(LATEST_DATE_MS));
    return v.openFields({
      sinceMs: time,
      corruptShards: count,
      ioErrors: count,
      timeouts: count,
      lastErrorMs: v.optional(time),
      lastDeepScanMs: v.optional(time),
      unrepaired: v.array(v.string()),
      verifiedSteps: v.pipe(v.string(), v.regex(/^[0-9a-f]{1,1000}$/)),
    });
  },
});

/** A `Date` cannot hold a later time. */
const LATEST_DATE_MS = 8.64e15;
