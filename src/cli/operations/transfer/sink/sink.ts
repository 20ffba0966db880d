/**
 * A sink writes the target of a transfer. A file or object appears only when it is complete and committed. A transfer
 * either calls `store`, or calls `begin`, then `write` for each range, then `commit`. After any failure, it calls
 * `abort`.
 */
import type { Segment } from '../body-digest.js';
import type { PartRange } from '../parts.js';
import type { RangeReader } from '../range-reader.js';
import type { Source } from '../source/source.js';

export interface Sink {
  readonly isRemote: boolean;
  /** True if ranges can be written concurrently. */
  readonly takesRanges: boolean;
  /** The source is stored as the only part of a multipart upload, however small it is. */
  readonly isOnePart?: boolean;
  /**
   * True if the sink needs the MD5 of each range. The transfer then prefers MD5 for its own checks too, so that the
   * bytes are hashed only once. Valid only after `begin`.
   */
  readonly needsMd5: boolean;
  /** True if the parts of a multipart source have sizes that this sink can use as its ranges. */
  takesParts(parts: readonly PartRange[]): boolean;
  /** Stores and commits a small source. Resolves like `commit`. */
  store(bytes: Uint8Array): Promise<string>;
  /** Resolves to the ranges that an earlier run has written, by number. */
  begin(source: Source, ranges: readonly PartRange[]): Promise<ReadonlyMap<number, Segment>>;
  /** Writes one range. If it is the only range, the target may appear as soon as this ends, as with a single PUT. */
  write(range: PartRange, reader: RangeReader): Promise<void>;
  /** Everything that was written, if it can be read before the commit. */
  readonly readBack?: () => AsyncIterable<Uint8Array>;
  /** Resolves to the object's ETag, or to a string of the file's size, times and inode. Empty if that is unknown. */
  commit(): Promise<string>;
  /** Never rejects. If `mayResume`, what was written is kept for the next run. */
  abort(mayResume: boolean): Promise<void>;
}

/** A sink on the server of its source, which copies the bytes itself. */
export interface CopyingSink {
  /** Makes the server copy the source, in the state in which it was opened. Resolves like `Sink.commit`. */
  copy(onBytes: (count: number) => void): Promise<string>;
}
