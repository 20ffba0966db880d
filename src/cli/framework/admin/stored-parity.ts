/** The versions by parity, as `cluster status` shows them. */
import { plural } from '../../../shared/base/index.js';
import { storedData } from '../../../shared/health/status/stored-data.js';
import type { ClusterState } from '../../operations/index.js';
import { formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';

export function paritySentences(state: ClusterState, nowMs: number): string[] {
  const { parities, sets, countedSets, countedMs, lowestParity } = storedData(state);
  if (state.sets.every(({ stored }) => stored === undefined))
    return [
      `Unknown: the tolerance assumes EC:${state.parity} for all versions, and none lost. \`mts rescue scan\` checks the drives.`,
    ];
  const rows = [false, true].flatMap((isReduced) =>
    parities
      .filter((usage) => usage.isReduced === isReduced)
      .map(
        ({ parity, versions, bytes }) =>
          `EC:${parity}: ${plural(versions, 'version')}, ${formatSize(bytes)}${isReduced ? ' with reduced redundancy, outside the tolerance' : ''}`,
      ),
  );
  const coverage =
    countedMs === undefined
      ? 'Not counted yet'
      : `${countedSets} of ${plural(sets, 'set')} counted ${formatRoughDuration(Math.max(0, nowMs - countedMs))} ago`;
  const isSeen = parities.some(({ parity, isReduced }) => parity === lowestParity && !isReduced);
  const limit =
    `The tolerance is that of EC:${lowestParity}${isSeen ? '' : ', an earlier setting that open uploads or uncounted versions may have'}. ` +
    `\`mts admin heal --upgrade-parity\` rewrites such versions to EC:${state.parity}.`;
  return [
    ...rows,
    `${coverage}${countedSets < sets ? ': older versions may tolerate fewer failures' : ''}.`,
    ...(lowestParity < state.parity ? [limit] : []),
  ];
}
