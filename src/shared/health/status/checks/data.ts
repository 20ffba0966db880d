/** The checks of the stored data: `quorum`, `unreadable-objects` and `parity`. */
import { shell } from '../../../base/shell.js';
import type { SetView } from '../cluster-views.js';
import { namesPhrase, phrase, type Phrase } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';
import { storedData } from '../stored-data.js';

/**
 * Problems are sorted by `failuresLeft`, which is -1 or less if requests fail, and otherwise 0 or more. This value puts
 * lost data after the faults that stop requests, and before all others.
 */
const LOSS_RANK = -0.5;

export function quorumProblems({ state, alias }: ProblemContext): Problem[] {
  // Report sets only if requests fail. A full or decommissioned pool can be below quorum while the other pools serve
  // all requests.
  if (state.health === 'healthy' || state.health === 'degraded') return [];
  return state.sets
    .filter(({ health, isRetired }) => isRetired !== true && (health === 'no-reads' || health === 'no-writes'))
    .map((set) =>
      problem('critical', quorumCause(set), shell`mts cluster status ${alias}`, {
        subjects: [`pool ${set.pool + 1}, set ${set.set + 1}`],
        remedy: phrase('restoreQuorum'),
        isImplied: true,
      }),
    );
}

function quorumCause({ health, healing, drives, online, size }: SetView): Phrase {
  const isUnreadable = health === 'no-reads';
  const text = phrase(isUnreadable ? 'noReadQuorum' : 'noWriteQuorum', { online, size });
  const count = isUnreadable ? healing : drives.filter(({ refusesWrites }) => refusesWrites !== undefined).length;
  return count === 0 ? text : phrase(isUnreadable ? 'someRebuilding' : 'someNotWritable', { text, count });
}

export function lossProblems({ state, alias, namesShown, isPerSubject }: ProblemContext): Problem[] {
  const { lost } = storedData(state);
  const { losses, unreadable = [] } = state;
  const isPartial = losses !== undefined && losses.countedMs === undefined;
  const list = shell`mts cluster losses ${alias}`;
  if (lost === 0)
    return isPartial
      ? [problem('warning', phrase('lossesUnread'), list, { remedy: phrase('retry', { command: list }) })]
      : [];
  const advice = { failuresLeft: LOSS_RANK, effects: [phrase('lostEffect')], remedy: phrase('listLosses', { alias }) };
  if (isPerSubject === true && unreadable.length > 0) {
    const paths = new Set(state.sets.flatMap(({ drives }) => drives.map(({ path }) => shell`${path}`)));
    return unreadable.map(({ bucket, key, reason }) => {
      const name = `${bucket}/${key}`;
      const command = `mts rescue cp ${[...paths].join(' ')} ${shell`${name}`} ./rescued`;
      const more = { ...advice, subjects: [name], detail: reason, followUp: phrase('rescue') };
      return problem('critical', phrase('unreadable'), command, more);
    });
  }
  const keys = unreadable.map(({ bucket, key }) => `${bucket}/${key}`).sort();
  const text = phrase(isPartial ? 'lostAtLeast' : 'lost', { count: lost });
  const cause = keys.length === 0 ? text : phrase('named', { text, names: namesPhrase(keys, namesShown, lost) });
  return [problem('critical', cause, list, advice)];
}

export function parityProblems({ state, alias }: ProblemContext): Problem[] {
  const isLow = state.sets.some(({ stored, parity, isRetired }) => !isRetired && (stored?.lowest ?? parity) < parity);
  if (!isLow) return [];
  const { parities, lowestParity } = storedData(state);
  const isSeen = parities.some(({ parity, isReduced }) => parity === lowestParity && !isReduced);
  const cause = phrase(isSeen ? 'lowParity' : 'earlierParity', { parity: lowestParity });
  return [
    problem('warning', cause, shell`mts admin heal --upgrade-parity ${alias}`, {
      effects: [phrase('lowParityEffect')],
      remedy: phrase('upgradeParity', { alias, parity: state.parity }),
    }),
  ];
}
