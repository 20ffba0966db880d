/** Background jobs, running ones first. */
import { plural } from '../../../shared/base/index.js';
import type { JobSummary } from '../../../shared/client/index.js';
import { formatRemaining } from '../../views/index.js';
import type { PanelBox } from '../layout.js';
import { fit, line, span, type Line } from '../line.js';
import type { State } from '../state.js';
import type { PanelContent } from './panel.js';

const TONES = { running: 'warn', canceling: 'warn', completed: 'good', failed: 'bad', canceled: 'dim' } as const;

export function jobsPanel({ value: { jobs = [] } }: State, { width, height }: PanelBox): PanelContent {
  const running = jobs.filter(({ state }) => state === 'running').length;
  const lines = jobs.length === 0 ? [line('There are no jobs.', 'dim')] : jobs.slice(0, height - 1).map(jobRow);
  return { title: running === 0 ? 'Jobs' : `Jobs (${running} running)`, lines: lines.map((one) => fit(one, width)) };
}

function jobRow({ kind, state, percent, done, failed, rate, etaSeconds, description }: JobSummary): Line {
  // A rebuild's estimates are left to the healing panel. They come from another request, and could differ here.
  const isRebuild = kind === 'heal' && description.startsWith('drive ');
  const info = [
    ...(percent === undefined || isRebuild || state === 'completed' ? [] : [`${percent}%`]),
    ...(etaSeconds === undefined || isRebuild ? [] : [`${formatRemaining(etaSeconds * 1000)} left`]),
    ...(etaSeconds === undefined && state === 'running' && !isRebuild ? ['end unknown'] : []),
    ...(failed.objects > 0 ? [`${failed.objects} failed`] : []),
    plural(done.objects, 'version'),
    ...(rate.objects > 0 ? [`${Math.ceil(rate.objects)}/s`] : []),
  ];
  return [span(`${kind} `), span(state, TONES[state]), span(` ${info.join(', ')} `), span(description, 'dim')];
}
