/** The one list of a cluster's problems, for `cluster status`, `admin heal`, the dashboard and the console. */
import type { ClusterState } from './cluster-views.js';
import { hardwareProblems } from './hardware-problems.js';
import { durationPhrase, namesPhrase, phrase, type Phrase } from './phrases.js';
import { impactOn, setsPhrase, type Problem, type ProblemContext } from './problem.js';
import { storedData } from './stored-data.js';

const NAMES_SHOWN = 3;
/** Orders a loss after the faults that stop requests, and before all others. */
const LOSS_RANK = -0.5;

/**
 * The most urgent problem is first. A cluster that is not healthy has at least one, unless its summary says everything.
 *
 * @param isComplete lists all names of each problem
 */
export function problemsOf(state: ClusterState, alias: string, isComplete = false): Problem[] {
  const context = { state, alias, namesShown: isComplete ? Infinity : NAMES_SHOWN };
  const hardware = hardwareProblems(context);
  const all = [
    ...hardware,
    ...(hardware.length === 0 ? unusedDrives(context) : []),
    ...losses(context),
    ...lowParity(context),
    ...replication(state),
    ...(state.isIsolated ? [warning('warning', phrase('isolated'))] : []),
    ...(state.warnings ?? []).map((detail) => ({ ...warning('warning', phrase('warning')), detail })),
  ];
  const isCritical = ({ severity }: Problem): number => Number(severity === 'critical');
  return all.sort((a, b) => isCritical(b) - isCritical(a) || a.failuresLeft - b.failuresLeft || 0);
}

function warning(kind: Problem['kind'], cause: Phrase, remedy?: Phrase): Problem {
  return { kind, severity: 'warning', subjects: [], failuresLeft: Infinity, cause, detail: '', effects: [], remedy };
}

/** A set can be degraded although all drives work: a node has not yet learned that one is back. */
function unusedDrives({ state, alias }: ProblemContext): Problem[] {
  const sets = state.sets.filter(({ health }) => health !== 'healthy');
  if (sets.length === 0) return [];
  const cause = phrase('unusedDrives', { sets: setsPhrase(sets, state) });
  return [{ ...warning('node', cause, phrase('runDoctor', { alias })), ...impactOn(sets, state) }];
}

function losses({ state, alias, namesShown }: ProblemContext): Problem[] {
  const { lost } = storedData(state);
  const isPartial = state.losses !== undefined && state.losses.countedMs === undefined;
  if (lost === 0) return isPartial ? [warning('loss', phrase('lossesUnread'), phrase('runDoctor', { alias }))] : [];
  const keys = (state.unreadable ?? []).map(({ bucket, key }) => `${bucket}/${key}`).sort();
  const text = phrase(isPartial ? 'lostAtLeast' : 'lost', { count: lost });
  const cause = keys.length === 0 ? text : phrase('named', { text, names: namesPhrase(keys, namesShown, lost) });
  return [
    {
      ...warning('loss', cause, phrase(state.losses === undefined ? 'runDoctor' : 'listLosses', { alias })),
      severity: 'critical',
      failuresLeft: LOSS_RANK,
      effects: [phrase('lostEffect')],
    },
  ];
}

function lowParity({ state, alias }: ProblemContext): Problem[] {
  const isLow = state.sets.some(({ stored, parity, isRetired }) => !isRetired && (stored?.lowest ?? parity) < parity);
  if (!isLow) return [];
  const { parities, lowestParity } = storedData(state);
  const isSeen = parities.some(({ parity, isReduced }) => parity === lowestParity && !isReduced);
  const cause = phrase(isSeen ? 'lowParity' : 'earlierParity', { parity: lowestParity });
  const remedy = phrase('upgradeParity', { alias, parity: state.parity });
  return [{ ...warning('parity', cause, remedy), effects: [phrase('lowParityEffect')] }];
}

function replication({ replication: lags = [] }: ClusterState): Problem[] {
  return lags
    .filter(({ online, failing = 0 }) => !online || failing > 0)
    .map(({ endpoint: name, online, count, oldestAgeSeconds, lastError = '' }) => ({
      ...warning('replication', phrase(online ? 'targetFailing' : 'targetOffline', { name }), phrase('checkTarget')),
      detail: lastError,
      effects: count === 0 ? [] : [phrase('backlog', { count, age: durationPhrase(oldestAgeSeconds * 1000) })],
    }));
}
