/**
 * The lines of the dashboard's screen. A line consists of spans of text, each with a tone (a colour or style), and is
 * truncated or padded to a width. Colours can be off, so the text must be understandable without them.
 */
import stringWidth from 'string-width';
import { toAscii } from '../views/index.js';

export type Tone = 'plain' | 'good' | 'warn' | 'bad' | 'accent' | 'strong' | 'dim' | 'chosen';

export interface Span {
  readonly text: string;
  readonly tone: Tone;
}

export type Line = readonly Span[];

/**
 * Characters that could move the cursor, change colours or reverse the text direction. `span` shows each as a dot,
 * because the text can contain names that S3 clients have chosen, such as object keys.
 */
const CONTROLS = /[\u0000-\u001f\u007f-\u009f\u2028\u2029\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;

export function span(text: string, tone: Tone = 'plain'): Span {
  return { text: text.replace(CONTROLS, '·'), tone };
}

export function line(text: string, tone: Tone = 'plain'): Line {
  return [span(text, tone)];
}

const GRAPHEMES = new Intl.Segmenter('en', { granularity: 'grapheme' });

/** The number of terminal columns that the text occupies. */
export function widthOf(text: string): number {
  return /^[\x20-\x7e\u2500-\u259f●◐▲✖]*$/.test(text) ? text.length : stringWidth(text);
}

export function lineWidth(spans: Line): number {
  return spans.reduce((sum, { text }) => sum + widthOf(text), 0);
}

/** The line in exactly `width` columns: truncated with `…`, or padded with spaces. */
export function fit(spans: Line, width: number): Line {
  if (width <= 0) return [];
  const total = lineWidth(spans);
  if (total <= width) return total === width ? spans : [...spans, { text: ' '.repeat(width - total), tone: 'plain' }];
  const kept: Span[] = [];
  let left = width - 1;
  for (const { text, tone } of spans) {
    const part = widthOf(text) <= left ? text : cutText(text, left);
    kept.push({ text: part, tone });
    left -= widthOf(part);
    if (part !== text) {
      kept.push({ text: '…', tone });
      break;
    }
  }
  return fit(kept, width);
}

/**
 * Splits the text into pieces of at most `width` columns. `width` must be at least 2, so that a double-width character
 * fits.
 */
export function wrapText(text: string, width: number): string[] {
  const pieces: string[] = [];
  for (let rest = text; rest !== '';) {
    const piece = cutText(rest, width);
    pieces.push(piece);
    rest = rest.slice(piece.length);
  }
  return pieces;
}

/** The longest start of the text that fits into `width` columns. */
function cutText(text: string, width: number): string {
  let [cut, left] = ['', width];
  for (const { segment: character } of GRAPHEMES.segment(text)) {
    left -= widthOf(character);
    if (left < 0) break;
    cut += character;
  }
  return cut;
}

/**
 * A line of `width` columns with `left` at its start, truncated if necessary, and `right` at its end. If `right` alone
 * would fill the line, it is omitted.
 */
export function spread(left: Line, right: Line, width: number): Line {
  const room = width - lineWidth(right);
  return room <= 0 ? fit(left, width) : [...fit(left, room), ...right];
}

/** The escape codes (ECMA-48) of each tone. ATTRIBUTES are not colours, so they also apply with NO_COLOR. */
const COLOURS: Readonly<Partial<Record<Tone, string>>> = { good: '32', warn: '33', bad: '31', accent: '36' };
const ATTRIBUTES: Readonly<Partial<Record<Tone, string>>> = { strong: '1', dim: '2', chosen: '7' };

/** What the terminal can show. */
export interface Looks {
  readonly hasColour: boolean;
  readonly hasUnicode: boolean;
}

/** A character without an ASCII form becomes a question mark for each of its columns. */
const asciiText = (text: string): string => toAscii(text).replace(/[^ -~]+/g, (rest) => '?'.repeat(widthOf(rest)));

/** The line with terminal escape codes. */
export function paintLine(spans: Line, { hasColour, hasUnicode }: Looks): string {
  return spans
    .map(({ text: given, tone }) => {
      const text = hasUnicode ? given : asciiText(given);
      const code = ATTRIBUTES[tone] ?? (hasColour ? COLOURS[tone] : undefined);
      if (code === undefined || text === '') return text;
      return `\u001b[${code}m${text}\u001b[${code === '1' || code === '2' ? '22' : code === '7' ? '27' : '39'}m`;
    })
    .join('');
}

export function plainText(spans: Line): string {
  return spans.map(({ text }) => text).join('');
}
