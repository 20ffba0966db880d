import { plural, shell } from '../../../shared/base/index.js';
import type { JobSummary } from '../../../shared/client/index.js';
import { formatRemaining, formatSize, formatTime, type Fact } from '../../views/index.js';
import { byteRateText, rateText } from '../panels/panel.js';
import { pageOf, PERCENT } from './page.js';

const timeText = (time: string | undefined): string => (time === undefined ? '' : formatTime(new Date(time)));

function jobFacts({
  kind,
  description,
  state,
  started,
  startedBy,
  ended,
  done,
  failed,
  etaSeconds,
}: JobSummary): Fact[] {
  return [
    ['State', state],
    ['Kind', kind],
    ['Description', description],
    ['Started', timeText(started)],
    ['By', startedBy ?? ''],
    ['Ended', timeText(ended)],
    ['Done', `${plural(done.objects, 'version')}, ${formatSize(done.bytes)}`],
    ['Failed', failed.objects === 0 ? '' : plural(failed.objects, 'version')],
    ['Left', etaSeconds === undefined ? '' : formatRemaining(etaSeconds * 1000)],
  ];
}

export const jobPage = pageOf<JobSummary>({
  items: ({ jobs = [] }) => jobs,
  idOf: ({ id }) => id,
  title: (id) => `Job ${id}`,
  whenMissing: 'The server no longer reports this job.',
  facts: jobFacts,
  figures: [
    { name: 'progress', of: ({ percent }) => percent, ...PERCENT, tone: 'good' },
    { name: 'versions', of: ({ rate }) => rate.objects, show: rateText, tone: 'accent' },
    { name: 'bytes', of: ({ rate }) => rate.bytes, show: byteRateText, tone: 'accent' },
  ],
  history: (job) => ({ job }),
  command: (id, alias) => shell`mts admin jobs status ${alias} ${id}`,
  offers: ({ id, canCancel }) =>
    canCancel ? [{ key: 'c', label: 'cancel', change: { action: 'cancel', name: id } }] : [],
});
