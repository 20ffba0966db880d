/** The output of `cluster space`. */
import { plural, shell } from '../../../shared/base/index.js';
import { forecastSentences } from '../../../shared/health/status/checks/forecast.js';
import { SAMPLES_NEEDED, type Forecast } from '../../../shared/health/status/history/forecast.js';
import { phraseText } from '../../../shared/health/status/phrases.js';
import type { ReclaimList, ReclaimResult, SpaceCategory, SpaceReport, SpaceUse } from '../../../shared/space/index.js';
import { printable } from '../output/printable.js';
import { formatRoughDuration } from '../output/short-time.js';
import { bar, formatSize } from '../output/size.js';

type Counted = NonNullable<SpaceReport['counted']>;

const LABELS: Readonly<Record<SpaceCategory, string>> = {
  current: 'Current versions',
  noncurrent: 'Noncurrent versions',
  parity: 'Parity',
  overhead: 'Block overhead',
  uploads: 'Open uploads',
  temporary: 'Temporary files',
  quarantine: 'Quarantine',
  leftovers: "MinIO's leftovers",
  caches: "MinIO's caches",
  orphaned: 'Orphaned data',
  system: 'System data',
  foreign: 'Foreign files',
  remainder: 'Remainder',
};
const BUCKET_COLUMNS = ['current', 'noncurrent', 'parity', 'overhead', 'orphaned'] as const;
const BAR_COLUMNS = 20;
const LISTED_MAX = 10;

const size = (bytes: number): string => `${bytes < 0 ? '-' : ''}${formatSize(Math.abs(bytes))}`;
const number = (value: number): string => value.toLocaleString('en-US');
const isUsed = ({ bytes, inodes }: SpaceUse): boolean => bytes !== 0 || inodes !== 0;

/** The first column is aligned left, and the others right. */
function columns(rows: readonly (readonly string[])[]): string[] {
  const width = (index: number): number => Math.max(...rows.map((row) => row[index]?.length ?? 0));
  return rows.map((row) =>
    row.map((cell, index) => (index === 0 ? cell.padEnd(width(index)) : cell.padStart(width(index)))).join('  '),
  );
}

/** @param alias undefined if the command has read the drives directly, without a server */
export function spaceText({ counted, drives, uncounted }: SpaceReport, alias: string | undefined): string {
  const gaps = listed(
    { count: uncounted.length, examples: [...uncounted] },
    ({ drive, reason }) => `${drive}: ${reason}`,
  );
  if (counted === undefined)
    return ['The use of the disk space is unknown, because no drive is counted:', ...gaps].join('\n');
  const { used, categories, unreadable } = counted;
  // The percentages refer to the files in the drives' directories, not to all used space. On a disk that is shared with
  // other data, that data (the category `remainder`) would dwarf the other categories.
  const filesBytes = categories.reduce((sum, { category, bytes }) => sum + (category === 'remainder' ? 0 : bytes), 0);
  const rows = categories.filter(isUsed).map(({ category, bytes, inodes }) => {
    const share = bytes / Math.max(1, filesBytes);
    const shareCells = category === 'remainder' ? [] : [`${(share * 100).toFixed(1)}%`, bar(share, BAR_COLUMNS)];
    return [LABELS[category], size(bytes), number(inodes), ...shareCells];
  });
  const advice = adviceLines(counted, alias ?? 'ALIAS');
  const adviceHeading =
    alias === undefined ? 'To free space, once mts serves these drives as ALIAS:' : 'To free space:';
  return [
    `${size(used.bytes)} and ${number(used.inodes)} inodes used on ${plural(counted.fileSystems, 'file system')}`,
    `Counted ${formatRoughDuration(counted.ageMs)} ago, on ${counted.drives} of ${plural(drives, 'drive')}`,
    ...(gaps.length > 0 ? ['Not counted:', ...gaps] : []),
    ...(unreadable > 0 ? [`The remainder includes ${plural(unreadable, 'path')} that could not be read.`] : []),
    '',
    ...columns([['', 'Size', 'Inodes', 'Share'], ...rows]),
    ...bucketLines(counted),
    ...(advice.length > 0 ? ['', adviceHeading, ...advice] : []),
  ].join('\n');
}

/** @param forecast an Error if the daily samples of disk usage could not be fetched from the server */
export function forecastText(forecast: Forecast | Error): string {
  if (forecast instanceof Error) return `The forecast is unknown: ${printable(forecast.message)}`;
  if (forecast.pools.length === 0)
    return `No forecast yet: it needs ${SAMPLES_NEEDED} daily samples of the current pools, and has ${forecast.samples}.`;
  const sentences = forecastSentences(forecast).map((one) => `  ${printable(phraseText(one))}`);
  return [`Forecast from ${forecast.samples} daily samples:`, ...sentences].join('\n');
}

function bucketLines({ buckets }: Counted): string[] {
  if (buckets.length === 0) return [];
  const shown = buckets.slice(0, LISTED_MAX);
  const kinds = BUCKET_COLUMNS.filter((kind) => shown.some((each) => each[kind] !== 0));
  const headings = kinds.map((kind) => kind.charAt(0).toUpperCase() + kind.slice(1));
  const rows = shown.map((each) => [
    printable(each.bucket),
    ...kinds.map((kind) => size(each[kind])),
    number(each.inodes),
  ]);
  const more = buckets.length - rows.length;
  return [
    '',
    ...columns([['Bucket', ...headings, 'Inodes'], ...rows]),
    ...(more > 0 ? [`and ${plural(more, 'smaller bucket')}; --json lists all`] : []),
  ];
}

/** The commands have the placeholder BUCKET instead of a name, so that pasting one deletes no version by accident. */
function adviceLines({ categories }: Counted, alias: string): string[] {
  const bucket = `${alias}/BUCKET`;
  const reclaim = shell`mts cluster space --reclaim ${alias}`;
  const advice: Partial<Record<SpaceCategory, string>> = {
    current: shell`mts ilm rule add --expire-days DAYS ${bucket}    # deletes live objects`,
    noncurrent: shell`mts ilm rule add --noncurrent-expire-days DAYS ${bucket}`,
    parity: 'is freed with its versions',
    overhead: 'is freed with its versions; small objects have the most',
    uploads: shell`mts rm --incomplete -r --force ${bucket}`,
    temporary: 'are removed by the server',
    quarantine: shell`mts admin quarantine empty ${alias}`,
    leftovers: reclaim,
    caches: reclaim,
    orphaned: reclaim,
    foreign: "are not this deployment's, and may be the objects of another; mts leaves them alone",
    remainder: 'is file system metadata, or files outside the drives',
  };
  return categories.flatMap(({ category, bytes, inodes }) =>
    advice[category] === undefined || (bytes <= 0 && inodes <= 0)
      ? []
      : `  ${LABELS[category].padEnd(LABELS.noncurrent.length)}  ${advice[category]}`,
  );
}

/** Empty if nothing was found. */
export function reclaimText(result: ReclaimResult, isPreview: boolean): string {
  const { leftovers, caches, orphaned, recent, orphans, kept } = result;
  const row = (label: string, use: SpaceUse): string[] =>
    isUsed(use) ? [`${label}, ${size(use.bytes)} in ${plural(use.inodes, 'inode')}`] : [];
  const [removed, moved] = isPreview ? ['To remove', 'To quarantine'] : ['Removed', 'Quarantined'];
  return [
    ...row(`${removed}: MinIO's leftovers`, leftovers),
    ...row(`${removed}: MinIO's caches`, caches),
    ...row(`${moved}: orphaned data`, orphaned),
    ...(isPreview ? listed(orphans, ({ path, bytes }) => `${path} (${size(bytes)})`) : []),
    ...row('Kept: files that are too recent for --older-than', recent),
    ...(kept.count > 0 ? ['Kept: data that may be in use'] : []),
    ...listed(kept, ({ path, reason }) => `${path}: ${reason}`),
  ].join('\n');
}

function listed<Example>({ count, examples }: ReclaimList<Example>, text: (example: Example) => string): string[] {
  const lines = examples.slice(0, LISTED_MAX).map((example) => `  ${printable(text(example))}`);
  return count > lines.length ? [...lines, `  and ${count - lines.length} more`] : lines;
}
