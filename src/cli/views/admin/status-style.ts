/** What the parts of `cluster status` and `admin heal` share: colours, symbols, paragraphs and problems. */
import stringWidth from 'string-width';
import { sanitize } from '../../../shared/base/index.js';
import { problemText, type Problem } from '../../../shared/health/status/problem.js';
import type { Paint, Palette } from '../output/terminal.js';
import { problemMark, toAscii, type Mark } from './marks.js';
import { wrapWords } from './wrap-words.js';

export interface StatusStyle {
  /** The alias of the server, as it is written in the commands that the output suggests. */
  readonly alias: string;
  readonly width: number;
  readonly paint: Palette;
  readonly hasUnicode: boolean;
}

export const paintOf = (tone: Mark['tone'], { paint }: StatusStyle): Paint =>
  tone === 'warn' ? paint.size : paint[tone];

export const markText = ({ symbol, tone }: Mark, style: StatusStyle): string =>
  paintOf(tone, style)(style.hasUnicode ? symbol : toAscii(symbol));

/** Wraps a text and removes its control characters, because it may come from a server. */
export const paragraph = (text: string, width: number): string[] => wrapWords(sanitize(text), width, stringWidth);

/** @param isCompact if true, the problem's advice follows its cause on the same line instead of starting a new line */
export function problemLines(problem: Problem, style: StatusStyle, isCompact = false): string[] {
  const { cause, advice } = problemText(problem);
  const width = style.width - 2;
  const lines = isCompact
    ? paragraph(`${cause} ${advice}`, width)
    : [...paragraph(cause, width).map((line) => style.paint.strong(line)), ...paragraph(advice, width)];
  return lines.map((line, index) => `${index === 0 ? markText(problemMark(problem), style) : ' '} ${line}`);
}

export const padded = (text: string, width: number): string =>
  text + ' '.repeat(Math.max(0, width - stringWidth(text)));

/** Indented rows whose cells are aligned, without the empty columns. */
export function alignedRows(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => stringWidth(row[column] ?? ''))));
  return rows.map((row) =>
    `  ${widths.flatMap((width, column) => (width === 0 ? [] : padded(row[column] ?? '', width))).join('  ')}`.trimEnd(),
  );
}
