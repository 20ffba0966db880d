/** What a query needs: its options, which are plain data and can be sent to a thread, and the object's bytes. */

export interface CsvSyntax {
  readonly fieldDelimiter: string;
  readonly recordDelimiter: string;
  /** The quote character. If it is empty, fields are never quoted. */
  readonly quote: string;
  readonly escape: string;
}

export interface CsvInput extends CsvSyntax {
  readonly kind: 'csv';
  /** USE: the first record names the columns. IGNORE: it is skipped. NONE: it is data. */
  readonly header: 'USE' | 'IGNORE' | 'NONE';
  /** Lines that start with this prefix are skipped. If it is empty, no line is a comment. */
  readonly comments: string;
}

export type Input = CsvInput | { readonly kind: 'json' } | { readonly kind: 'parquet' };

export type Output =
  | (CsvSyntax & { readonly kind: 'csv'; readonly quotesAll: boolean })
  | { readonly kind: 'json'; readonly recordDelimiter: string };

export type Compression = 'NONE' | 'GZIP' | 'BZIP2';

/** Selects the records (in Parquet, the row groups) whose first byte is in the range. Both ends are inclusive. */
export interface ScanRange {
  readonly start: number;
  readonly end: number;
}

export interface SelectRequest {
  readonly expression: string;
  readonly input: Input;
  readonly compression: Compression;
  readonly range?: ScanRange | undefined;
  readonly output: Output;
}

export interface Source {
  readonly size: number;
  /** A query has one read open at a time. */
  read(start: number, length: number): AsyncIterable<Uint8Array>;
}
