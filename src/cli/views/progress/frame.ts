/** Lays out the progress display for a terminal of a given size. */
import { escapeControls } from '../../../shared/base/index.js';
import { formatSize } from '../output/size.js';
import type { Palette } from '../output/terminal.js';
import type { Pace, Status } from './status.js';
import { byteFields, countFields, etaText, percentText, rateText, stallText } from './text.js';

// Imported dynamically: a static import would add its Unicode tables to the bundle that even a small copy loads.
const { default: stringWidth } = await import('string-width');

const GAP = '  ';
/** The columns reserved for the figures beside the bar, so that the bar's length does not change with the figures. */
const FIGURES_COLUMNS = 56;
const BAR_COLUMNS = { min: 8, max: 60 };
const NAME_COLUMNS_MIN = 28;

const graphemes = new Intl.Segmenter();

/**
 * The lines of the display, each narrower than the terminal. If the terminal has six or more rows, the display takes at
 * most half of them, and leaves the rest to other output.
 */
export function progressFrame(status: Status, columns: number, rows: number, paint: Palette): string[] {
  const width = Math.max(1, columns - 2);
  const height = Math.max(Math.min(3, rows), Math.floor(rows / 2));
  const barColumns = Math.min(BAR_COLUMNS.max, width - FIGURES_COLUMNS);
  const bars = barColumns < BAR_COLUMNS.min ? [] : [bar(status, barColumns, paint)];
  const lines = [
    ...flow([...bars, paint.strong(percentText(status)), ...byteFields(status)], width),
    ...flow(countFields(status, paint), width),
  ];
  if (status.stall !== undefined)
    lines.push(paint.size(shorten(escapeControls(stallText(status.stall)), width, 'start')));
  const { files } = status;
  const free = height - lines.length;
  const shown = files.length > free ? files.slice(0, Math.max(0, free - 1)) : files;
  lines.push(...fileLines(shown, width - GAP.length, paint).map((line) => GAP + line));
  if (shown.length < files.length) lines.push(...flow([`${GAP}and ${files.length - shown.length} more`], width));
  return lines.slice(0, height).map((line) => ` ${line}`);
}

function bar({ fraction = 0 }: Pace, columns: number, paint: Palette): string {
  const filled = Math.max(0, Math.floor(fraction * columns));
  return paint.good('█'.repeat(filled)) + '░'.repeat(columns - filled);
}

/** Fills lines with fields, and never splits a field. A field that is wider than `width` is dropped. */
function flow(fields: readonly string[], width: number): string[] {
  const lines: string[] = [];
  for (const field of fields) {
    const longer = `${lines.at(-1)}${GAP}${field}`;
    if (lines.length > 0 && stringWidth(longer) <= width) lines[lines.length - 1] = longer;
    else if (stringWidth(field) <= width) lines.push(field);
  }
  return lines;
}

/**
 * One line for each file in progress. On a narrow terminal, the bar is dropped first, then the time left, the rate and
 * the size. The percentage and the name always stay.
 */
function fileLines(files: Status['files'], width: number, paint: Palette): string[] {
  if (width < 8) return [];
  return files.map((file) => {
    const cells = [
      ...(width >= 100 ? [bar(file, 20, paint)] : []),
      percentText(file).padStart(4),
      formatSize(file.sizeBytes).padStart(8),
      rateText(file.bytesPerSecond).padStart(10),
      etaText(file).slice(0, 11).padEnd(11),
    ];
    const nameColumns = (): number => width - stringWidth(cells.join(GAP) + GAP);
    while (cells.length > 1 && nameColumns() < NAME_COLUMNS_MIN) cells.pop();
    return [...cells, shorten(escapeControls(file.name), nameColumns(), 'end')].join(GAP);
  });
}

function shorten(text: string, width: number, kept: 'start' | 'end'): string {
  if (stringWidth(text) <= width) return text;
  const characters = Array.from(graphemes.segment(text), ({ segment }) => segment);
  let [short, free] = ['', width - 1];
  for (const character of kept === 'end' ? characters.reverse() : characters) {
    if ((free -= stringWidth(character)) < 0) break;
    short = kept === 'end' ? character + short : short + character;
  }
  return kept === 'end' ? `…${short}` : `${short}…`;
}
