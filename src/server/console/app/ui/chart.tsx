/** An SVG line chart over time, with the latest values beside it as text. */
import type { JSX } from 'preact';

export interface Series {
  readonly name: string;
  /** undefined where nothing was measured. */
  readonly values: readonly (number | undefined)[];
  readonly tone: 'a' | 'b' | 'bad';
}

interface ChartProps {
  readonly title: string;
  readonly series: readonly Series[];
  readonly format: (value: number) => string;
  /** How many values fill the width. */
  readonly length: number;
}

const [WIDTH, HEIGHT] = [600, 120];

export function Chart({ title, series, format, length }: ChartProps): JSX.Element {
  const highest = Math.max(...series.flatMap(({ values }) => values.map((value) => value ?? 0)), 0);
  const top = roundUp(highest);
  const x = (index: number, count: number): number => ((length - count + index) * WIDTH) / (length - 1);
  const y = (value: number): number => HEIGHT - 1 - (top === 0 ? 0 : (value / top) * (HEIGHT - 8));
  const line = (values: Series['values']): string => {
    let isDrawn = false;
    return values
      .map((value, index) => {
        if (value === undefined) {
          isDrawn = false;
          return '';
        }
        const command = `${isDrawn ? 'L' : 'M'}${x(index, values.length).toFixed(1)} ${y(value).toFixed(1)}`;
        isDrawn = true;
        return command;
      })
      .join('');
  };
  return (
    <figure class="chart">
      <figcaption>
        <h3>{title}</h3>
        {series.map(({ name, values, tone }) => (
          <span key={name} class={`key ${tone}`}>
            <i />
            {name} <b>{values.at(-1) === undefined ? '–' : format(values.at(-1) ?? 0)}</b>
          </span>
        ))}
      </figcaption>
      <div class="plot">
        <span class="scale">{format(top)}</span>
        <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
          <path class="grid" d={`M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT - 1}H${WIDTH}M0 8H${WIDTH}`} />
          {series.map(({ name, values, tone }) => (
            <path key={name} class={`line ${tone}`} d={line(values)} />
          ))}
        </svg>
      </div>
    </figure>
  );
}

/** Rounds up to 1, 2 or 5 times a power of ten: 130 becomes 200. */
function roundUp(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return ([1, 2, 5, 10].find((step) => step * power >= value) ?? 10) * power;
}
