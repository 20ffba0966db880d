/** Runs one query from start to end in the calling thread. */
import { invalidData, SelectError } from './errors.js';
import { CsvReader } from './input/csv.js';
import { JsonReader } from './input/json.js';
import type { RecordReader } from './input/reader.js';
import { asByteString, TextWindow } from './input/text-window.js';
import { rowFormatter } from './output.js';
import type { Output, SelectRequest, Source } from './request.js';
import { Compiler } from './sql/compile.js';
import type { Column, Query } from './sql/expression.js';
import { toCondition } from './sql/functions.js';
import { parseQuery } from './sql/parse.js';

/** A batch is full once its rows have this many characters. */
const BATCH_LENGTH = 128 * 1024;

export interface Batch {
  /** Whole rows; empty if the batch only reports progress. */
  readonly text: string;
  /** The same for all batches of a query. `latin1` means a byte string: UTF-8 that was copied without decoding. */
  readonly encoding: 'utf8' | 'latin1';
  /** The bytes of input read so far, after decompression. */
  readonly processedBytes: number;
}

/**
 * Yields a batch when it is full, before waiting for input, and at the end.
 * @throws SelectError, and whatever the source throws
 */
export async function* runQuery(request: SelectRequest, source: Source): AsyncGenerator<Batch, void> {
  const query = parseQuery(request.expression);
  const { input, range, output } = request;
  if (input.kind === 'parquet') {
    const reader = new (await import('./input/parquet.js')).ParquetReader(source, query);
    await reader.start(range);
    return yield* scan(new Plan(query, reader, output), reader, reader);
  }
  if (input.kind === 'csv' && query.from.length > 0)
    invalidData('CSV records have no nested fields; select FROM S3Object');
  const window = new TextWindow(source, request.compression);
  try {
    await window.open();
    const reader = input.kind === 'csv' ? new CsvReader(window, input) : new JsonReader(window, query);
    await reader.start(range).catch((error: unknown) => rethrowAt(reader, error));
    const plan = new Plan(query, reader, output);
    if (reader instanceof CsvReader) reader.checkLayout();
    yield* scan(plan, reader, window);
  } finally {
    await window.close();
  }
}

async function* scan(
  plan: Plan,
  reader: RecordReader,
  input: Pick<Batch, 'processedBytes'>,
): AsyncGenerator<Batch, void> {
  while (!plan.isComplete) {
    const text = plan.nextRows();
    yield { text, encoding: plan.encoding, processedBytes: input.processedBytes };
    if (text.length < BATCH_LENGTH && !plan.isComplete && !(await reader.fill())) break;
  }
  yield { text: plan.totals(), encoding: plan.encoding, processedBytes: input.processedBytes };
}

/** A query that is bound to the records of an object. */
class Plan {
  readonly encoding: Batch['encoding'];
  readonly #matches: () => boolean;
  readonly #format: () => string;
  readonly #accumulators: readonly (() => void)[];
  #remaining: number;

  constructor(
    private readonly query: Query,
    private readonly reader: RecordReader,
    output: Output,
  ) {
    const compiler = new Compiler(reader);
    const format = query.columns ? columnsFormatter(query.columns, compiler, output) : recordFormatter(reader, output);
    const copies = !query.columns && reader.verbatim !== undefined && output.kind === 'csv' && !output.quotesAll;
    this.encoding = copies ? 'latin1' : 'utf8';
    this.#format = !copies
      ? format
      : () => {
          const record = reader.verbatim?.(output);
          return record === undefined ? asByteString(format()) : record + output.recordDelimiter;
        };
    const condition = query.where && compiler.compile(query.where).evaluate;
    this.#matches = condition ? () => toCondition(condition()) === true : () => true;
    this.#accumulators = compiler.accumulators;
    this.#remaining = query.limit;
  }

  get isComplete(): boolean {
    return this.#remaining === 0;
  }

  /** Stops when the batch is full, the limit is reached, or the reader needs more input. */
  nextRows(): string {
    const { reader } = this;
    const { isAggregate } = this.query;
    let text = '';
    try {
      while (this.#remaining > 0 && text.length < BATCH_LENGTH && reader.next()) {
        if (!this.#matches()) continue;
        if (isAggregate) for (const accumulate of this.#accumulators) accumulate();
        else {
          text += this.#format();
          this.#remaining--;
        }
      }
    } catch (error) {
      rethrowAt(reader, error);
    }
    return text;
  }

  totals(): string {
    return this.query.isAggregate && !this.isComplete ? this.#format() : '';
  }
}

function columnsFormatter(columns: readonly Column[], compiler: Compiler, output: Output): () => string {
  const format = rowFormatter(output);
  const evaluators = columns.map(({ expression }) => compiler.compile(expression).evaluate);
  const names = columns.map(({ expression, alias }, index) => {
    const last = expression.kind === 'path' ? expression.steps.at(-1) : undefined;
    return alias ?? (last?.kind === 'name' ? last.name : `_${index + 1}`);
  });
  return () =>
    format(
      names,
      evaluators.map((evaluate) => evaluate()),
    );
}

function recordFormatter(reader: RecordReader, output: Output): () => string {
  const format = rowFormatter(output);
  const readRow = reader.bindAll(output.kind === 'json');
  return () => {
    const { names, values } = readRow();
    return format(names, values);
  };
}

function rethrowAt({ position }: RecordReader, error: unknown): never {
  throw error instanceof SelectError ? new SelectError(error.code, `${position}: ${error.message}`) : error;
}
