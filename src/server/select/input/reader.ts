import type { Fields } from '../sql/compile.js';
import type { CsvSyntax } from '../request.js';
import type { Value } from '../values/value.js';

/** All fields of a record, for `SELECT *`. */
export interface Row {
  readonly names: readonly string[];
  readonly values: readonly Value[];
}

/**
 * A cursor over the records of an object. Input is buffered in batches, so that `next` can be synchronous and no
 * promise is created per record.
 */
export interface RecordReader extends Fields {
  /** Moves to the next record. False if the buffered input is used up. */
  next(): boolean;
  /** Buffers more input. False at the end of the object. */
  fill(): Promise<boolean>;
  /** Where the current record starts, for error messages: `Line 7`. */
  readonly position: string;
  /** Returns a function that reads all fields of the current record. */
  bindAll(needsNames: boolean): () => Row;
  /**
   * The current record's undecoded bytes, one character each, if writing the record in the given syntax would give the
   * same bytes. `SELECT *` then copies them instead of parsing and formatting the fields.
   */
  verbatim?(syntax: CsvSyntax): string | undefined;
}
