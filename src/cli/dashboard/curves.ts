/** Labelled graphs of metrics over time, one below the other. The dashboard polls the server for their values. */
import { graph } from './bars.js';
import { span, type Line, type Tone } from './line.js';

export interface Curve {
  readonly name: string;
  /** One value for each poll, oldest first; undefined where the metric was unknown. */
  readonly values: readonly (number | undefined)[];
  readonly show: (value: number) => string;
  readonly tone: Tone;
  /**
   * The value that a bar of full height stands for. If it is unset or a shown value exceeds it, the largest shown value
   * is used.
   */
  readonly top?: number | undefined;
}

const NAME_COLUMNS = 9;
const VALUE_COLUMNS = 11;
/** A graph that gets at least this many lines leaves its last line blank, to separate it from the next graph. */
const SPACED_LINES = 4;
/**
 * If there are fewer values than screen columns, each value is drawn several columns wide. To limit that stretching,
 * the width of a graph stands for at least this many polls, as long as each poll gets a column.
 */
const SAMPLES_MIN = 15;

/**
 * Draws the curves, which share `height` lines. If there are more curves than lines, only the first curves are shown.
 * The returned `samples` is the number of polls that the width of the graphs stands for.
 */
export function curveLines(
  curves: readonly Curve[],
  width: number,
  height: number,
): { lines: Line[]; samples: number } {
  const columns = width - NAME_COLUMNS - VALUE_COLUMNS - 1;
  const samples = Math.min(columns, Math.max(SAMPLES_MIN, ...curves.map(({ values }) => values.length)));
  const lines = curves.flatMap(({ name, values, show, tone, top }, index): Line[] => {
    const own = Math.ceil((height - index) / curves.length);
    const gap = own >= SPACED_LINES ? [[]] : [];
    const shown = Array.from({ length: columns }, (_, column) =>
      values.at(Math.floor((column * samples) / columns) - samples),
    );
    const known = shown.flatMap((one) => one ?? []);
    const label = (text: string, amount: number | undefined): string =>
      text.padEnd(NAME_COLUMNS) + (amount === undefined ? '-' : show(amount)).padStart(VALUE_COLUMNS);
    const labels = [
      span(label(name, values.at(-1)), 'strong'),
      span(label('  peak', known.length === 0 ? undefined : Math.max(...known)), 'dim'),
    ];
    const rows = graph(shown, columns, own - gap.length, top).map((row, at) => [
      labels[at] ?? span(' '.repeat(NAME_COLUMNS + VALUE_COLUMNS)),
      span(` ${row}`, tone),
    ]);
    return [...rows, ...gap];
  });
  return { lines, samples };
}
