/** How full the cluster is, and when it will be full. */
import { plural } from '../../../shared/base/index.js';
import { HORIZON_DAYS, isFullSoon, wholeDays } from '../../../shared/health/status/checks/forecast.js';
import { SAMPLES_NEEDED, type Forecast } from '../../../shared/health/status/history/forecast.js';
import type { SpaceReport } from '../../../shared/space/index.js';
import type { Capacity } from '../../operations/index.js';
import { formatPercent, formatRemaining, formatSize } from '../../views/index.js';
import { bar, fillTone, graph } from '../bars.js';
import type { PanelBox } from '../layout.js';
import { line, span, type Line } from '../line.js';
import type { State } from '../state.js';
import type { PanelContent } from './panel.js';

const SCALE_COLUMNS = 10;
const SHARES_MAX = 3;

export function capacityPanel(
  { value: { capacity, space, cluster }, isZoomed }: State,
  { width, height }: PanelBox,
): PanelContent {
  if (capacity === undefined) return { title: 'Capacity', lines: [line('Not reported by the drives.', 'dim')] };
  const { usedBytes, freeBytes, history, atMs } = capacity;
  const total = usedBytes + freeBytes;
  const used = `${formatPercent(usedBytes, total)} of ${formatSize(total)}, ${formatSize(freeBytes)} free `;
  const spanMs = atMs - (history[0]?.atMs ?? atMs);
  const shares = shareLines(space).slice(0, Math.max(0, height - 3));
  return {
    title: `Capacity without parity${spanMs === 0 || !isZoomed ? '' : `, last ${formatRemaining(spanMs)}`}`,
    lines: [
      [
        span(used, 'strong'),
        span(bar(usedBytes / total, Math.max(0, width - used.length)), fillTone(usedBytes / total)),
      ],
      forecastLine(cluster?.forecast),
      ...shares,
      ...(isZoomed ? changeGraph(capacity, width - SCALE_COLUMNS, height - 3 - shares.length) : []),
    ],
  };
}

/**
 * A line about the server's last measurement of what occupies its drives: the age of the measurement, how many drives
 * it covers (if not all), and the largest categories, such as parity or noncurrent versions.
 */
function shareLines(space: SpaceReport | undefined): Line[] {
  if (space?.counted === undefined) return [];
  const { categories, used, ageMs, drives } = space.counted;
  const coverage = drives < space.drives ? `, ${drives}/${space.drives} drives` : '';
  const shares = categories
    .filter(({ bytes }) => bytes >= used.bytes / 100)
    .sort((a, b) => b.bytes - a.bytes)
    .slice(0, SHARES_MAX)
    .map(({ category, bytes }) => `${category} ${formatPercent(bytes, used.bytes)}`);
  return [[span(`${formatRemaining(ageMs)} ago${coverage}: `, 'dim'), span(shares.join(', '))]];
}

const signed = (bytes: number): string => `${bytes < 0 ? '-' : '+'}${formatSize(Math.round(Math.abs(bytes)))}`;

function forecastLine(forecast: Forecast | undefined): Line {
  if (forecast === undefined) return line('This server has no forecast.', 'dim');
  const [first, second] = forecast.pools;
  if (first === undefined) return line(`Forecast: ${forecast.samples} of ${SAMPLES_NEEDED} daily samples`, 'dim');
  if (first.daysLeft === undefined) return line('Not growing');
  const left = first.daysLeft > HORIZON_DAYS ? 'over a year' : `about ${plural(wholeDays(first.daysLeft), 'day')}`;
  const subject = second === undefined ? 'Full' : `Pool ${first.pool + 1} is full`;
  return line(`${subject} in ${left}`, isFullSoon(first) ? 'warn' : 'plain');
}

/** A graph of the change in used space since the first sample. On the scale of the total capacity it would be flat. */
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
