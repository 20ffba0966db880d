/**
 * Reads JSON documents and JSON Lines alike, as a sequence of values. The items of a top-level array count as separate
 * values, unless the FROM path itself selects from that array. The FROM path (the steps after `S3Object` in the query's
 * FROM clause) is followed while the input streams in, so only one record is in memory at a time.
 */
import { SelectError } from '../errors.js';
import { inMib, JSON_RECORD_BYTES_MAX } from '../limits.js';
import type { ScanRange } from '../request.js';
import type { Query } from '../sql/expression.js';
import { ambiguousName, type NameStep, type Step } from '../values/paths.js';
import type { Value } from '../values/value.js';
import { CLOSE_LIST, CLOSE_STRUCT, END, JsonParser, NEEDS_INPUT, OPEN_LIST, OPEN_STRUCT } from './json-parser.js';
import type { RecordReader } from './reader.js';
import type { TextWindow } from './text-window.js';
import { projectionOf, ValueRecords } from './value-records.js';

/** Yields true for each record, and false when it needs more input. */
type Walk<T = void> = Generator<boolean, T, void>;

export class JsonReader extends ValueRecords implements RecordReader {
  readonly #parser: JsonParser;
  readonly #from: readonly Step[];
  readonly #walk = this.#documents();
  readonly #parseRecord: () => Value;
  #lastOffset = Infinity;
  #recordOffset = 0;
  #isDone = false;

  /** @param window the part of the object that is in memory; the caller must have called its `open` method */
  constructor(
    private readonly window: TextWindow,
    query: Query,
  ) {
    super();
    this.#parser = new JsonParser(window);
    this.#from = query.from;
    const projection = projectionOf(query);
    this.#parseRecord = () => this.#parser.value(projection);
  }

  get position(): string {
    return this.#parser.knowsLines ? `Line ${this.#parser.recordLine}` : `Byte ${this.#recordOffset}`;
  }

  async start(range: ScanRange | undefined): Promise<void> {
    if (range === undefined) return;
    this.window.assertSeekable();
    this.#lastOffset = range.end;
    if (range.start <= this.window.offset) return;
    await this.window.seekRecord(range.start, '\n');
    this.#parser.knowsLines = false;
  }

  next(): boolean {
    const step = this.#walk.next();
    this.#isDone = step.done === true;
    return step.value === true;
  }

  async fill(): Promise<boolean> {
    if (this.#isDone) return false;
    await this.window.refill(this.#parser.at);
    this.#parser.at = 0;
    return true;
  }

  *#documents(): Walk {
    const parser = this.#parser;
    const [first] = this.#from;
    const takesLists = first?.kind === 'items' || first?.kind === 'index';
    for (let isFirst = true; ; isFirst = false) {
      const previousLine = parser.line;
      // A ScanRange selects whole lines, whatever their indentation and however many values they hold. So the offset
      // that is compared with the end of the range is that of the line, not that of the value.
      let lineOffset = this.window.offset + parser.at;
      let byte: number | undefined;
      while (byte === undefined) {
        const from = parser.at;
        byte = this.#tryPeek();
        if (this.#lastOffset < Infinity) {
          const lineFeed = this.window.text.slice(from, parser.at).lastIndexOf('\n');
          if (lineFeed >= 0) lineOffset = this.window.offset + from + lineFeed + 1;
        }
        if (byte === undefined) yield false;
      }
      if (byte === END || ((isFirst || parser.line > previousLine) && lineOffset > this.#lastOffset)) return;
      if (byte === OPEN_LIST && !takesLists) yield* this.#children(CLOSE_LIST, () => this.#follow(0));
      else yield* this.#follow(0);
    }
  }

  /**
   * Applies the steps of the FROM path from index `depth` on to the next JSON value, and yields the resulting records.
   */
  *#follow(depth: number): Walk {
    const step = this.#from[depth];
    const byte = this.#tryPeek() ?? (yield* this.#peek());
    this.#parser.recordLine = this.#parser.line;
    this.#recordOffset = this.window.offset + this.#parser.at;
    if (step === undefined) {
      // Frees the previous record, which may be large.
      this.current = undefined;
      this.current = yield* this.#parse(this.#parseRecord);
      yield true;
    } else if (step.kind === 'items' || step.kind === 'members') {
      const next = (): Walk => this.#follow(depth + 1);
      if (byte === OPEN_LIST) yield* this.#children(CLOSE_LIST, next);
      else if (byte === OPEN_STRUCT && step.kind === 'members') yield* this.#children(CLOSE_STRUCT, next);
      else yield* next();
    } else {
      const isMatch = step.kind === 'name' ? nameMatcher(step) : (key: string | number) => key === step.index;
      let isFound = false;
      if (byte !== (step.kind === 'name' ? OPEN_STRUCT : OPEN_LIST)) yield* this.#skip();
      else
        yield* this.#children(step.kind === 'name' ? CLOSE_STRUCT : CLOSE_LIST, (key) => {
          if (!isMatch(key)) return this.#skip();
          isFound = true;
          return this.#follow(depth + 1);
        });
      if (isFound) return;
      this.current = undefined;
      yield true;
    }
  }

  /** Visits each item or member of the array or object whose opening bracket is next. */
  *#children(closing: number, visit: (key: string | number) => Walk): Walk {
    const parser = this.#parser;
    parser.at++;
    yield* this.#peek();
    if (parser.take(closing)) return;
    let index = 0;
    do {
      yield* visit(closing === CLOSE_LIST ? index++ : yield* this.#parse(() => parser.name()));
      if (this.#tryPeek() === undefined) yield* this.#peek();
    } while (parser.hasMore(closing));
  }

  #skip(): Walk {
    return this.#parse(() => this.#parser.skip());
  }

  /** Returns the next byte that is not whitespace. Skipped whitespace is not parsed again after more input is read. */
  *#peek(): Walk<number> {
    for (;;) {
      const byte = this.#tryPeek();
      if (byte !== undefined) return byte;
      yield false;
    }
  }

  #tryPeek(): number | undefined {
    try {
      return this.#parser.peek();
    } catch (error) {
      if (error !== NEEDS_INPUT) throw error;
      return undefined;
    }
  }

  /** Runs one step of the parser, and repeats it with more input until it is complete. */
  *#parse<T>(step: () => T): Walk<T> {
    const parser = this.#parser;
    for (;;) {
      const { at, line } = parser;
      try {
        const result = step();
        checkSize(parser.at - at);
        return result;
      } catch (error) {
        if (error !== NEEDS_INPUT) throw error;
      }
      checkSize(this.window.bytes.length - at);
      [parser.at, parser.line] = [at, line];
      yield false;
    }
  }
}

function checkSize(bytes: number): void {
  if (bytes > JSON_RECORD_BYTES_MAX)
    throw new SelectError(
      'OverMaxRecordSize',
      `The JSON record is longer than ${inMib(JSON_RECORD_BYTES_MAX)}; select from its arrays with FROM S3Object[*].name[*]`,
    );
}

/**
 * Matches a step of the FROM path against the member names of one JSON object. An unquoted name matches in any letter
 * case. A streaming reader cannot look ahead for an exact match, so the first match is used. If that match was not
 * exact, any further match is an AmbiguousFieldName error.
 */
function nameMatcher({ name, isQuoted }: NameStep): (key: string | number) => boolean {
  let match: string | undefined;
  return (key) => {
    const text = String(key);
    if (match === name || (isQuoted ? text !== name : text.toLowerCase() !== name.toLowerCase())) return false;
    if (match !== undefined) ambiguousName(name, [match, text]);
    match = text;
    return true;
  };
}
