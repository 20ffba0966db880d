import { formatCallTime, formatRemaining } from '../../views/index.js';
import type { TrafficRates } from '../../operations/index.js';
import { curveLines, type Curve } from '../curves.js';
import type { PanelBox } from '../layout.js';
import { line } from '../line.js';
import { pollMs, type State } from '../state.js';
import { byteRateText, rateText, type PanelContent } from './panel.js';

interface Rate extends Omit<Curve, 'values'> {
  readonly of: (rates: TrafficRates) => number | undefined;
}

/** The graphs in order of importance: a short panel shows only the first ones. */
const CURVES: readonly Rate[] = [
  { name: 'requests', of: (rates) => rates.requestsPerSecond, show: rateText, tone: 'accent' },
  { name: 'bytes in', of: (rates) => rates.receivedBytesPerSecond, show: byteRateText, tone: 'good' },
  { name: 'bytes out', of: (rates) => rates.sentBytesPerSecond, show: byteRateText, tone: 'accent' },
  { name: 'errors', of: (rates) => rates.errorsPerSecond, show: rateText, tone: 'bad' },
  { name: 'p99', of: (rates) => rates.p99Ms, show: formatCallTime, tone: 'warn' },
  { name: 'p50', of: (rates) => rates.p50Ms, show: formatCallTime, tone: 'accent' },
];

export function trafficPanel({ value }: State, { width, height }: PanelBox): PanelContent {
  const { traffic, trafficHistory } = value;
  if (trafficHistory.every((rates) => rates === undefined))
    return { title: 'Traffic', lines: [line('Waiting for two metrics samples.', 'dim')] };
  const curves = CURVES.map(({ of, ...looks }) => ({
    ...looks,
    values: trafficHistory.map((rates) => rates && of(rates)),
  }));
  const { lines, samples } = curveLines(curves, width, height - 1);
  const inflight = traffic === undefined ? '' : ` (${traffic.inflight} in flight)`;
  return { title: `Traffic${inflight}, last ${formatRemaining(samples * pollMs(value))}`, lines };
}
