/** The number and size of the object versions that are stored with each parity, as the scanner last counted them. */
import type { JSX } from 'preact';
import type { ClusterState } from '../../../../shared/health/status/cluster-views.js';
import { storedData } from '../../../../shared/health/status/stored-data.js';
import { duration, size } from '../base/format.js';
import { t } from '../base/text.js';

export function StoredParity({ state }: { readonly state: ClusterState }): JSX.Element | null {
  const { parities, sets, countedSets, countedMs } = storedData(state);
  if (countedMs === undefined || parities.length === 0) return null;
  return (
    <section class="set">
      <h2>{t('Stored parity')}</h2>
      <ul>
        {parities.map(({ parity, isReduced, versions, bytes }) => (
          <li key={`${parity}-${isReduced}`}>
            {t('EC:{parity}: {versions|version|versions}, {size}', { parity, versions, size: size(bytes) })}{' '}
            {isReduced && t('Reduced redundancy is outside the tolerance.')}
          </li>
        ))}
      </ul>
      <p class="hint">
        {t('{counted} of {sets|erasure set|erasure sets} counted {age} ago.', {
          counted: countedSets,
          sets,
          age: duration(Math.max(0, Date.now() - countedMs)),
        })}
      </p>
    </section>
  );
}
