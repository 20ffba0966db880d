/** LIKE, SUBSTRING, TRIM and CHAR_LENGTH. Positions and lengths count Unicode code points. */
import { invalidData, quoted } from '../errors.js';
import { PATTERN_LENGTH_MAX } from '../limits.js';

export type TrimSide = 'LEADING' | 'TRAILING' | 'BOTH';

const [ANY_TEXT, ANY_CHARACTER] = [-1, -2];

const widthOf = (codePoint: number | undefined): number => (codePoint !== undefined && codePoint > 0xffff ? 2 : 1);

/** The index that lies a number of code points after `from`, or the end of the text. */
function advance(text: string, from: number, count: number): number {
  let at = from;
  for (let left = count; left > 0 && at < text.length; left--) at += widthOf(text.codePointAt(at));
  return at;
}

export function characterCount(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; count++) at += widthOf(text.codePointAt(at));
  return count;
}

/** @param position counts from 1. Positions below 1 count toward the length: `substring('abc', 0, 2)` is `a`. */
export function substring(text: string, position: number, length: number): string {
  const start = advance(text, 0, position - 1);
  return text.slice(start, advance(text, start, length + Math.min(0, position - 1)));
}

export function trim(text: string, characters: string, side: TrimSide): string {
  const removed = new Set(characters);
  let [start, end] = [0, text.length];
  while (side !== 'TRAILING' && start < end) {
    const next = start + widthOf(text.codePointAt(start));
    if (!removed.has(text.slice(start, next))) break;
    start = next;
  }
  while (side !== 'LEADING' && end > start) {
    const previous = end - widthOf(text.codePointAt(end - 2));
    if (!removed.has(text.slice(previous, end))) break;
    end = previous;
  }
  return text.slice(start, end);
}

/**
 * Compiles a LIKE pattern, in which `%` matches any text and `_` one character. In the worst case, a match takes time
 * proportional to the length of the text times the length of the pattern.
 */
export function likeMatcher(pattern: string, escape: string): (text: string) => boolean {
  if (characterCount(escape) > 1) invalidData(`ESCAPE must be one character, not ${quoted(escape)}`);
  if (pattern.length > PATTERN_LENGTH_MAX)
    invalidData(`A LIKE pattern is longer than ${PATTERN_LENGTH_MAX} characters`);
  const tokens: number[] = [];
  /** The literal text between the `%` wildcards. */
  const segments: string[] = [];
  let [segment, isEscaped] = ['', false];
  for (const character of pattern) {
    if (!isEscaped && character === escape) {
      isEscaped = true;
      continue;
    }
    if (!isEscaped && character === '%') {
      tokens.push(ANY_TEXT);
      segments.push(segment);
      segment = '';
    } else {
      tokens.push(!isEscaped && character === '_' ? ANY_CHARACTER : (character.codePointAt(0) as number));
      segment += character;
    }
    isEscaped = false;
  }
  if (isEscaped) invalidData(`The LIKE pattern ${quoted(pattern)} ends with its escape character`);
  if (tokens.includes(ANY_CHARACTER)) return (text) => matchesTokens(text, tokens);
  const [prefix, ...middle] = segments;
  const suffix = segment;
  if (prefix === undefined) return (text) => text === suffix;
  return (text) => {
    if (!text.startsWith(prefix) || !text.endsWith(suffix)) return false;
    let at = prefix.length;
    for (const part of middle) {
      const found = text.indexOf(part, at);
      if (found < 0) return false;
      at = found + part.length;
    }
    return at <= text.length - suffix.length;
  };
}

/** On a mismatch, backtracks only to the most recent `%`, which then matches one more character. */
function matchesTokens(text: string, tokens: readonly number[]): boolean {
  let [at, next, wildcard, retry] = [0, 0, -1, 0];
  while (at < text.length) {
    const token = tokens[next];
    const codePoint = text.codePointAt(at);
    if (token === ANY_TEXT) {
      wildcard = next++;
      retry = at;
    } else if (token === ANY_CHARACTER || token === codePoint) {
      at += widthOf(codePoint);
      next++;
    } else if (wildcard >= 0) {
      next = wildcard + 1;
      at = retry = advance(text, retry, 1);
    } else return false;
  }
  while (tokens[next] === ANY_TEXT) next++;
  return next === tokens.length;
}
