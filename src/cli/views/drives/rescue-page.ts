/** The report of `rescue scan` as a self-contained HTML page: the counts, and a chart of drives x objects. */
import type { DamageMapColumn } from '../../offline/index.js';
import { NO_COLOURS } from '../output/terminal.js';
import { rescueSentence, type ShownProblem, type ShownScan } from './rescue.js';
import { formatSize } from '../output/size.js';
import { formatTime } from '../output/time.js';

export interface RescuePage extends ShownScan {
  readonly columns: readonly DamageMapColumn[];
  /** The first lost or degraded versions. */
  readonly problems: readonly ShownProblem[];
  readonly problemCount: number;
  readonly createdAt: Date;
}

const CELL_PX = 14;
const WIDTH_PX = 1024;
const STYLE = `body{font:14px/1.5 system-ui,sans-serif;margin:2em auto;max-width:80em;padding:0 1em;color:#1c2733;background:#fff}
table{border-collapse:collapse;margin:1em 0}td,th{border:1px solid #c9d1d9;padding:.2em .6em;text-align:left;vertical-align:top}td.n{text-align:right}
.bad{color:#b3261e}svg{display:block;background:#f2f4f6}.scroll{overflow-x:auto}.key span{display:inline-block;width:1em;height:1em;vertical-align:-.15em;margin:0 .3em 0 1em}`;
const GOOD = '#2e8b57';
const LOST = '#b3261e';
const NONE = '#e3e7ea';

export function rescuePage(page: RescuePage): string {
  const { report, sets, strays, problems, problemCount, createdAt } = page;
  const buckets = [...report.buckets, ['system objects', report.system] as const].map(
    ([name, c]) =>
      `<tr><td>${escape(name)}</td>${[c.whole, c.degraded, c.lost, c.leftover].map((n) => `<td class="n">${n}</td>`).join('')}<td class="n">${formatSize(c.readableBytes)}</td><td class="n">${formatSize(c.lostBytes)}</td></tr>`,
  );
  const lines = problems.map(
    ({ bucket, key, versionId, verdict, size, why }) =>
      `<tr><td class="${verdict === 'lost' ? 'bad' : ''}">${verdict}</td><td>${escape(`${bucket}/${key}`)}</td><td>${escape(versionId)}</td><td class="n">${formatSize(size)}</td><td>${escape(why)}</td></tr>`,
  );
  const rest =
    problemCount > problems.length
      ? `<p>${problemCount - problems.length} more are not shown; <code>mts rescue scan --json</code> lists all.</p>`
      : '';
  return `<!doctype html><html lang="en"><head><meta charset="utf-8"><title>Drive recovery report</title><style>${STYLE}</style></head><body>
<h1>Drive recovery report</h1><p>${escape(rescueSentence(report, NO_COLOURS))} Scanned at ${escape(formatTime(createdAt))}.</p>
<h2>Drives and objects</h2>${damageMap(page)}
<p class="key"><span style="background:${GOOD}"></span>all shards present<span style="background:${mixed(0.5)}"></span>shards of half of the objects<span style="background:${LOST}"></span>no shards<span style="background:${NONE}"></span>not in this erasure set. In the bottom row, red marks lost objects and yellow marks degraded objects (readable, but missing from some drives).</p>
<h2>Drives</h2><table><tr><th>Drive</th><th>Position</th><th>Note</th></tr>${sets.flatMap((set) => set.drives.map(({ path, slot, remark }) => `<tr><td>${escape(path)}</td><td>${escape(set.name)}, ${slot === undefined ? 'position unknown' : `drive ${slot + 1} of ${set.size}`}</td><td>${escape(remark)}</td></tr>`)).join('')}${strays.map(({ path, remark }) => `<tr><td>${escape(path)}</td><td class="bad">unknown</td><td>${escape(remark)}</td></tr>`).join('')}</table>
<h2>Buckets</h2><table><tr><th>Bucket</th><th>Healthy</th><th>Degraded</th><th>Lost</th><th>Leftover</th><th>Readable</th><th>Lost bytes</th></tr>${buckets.join('')}</table>
${lines.length === 0 ? '' : `<h2>Problems</h2><table><tr><th>State</th><th>Object</th><th>Version</th><th>Size</th><th>Reason</th></tr>${lines.join('')}</table>${rest}`}
</body></html>
`;
}

/** The chart. Each row is a drive, and each column is a range of objects that are consecutive by name. */
function damageMap({ columns, sets }: RescuePage): string {
  const rows = sets.flatMap(({ name, drives }) =>
    drives.map(({ path, slot }) => ({ path, label: `${name}, drive ${slot === undefined ? '?' : slot + 1}` })),
  );
  const width = Math.max(1, Math.floor(WIDTH_PX / Math.max(1, columns.length)));
  const cell = (x: number, y: number, fill: string, title: string): string =>
    `<rect x="${x * width}" y="${y * CELL_PX}" width="${width}" height="${CELL_PX - 1}" fill="${fill}"><title>${escape(title)}</title></rect>`;
  const cells = columns.flatMap((column, x) => {
    const { firstName, lastName, objects, lost, degraded, good, seen } = column;
    const span = objects === 1 ? firstName : `${firstName} to ${lastName} (${objects})`;
    const own = rows.map(({ path }, y) => {
      const [has, of] = [good[y] ?? 0, seen[y] ?? 0];
      return cell(x, y, of === 0 ? NONE : mixed(has / of), `${path}: ${has} of ${of} healthy, ${span}`);
    });
    const sum = lost > 0 ? LOST : degraded > 0 ? '#d9a400' : GOOD;
    return [...own, cell(x, rows.length + 0.5, sum, `${lost} lost, ${degraded} degraded, ${span}`)];
  });
  const labels = rows.map(
    ({ label }, y) =>
      `<text x="${columns.length * width + 6}" y="${y * CELL_PX + 11}" font-size="11">${escape(label)}</text>`,
  );
  return `<div class="scroll"><svg width="${columns.length * width + 160}" height="${(rows.length + 2) * CELL_PX}" role="img" aria-label="drives and objects">${cells.join('')}${labels.join('')}</svg></div>`;
}

/** From red (0) over yellow to green (1). */
function mixed(fraction: number): string {
  if (fraction >= 1) return GOOD;
  return fraction <= 0 ? LOST : `hsl(${Math.round(10 + 90 * fraction)} 65% 45%)`;
}

function escape(text: string): string {
  return text.replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);
}
