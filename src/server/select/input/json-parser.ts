/**
 * Parses JSON values in a window, the part of an object that is in memory. Unlike JSON.parse it keeps 64-bit integers
 * and the order of members, counts lines, and can validate a value without building it.
 */
import { invalidData, quoted, SelectError } from '../errors.js';
import { JSON_DEPTH_MAX, RECORD_VALUES_MAX } from '../limits.js';
import { reserve, reserveText } from '../memory.js';
import { Decimal } from '../values/decimal.js';
import { parseNumber } from '../values/numbers.js';
import type { Value } from '../values/value.js';
import type { TextWindow } from './text-window.js';
import type { Projection } from './value-records.js';

/** Thrown when the window ends inside a value. The caller reads more input and parses the value again. */
export const NEEDS_INPUT = new Error('the window ends inside a JSON value');

export const END = -1;
export const [QUOTE, COMMA, COLON, OPEN_LIST, CLOSE_LIST, OPEN_STRUCT, CLOSE_STRUCT] = [
  0x22, 0x2c, 0x3a, 0x5b, 0x5d, 0x7b, 0x7d,
];
const [TAB, LF, CR, SPACE, PLUS, MINUS, POINT, ZERO, BACKSLASH, LOWER_E] = [
  9, 10, 13, 0x20, 0x2b, 0x2d, 0x2e, 0x30, 0x5c, 0x65,
];
/** Matches a decimal fraction with more significant digits than a 64-bit float can hold. */
const LONG_FRACTION = /^-?(?:0\.0*[1-9]\d{17,}|(?=[1-9][\d.]{18})\d+\.\d+)$/;
const KEYWORDS = [
  ['true', true],
  ['false', false],
  ['null', null],
] as const;

export class JsonParser {
  /** The index in the window. */
  at = 0;
  line = 1;
  /** The line on which the current record starts; syntax errors mention another line only if it differs. */
  recordLine = 1;
  knowsLines = true;
  #valueCount = 0;

  constructor(private readonly window: Pick<TextWindow, 'bytes' | 'text' | 'isLast' | 'decode'>) {}

  /** Skips whitespace and returns the next byte, or END at the end of the object. */
  peek(): number {
    const { bytes } = this.window;
    for (; this.at < bytes.length; this.at++) {
      const byte = bytes[this.at] as number;
      if (byte === LF) this.line++;
      else if (byte !== SPACE && byte !== CR && byte !== TAB) return byte;
    }
    if (!this.window.isLast) throw NEEDS_INPUT;
    return END;
  }

  take(byte: number): boolean {
    if (this.peek() !== byte) return false;
    this.at++;
    return true;
  }

  /** After an item or a member: true if another follows, false if the closing bracket does. */
  hasMore(closing: number): boolean {
    if (this.take(COMMA)) return true;
    return this.take(closing) ? false : this.#fail(`"," or "${String.fromCharCode(closing)}"`);
  }

  /** Consumes a member's name and the colon after it. Returns the name, or an empty string if `isKept` is false. */
  name(isKept = true): string {
    if (this.peek() !== QUOTE) this.#fail('a name in double quotes');
    const name = this.#string(isKept);
    if (!this.take(COLON)) this.#fail('":"');
    return name;
  }

  /** @param projection if the value is a JSON object, decides which of its members are built; the rest are skipped */
  value(projection: Projection): Value {
    this.#valueCount = 0;
    return this.#value(0, true, projection);
  }

  skip(): void {
    this.#value(0, false, undefined);
  }

  #value(depth: number, isKept: boolean, projection: Projection): Value {
    if (isKept) this.#countValue();
    const byte = this.peek();
    if (byte === QUOTE) return this.#string(isKept);
    if (byte === MINUS || isDigit(byte)) return this.#number(isKept);
    if (byte !== OPEN_STRUCT && byte !== OPEN_LIST) return this.#keyword();
    if (depth >= JSON_DEPTH_MAX) invalidData(`The JSON record is nested more than ${JSON_DEPTH_MAX} levels deep`);
    this.at++;
    if (byte === OPEN_LIST) {
      const items: Value[] = [];
      if (this.take(CLOSE_LIST)) return items;
      do {
        const item = this.#value(depth + 1, isKept, undefined);
        if (isKept) items.push(item);
      } while (this.hasMore(CLOSE_LIST));
      return items;
    }
    const members = isKept ? new Map<string, Value>() : undefined;
    if (this.take(CLOSE_STRUCT)) return members;
    do {
      const name = this.name(isKept);
      if (members !== undefined && (projection === undefined || projection(name)))
        members.set(name, this.#value(depth + 1, true, undefined));
      else this.#value(depth + 1, false, undefined);
    } while (this.hasMore(CLOSE_STRUCT));
    return members;
  }

  #countValue(): void {
    // Check now and then that the heap has room: a growing array or map allocates in proportion to its whole size.
    if (++this.#valueCount % 65_536 === 0) reserve(this.#valueCount * 64);
    if (this.#valueCount > RECORD_VALUES_MAX)
      throw new SelectError(
        'OverMaxRecordSize',
        `The query uses more than ${RECORD_VALUES_MAX} values of one JSON record; select from its arrays with FROM S3Object[*].name[*]`,
      );
  }

  #string(isKept: boolean): string {
    const { bytes } = this.window;
    const start = this.at;
    let hasEscapes = false;
    let at = start + 1;
    for (; at < bytes.length && bytes[at] !== QUOTE; at++) {
      const byte = bytes[at] as number;
      if (byte < SPACE) break;
      if (byte !== BACKSLASH) continue;
      hasEscapes = true;
      if (bytes[at + 1] === QUOTE || bytes[at + 1] === BACKSLASH) at++;
    }
    this.at = at;
    if (bytes[at] !== QUOTE) this.#fail('a closing quote');
    this.at++;
    if (!isKept) return '';
    reserveText(at - start);
    if (!hasEscapes) return this.window.decode(start + 1, at);
    const literal = this.window.decode(start, at + 1);
    try {
      return JSON.parse(literal) as string;
    } catch {
      return invalidData(`Invalid JSON${this.#position()}: invalid escape sequence in ${quoted(literal.slice(1, -1))}`);
    }
  }

  #number(isKept: boolean): Value {
    const { bytes, text, isLast } = this.window;
    const start = this.at;
    if (bytes[this.at] === MINUS) this.at++;
    if (bytes[this.at] === ZERO && isDigit(bytes[this.at + 1])) this.#fail('a number without leading zeros');
    this.#digits();
    if (bytes[this.at] === POINT) {
      this.at++;
      this.#digits();
    }
    if (((bytes[this.at] ?? 0) | 0x20) === LOWER_E) {
      this.at += bytes[this.at + 1] === PLUS || bytes[this.at + 1] === MINUS ? 2 : 1;
      this.#digits();
    }
    if (this.at === bytes.length && !isLast) throw NEEDS_INPUT;
    if (!isKept) return undefined;
    reserveText(this.at - start);
    const literal = text.slice(start, this.at);
    const exact = literal.length > 18 && LONG_FRACTION.test(literal) ? Decimal.parse(literal) : undefined;
    return exact ?? parseNumber(literal) ?? invalidData(`The number ${quoted(literal)} is out of range`);
  }

  #digits(): void {
    const { bytes } = this.window;
    if (!isDigit(bytes[this.at])) this.#fail('a digit');
    while (isDigit(bytes[this.at])) this.at++;
  }

  #keyword(): Value {
    const { text, isLast } = this.window;
    for (const [word, value] of KEYWORDS) {
      if (!text.startsWith(word, this.at)) continue;
      this.at += word.length;
      return value;
    }
    if (text.length - this.at < 'false'.length && !isLast) throw NEEDS_INPUT;
    return this.#fail('a value');
  }

  #position(): string {
    return this.knowsLines && this.line !== this.recordLine ? ` on line ${this.line}` : '';
  }

  #fail(expected: string): never {
    const { bytes, isLast } = this.window;
    if (this.at >= bytes.length && !isLast) throw NEEDS_INPUT;
    const [rest = ''] = bytes.toString('utf8', this.at, this.at + 20).split(/[\r\n]/);
    const found = this.at >= bytes.length ? 'the end of the object' : rest === '' ? 'a line break' : quoted(rest);
    return invalidData(`Invalid JSON${this.#position()}: expected ${expected} but found ${found}`);
  }
}

/** Parses one complete value that is already in memory. */
export function parseJsonValue(bytes: Buffer): Value {
  reserveText(bytes.length);
  const decode = (start: number, end: number): string => bytes.toString('utf8', start, end);
  const parser = new JsonParser({ bytes, text: bytes.toString('latin1'), isLast: true, decode });
  if (decode(0, 3) === '\ufeff') parser.at = 3;
  const value = parser.value(undefined);
  return parser.peek() === END ? value : invalidData('Invalid JSON: more text follows the value');
}

const isDigit = (byte: number | undefined): boolean => byte !== undefined && byte >= ZERO && byte <= ZERO + 9;
