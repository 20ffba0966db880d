/** How `rescue scan` shows what is left on drives. */
import { plural } from '../../../shared/base/index.js';
import type { Counts, DriveCounts, IdentifiedDrive, ScanProblem, ScanReport } from '../../offline/index.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import type { Palette } from '../output/terminal.js';

type ShownDrive = Pick<IdentifiedDrive, 'path' | 'slot' | 'remark'>;

/** The scanned drives and their findings. */
export interface ShownScan {
  readonly sets: readonly { readonly name: string; readonly size: number; readonly drives: readonly ShownDrive[] }[];
  readonly strays: readonly ShownDrive[];
  readonly deploymentId: string;
  readonly report: Omit<ScanReport, 'damageMap'>;
}

export type ShownProblem = Omit<ScanProblem, 'set' | 'good' | 'needed'>;

/** One unhealthy version: `LOST bucket/key (1.2 MiB): why`. */
export function rescueProblemLine(
  { bucket, key, versionId, verdict, size, why }: ShownProblem,
  paint: Palette,
): string {
  const name = `${bucket}/${key}${versionId === '' || versionId === 'null' ? '' : ` version ${versionId}`}`;
  const word = verdict === 'lost' ? paint.bad('LOST') : verdict === 'leftover' ? 'LEFTOVER' : paint.size('DEGRADED');
  return `${word} ${name} (${formatSize(size)}): ${why}`;
}

export async function rescueScanText({ sets, strays, report }: ShownScan, paint: Palette): Promise<string> {
  const drives = sets.flatMap((set, i) =>
    set.drives.map(({ path, slot, remark }, j) => {
      const states: Partial<DriveCounts['states']> = report.drives[i]?.[j]?.states ?? {};
      const bad = (states['corrupt'] ?? 0) + (states['unknown'] ?? 0) + (states['offline'] ?? 0);
      const lacking = (states['missing'] ?? 0) + (states['outdated'] ?? 0);
      return [
        path,
        `${set.name}, ${slot === undefined ? 'position unknown' : `drive ${slot + 1} of ${set.size}`}`,
        String(states['ok'] ?? 0),
        number(lacking, paint),
        number(bad, paint),
        number(states['misplaced'] ?? 0, paint),
        remark,
      ];
    }),
  );
  const none = strays.map(({ path, remark }) => [path, paint.bad('unknown'), '', '', '', '', remark]);
  const right = ['left', 'left', 'right', 'right', 'right', 'right', 'left'] as const;
  const blocks = [
    await renderTable(
      ['Drive', 'Position', 'Healthy', 'Missing', 'Corrupt', 'Misplaced', 'Note'],
      [...drives, ...none],
      {
        alignments: right,
      },
    ),
  ];
  for (const set of sets) {
    const gone = Array.from({ length: set.size }, (_, slot) => slot).filter(
      (slot) => !set.drives.some((drive) => drive.slot === slot),
    );
    if (gone.length > 0)
      blocks.push(paint.bad(`Missing: ${set.name}, drive ${gone.map((slot) => slot + 1).join(', ')} of ${set.size}.`));
  }
  const rows = [...report.buckets].map(([name, counts]) => countsRow(name, counts, paint));
  if (rows.length > 0)
    blocks.push(
      await renderTable(
        ['Bucket', 'Healthy', 'Degraded', 'Lost', 'Leftover', 'Readable', 'Lost bytes'],
        [...rows, countsRow('system objects', report.system, paint)],
        { alignments: ['left', 'right', 'right', 'right', 'right', 'right', 'right'] },
      ),
    );
  blocks.push(rescueSentence(report, paint));
  return blocks.join('\n');
}

function number(count: number, paint: Palette): string {
  return count === 0 ? '0' : paint.bad(String(count));
}

function countsRow(
  name: string,
  { whole, degraded, lost, leftover, readableBytes, lostBytes }: Counts,
  paint: Palette,
): string[] {
  return [
    name,
    String(whole),
    degraded === 0 ? '0' : paint.size(String(degraded)),
    number(lost, paint),
    String(leftover),
    formatSize(readableBytes),
    lostBytes === 0 ? '' : paint.bad(formatSize(lostBytes)),
  ];
}

export function rescueSentence({ objects, system, unreadableKeys }: ShownScan['report'], paint: Palette): string {
  const { degraded, lost, tiered, readableBytes } = objects;
  const readable = objects.whole + degraded - tiered;
  const sum = readable + lost;
  const elsewhere =
    tiered === 0
      ? ''
      : ` The data of ${plural(tiered, 'more version')} is in a remote tier, which only MinIO can read.`;
  const keys = unreadableKeys === 0 ? '' : ` No drive has readable metadata for ${plural(unreadableKeys, 'key')}.`;
  const own =
    system.lost === 0
      ? ''
      : ` ${system.lost} of the system objects (users, policies, bucket configuration) ` +
        `${system.lost === 1 ? 'is' : 'are'} lost.`;
  const all =
    lost === 0 && unreadableKeys === 0
      ? paint.good(`All ${plural(sum, 'version')} can be read, ${formatSize(readableBytes)}.`)
      : paint.bad(
          `${readable} of ${plural(sum, 'version')} can be read, ${formatSize(readableBytes)}; ${lost} ${lost === 1 ? 'is' : 'are'} lost.`,
        );
  return `${all}${degraded > 0 ? ` ${degraded} of them are missing shards on at least one drive.` : ''}${elsewhere}${keys}${own}`;
}

/** In the JSON output, `slot` (the position of a drive in its set) counts from 0. The text counts from 1. */
export function rescueScanObject({ sets, strays, deploymentId, report }: ShownScan): object {
  return {
    status: 'success',
    type: 'summary',
    deploymentId,
    sets: sets.map(({ name, size, drives }, i) => ({
      name,
      size,
      drives: drives.map(({ path, slot, remark }, j) => ({ path, slot, remark, ...report.drives[i]?.[j]?.states })),
    })),
    unknown: strays.map(({ path, remark }) => ({ path, remark })),
    objects: report.objects,
    system: report.system,
    buckets: Object.fromEntries(report.buckets),
    unreadableKeys: report.unreadableKeys,
  };
}
