/** How full the cluster is, and how fast it fills. */
import type { Capacity } from '../../operations/index.js';
import { formatPercent, formatRemaining, formatRoughDuration, formatTightSize } from '../../framework/index.js';
import { bar, fillTone, graph } from '../bars.js';
import type { PanelBox } from '../layout.js';
import { line, span, type Line } from '../line.js';
import type { State } from '../state.js';
import type { PanelContent } from './panel.js';

const DAY_MS = 86_400_000;
const SCALE_COLUMNS = 10;

export function capacityPanel({ value: { capacity } }: State, { width, height }: PanelBox): PanelContent {
  if (capacity === undefined) return { title: 'Capacity', lines: [line('Not reported by the drives.', 'dim')] };
  const { usedBytes, freeBytes, history, atMs } = capacity;
  const total = usedBytes + freeBytes;
  const used = `${formatPercent(usedBytes, total)} of ${formatTightSize(total)}, ${formatTightSize(freeBytes)} free `;
  const spanMs = atMs - (history[0]?.atMs ?? atMs);
  return {
    title: spanMs === 0 ? 'Capacity' : `Capacity, last ${formatRemaining(spanMs)}`,
    lines: [
      [
        span(used, 'strong'),
        span(bar(usedBytes / total, Math.max(0, width - used.length)), fillTone(usedBytes / total)),
      ],
      growthLine(capacity),
      ...changeGraph(capacity, width - SCALE_COLUMNS, height - 3),
    ],
  };
}

const signed = (bytes: number): string => `${bytes < 0 ? '-' : '+'}${formatTightSize(Math.round(Math.abs(bytes)))}`;

function growthLine({ bytesPerSecond, freeBytes }: Capacity): Line {
  if (bytesPerSecond === undefined) return line('Measuring the growth.', 'dim');
  if (bytesPerSecond === 0) return line('Not growing');
  const rate = `${signed(bytesPerSecond * 3600)}/h`;
  if (bytesPerSecond < 0) return line(`${rate}, shrinking`);
  const leftMs = (freeBytes / bytesPerSecond) * 1000;
  const left = leftMs > 365 * DAY_MS ? 'over a year' : formatRoughDuration(leftMs);
  return line(`${rate}, full in ${left}`, leftMs < 7 * DAY_MS ? 'warn' : 'plain');
}

/** The change since the first sample, which would be invisible on the scale of the drives. */
function changeGraph({ history }: Capacity, width: number, height: number): Line[] {
  const [first, second] = history;
  if (first === undefined || second === undefined) return [];
  const changes = Array.from({ length: width }, (_, column) => {
    const sample = history[Math.round((column * (history.length - 1)) / (width - 1))] ?? first;
    return sample.usedBytes - first.usedBytes;
  });
  const [least, most] = [Math.min(...changes), Math.max(...changes)];
  return graph(
    changes.map((change) => change - least),
    width,
    height,
  ).map((row, index) => {
    const label = index === 0 && most > least ? signed(most) : index === height - 1 ? signed(least) : '';
    return [span(`${label} `.padStart(SCALE_COLUMNS), 'dim'), span(row, 'good')];
  });
}
