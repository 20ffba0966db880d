/** Reads Parquet one row group at a time. Only the columns that the query uses are fetched, each of them once. */
import { parquetMetadata, parquetSchema, type ColumnMetaData, type RowGroup, type SchemaTree } from 'hyparquet';
import { markGeoColumns } from 'hyparquet/src/geoparquet.js';
import { getTreePath } from 'hyparquet/src/schema.js';
import { collectAfter } from '../../../shared/base/index.js';
import { invalidData, SelectError } from '../errors.js';
import { inMib, PARQUET_FOOTER_BYTES_MAX, PARQUET_ROW_GROUP_BYTES_MAX } from '../limits.js';
import { charge, reserve } from '../memory.js';
import type { ScanRange, Source } from '../request.js';
import type { Query } from '../sql/expression.js';
import { recordsGetter } from '../values/paths.js';
import type { Value } from '../values/value.js';
import { fieldReader, LeafColumn } from './parquet-column.js';
import { checkThrift, readerOf } from './parquet-guards.js';
import type { RecordReader } from './reader.js';
import { projectionOf, projectionOfSteps, ValueRecords } from './value-records.js';

/** A Parquet file ends with the length of its footer (4 bytes) and the signature (4 bytes). */
const TRAILER_BYTES = 8;
const PAGE_HEADER_BYTES = 100;
/**
 * After this many rows, `next` returns false until `fill` is called. The caller can then send the results so far,
 * instead of holding them back until the end of a large row group.
 */
const BATCH_ROWS = 8192;
/** The estimated bytes of heap for each character of the GeoParquet metadata, which hyparquet reads with JSON.parse. */
const GEO_METADATA_BYTES = 64;
const REASON_LENGTH_MAX = 500;
/**
 * A garbage collection is forced each time this many bytes have been read from the source. The buffers in which they
 * arrived are garbage once copied, and are not counted as the query's memory, so they must not pile up.
 */
const UNCOLLECTED_BYTES_MAX = 8 * 1024 * 1024;

export class ParquetReader extends ValueRecords implements RecordReader {
  /** Bytes fetched so far. */
  processedBytes = 0;
  readonly #expand: ((row: Value) => readonly Value[]) | undefined;
  #schema: SchemaTree | undefined;
  #fields: readonly SchemaTree[] = [];
  #groups: Iterator<{ readonly group: RowGroup; readonly firstRow: number }, undefined> = [].values();
  #columns: readonly (readonly [name: string, read: () => Value])[] = [];
  /** Row numbers in the file: the current row, the end of the batch, and the end of the row group. */
  #row = 0;
  #batchEnd = 0;
  #groupEnd = 0;
  /**
   * A path in the FROM clause, as in `S3Object[*].items[*]`, can turn one row into several records. These are the
   * current row's records that have not been returned yet, in reverse order.
   */
  #pending: Value[] = [];

  constructor(
    private readonly source: Source,
    private readonly query: Query,
  ) {
    super();
    this.#expand = query.from.length > 0 ? recordsGetter(query.from) : undefined;
  }

  get position(): string {
    return `Row ${this.#row}`;
  }

  async start(range: ScanRange | undefined): Promise<void> {
    const footer = await this.#readFooter();
    const { from } = this.query;
    const projection = from.length > 0 ? projectionOfSteps([from[0]]) : projectionOf(this.query);
    guarded(() => {
      checkThrift(readerOf(new Uint8Array(footer)));
      const metadata = parquetMetadata(footer, { geoparquet: false });
      const geo = metadata.key_value_metadata?.find(({ key }) => key === 'geo')?.value ?? '';
      reserve(geo.length * GEO_METADATA_BYTES);
      markGeoColumns(metadata.schema, metadata.key_value_metadata);
      this.#schema = parquetSchema(metadata);
      normalizeCollections(this.#schema);
      if (/^parquet-mr(?:$| version 1\.[0-2]\.)/.test(metadata.created_by ?? ''))
        padChunks(metadata.row_groups, this.source.size);
      this.#fields = this.#schema.children.filter(({ element }) => projection?.(element.name) ?? true);
      // The row count of the file is not used: some writers leave it at zero.
      let rows = 0;
      const groups = metadata.row_groups.map((group) => ({
        group,
        firstRow: (rows += Number(group.num_rows)) - Number(group.num_rows),
      }));
      this.#groups = groups.filter(({ group }) => range === undefined || startsIn(group, range)).values();
    });
  }

  next(): boolean {
    while (this.#pending.length === 0) {
      if (this.#row >= this.#batchEnd) return false;
      this.#row++;
      const row = new Map<string, Value>();
      guarded(() => {
        for (const [name, read] of this.#columns) row.set(name, read());
      });
      this.current = row;
      if (this.#expand === undefined) return true;
      this.#pending = this.#expand(row).toReversed();
    }
    this.current = this.#pending.pop();
    return true;
  }

  async fill(): Promise<boolean> {
    while (!(this.#row < this.#groupEnd)) {
      const next = this.#groups.next().value;
      if (next === undefined) return false;
      [this.#row, this.#groupEnd] = [next.firstRow, next.firstRow + Number(next.group.num_rows)];
      this.#columns = [];
      if (this.#groupEnd > this.#row) await this.#openGroup(next.group);
    }
    this.#batchEnd = Math.min(this.#groupEnd, this.#row + BATCH_ROWS);
    return true;
  }

  async #openGroup(group: RowGroup): Promise<void> {
    const leaves = new Map(this.#fields.map(({ element }): [string, LeafColumn[]] => [element.name, []]));
    const chunks = guarded(() =>
      group.columns.flatMap(({ meta_data: metadata, file_path: file }) => {
        if (metadata === undefined || file)
          invalidData('Parquet columns that are encrypted or stored in other files are not supported');
        return leaves.has(metadata.path_in_schema[0] ?? '') ? [metadata] : [];
      }),
    );
    if (chunks.reduce((sum, chunk) => sum + sizeOf(chunk), 0) > PARQUET_ROW_GROUP_BYTES_MAX)
      throw new SelectError(
        'OverMaxParquetBlockSize',
        `The selected columns exceed ${inMib(PARQUET_ROW_GROUP_BYTES_MAX)} in one row group; select fewer columns or write smaller row groups`,
      );
    const budget = { usedBytes: 0 };
    for (const run of adjacentRuns(chunks)) {
      const start = startOf(run[0] as ColumnMetaData);
      const bytes = await this.#read(
        start,
        run.reduce((sum, chunk) => sum + sizeOf(chunk), 0),
      );
      guarded(() => {
        for (const chunk of run) {
          const offset = startOf(chunk) - start;
          const path = getTreePath(this.#schema as SchemaTree, chunk.path_in_schema);
          const leaf = new LeafColumn(bytes.subarray(offset, offset + sizeOf(chunk)), chunk, path, budget);
          leaves.get(chunk.path_in_schema[0] ?? '')?.push(leaf);
        }
      });
    }
    this.#columns = this.#fields.map((field) => [
      field.element.name,
      fieldReader(field, leaves.get(field.element.name) ?? []),
    ]);
  }

  async #readFooter(): Promise<ArrayBuffer> {
    const { size } = this.source;
    if (size < TRAILER_BYTES) invalidData('The object is not a Parquet file: it is too short');
    const trailer = Buffer.from(await this.#read(size - TRAILER_BYTES, TRAILER_BYTES));
    const signature = trailer.toString('latin1', 4);
    if (signature === 'PARE') invalidData('Parquet files with modular encryption are not supported');
    if (signature !== 'PAR1') invalidData('The object is not a Parquet file: it does not end with PAR1');
    const length = trailer.readUInt32LE(0) + TRAILER_BYTES;
    if (length > PARQUET_FOOTER_BYTES_MAX && length <= size)
      throw new SelectError('OverMaxParquetBlockSize', `The Parquet footer exceeds ${inMib(PARQUET_FOOTER_BYTES_MAX)}`);
    return (await this.#read(size - length, length)).buffer;
  }

  async #read(start: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
    if (!(start >= 0 && length >= 0 && start + length <= this.source.size))
      invalidData('Invalid Parquet file: its metadata points outside the object');
    charge(length);
    const bytes = new Uint8Array(length);
    let at = 0;
    for await (const chunk of this.source.read(start, length)) {
      bytes.set(chunk, at);
      at += chunk.length;
      collectAfter(chunk.length, UNCOLLECTED_BYTES_MAX);
    }
    this.processedBytes += length;
    return bytes;
  }
}

/** Some writers set the dictionary offset to zero when there is no dictionary. */
const startOf = (chunk: ColumnMetaData): number => Number(chunk.dictionary_page_offset || chunk.data_page_offset);
const sizeOf = (chunk: ColumnMetaData): number => Number(chunk.total_compressed_size);

/**
 * Enlarges each column chunk by the size of a page header. parquet-mr before 1.2.9 left the header of the dictionary
 * page out of a chunk's size, so the end of the chunk would otherwise not be read.
 */
function padChunks(groups: readonly RowGroup[], fileSize: number): void {
  for (const { meta_data: chunk } of groups.flatMap(({ columns }) => columns))
    if (chunk)
      chunk.total_compressed_size = BigInt(Math.min(sizeOf(chunk) + PAGE_HEADER_BYTES, fileSize - startOf(chunk)));
}

/**
 * Gives lists and maps their legacy annotation (`converted_type`), the only one that hyparquet recognizes. A map
 * without values becomes a list of its keys.
 */
function normalizeCollections({ element, children }: SchemaTree): void {
  const logical = element.logical_type?.type;
  if (logical === 'LIST' || logical === 'MAP') element.converted_type = logical;
  if (element.converted_type === 'MAP' && children[0]?.children.length === 1) element.converted_type = 'LIST';
  children.forEach(normalizeCollections);
}

function startsIn({ columns }: RowGroup, { start, end }: ScanRange): boolean {
  const chunk = columns[0]?.meta_data;
  const offset = chunk === undefined ? 0 : startOf(chunk);
  return offset >= start && offset <= end;
}

/** Chunks that follow each other in the file are fetched with one read. */
function adjacentRuns(chunks: readonly ColumnMetaData[]): readonly (readonly ColumnMetaData[])[] {
  const runs: ColumnMetaData[][] = [];
  let end = NaN;
  for (const chunk of chunks) {
    if (startOf(chunk) === end) runs.at(-1)?.push(chunk);
    else runs.push([chunk]);
    end = startOf(chunk) + sizeOf(chunk);
  }
  return runs;
}

/**
 * Reports any error of `work` as an invalid file, because hyparquet throws errors of any type for corrupted input.
 * `work` must not read from the source, or a failed read would be blamed on the file too.
 */
function guarded<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof SelectError || !(error instanceof Error)) throw error;
    return invalidData(`Invalid Parquet file: ${error.message.slice(0, REASON_LENGTH_MAX).replace(/^parquet /, '')}`);
  }
}
