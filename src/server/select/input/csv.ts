/** Reads CSV: finds the header, resolves column names once, and hands out fields by position. */
import { getOrInsert } from '../../../shared/base/index.js';
import { invalidData, quoted, SelectError } from '../errors.js';
import type { CsvInput, CsvSyntax, ScanRange } from '../request.js';
import type { Path } from '../sql/expression.js';
import type { Evaluate } from '../sql/predicates.js';
import { ambiguousName, positionOf, type NameStep } from '../values/paths.js';
import {
  detectDialect,
  isPadded,
  misplacedHeader,
  unknownColumn,
  wrongDelimiter,
  type SampleRecord,
} from './csv-layout.js';
import { CsvScanner } from './csv-scanner.js';
import type { RecordReader, Row } from './reader.js';
import { asByteString, encodingError, SAMPLE_BYTES, type TextWindow } from './text-window.js';

const SAMPLE_RECORDS = 12;

const normalized = (name: string): string => name.trim().normalize();

export class CsvReader implements RecordReader {
  readonly isUntyped = true;
  readonly #scanner: CsvScanner;
  readonly #hasSeparatorLine: boolean;
  /** The first records, including the header. */
  #sample: readonly SampleRecord[] = [];
  /** The column names as the header has them, with any padding; undefined unless FileHeaderInfo is USE. */
  #names: readonly string[] | undefined;
  /** Column indexes by normalized lower-case name. */
  readonly #columns = new Map<string, number[]>();
  #delimiterProblem: string | undefined;
  #headerProblem: string | undefined;
  #knowsLines = true;

  /** @param window the part of the object that is in memory; the caller must have called its `open` method */
  constructor(
    private readonly window: TextWindow,
    private readonly input: CsvInput,
  ) {
    const isWhole = window.isLast && window.text.length <= SAMPLE_BYTES;
    const [dialect, hasSeparatorLine] = detectDialect(input, window.text.slice(0, SAMPLE_BYTES), isWhole);
    this.#scanner = new CsvScanner(window, dialect);
    this.#hasSeparatorLine = hasSeparatorLine;
  }

  get position(): string {
    return this.#knowsLines ? `Line ${this.#scanner.line}` : `Byte ${this.window.offset + this.#scanner.start}`;
  }

  /** Reads the header from the start of the object, even if `range` starts later, and moves to the first record. */
  async start(range: ScanRange | undefined): Promise<void> {
    const scanner = this.#scanner;
    if (this.#hasSeparatorLine) await this.#nextRecord();
    const usesHeader = this.input.header === 'USE';
    let first = await this.#nextRecord();
    // Skip empty rows above the header, which spreadsheets save as bare delimiters: `,,,`.
    while (usesHeader && first !== undefined && first.fields.length > 2 && first.fields.every((field) => field === ''))
      first = await this.#nextRecord();
    if (first === undefined) return;
    if (this.input.header === 'NONE') {
      scanner.moveTo(scanner.start);
      scanner.nextLine = scanner.line;
    }
    const following = await this.#peekRecords();
    this.#sample = this.input.header === 'NONE' && following.length > 0 ? following : [first, ...following];
    scanner.width = first.fields.length;
    this.#delimiterProblem = wrongDelimiter(scanner.dialect, this.#sample);
    if (usesHeader) this.#useHeader(first.fields);
    if (range === undefined) return;
    this.window.assertSeekable();
    scanner.lastOffset = range.end;
    if (range.start <= this.window.offset + scanner.at) return;
    await this.window.seekRecord(range.start, asByteString(scanner.dialect.recordDelimiter));
    scanner.moveTo(0);
    this.#knowsLines = false;
  }

  /**
   * @throws SelectError if the first line seems to be a title and not the header. Even `COUNT(*)`, which uses no column
   * names, would then give a wrong result.
   */
  checkLayout(): void {
    if (this.#headerProblem !== undefined) invalidData(this.#headerProblem);
  }

  next(): boolean {
    return this.#scanner.next();
  }

  async fill(): Promise<boolean> {
    if (this.window.isLast || this.#scanner.isPastRange) return false;
    await this.#scanner.refill();
    return true;
  }

  bind({ steps, bareAlias }: Path): Evaluate {
    const scanner = this.#scanner;
    if (this.#sample.length === 0) return () => undefined;
    const [step] = bareAlias === undefined ? steps : [{ kind: 'name', name: bareAlias, isQuoted: false } as const];
    if (bareAlias !== undefined && !this.#columns.has(bareAlias.toLowerCase())) {
      const row = this.bindAll(true);
      return () => {
        const { names, values } = row();
        return new Map(values.map((value, index) => [names[index] as string, value]));
      };
    }
    if (step?.kind !== 'name' || steps.length > 1) {
      const hint =
        step?.kind === 'name' ? `; ${quoted(step.name)} is not the table alias given after FROM S3Object` : '';
      return invalidData(`CSV columns have no nested fields${hint}`);
    }
    const index = this.#indexOf(step);
    return () => scanner.field(index);
  }

  bindAll(needsNames: boolean): () => Row {
    if (this.#names !== undefined && this.#delimiterProblem !== undefined) invalidData(this.#delimiterProblem);
    const garbled = this.#names?.find((name) => name.includes('\ufffd'));
    if (needsNames && garbled !== undefined) throw this.#headerEncodingError(garbled);
    let names = this.#names?.map((name) => name.trim()) ?? [];
    return () => {
      const values = this.#scanner.fields();
      if (values.length > names.length) names = values.map((_, index) => names[index] ?? `_${index + 1}`);
      return { names, values };
    };
  }

  verbatim({ fieldDelimiter, recordDelimiter, quote }: CsvSyntax): string | undefined {
    const { dialect } = this.#scanner;
    const isSameSyntax =
      fieldDelimiter === dialect.fieldDelimiter &&
      recordDelimiter === '\n' &&
      dialect.recordDelimiter === '\n' &&
      quote === dialect.quote;
    const text = isSameSyntax ? this.#scanner.plainText() : undefined;
    return text?.includes('\r') ? undefined : text;
  }

  #useHeader(names: readonly string[]): void {
    this.#names = names;
    this.#scanner.isPadded = isPadded(names);
    if (this.#delimiterProblem === undefined) this.#headerProblem = misplacedHeader(this.#sample);
    for (const [index, name] of names.entries()) {
      getOrInsert(this.#columns, normalized(name).toLowerCase(), () => []).push(index);
    }
  }

  /**
   * Finds the column for a name in the query. Tries the name as written, then without padding, then in any letter case
   * unless the name is quoted, and finally as a position such as `_2`.
   */
  #indexOf({ name, isQuoted }: NameStep): number {
    const names = this.#names ?? [];
    const similar = this.#columns.get(normalized(name).toLowerCase()) ?? [];
    const exact = similar.filter((index) => names[index] === name);
    const unpadded = similar.filter((index) => normalized(names[index] as string) === normalized(name));
    const [index, ...others] = exact.length > 0 ? exact : unpadded.length > 0 || isQuoted ? unpadded : similar;
    if (index !== undefined && others.length === 0) return index;
    if (index !== undefined) {
      if (exact.length === 0)
        ambiguousName(
          name,
          similar.map((each) => names[each] as string),
        );
      const positions = exact.slice(0, 10).map((each) => `_${each + 1}`);
      throw new SelectError(
        'AmbiguousFieldName',
        `The header has several columns named ${quoted(name)}; use one of ${positions.join(', ')}`,
      );
    }
    const position = positionOf(name);
    if (position === undefined) throw this.#unknownColumn(name);
    if (this.#delimiterProblem !== undefined && (position > 0 || this.#names !== undefined))
      invalidData(this.#delimiterProblem);
    return position;
  }

  #unknownColumn(name: string): SelectError {
    if (this.#names === undefined) {
      const width = this.#scanner.width;
      const message = `Unknown column ${quoted(name)}. The columns are _1${width > 1 ? ` to _${width}` : ''}; set FileHeaderInfo to USE to take their names from the first line`;
      return new SelectError('MissingHeaders', message);
    }
    const garbled = this.#names.find((each) => each.includes('\ufffd'));
    const problem = this.#delimiterProblem ?? this.#headerProblem ?? (garbled && encodingError(garbled).message);
    return new SelectError('MissingHeaders', unknownColumn(name, this.#names, this.#sample, problem));
  }

  #headerEncodingError(name: string): SelectError {
    const { code, message } = encodingError(name);
    return new SelectError(code, `Line ${this.#sample[0]?.line ?? 1}: ${message}`);
  }

  async #nextRecord(): Promise<SampleRecord | undefined> {
    while (!this.#scanner.next()) if (!(await this.fill())) return undefined;
    return { line: this.#scanner.line, fields: this.#scanner.lossyFields() };
  }

  /**
   * Returns the next few records without consuming them. Stops at a malformed record, whose error is thrown only if the
   * query later reads that record.
   */
  async #peekRecords(): Promise<readonly SampleRecord[]> {
    const scanner = this.#scanner;
    await scanner.refill(SAMPLE_BYTES - (this.window.text.length - scanner.at));
    const { nextLine } = scanner;
    const records: SampleRecord[] = [];
    try {
      while (records.length < SAMPLE_RECORDS && scanner.at < SAMPLE_BYTES && scanner.next())
        records.push({ line: scanner.line, fields: scanner.lossyFields() });
    } catch (error) {
      if (!(error instanceof SelectError)) throw error;
    }
    scanner.moveTo(0);
    scanner.nextLine = nextLine;
    return records;
  }
}
