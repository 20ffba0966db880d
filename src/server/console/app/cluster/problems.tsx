/** The problems of the cluster, in the words and order of `mts cluster status`. */
import type { JSX } from 'preact';
import type { ClusterState } from '../../../../shared/health/status/cluster-views.js';
import { forecastSentences, isFullSoon } from '../../../../shared/health/status/checks/forecast.js';
import { endedProblems } from '../../../../shared/health/status/history/recent.js';
import { sentencesText } from '../../../../shared/health/status/phrases.js';
import { problemText, type Problem } from '../../../../shared/health/status/problem.js';
import { caveatsOf } from '../../../../shared/health/status/summary.js';
import { t } from '../base/text.js';
import { Icon } from '../ui/icon.js';
import { Meter } from '../ui/meter.js';
import { problemsIn, statusTexts } from './state.js';

export function Problems({ state }: { readonly state: ClusterState }): JSX.Element {
  const problems = problemsIn(state);
  const { forecast } = state;
  const outlook = forecast === undefined || forecast.pools.some(isFullSoon) ? [] : forecastSentences(forecast);
  const notes = sentencesText([...endedProblems(state, 'ALIAS'), ...outlook, ...caveatsOf(state)], statusTexts());
  return (
    <>
      {problems.length > 0 && (
        <section>
          <h2>{t('Needs attention')}</h2>
          <ul class="troubles">
            {problems.map((problem, index) => (
              <Item key={index} problem={problem} />
            ))}
          </ul>
        </section>
      )}
      {notes !== '' && <p class="hint">{withCommands(notes)}</p>}
    </>
  );
}

function Item({ problem }: { readonly problem: Problem }): JSX.Element {
  const { isHealing, severity, percent } = problem;
  const { cause, advice } = problemText(problem, statusTexts());
  return (
    <li class={severity === 'critical' ? 'bad' : 'warn'}>
      <Icon name={isHealing === true ? 'heal' : 'warning'} />
      <div>
        <b>{withCommands(cause)}</b>
        {advice !== '' && <p>{withCommands(advice)}</p>}
        {percent !== undefined && <Meter label={t('Healing progress')} value={percent / 100} tone="good" />}
      </div>
    </li>
  );
}

const withCommands = (text: string): (string | JSX.Element)[] =>
  text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>));
