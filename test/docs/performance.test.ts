/** The chart and the README's headlines follow from the tables of the performance page. `npm run docs` redraws the chart. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

function ratiosOf(heading: string): { readonly label: string; readonly ratio: number }[] {
  const section =
    read('docs/performance.md')
      .split('\n## ')
      .find((text) => text.startsWith(heading)) ?? '';
  return [...section.matchAll(/^\| ([^|]+) \|.* ([\d.]+) \|$/gm)].map(([, label = '', ratio]) => ({
    label,
    ratio: Number(ratio),
  }));
}

const server = ratiosOf('How fast is the server?');

it('the chart shows the ratios of the table', async () => {
  const [rowHeight, axis, pixelsPerDoubling] = [24, 440, 110];
  const height = (server.length + 2) * rowHeight;
  const rows = server.map(({ label, ratio }, index) => {
    const [y, length] = [(index + 1.5) * rowHeight, Math.round(Math.log2(ratio) * pixelsPerDoubling)];
    return (
      `<text x="12" y="${y + 13}">${label}</text>` +
      `<rect x="${axis + Math.min(length, 0)}" y="${y}" width="${Math.abs(length)}" height="17" fill="${length < 0 ? '#c2571a' : '#2166ac'}"/>` +
      `<text x="${axis + Math.max(length, 0) + 6}" y="${y + 13}">${ratio.toFixed(2)}</text>`
    );
  });
  const chart = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 760 ${height}" width="760" font-family="sans-serif" font-size="13">`,
    `<rect width="760" height="${height}" fill="#fff"/>`,
    `<text x="${axis - 8}" y="22" text-anchor="end">MinIO is faster</text><text x="${axis + 8}" y="22">mts is faster (logarithmic scale)</text>`,
    ...rows,
    `<path d="M${axis} 8V${height - 8}" stroke="#333"/>`,
    '</svg>\n',
  ];
  await expect(chart.join('\n')).toMatchFileSnapshot(join(root, 'docs/images/performance.svg'));
});

it('the README quotes the worst ratio of the performance tables, for the server, bulk jobs and the CLI', () => {
  const bulkRatios = [...read('docs/performance.md').matchAll(/ = ([\d.]+) \|/g)].map(([, ratio]) => Number(ratio));
  expect(read('README.md')).toContain(`at worst ${Math.min(...bulkRatios)},`);
  expect(read('README.md')).toContain(Math.min(...server.map(({ ratio }) => ratio)).toFixed(2));
  expect(read('README.md')).toContain(
    `${Math.max(...ratiosOf('How fast is the CLI?').map(({ ratio }) => ratio)).toFixed(1)} times`,
  );
});
