import { formatCallTime, formatRemaining } from '../../views/index.js';
import type { TrafficRates } from '../../operations/index.js';
import { graph } from '../bars.js';
import type { PanelBox } from '../layout.js';
import { line, span, type Line, type Tone } from '../line.js';
import { pollMs, type State } from '../state.js';
import { byteRateText, rateText, type PanelContent } from './panel.js';

interface Curve {
  readonly name: string;
  readonly of: (rates: TrafficRates) => number | undefined;
  readonly show: (value: number) => string;
  readonly tone: Tone;
}

/** The graphs in order of importance: a short panel shows only the first ones. */
const CURVES: readonly Curve[] = [
  { name: 'requests', of: (rates) => rates.requestsPerSecond, show: rateText, tone: 'accent' },
  { name: 'bytes in', of: (rates) => rates.receivedBytesPerSecond, show: byteRateText, tone: 'good' },
  { name: 'bytes out', of: (rates) => rates.sentBytesPerSecond, show: byteRateText, tone: 'accent' },
  { name: 'errors', of: (rates) => rates.errorsPerSecond, show: rateText, tone: 'bad' },
  { name: 'p99', of: (rates) => rates.p99Ms, show: formatCallTime, tone: 'warn' },
  { name: 'p50', of: (rates) => rates.p50Ms, show: formatCallTime, tone: 'accent' },
];
const NAME_COLUMNS = 9;
const VALUE_COLUMNS = 11;
/** Graphs with this many lines give up one to separate them. */
const SPACED_LINES = 4;
/** A short history is stretched to the width, as if it had at least this many samples. */
const SAMPLES_MIN = 15;

export function trafficPanel({ value }: State, { width, height }: PanelBox): PanelContent {
  const { traffic, trafficHistory } = value;
  if (trafficHistory.every((rates) => rates === undefined))
    return { title: 'Traffic', lines: [line('Waiting for two metrics samples.', 'dim')] };
  const columns = width - NAME_COLUMNS - VALUE_COLUMNS - 1;
  const samples = Math.min(columns, Math.max(SAMPLES_MIN, trafficHistory.length));
  const shown = Array.from({ length: columns }, (_, column) =>
    trafficHistory.at(Math.floor((column * samples) / columns) - samples),
  );
  const lines = CURVES.flatMap(({ name, of, show, tone }, index): Line[] => {
    const own = Math.ceil((height - 1 - index) / CURVES.length);
    const gap = own >= SPACED_LINES ? [[]] : [];
    const values = shown.map((rates) => rates && of(rates));
    const known = values.flatMap((one) => one ?? []);
    const label = (text: string, amount: number | undefined): string =>
      text.padEnd(NAME_COLUMNS) + (amount === undefined ? '-' : show(amount)).padStart(VALUE_COLUMNS);
    const labels = [
      span(label(name, traffic && of(traffic)), 'strong'),
      span(label('  peak', known.length === 0 ? undefined : Math.max(...known)), 'dim'),
    ];
    const rows = graph(values, columns, own - gap.length).map((row, at) => [
      labels[at] ?? span(' '.repeat(NAME_COLUMNS + VALUE_COLUMNS)),
      span(` ${row}`, tone),
    ]);
    return [...rows, ...gap];
  });
  const inflight = traffic === undefined ? '' : ` (${traffic.inflight} in flight)`;
  return { title: `Traffic${inflight}, last ${formatRemaining(samples * pollMs(value))}`, lines };
}
