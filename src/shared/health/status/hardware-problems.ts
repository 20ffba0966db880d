/** The problems of nodes and drives. Those with the same cause are one problem, and an offline node has its drives. */
import { groupBy, sum } from '../../base/values.js';
import type { ClusterState, DriveState, DriveView, NodeView, SetView } from './cluster-views.js';
import { isOnline } from './health-facts.js';
import { durationPhrase, namesPhrase, phrase, type Phrase, type PhraseId } from './phrases.js';
import { byUrgency, impactOn, type Problem, type ProblemContext } from './problem.js';
import { DISCARD_ADVICE, isFailing, mayNeedFailingDrives, needsFailingDrives } from './replacement.js';
import { isMinio } from './summary.js';

export function hardwareProblems(context: ProblemContext): Problem[] {
  const { nodes, sets, strays } = context.state;
  const offline = new Set(nodes.flatMap(({ endpoint, state }) => (state === 'offline' ? endpoint : [])));
  // The slots of an offline node that is listed without drives have no endpoint and no node.
  if (nodes.some(({ state, drivesTotal }) => state === 'offline' && drivesTotal === 0)) offline.add('');
  // A problem names only its first drives, which are those of the worst sets.
  const drives = [...[...sets].sort(byUrgency).flatMap((set) => set.drives), ...strays];
  const isOfOfflineNode = (drive: DriveView): boolean => offline.has(drive.node) && !isOnline(drive);
  const ofOfflineNodes = drives.filter(isOfOfflineNode);
  const nodeGroups = groupBy(
    nodes.filter(({ state, reason }) => state !== 'online' || reason !== ''),
    (node) => `${node.state} ${nodeDetail(node)}`,
  );
  const driveGroups = groupBy(
    drives.filter((drive) => conditionOf(drive) !== 'online' && !isOfOfflineNode(drive)),
    (drive) => `${conditionOf(drive)} ${driveDetail(drive).replace(DISCARD_ADVICE, '')}`,
  );
  return [
    ...[...nodeGroups.values()].flatMap((group) => nodeProblem(group, ofOfflineNodes, context)),
    ...[...driveGroups.values()].flatMap((group) => driveProblem(group, context)),
  ];
}

function setsWith(drives: readonly DriveView[], { sets }: ClusterState): SetView[] {
  const positions = new Set(drives.map(({ pool, set }) => `${pool} ${set}`));
  return sets.filter(({ pool, set }) => positions.has(`${pool} ${set}`));
}

const NETWORK_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network unreachable',
  ETIMEDOUT: 'connection timed out',
  ENOTFOUND: 'host name not found',
  EAI_AGAIN: 'host name lookup failed',
};

/** Without the node's own address, so that nodes with the same fault have the same text. */
function nodeDetail({ reason, endpoint }: NodeView): string {
  const [, code = ''] = /^(?:connect|read|getaddrinfo) (E\w+)/.exec(reason) ?? [];
  return NETWORK_ERRORS[code] ?? reason.replaceAll(`node ${endpoint} `, 'the node ');
}

/** MinIO does not record all writes that a drive misses, so only a heal of everything restores the parity soon. */
const afterRepair = ({ state, alias }: ProblemContext): Phrase | undefined =>
  state.nodes.length === 0 || state.parity === 0
    ? undefined
    : phrase(isMinio(state) ? 'thenHeal' : 'thenFollow', { alias });

function nodeProblem(nodes: readonly NodeView[], offline: readonly DriveView[], context: ProblemContext): Problem[] {
  const [first] = nodes;
  if (first === undefined) return [];
  const { state, alias, namesShown } = context;
  const names = nodes.map(({ endpoint }) => endpoint);
  const word = phrase(first.state === 'online' ? 'impaired' : first.state === 'offline' ? 'offline' : 'starting');
  const single =
    first.offlineMs === undefined
      ? phrase('is', { name: first.endpoint, state: word })
      : phrase('offlineFor', { name: first.endpoint, age: durationPhrase(first.offlineMs) });
  const several = phrase('named', {
    text: phrase('nodesAre', { count: nodes.length, state: word }),
    names: namesPhrase(names, namesShown),
  });
  const common = { kind: 'node', cause: nodes.length === 1 ? single : several, detail: nodeDetail(first) } as const;
  if (first.state !== 'offline') {
    const remedy = phrase(first.state === 'online' ? 'runDoctor' : 'readLog', { alias });
    const isExplained = common.detail.includes(': ');
    return [{ ...common, severity: 'warning', subjects: names, ...impactOn([], state), remedy, isExplained }];
  }
  const hasUnlisted = nodes.some(({ drivesTotal }) => drivesTotal === 0);
  const drives = offline.filter(({ node }) => names.includes(node) || (node === '' && hasUnlisted));
  return [
    {
      ...common,
      ...(drives.length > 0 && { cause: phrase('withDrives', { text: common.cause, count: drives.length }) }),
      severity: 'critical',
      subjects: [...names, ...drives.map(({ endpoint }) => endpoint)],
      ...impactOn(setsWith(drives, state), state),
      remedy: phrase(nodes.length === 1 ? 'startNode' : 'startNodes'),
      followUp: afterRepair(context),
    },
  ];
}

type Condition = DriveState | 'hindered' | 'behind';

function conditionOf({ state, isHindered, missedChanges, remark, endpoint }: DriveView): Condition {
  // A drive whose directory has vanished can still have the state of an earlier check.
  if (state === 'unformatted' && remark.startsWith(`drive ${endpoint} is offline: `)) return 'offline';
  if (isHindered && (state === 'online' || state === 'healing')) return 'hindered';
  return state === 'online' && missedChanges > 0 ? 'behind' : state;
}

const REMEDIES: Readonly<Partial<Record<Condition, PhraseId>>> = {
  offline: 'mountOrReplace',
  faulty: 'mountOrReplace',
  unformatted: 'mountOrFormat',
  foreign: 'mountCorrect',
  doubled: 'mountCorrect',
  misplaced: 'mountCorrect',
  full: 'freeSpace',
  'read-only': 'remount',
  denied: 'chown',
  slow: 'checkSmart',
  corrupt: 'runDoctor',
  unknown: 'runDoctor',
  hindered: 'runDoctor',
};

/** MinIO's states of an offline drive that a replacement would not fix. */
const MINIO_REMEDIES = new Map<string, PhraseId>([
  ['permission-denied', 'chown'],
  ['root-mount', 'mount'],
]);

/** The conditions for which an operator may replace a drive. */
const REPLACEABLE: ReadonlySet<Condition> = new Set(['offline', 'faulty', 'corrupt', 'read-only', 'slow']);

/** The remark without the drive's name and state, which the cause has. A command is quoted to mark where it ends. */
function driveDetail(drive: DriveView): string {
  const { remark, endpoint } = drive;
  if (/^missed \d+ writes?;/.test(remark) || (conditionOf(drive) === 'healing' && drive.healing !== undefined))
    return '';
  return remark
    .replace(`drive ${endpoint} is ${conditionOf(drive)}: `, '')
    .replace(`drive ${endpoint} is offline: `, '')
    .replaceAll(`drive ${endpoint} `, 'the drive ')
    .replace(/: ((?:chattr|chmod|chown) -R .*)$/, ': `$1`');
}

/** `store-1:9000/mnt/disk3`. A drive on the same node as the one before it has only its path. */
function driveNames(drives: readonly DriveView[]): string[] {
  return drives.map(({ endpoint, node, path }, index) =>
    drives[index - 1]?.node === node ? path : endpoint.replace(/^https?:\/\//, ''),
  );
}

function driveProblem(drives: readonly DriveView[], context: ProblemContext): Problem[] {
  const [first] = drives;
  if (first === undefined) return [];
  const { state, alias } = context;
  const condition = conditionOf(first);
  const detail = driveDetail(first);
  const sets = setsWith(drives, state);
  const impact = impactOn(sets, state);
  const common = {
    severity: !isOnline(first) || impact.failuresLeft < 0 ? 'critical' : 'warning',
    subjects: drives.map(({ endpoint }) => endpoint),
    cause: driveCause(drives, condition, context),
    detail,
    ...impact,
  } as const;
  if (condition === 'healing' || condition === 'behind') {
    const failed = sum(drives.map(({ healing }) => healing?.itemsFailed ?? 0));
    return [
      {
        ...common,
        ...progressOf(drives, common.cause),
        kind: condition === 'healing' ? 'rebuild' : 'missed-writes',
        effects: [...impact.effects, ...(failed > 0 ? [phrase('healFailures', { count: failed })] : [])],
        followUp: state.nodes.length === 0 ? undefined : phrase('follow', { alias }),
      },
    ];
  }
  const isAtStake = first.endpoint !== '' && isFailing(first);
  const isNeeded = isAtStake && sets.some(needsFailingDrives);
  const isDoubtful = isAtStake && !isNeeded && sets.some((set) => mayNeedFailingDrives(set, state.nodes));
  const isReplaceable = REPLACEABLE.has(condition) && !MINIO_REMEDIES.has(detail);
  const isGuarded = isReplaceable && (isNeeded || isDoubtful);
  const remedy = MINIO_REMEDIES.get(detail) ?? (isGuarded ? 'mount' : REMEDIES[condition]) ?? 'runDoctor';
  return [
    {
      ...common,
      kind: 'drive',
      // The dashboard may show the cause without the advice that limits it.
      ...((isNeeded || isGuarded) && { detail: detail.replace(DISCARD_ADVICE, '') }),
      effects: [...impact.effects, ...(isNeeded ? [phrase('keepDrives')] : [])],
      caution: isDoubtful && (isReplaceable || DISCARD_ADVICE.test(detail)) ? phrase('replaceLast') : undefined,
      // The remarks on a failed drive have a remedy only after a semicolon; the others are error messages.
      isExplained: detail.includes('; ') || (detail !== '' && isOnline(first)),
      remedy: first.endpoint === '' ? undefined : phrase(remedy, { alias }),
      followUp: first.endpoint === '' || isOnline(first) ? undefined : afterRepair(context),
    },
  ];
}

function driveCause(drives: readonly DriveView[], condition: Condition, { namesShown }: ProblemContext): Phrase {
  const count = drives.length;
  if (drives.every(({ endpoint }) => endpoint === '')) return phrase('missing', { count });
  const state = phrase(condition === 'unknown' || condition === 'online' ? 'unrecognized' : condition, {
    count: sum(drives.map(({ missedChanges }) => missedChanges)),
  });
  const names = driveNames([...groupBy(drives, ({ node }) => node).values()].flat());
  if (count === 1) return phrase('is', { name: names, state });
  return phrase('named', { text: phrase('drivesAre', { count, state }), names: namesPhrase(names, namesShown) });
}

/** The slowest drive decides, so an estimate needs that of every drive. */
function progressOf(drives: readonly DriveView[], cause: Phrase): Pick<Problem, 'cause' | 'percent'> {
  const percents = drives.flatMap(({ healing }) => healing?.percent ?? []);
  const times = drives.flatMap(({ healing, catchUpMs }) => (healing ? healing.remainingMs : catchUpMs) ?? []);
  const percent = percents.length === drives.length ? Math.floor(Math.min(...percents)) : undefined;
  const text = percent === undefined ? cause : phrase('percent', { text: cause, percent });
  const isTimed = times.length === drives.length;
  return { percent, cause: isTimed ? phrase('timeLeft', { text, time: durationPhrase(Math.max(...times)) }) : text };
}
