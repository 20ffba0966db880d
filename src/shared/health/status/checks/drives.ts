/** The check `drives`: each state of a drive, with its remedy. Drives with the same cause are one problem. */
import { shell } from '../../../base/shell.js';
import { sum } from '../../../base/values.js';
import type { DriveState, DriveView } from '../cluster-views.js';
import { isOnline } from '../health-facts.js';
import { durationPhrase, phrase, type Phrase, type PhraseId } from '../phrases.js';
import { impactOn, problem, type Problem, type ProblemContext } from '../problem.js';
import { DISCARD_ADVICE, isFailing, mayNeedFailingDrives, needsFailingDrives } from '../replacement.js';
import { hasMaintenanceCalls } from '../summary.js';
import { driveCommand } from './maintenance.js';
import {
  afterRepair,
  allDrives,
  byCause,
  diskEffects,
  driveName,
  drivesAre,
  ofAbsentNode,
  setsWith,
  type Group,
} from './subjects.js';
import { excessOf, NEARLY_FULL, usageAdvice, usedFraction, type Resource } from './usage.js';

type Condition = Exclude<DriveState, 'online'> | 'unmounted' | 'hanging' | 'hindered' | 'behind';

interface Cause {
  readonly remedy: PhraseId;
  readonly command: (drive: DriveView, alias: string) => string;
  /** If set, the problem has the severity `warning` instead of `critical`, provided that the drive is online. */
  readonly isMild?: true;
  /**
   * Set if `remedy` may lead to replacing the drive: the remedy to show instead if the drive's data may still be
   * needed.
   */
  readonly ifNeeded?: PhraseId;
  /** Replaces `remedy` if the server can take the drive offline, and the drive's data is not needed. */
  readonly withOffline?: PhraseId;
}

const mount = ({ path }: DriveView): string => shell`mount ${path}`;
const inspect = ({ path }: DriveView): string => shell`mts format inspect ${path}`;
const chown = ({ path }: DriveView): string => shell`chown -R "$SERVER_USER" ${path}`;
const heal = (_: DriveView, alias: string): string => shell`mts admin heal -r ${alias}`;

export const readSmart = ({ path, hardware }: DriveView): string =>
  hardware?.device === undefined
    ? shell`smartctl -a "$(findmnt -no SOURCE -T ${path})"`
    : shell`smartctl -a ${hardware.device}`;

function moveFormatAside({ path }: DriveView): string {
  const file = `${path}/.minio.sys/format.json`;
  return shell`mv ${file} ${`${file}.damaged`}`;
}

const CAUSES: Readonly<Record<Condition, Cause>> = {
  offline: { remedy: 'mountOrReplace', command: mount, ifNeeded: 'mount' },
  faulty: { remedy: 'mountOrReplace', command: mount, ifNeeded: 'mount', withOffline: 'offlineFailing' },
  unmounted: { remedy: 'mountDisk', command: mount },
  unformatted: { remedy: 'mountOrFormat', command: mount },
  unknown: { remedy: 'mount', command: mount },
  hanging: {
    remedy: 'thawOrDetach',
    command: ({ path }) => shell`fsfreeze -u ${path}`,
    isMild: true,
    ifNeeded: 'thaw',
    withOffline: 'offlineHanging',
  },
  corrupt: { remedy: 'moveFormatAside', command: moveFormatAside, ifNeeded: 'mount' },
  foreign: { remedy: 'mountCorrect', command: inspect },
  doubled: { remedy: 'mountCorrect', command: inspect },
  misplaced: { remedy: 'mountCorrect', command: inspect, isMild: true },
  full: { remedy: 'freeSpace', command: ({ path }) => shell`df -h ${path}` },
  'read-only': {
    remedy: 'remount',
    command: ({ path }) => shell`mount -o remount,rw ${path}`,
    ifNeeded: 'mount',
    withOffline: 'offlineFailing',
  },
  denied: { remedy: 'chown', command: chown },
  slow: { remedy: 'checkSmart', command: readSmart, isMild: true, ifNeeded: 'mount', withOffline: 'offlineSlow' },
  hindered: { remedy: 'runHeal', command: heal, isMild: true },
  behind: { remedy: 'follow', command: heal, isMild: true },
  healing: { remedy: 'follow', command: (_, alias) => shell`mts admin heal ${alias}`, isMild: true },
};

/**
 * MinIO's state for a drive that it may not access. The drive counts as offline, but a replacement would not fix it.
 */
const DENIED_ON_MINIO = 'permission-denied';

function conditionOf(drive: DriveView): Condition | undefined {
  const { state, isHindered, missedChanges, remark, endpoint } = drive;
  if (drive.isUnmounted === true) return 'unmounted';
  // If a drive's directory has vanished, its state can still be `unformatted` from an earlier check. Trust the remark.
  if (state === 'unformatted' && remark.startsWith(`drive ${endpoint} is offline: `)) return 'offline';
  // A slow drive that reports no capacity did not respond to the query, so it counts as hanging.
  if (state === 'faulty' ? /\bnot respond/.test(remark) : state === 'slow' && drive.totalBytes === undefined)
    return 'hanging';
  if (isHindered && (state === 'online' || state === 'healing')) return 'hindered';
  if (state === 'online') return missedChanges > 0 ? 'behind' : undefined;
  return state;
}

export const hasFault = (drive: DriveView): boolean => conditionOf(drive) !== undefined;

/**
 * The check that reports the drive. A drive in the state `full` belongs to `space` or `inodes`, whichever is nearly
 * used up. If neither is, for example because the drive is merely too small, it belongs to `drives`, like all other
 * drives.
 */
export function checkOf(drive: DriveView): 'drives' | Resource {
  const lacks = (resource: Resource): boolean => drive.state === 'full' && usedFraction(drive, resource) >= NEARLY_FULL;
  if (lacks('inodes') && usedFraction(drive, 'inodes') > usedFraction(drive, 'space')) return 'inodes';
  return lacks('space') ? 'space' : 'drives';
}

export function driveProblems(context: ProblemContext, check: 'drives' | Resource): Problem[] {
  const isOfAbsentNode = ofAbsentNode(context.state);
  const faulty = allDrives(context.state).filter(
    (drive) =>
      hasFault(drive) && !isOfAbsentNode(drive) && drive.takenOffline === undefined && checkOf(drive) === check,
  );
  const causeOf = (drive: DriveView): string =>
    [
      conditionOf(drive),
      isOnline(drive),
      check !== 'drives' && excessOf(drive, check, context) > 0,
      driveDetail(drive).replace(DISCARD_ADVICE, ''),
    ].join();
  return byCause(faulty, context, causeOf).map((drives) => driveProblem(drives, context));
}

/**
 * The server's remark on the drive, without the drive's name and state, which the problem's `cause` already shows. A
 * shell command at the end of the remark is put in backticks.
 */
function driveDetail(drive: DriveView): string {
  const { remark, endpoint } = drive;
  const condition = conditionOf(drive);
  if (condition === 'unmounted' || condition === 'hanging' || /^missed \d+ writes?;/.test(remark)) return '';
  if ((condition === 'healing' && drive.healing !== undefined) || (condition === 'misplaced' && isOnline(drive)))
    return '';
  return remark
    .replace(`drive ${endpoint} is ${condition}: `, '')
    .replace(`drive ${endpoint} is offline: `, '')
    .replaceAll(`drive ${endpoint} `, 'the drive ')
    .replace(/: ((?:chattr|chmod|chown) -R .*)$/, ': `$1`');
}

function driveProblem(drives: Group<DriveView>, context: ProblemContext): Problem {
  const [first] = drives;
  const { state, alias } = context;
  const condition = conditionOf(first) ?? 'unknown';
  const detail = driveDetail(first);
  const { isMild, ...cause } = CAUSES[detail === DENIED_ON_MINIO ? 'denied' : condition];
  const command = cause.command(first, alias);
  const severity = isMild === true && isOnline(first) ? 'warning' : 'critical';
  const common = problem(severity, driveCause(drives, condition, context), command, {
    subjects: drives.flatMap(({ endpoint }) => endpoint || []),
    detail,
    ...impactOn(setsWith(drives, state), state),
  });
  if (first.endpoint === '') return common;
  if (condition === 'healing' || condition === 'behind') return healingProblem(drives, common, context);
  if (condition === 'misplaced' && isOnline(first)) return swappedProblem(drives, common, context);
  const check = checkOf(first);
  if (check !== 'drives') {
    const { effects, ...advice } = usageAdvice(drives, check, context);
    // The server's remark assumes that objects fill the drive, so it is dropped if other files do.
    const isExplained = effects.length === 0 && detail !== '';
    return {
      ...common,
      ...advice,
      detail: isExplained ? detail : '',
      isExplained,
      effects: [...common.effects, ...effects],
    };
  }
  const sets = setsWith(drives, state);
  const isNeeded = isFailing(first) && sets.some(needsFailingDrives);
  const isDoubtful = isFailing(first) && !isNeeded && sets.some((set) => mayNeedFailingDrives(set, state.nodes));
  const isReplaceable = cause.ifNeeded !== undefined;
  const isGuarded = isReplaceable && (isNeeded || isDoubtful);
  const withOffline = hasMaintenanceCalls(state) && !isNeeded ? cause.withOffline : undefined;
  return {
    ...common,
    // Remove the server's advice to replace or wipe the drive. The dashboard may show `detail` alone, without the
    // warnings `keepDrives` and `replaceLast` below.
    ...((isNeeded || isGuarded || withOffline !== undefined) && { detail: detail.replace(DISCARD_ADVICE, '') }),
    effects: [
      ...common.effects,
      ...(isNeeded ? [phrase('keepDrives')] : []),
      ...(isReplaceable || condition === 'unmounted' ? diskEffects(drives, context) : []),
    ],
    caution: isDoubtful && (isReplaceable || DISCARD_ADVICE.test(detail)) ? phrase('replaceLast') : undefined,
    // `isExplained` means that `detail` has a remedy of its own, which is shown instead of `remedy`. The server's
    // remark on a drive that is not online has one only after a semicolon. Without a semicolon it is a plain error
    // message.
    isExplained: withOffline === undefined && (detail.includes('; ') || (detail !== '' && isOnline(first))),
    remedy: phrase(withOffline ?? (isGuarded ? cause.ifNeeded : undefined) ?? cause.remedy, {
      alias,
      command,
      offline: driveCommand('offline', first, alias),
      path: shell`${first.path}`,
    }),
    followUp: isOnline(first) ? undefined : afterRepair(context),
  };
}

function driveCause(drives: readonly DriveView[], condition: Condition, context: ProblemContext): Phrase {
  if (drives.every(({ endpoint }) => endpoint === '')) return phrase('missing', { count: drives.length });
  const count = sum(drives.map(({ missedChanges }) => missedChanges));
  return drivesAre(drives, phrase(condition === 'unknown' ? 'unrecognized' : condition, { count }), context);
}

/**
 * The problem for online drives that are mounted at another drive's path, which mts serves anyway. If exactly two are
 * misplaced, each belongs at the other's path.
 */
function swappedProblem(drives: readonly DriveView[], common: Problem, context: ProblemContext): Problem {
  const misplaced = allDrives(context.state).filter(({ state }) => state === 'misplaced');
  const [first = '', second = ''] = misplaced.map(driveName);
  return {
    ...common,
    effects: [phrase('misplacedEffect'), ...diskEffects(drives, context)],
    remedy: misplaced.length === 2 ? phrase('swapBack', { first, second }) : phrase('reorder'),
  };
}

/**
 * The problem for drives that are healing. It shows the progress and the time left of the slowest drive, so each of
 * these is shown only if it is known for every drive.
 */
function healingProblem(drives: readonly DriveView[], common: Problem, { state, alias }: ProblemContext): Problem {
  const percents = drives.flatMap(({ healing }) => healing?.percent ?? []);
  const times = drives.flatMap(({ healing, catchUpMs }) => (healing ? healing.remainingMs : catchUpMs) ?? []);
  const percent = percents.length === drives.length ? Math.floor(Math.min(...percents)) : undefined;
  const text = percent === undefined ? common.cause : phrase('percent', { text: common.cause, percent });
  const isTimed = times.length === drives.length;
  const failed = sum(drives.map(({ healing }) => healing?.itemsFailed ?? 0));
  return {
    ...common,
    isHealing: true,
    percent,
    cause: isTimed ? phrase('timeLeft', { text, time: durationPhrase(Math.max(...times)) }) : text,
    effects: [...common.effects, ...(failed > 0 ? [phrase('healFailures', { count: failed })] : [])],
    followUp: state.nodes.length === 0 ? undefined : phrase('follow', { alias }),
  };
}
