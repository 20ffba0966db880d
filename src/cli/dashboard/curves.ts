/** Labelled graphs of figures over time, one below the other. */
import { graph } from './bars.js';
import { span, type Line, type Tone } from './line.js';

export interface Curve {
  readonly name: string;
  /** One for each poll, oldest first; undefined where the figure was unknown. */
  readonly values: readonly (number | undefined)[];
  readonly show: (value: number) => string;
  readonly tone: Tone;
  /** The value of a full column; by default the largest one that is shown. */
  readonly top?: number | undefined;
}

const NAME_COLUMNS = 9;
const VALUE_COLUMNS = 11;
/** Graphs with this many lines give up one to separate them. */
const SPACED_LINES = 4;
/** A short history is stretched to the width, as if it had at least this many samples. */
const SAMPLES_MIN = 15;

/** If there are more curves than lines, the first ones are shown. `samples` is the number of polls that the width spans. */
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
