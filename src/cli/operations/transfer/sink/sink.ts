/**
 * The target of a transfer. A sink has one owner, and a file or object appears only when it is committed, complete. It
 * receives either `store`, or `begin`, `write` for each range and `commit`; after any failure, `abort`.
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
  /** True if the sink asks its readers for MD5s, which then need no second digest. Known after `begin`. */
  readonly needsMd5: boolean;
  /** True if the parts of the source make good ranges. */
  takesParts(parts: readonly PartRange[]): boolean;
  /** Stores and commits a small source. Resolves like `commit`. */
  store(bytes: Uint8Array): Promise<string>;
  /** Resolves to the ranges that an earlier run has written, by number. */
  begin(source: Source, ranges: readonly PartRange[]): Promise<ReadonlyMap<number, Segment>>;
  /** A sink may commit with the last byte of its only range. */
  write(range: PartRange, reader: RangeReader): Promise<void>;
  /** Everything that was written, if it can be read before the commit. */
  readonly readBack?: () => AsyncIterable<Uint8Array>;
  /** Resolves to the state of the copy: its ETag or the state of the file; empty if unknown. */
  commit(): Promise<string>;
  /** Never rejects. If `mayResume`, what was written is kept for the next run. */
  abort(mayResume: boolean): Promise<void>;
}

/** A sink on the server of its source, which copies the bytes itself. */
export interface CopyingSink {
  /** Makes the server copy the source, in the state in which it was opened. Resolves like `Sink.commit`. */
  copy(onBytes: (count: number) => void): Promise<string>;
}
