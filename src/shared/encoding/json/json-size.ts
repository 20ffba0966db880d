/** Bounds what parsing a large JSON text costs, with one fast pass that builds nothing. */
import { SchemaError } from './error.js';

/** The maximum number of values in one step, that is, in the text that one call of the JSON parser gets. */
const VALUES_MAX = 200_000;
const FIELDS_MAX = 60_000;
const PART_LENGTH_MAX = 4 * 1024 * 1024;
/** Limits for white space and escapes, which the parser handles slowly, character by character. */
const SPACES_MAX = 64 * 1024;
const STRING_LENGTH_MAX = 2 * 1024 * 1024;
/** `jsonParts` starts a new part at the first top-level field after this many characters. */
const PART_LENGTH = 32 * 1024;

const [QUOTE, BACKSLASH, COMMA, COLON, NEWLINE, SPACE] = [0x22, 0x5c, 0x2c, 0x3a, 0x0a, 0x20];
/** Setting `BRACE_BIT` turns the codes of `[` and `]` into those of `{` and `}`, so one comparison covers both. */
const [BRACE_BIT, OPEN, CLOSE] = [0x20, 0x7b, 0x7d];

export interface JsonPart {
  /** An object with some of the fields, or the whole document. */
  readonly text: string;
  /** The number of lines in the document before this part. */
  readonly lineOffset: number;
  readonly valueCount: number;
}

/** Throws SchemaError if a document is too complex to be parsed in one step. It does not check the syntax. */
export function checkJsonSize(text: string): void {
  scan(text, Infinity).next();
}

/** Divides a top-level object into objects that can each be parsed in one step. Throws SchemaError. */
export function jsonParts(text: string): Iterable<JsonPart> {
  return scan(text, /^\s*\{/.test(text) ? PART_LENGTH : Infinity);
}

function* scan(text: string, partLength: number): Generator<JsonPart, void> {
  let [start, lineOffset, lines, depth, valueCount, fieldCount, spaces] = [0, 0, 0, 0, 0, 0, 0];
  const refuse = (problem: string): never => {
    throw new SchemaError(problem, [], lines + 1);
  };
  const part = (end: number, close: string): JsonPart => ({
    text: (start === 0 ? '' : '{') + text.slice(start, end) + close,
    lineOffset,
    valueCount,
  });
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (at - start > PART_LENGTH_MAX) refuse(`a value is longer than ${PART_LENGTH_MAX} characters`);
    if (code <= SPACE) {
      if (code === NEWLINE) lines++;
      if (++spaces > SPACES_MAX) refuse(`more than ${SPACES_MAX} white space characters in a row`);
      continue;
    }
    spaces = 0;
    if (code === QUOTE) {
      const limit = at + STRING_LENGTH_MAX;
      for (at++; at < text.length && text.charCodeAt(at) !== QUOTE; at += text.charCodeAt(at) === BACKSLASH ? 2 : 1)
        if (at > limit) refuse(`a string is longer than ${STRING_LENGTH_MAX} characters`);
    } else if (code === COLON) {
      if (++fieldCount > FIELDS_MAX) refuse(`a value has more than ${FIELDS_MAX} fields`);
    } else if ((code | BRACE_BIT) === CLOSE) depth--;
    else if (code === COMMA || (code | BRACE_BIT) === OPEN) {
      if (++valueCount > VALUES_MAX) refuse(`a value has more than ${VALUES_MAX} items and fields`);
      if (code !== COMMA) depth++;
      else if (depth === 1 && at - start >= partLength && isFieldAt(text, at + 1)) {
        yield part(at, '}');
        [start, lineOffset, valueCount, fieldCount] = [at + 1, lines, 0, 0];
      }
    }
  }
  yield part(text.length, '');
}

/** True if a field starts here. A split is made only before a field, so that a trailing comma stays a syntax error. */
function isFieldAt(text: string, at: number): boolean {
  const field = /\s*"/y;
  field.lastIndex = at;
  return field.test(text);
}
