/** Shows whether each server can be stopped now. If it cannot, shows the reasons and the time to wait, if known. */
import type { JSX } from 'preact';
import type { ClusterState } from '../../../../shared/health/status/cluster-views.js';
import { duration } from '../base/format.js';
import { t } from '../base/text.js';

type Decisions = NonNullable<ClusterState['maintenance']>;

const REASONS_SHOWN = 3;

export function Maintenance({ decisions }: { readonly decisions: Decisions }): JSX.Element {
  return (
    <section class="set">
      <h2>{t('Maintenance')}</h2>
      <p class="hint">{t('Stop only one server at a time.')}</p>
      {decisions.map(({ node, canStop, waitMs, obstacles }) => (
        <p key={node}>
          <b>{node}</b> {canStop ? t('Can be stopped now.') : t('Cannot be stopped now.')}{' '}
          <span class="hint">
            {[
              ...obstacles.slice(0, REASONS_SHOWN).map(({ reason }) => reason),
              ...(waitMs === undefined ? [] : [t('{time} remaining', { time: duration(waitMs) })]),
            ].join(' · ')}
          </span>
        </p>
      ))}
    </section>
  );
}
