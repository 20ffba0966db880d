/**
 * Splits CSV text into records and fields. A record without quotes is split only as far as the query needs, and a field
 * is decoded only when it is read. The "window" is the part of the object that is in memory. Its text is a byte string:
 * undecoded UTF-8 with one character for each byte.
 */
import { invalidData, SelectError } from '../errors.js';
import { CSV_RECORD_BYTES_MAX, inMib } from '../limits.js';
import type { CsvSyntax } from '../request.js';
import { asByteString, type TextWindow } from './text-window.js';

export interface CsvDialect extends CsvSyntax {
  readonly comments: string;
}

const [TAB, CR, CTRL_Z, SPACE] = [0x09, 0x0d, 0x1a, 0x20];
/** How a field is written: without quotes, in quotes, or in quotes with escapes that may have to be removed. */
const [PLAIN, QUOTED, ESCAPED] = [0, 1, 2];
const INCOMPLETE = -1;

export class CsvScanner {
  /** The index in the window at which the next record starts. */
  at = 0;
  nextLine = 1;
  /** The line and the index in the window at which the current record starts. */
  line = 1;
  start = 0;
  /** The number of columns, once it is known. */
  width = 0;
  /** If true, spaces around unquoted fields are padding, and are trimmed. */
  isPadded = false;
  /** The end of the ScanRange, as an offset in the object. Records that start after it are not read. */
  lastOffset = Infinity;
  isPastRange = false;

  readonly #fieldDelimiter: string;
  readonly #recordDelimiter: string;
  readonly #quote: string;
  readonly #escape: string;
  readonly #comments: string;
  #end = 0;
  #hasQuotes = false;
  /** Start, end and kind of each field that has been found. */
  #fields = new Int32Array(3 * 64);
  #count = 0;
  /** Where splitting continues; past `#end` when all fields have been found. */
  #splitAt = 0;
  /**
   * The index of the first quote at or after the start of the current record. It is cached, so that the window is not
   * searched again for each record.
   */
  #nextQuote = -1;

  constructor(
    private readonly window: TextWindow,
    readonly dialect: CsvDialect,
  ) {
    this.#fieldDelimiter = asByteString(dialect.fieldDelimiter);
    this.#recordDelimiter = asByteString(dialect.recordDelimiter);
    this.#quote = asByteString(dialect.quote);
    this.#escape = asByteString(dialect.escape);
    this.#comments = asByteString(dialect.comments);
  }

  /** Drops the records that have been read from the window, and reads more. */
  async refill(wanted?: number): Promise<void> {
    await this.window.refill(this.at, wanted);
    this.moveTo(0);
  }

  moveTo(index: number): void {
    this.at = index;
    this.#nextQuote = -1;
  }

  /**
   * Moves to the next record, skipping comments and blank lines. False if the window has no further complete record.
   */
  next(): boolean {
    const { text, offset } = this.window;
    while (this.at < text.length) {
      const start = this.at;
      if (offset + start > this.lastOffset) {
        this.isPastRange = true;
        return false;
      }
      this.start = start;
      this.line = this.nextLine;
      const isComment = this.#comments !== '' && text.startsWith(this.#comments, start);
      let lineEnd = this.#lineEnd(start);
      if (this.#nextQuote < start) {
        const found = this.#quote === '' ? -1 : text.indexOf(this.#quote, start);
        this.#nextQuote = found < 0 ? text.length : found;
      }
      this.#count = 0;
      this.#splitAt = start;
      this.#hasQuotes = !isComment && this.#nextQuote < lineEnd;
      if (this.#hasQuotes) lineEnd = this.#splitQuoted(lineEnd);
      if ((lineEnd === INCOMPLETE ? text.length - 2 : lineEnd) - start > CSV_RECORD_BYTES_MAX) this.#tooLong();
      if (lineEnd === INCOMPLETE) return false;
      this.#end = this.#withoutCr(start, lineEnd);
      this.at = Math.min(text.length, lineEnd + this.#recordDelimiter.length);
      this.nextLine++;
      if (!isComment && !this.#isBlank()) return true;
    }
    return false;
  }

  /** undefined if the record has fewer fields. */
  field(index: number): string | undefined {
    if (index >= this.#count) {
      this.#split(index);
      if (index >= this.#count) return undefined;
    }
    const text = this.window.decode(this.#fields[3 * index] as number, this.#fields[3 * index + 1] as number);
    return this.#unescaped(text, this.#fields[3 * index + 2]);
  }

  fields(): string[] {
    this.#split(Infinity);
    const fields: string[] = [];
    for (let index = 0; index < this.#count; index++) fields.push(this.field(index) as string);
    return fields;
  }

  /** As `fields`, but invalid UTF-8 becomes U+FFFD. */
  lossyFields(): string[] {
    this.#split(Infinity);
    return Array.from({ length: this.#count }, (_, index) => {
      const text = this.window.bytes.toString('utf8', this.#fields[3 * index], this.#fields[3 * index + 1]);
      return this.#unescaped(text, this.#fields[3 * index + 2]);
    });
  }

  /**
   * The current record as a byte string. Undefined if the record has padding, escapes, or quotes that are not needed.
   */
  plainText(): string | undefined {
    if (this.isPadded || (this.#hasQuotes && !this.#isMinimallyQuoted())) return undefined;
    return this.window.validated(this.start, this.#end);
  }

  #isMinimallyQuoted(): boolean {
    const quote = this.#quote;
    let at = this.start;
    for (let index = 0; index < this.#count; index++) {
      const start = this.#fields[3 * index] as number;
      const end = this.#fields[3 * index + 1] as number;
      const kind = this.#fields[3 * index + 2];
      const margin = kind === PLAIN ? 0 : quote.length;
      if (kind === ESCAPED || start !== at + margin) return false;
      if (kind === PLAIN ? this.window.text.slice(start, end).includes(quote) : this.#fieldEnd(start, end) === end)
        return false;
      at = end + margin + this.#fieldDelimiter.length;
    }
    return at === this.#end + this.#fieldDelimiter.length;
  }

  #unescaped(text: string, kind: number | undefined): string {
    if (kind === PLAIN) return this.isPadded ? text.trim() : text;
    if (kind === QUOTED) return text;
    const { quote, escape } = this.dialect;
    if (escape === quote) return text.replaceAll(quote + quote, () => quote);
    return text
      .split(escape + escape)
      .map((part) => part.replaceAll(escape + quote, () => quote).replaceAll(quote + quote, () => quote))
      .join(escape);
  }

  #lineEnd(from: number): number {
    const { text, isLast } = this.window;
    const found = text.indexOf(this.#recordDelimiter, from);
    return found >= 0 ? found : isLast ? text.length : INCOMPLETE;
  }

  #withoutCr(start: number, lineEnd: number): number {
    let end = lineEnd;
    if (this.#recordDelimiter === '\n') while (end > start && this.window.bytes[end - 1] === CR) end--;
    return end;
  }

  /**
   * True if the current record has only spaces, tabs and Ctrl-Z, the end-of-file character of DOS. In a file with one
   * column, spaces and tabs are a value, so such a record is not blank.
   */
  #isBlank(): boolean {
    const { bytes } = this.window;
    for (let at = this.start; at < this.#end; at++) {
      const byte = bytes[at] as number;
      if (byte > SPACE) return false;
      const isPadding = (byte === SPACE || byte === TAB) && byte !== this.#fieldDelimiter.charCodeAt(0);
      if (byte !== CTRL_Z && (!isPadding || this.width === 1)) return false;
    }
    return true;
  }

  /** The index of the next field delimiter, or `end`. */
  #fieldEnd(from: number, end: number): number {
    const { bytes, text } = this.window;
    const delimiter = this.#fieldDelimiter;
    const first = delimiter.charCodeAt(0);
    for (let at = from; at < end; at++)
      if (bytes[at] === first && (delimiter.length === 1 || text.startsWith(delimiter, at))) return at;
    return end;
  }

  #add(start: number, end: number, kind: number): void {
    const at = 3 * this.#count++;
    if (at === this.#fields.length) {
      const larger = new Int32Array(2 * at);
      larger.set(this.#fields);
      this.#fields = larger;
    }
    this.#fields[at] = start;
    this.#fields[at + 1] = end;
    this.#fields[at + 2] = kind;
  }

  #split(lastIndex: number): void {
    while (this.#count <= lastIndex && this.#splitAt <= this.#end) {
      const end = this.#fieldEnd(this.#splitAt, this.#end);
      this.#add(this.#splitAt, end, PLAIN);
      this.#splitAt = end + this.#fieldDelimiter.length;
    }
  }

  /** Finds all fields of a record that contains quotes. Returns the end of its last line, or INCOMPLETE. */
  #splitQuoted(firstLineEnd: number): number {
    const { text, offset } = this.window;
    const quote = this.#quote;
    let lineEnd = firstLineEnd;
    let end = this.#withoutCr(this.start, lineEnd);
    let extraLines = 0;
    let hasStrayQuote = false;
    for (let at = this.start; at <= end;) {
      const opening = this.#afterSpaces(at, end);
      let fieldEnd: number;
      if (text.charCodeAt(opening) !== quote.charCodeAt(0) || !text.startsWith(quote, opening)) {
        fieldEnd = this.#fieldEnd(at, end);
        this.#add(at, fieldEnd, PLAIN);
      } else {
        const closing = this.#addQuoted(opening + quote.length);
        if (closing === INCOMPLETE) return INCOMPLETE;
        const isMultiline = closing > lineEnd;
        while (closing > lineEnd) {
          if (offset + lineEnd >= this.lastOffset) splitByRange();
          lineEnd = this.#lineEnd(lineEnd + this.#recordDelimiter.length);
          if (lineEnd === INCOMPLETE) return INCOMPLETE;
          end = this.#withoutCr(closing, lineEnd);
          extraLines++;
        }
        const after = this.#afterSpaces(closing + quote.length, end);
        fieldEnd = this.#fieldEnd(after, end);
        if (fieldEnd > after) {
          // Text follows the closing quote, as in `"Weird Al" Yankovic`: the quotes are part of the value.
          if (isMultiline || text[closing - 1] === '\\') strayQuote();
          hasStrayQuote = true;
          this.#count--;
          this.#add(at, fieldEnd, PLAIN);
        }
      }
      at = fieldEnd + this.#fieldDelimiter.length;
    }
    if (hasStrayQuote && this.width > 0 && this.#count !== this.width) strayQuote();
    this.#splitAt = lineEnd + 1;
    this.nextLine += extraLines;
    return lineEnd;
  }

  #afterSpaces(from: number, end: number): number {
    let at = from;
    if (this.#fieldDelimiter.charCodeAt(0) !== SPACE) while (at < end && this.window.bytes[at] === SPACE) at++;
    return at;
  }

  /** Adds the quoted field whose content starts at `start`. Returns the index of its closing quote, or INCOMPLETE. */
  #addQuoted(start: number): number {
    const { text, isLast } = this.window;
    const quote = this.#quote;
    const escape = this.#escape;
    let kind = escape === quote ? QUOTED : ESCAPED;
    for (let from = start; ;) {
      const found = text.indexOf(quote, from);
      if (found < 0) return isLast ? invalidData('A quoted field has no closing quote') : INCOMPLETE;
      let escapes = 0;
      if (escape !== quote)
        for (let at = found - escape.length; at >= from && text.startsWith(escape, at); at -= escape.length) escapes++;
      from = found + quote.length;
      if (escapes % 2 === 1) continue;
      if (text.charCodeAt(from) !== quote.charCodeAt(0) || !text.startsWith(quote, from)) {
        this.#add(start, found, kind);
        return found;
      }
      from += quote.length;
      kind = ESCAPED;
    }
  }

  #tooLong(): never {
    const cause = this.#hasQuotes ? 'a closing quote may be missing' : 'check RecordDelimiter';
    throw new SelectError(
      'OverMaxRecordSize',
      `The CSV record is longer than ${inMib(CSV_RECORD_BYTES_MAX)}; ${cause}`,
    );
  }
}

function strayQuote(): never {
  return invalidData(
    'A quoted field contains an unescaped quote or lacks its closing quote; double the quotes in values, or set QuoteEscapeCharacter',
  );
}

/**
 * Throws for a ScanRange that ends inside a quoted field with a line break. A query for the following range would start
 * after that line break, and mistake the rest of the field for a record.
 */
function splitByRange(): never {
  throw new SelectError(
    'UnsupportedScanRangeInput',
    'ScanRange ends inside a record that has a line break in a quoted field',
  );
}
