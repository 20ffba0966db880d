/** Background jobs and the scanner as text. */
import { plural, sanitize } from '../../../shared/base/index.js';
import type { JobAmount, JobDetails, JobSummary, ScannerSample } from '../../../shared/client/index.js';
import { formatRemaining } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import { formatTime } from '../output/time.js';

const amount = ({ objects, bytes }: JobAmount): string =>
  `${plural(objects, 'version')}${bytes > 0 ? `, ${formatSize(bytes)}` : ''}`;

const rateText = ({ rate: { objects, bytes } }: JobSummary): string =>
  objects === 0 ? '' : `${Number(objects.toFixed(objects < 10 ? 1 : 0))}/s, ${formatSize(Math.round(bytes))}/s`;

const percentText = ({ percent }: JobSummary): string => (percent === undefined ? '' : `${percent}%`);

const etaText = ({ etaSeconds }: JobSummary): string =>
  etaSeconds === undefined ? '' : formatRemaining(etaSeconds * 1000);

const timeText = (time: string | undefined): string => (time === undefined ? '' : formatTime(new Date(time)));

/** A table with sanitized cells, because object keys and reasons come from users and other servers. */
const table = (head: readonly string[], rows: readonly (readonly string[])[]): Promise<string> =>
  renderTable(
    head,
    rows.map((row) => row.map((cell) => sanitize(cell))),
  );

/** Leaves out fields without a value. */
function fields(pairs: readonly (readonly [string, string])[]): string {
  const shown = pairs.filter(([, value]) => value !== '');
  const width = Math.max(...shown.map(([name]) => name.length)) + 2;
  return shown.map(([name, value]) => `${sanitize(name)}:`.padEnd(width) + sanitize(value)).join('\n');
}

export async function jobsTable(jobs: readonly JobSummary[]): Promise<string> {
  if (jobs.length === 0) return 'There are no jobs.';
  return table(
    ['ID', 'State', 'Progress', 'Done', 'Failed', 'Rate', 'ETA', 'Description'],
    jobs.map((job) => [
      job.id,
      job.state,
      percentText(job),
      amount(job.done),
      String(job.failed.objects),
      rateText(job),
      etaText(job),
      job.description,
    ]),
  );
}

export const canceledText = ({ id, state }: JobSummary): string =>
  `Job \`${id}\` ${state === 'canceling' ? 'stops when its current items are finished' : `is ${state}`}.`;

export async function jobText(job: JobDetails): Promise<string> {
  const { failed, total, failures, tasks } = job;
  const sections = [
    fields([
      ['ID', job.id],
      ['Kind', job.kind],
      ['Description', job.description],
      ['State', job.state],
      [job.state === 'running' ? 'Problem' : 'Reason', job.error ?? ''],
      ['Started', `${timeText(job.started)}${job.startedBy === undefined ? '' : ` by ${job.startedBy}`}`],
      ['Ended', timeText(job.ended)],
      ['Progress', percentText(job)],
      ['Done', amount(job.done)],
      ['Failed', amount(failed)],
      ['Estimated total', total.objects > 0 ? amount(total) : total.bytes > 0 ? formatSize(total.bytes) : ''],
      ['Rate', rateText(job)],
      ['ETA', etaText(job)],
      [
        'Counters',
        Object.entries(job.counters)
          .map((pair) => pair.join(' '))
          .join(', '),
      ],
    ]),
  ];
  if (tasks.length > 0) {
    const rows = tasks.map(({ poolIndex, setIndex, state, node, done, failed: lost, bucket, key, error }) => [
      String(poolIndex + 1),
      String(setIndex + 1),
      state,
      node,
      amount(done),
      String(lost.objects),
      error || (state === 'completed' || bucket === '' ? '' : `${bucket}/${key}`),
    ]);
    sections.push(await table(['Pool', 'Set', 'State', 'Node', 'Done', 'Failed', 'Position or error'], rows));
  }
  if (failures.length > 0) {
    const rows = failures.map(({ bucket, key, versionId = '', reason }) => [`${bucket}/${key}`, versionId, reason]);
    const title =
      failures.length < failed.objects ? `${failures.length} of ${failed.objects} failed items:` : 'Failed items:';
    sections.push(`${title}\n${await table(['Object', 'Version', 'Reason'], rows)}`);
  }
  return sections.join('\n\n');
}

/** @param pathsMax how many of the paths that are being scanned to list; negative for all */
export function scannerText({ aggregated, errors }: ScannerSample, pathsMax: number): string {
  const scanner = aggregated?.scanner ?? {};
  const { active = [], current_cycle: cycle = 0, life_time_ops: totals = {} } = scanner;
  const isRunning = active.length > 0 || (scanner.ongoing_buckets ?? 0) > 0;
  const finishedMs = Math.max(0, ...(scanner.cycle_complete_times ?? []).map((time) => Date.parse(time)));
  const startedMs = Date.parse(scanner.current_started ?? '');
  const counts = (count: (name: string) => number | undefined): string =>
    [
      `${plural(count('ScanObject') ?? 0, 'object')} scanned`,
      plural(count('ApplyVersion') ?? 0, 'version'),
      plural(count('HealCheck') ?? 0, 'heal check'),
    ].join(', ');
  return fields([
    ['State', isRunning ? 'scanning' : 'idle'],
    ['Current cycle', isRunning && startedMs > 0 ? `${cycle}, started ${formatTime(new Date(startedMs))}` : ''],
    ['Last cycle finished', finishedMs > 0 ? formatTime(new Date(finishedMs)) : 'not yet'],
    ['Last minute', counts((name) => scanner.last_minute?.actions?.[name]?.count)],
    ['Since server start', counts((name) => totals[name])],
    ...(pathsMax < 0 ? active : active.slice(0, pathsMax)).map((path) => ['Scanning', path] as const),
    ...(errors ?? []).map((error) => ['Error', error] as const),
  ]);
}
