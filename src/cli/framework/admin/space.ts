/** The output of `cluster space`. */
import { plural, shell } from '../../../shared/base/index.js';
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
const BAR_COLUMNS = 20;
const LISTED_MAX = 10;

const size = (bytes: number): string => `${bytes < 0 ? '-' : ''}${formatSize(Math.abs(bytes))}`;
const number = (value: number): string => value.toLocaleString('en-US');

/** The first column is aligned left, and the others right. */
function columns(rows: readonly (readonly string[])[]): string[] {
  const width = (index: number): number => Math.max(...rows.map((row) => row[index]?.length ?? 0));
  return rows.map((row) =>
    row.map((cell, index) => (index === 0 ? cell.padEnd(width(index)) : cell.padStart(width(index)))).join('  '),
  );
}

/** @param alias undefined for drives without a server */
export function spaceText({ counted, drives, uncounted }: SpaceReport, alias: string | undefined): string {
  const gaps = listed(
    { count: uncounted.length, examples: [...uncounted] },
    ({ drive, reason }) => `${drive}: ${reason}`,
  );
  if (counted === undefined)
    return ['The use of the disk space is unknown, because no drive is counted:', ...gaps].join('\n');
  const { used, categories, unreadable } = counted;
  const rows = categories.map(({ category, bytes, inodes }) => {
    const share = bytes / Math.max(1, used.bytes);
    return [LABELS[category], size(bytes), number(inodes), `${(share * 100).toFixed(1)}%`, bar(share, BAR_COLUMNS)];
  });
  return [
    `${size(used.bytes)} and ${number(used.inodes)} inodes used on ${plural(counted.fileSystems, 'file system')}`,
    `Counted ${formatRoughDuration(counted.ageMs)} ago, on ${counted.drives} of ${plural(drives, 'drive')}`,
    ...(gaps.length > 0 ? ['Not counted:', ...gaps] : []),
    ...(unreadable > 0 ? [`The remainder includes ${plural(unreadable, 'path')} that could not be read.`] : []),
    '',
    ...columns([['', 'Size', 'Inodes', 'Share'], ...rows]),
    ...bucketLines(counted),
    '',
    alias === undefined ? 'To free space, once mts serves these drives as ALIAS:' : 'To free space:',
    ...adviceLines(counted, alias ?? 'ALIAS'),
  ].join('\n');
}

function bucketLines({ buckets }: Counted): string[] {
  if (buckets.length === 0) return [];
  const rows = buckets
    .slice(0, LISTED_MAX)
    .map(({ bucket, current, noncurrent, parity, overhead, orphaned, inodes }) => [
      printable(bucket),
      ...[current, noncurrent, parity, overhead, orphaned].map(size),
      number(inodes),
    ]);
  const more = buckets.length - rows.length;
  return [
    '',
    ...columns([['Bucket', 'Current', 'Noncurrent', 'Parity', 'Overhead', 'Orphaned', 'Inodes'], ...rows]),
    ...(more > 0 ? [`and ${plural(more, 'smaller bucket')}; --json lists all`] : []),
  ];
}

/** No command names a bucket, so that pasting one deletes no version by accident. */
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
    foreign: 'belong to no object; move them off the drives',
    remainder: 'is file system metadata, or files outside the drives',
  };
  return categories.flatMap(({ category, bytes, inodes }) =>
    advice[category] === undefined || (bytes <= 0 && inodes <= 0)
      ? []
      : `  ${LABELS[category].padEnd(LABELS.noncurrent.length)}  ${advice[category]}`,
  );
}

export function reclaimText(result: ReclaimResult, isPreview: boolean): string {
  const { leftovers, caches, orphaned, recent, orphans, kept } = result;
  const amount = ({ bytes, inodes }: SpaceUse): string => `${size(bytes)} in ${plural(inodes, 'inode')}`;
  const [removed, moved] = isPreview ? ['To remove', 'To quarantine'] : ['Removed', 'Quarantined'];
  return [
    `${removed}: MinIO's leftovers, ${amount(leftovers)}`,
    `${removed}: MinIO's caches, ${amount(caches)}`,
    `${moved}: orphaned data, ${amount(orphaned)}`,
    ...(isPreview ? listed(orphans, ({ path, bytes }) => `${path} (${size(bytes)})`) : []),
    ...(recent.inodes > 0 ? [`Kept: files that are too recent for --older-than, ${amount(recent)}`] : []),
    ...(kept.count > 0 ? ['Kept: data that may be in use'] : []),
    ...listed(kept, ({ path, reason }) => `${path}: ${reason}`),
  ].join('\n');
}

function listed<Example>({ count, examples }: ReclaimList<Example>, text: (example: Example) => string): string[] {
  const lines = examples.slice(0, LISTED_MAX).map((example) => `  ${printable(text(example))}`);
  return count > lines.length ? [...lines, `  and ${count - lines.length} more`] : lines;
}
