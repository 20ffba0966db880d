/** Background jobs, running ones first. */
import { plural } from '../../../shared/base/index.js';
import type { JobSummary } from '../../../shared/client/index.js';
import { formatRemaining } from '../../views/index.js';
import type { PanelBox } from '../layout.js';
import { span, type Line } from '../line.js';
import { chosenId, idsOf, jobItems } from '../lists.js';
import type { State } from '../state.js';
import { emptyList, type PanelContent } from './panel.js';
import { rowsAround } from './rows.js';

const TONES = { running: 'warn', canceling: 'warn', completed: 'good', failed: 'bad', canceled: 'dim' } as const;

export function jobsPanel(state: State, { width, height }: PanelBox): PanelContent {
  const items = jobItems(state);
  const running = items.filter((job) => job.state === 'running').length;
  const chosen = idsOf('jobs', state).indexOf(chosenId('jobs', state) ?? '');
  const { jobs: filter } = state.filters;
  return {
    title: `Jobs${running === 0 ? '' : ` (${running} running)`}${filter && ` /${filter}`}`,
    lines:
      items.length === 0
        ? emptyList(filter, 'There are no jobs.')
        : rowsAround({ items, chosen, isActive: state.panel === 'jobs', width, height: height - 1, row: jobRow }),
  };
}

function jobRow({ kind, state, percent, done, failed, rate, etaSeconds, description }: JobSummary): Line {
  // Show no percentage or time left for the rebuild of a drive. The healing panel shows them from another request, and
  // the two could disagree.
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
