/** Decodes the column chunks of a row group page by page, so that memory does not depend on the number of rows. */
import type { ColumnMetaData, DecodedArray, SchemaTree } from 'hyparquet';
import { assembleColumn } from 'hyparquet/src/assemble.js';
import { parquetHeader, readPage } from 'hyparquet/src/column.js';
import { convert } from 'hyparquet/src/convert.js';
import { getMaxDefinitionLevel, isFlatColumn } from 'hyparquet/src/schema.js';
import { invalidData, SelectError } from '../errors.js';
import { inMib, RECORD_VALUES_MAX, PARQUET_PAGES_BYTES_MAX } from '../limits.js';
import { charge, reserve } from '../memory.js';
import type { Value } from '../values/value.js';
import {
  checkDataPage,
  checkThrift,
  decompressed,
  readerOf,
  type ByteReader,
  type ColumnDecoder,
  type PageHeader,
} from './parquet-guards.js';
import { leafTypeOf, PARSERS, toValue } from './parquet-values.js';

type Page = ReturnType<typeof readPage>;
type LeafRows = Parameters<typeof assembleColumn>[1] extends Map<string, infer Rows> ? Rows : never;

/** The estimated bytes of heap that decoding takes per value: in a dictionary-encoded page, and in any other page. */
const [INDEX_BYTES, VALUE_BYTES] = [32, 160];

/** The uncompressed bytes of the pages that the columns of a row group currently hold. */
export interface PageBudget {
  usedBytes: number;
}

/**
 * Reads one leaf column of the schema in one row group. An entry is one position in the column: a value or a null. A
 * flat column has one entry per row, and a nested column has one or more.
 */
export class LeafColumn {
  readonly #reader: ByteReader;
  readonly #decoder: ColumnDecoder;
  readonly #convert: (value: unknown) => unknown;
  readonly #maxDefinition: number;
  readonly isFlat: boolean;
  #dictionary: DecodedArray | undefined;
  #page: Page = { skipped: 0 };
  #pageBytes = 0;
  /** The number of entries in the pages that have not been read. */
  #entriesLeft: number;
  /**
   * For the current page: the number of entries, the index of the next entry, and the index of the next non-null value
   * (used only for a nested column).
   */
  #length = 0;
  #entry = 0;
  #value = 0;

  /** @param schemaPath from the root to the leaf */
  constructor(
    private readonly bytes: Uint8Array,
    readonly metadata: ColumnMetaData,
    schemaPath: SchemaTree[],
    private readonly budget: PageBudget,
  ) {
    const { element, convert: convertValue, isBinary } = leafTypeOf(schemaPath);
    const { type, codec, path_in_schema: pathInSchema } = metadata;
    this.#reader = readerOf(bytes);
    this.#entriesLeft = Number(metadata.num_values);
    this.#decoder = { type, codec, pathInSchema, element, schemaPath, parsers: PARSERS, utf8: !isBinary };
    this.#convert = convertValue ?? ((value) => value);
    this.#maxDefinition = getMaxDefinitionLevel(schemaPath);
    this.isFlat = isFlatColumn(schemaPath);
  }

  /** The next row of a flat column. */
  nextValue(): Value {
    if (!this.#hasEntry()) this.#tooShort();
    const value: unknown = this.#page.data?.[this.#entry++];
    return value === null || value === undefined ? null : toValue(this.#convert(value));
  }

  /** The levels and values of the next row of a nested column. A row may continue on the next page. */
  nextRow(): LeafRows {
    const [definitions, repetitions, values]: [number[], number[], unknown[]] = [[], [], []];
    if (!this.#hasEntry()) this.#tooShort();
    do {
      const definition = this.#page.definitionLevels?.[this.#entry] ?? this.#maxDefinition;
      repetitions.push(this.#page.repetitionLevels?.[this.#entry++] ?? 0);
      if (definitions.push(definition) > RECORD_VALUES_MAX)
        throw new SelectError(
          'OverMaxRecordSize',
          `A Parquet row has more than ${RECORD_VALUES_MAX} values in one column`,
        );
      if (definitions.length % 65_536 === 0) reserve(definitions.length * VALUE_BYTES);
      if (definition === this.#maxDefinition) values.push(this.#convert(this.#page.data?.[this.#value++]));
    } while (this.#hasEntry() && (this.#page.repetitionLevels?.[this.#entry] ?? 0) > 0);
    return {
      data: [values],
      skipped: 0,
      definitionLevels: Uint32Array.from(definitions),
      repetitionLevels: Uint32Array.from(repetitions),
    };
  }

  #hasEntry(): boolean {
    const reader = this.#reader;
    while (this.#entry >= this.#length) {
      if (this.#entriesLeft <= 0 || reader.offset >= reader.view.byteLength) return false;
      checkThrift(reader);
      this.#readPage(parquetHeader(reader));
    }
    return true;
  }

  #readPage(header: PageHeader): void {
    const isDictionary = header.type === 'DICTIONARY_PAGE';
    const dataHeader = header.type === 'DATA_PAGE' ? header.data_page_header : header.data_page_header_v2;
    const count = (isDictionary ? header.dictionary_page_header : dataHeader)?.num_values ?? -1;
    const { compressed_page_size: storedSize, uncompressed_page_size: size } = header;
    const stored = this.bytes.subarray(this.#reader.offset, (this.#reader.offset += storedSize));
    if (!(stored.length === storedSize && size >= 0 && count >= 0))
      throw new Error('a page is truncated or its header is invalid');
    this.#page = { skipped: 0 };
    this.#hold(size);
    charge(size);
    const page = decompressed(stored, header, this.#decoder);
    reserve(count * (dataHeader?.encoding.endsWith('_DICTIONARY') ? INDEX_BYTES : VALUE_BYTES) + 2 * size);
    if (!isDictionary) this.#hold(size + checkDataPage(page, header, this.#decoder));
    const plainHeader = { ...header, compressed_page_size: page.length, uncompressed_page_size: page.length };
    const decoded = readPage(
      readerOf(page),
      plainHeader,
      { ...this.#decoder, codec: 'UNCOMPRESSED' },
      this.#dictionary,
      0,
    );
    if (isDictionary) {
      this.#dictionary = convert(decoded.data ?? [], this.#decoder);
      // Keep the dictionary's bytes in the budget until the row group ends: the next `#hold` must not subtract them.
      this.#pageBytes = 0;
    } else {
      [this.#page, this.#length, this.#entry, this.#value] = [decoded, count, 0, 0];
      this.#entriesLeft -= count;
    }
  }

  /**
   * Counts `bytes` in the budget in place of the bytes counted for this column's current page. Throws over the limit.
   */
  #hold(bytes: number): void {
    this.budget.usedBytes += bytes - this.#pageBytes;
    this.#pageBytes = bytes;
    if (this.budget.usedBytes > PARQUET_PAGES_BYTES_MAX)
      throw new SelectError(
        'OverMaxParquetBlockSize',
        `The current pages of the selected columns exceed ${inMib(PARQUET_PAGES_BYTES_MAX)}; select fewer columns or write smaller pages`,
      );
  }

  #tooShort(): never {
    throw new Error(`column ${this.metadata.path_in_schema.join('.')} has fewer rows than its row group`);
  }
}

/** Returns a function that reads the next row of a top-level field from its leaves. */
export function fieldReader(field: SchemaTree, leaves: readonly LeafColumn[]): () => Value {
  const [first] = leaves;
  if (first === undefined) invalidData(`Invalid Parquet file: a row group lacks column ${field.element.name}`);
  if (first.isFlat) return () => first.nextValue();
  const paths = leaves.map(({ metadata }) => metadata.path_in_schema.join('.'));
  return () => {
    const rows = new Map(leaves.map((leaf, index) => [paths[index] as string, leaf.nextRow()]));
    return toValue(assembleColumn(field, rows, PARSERS, 0, 1)[0]);
  };
}
