/** What the manual promises for each name. The model shares no code with mts, and sees both sides only as snapshots. */
import { isCompleteRollback, LISTS, type Case } from './options.js';

export const LINK_SUFFIX = '.rclonelink';

export interface Entry {
  /** The MD5 of the content. */
  readonly id: string;
  readonly size: number;
  /** The modification time of a file, or the upload time of an object. */
  readonly timeMs: number;
  /** The modification time of a file, or the one that is stored with an object. */
  readonly fileMs?: number | undefined;
  readonly isReduced?: boolean;
}

export type Tree = ReadonlyMap<string, Entry>;

/** The values of the options, and what the test knows about the history of both sides. */
export interface Setting {
  readonly afterMs: number;
  readonly beforeMs: number;
  readonly deleteMax: number;
  readonly lists: ReadonlyMap<string, readonly string[]>;
  /** The directories of the source that are links or mount points, and that the options do not enter. */
  readonly unentered: readonly string[];
  /** The time of the source file that mts copied to this target entry; undefined if another program wrote the entry. */
  originMs(name: string, id: string): number | undefined;
  /** The time of the latest version or delete marker of a key, by which a rollback selects. */
  changedMs(name: string): number;
}

export interface State {
  readonly source: Tree;
  readonly target: Tree;
  /** The directories or folder objects of the target. */
  readonly folders: readonly string[];
  /** The command has --dangerous, which allows an empty source. */
  readonly isDangerous: boolean;
  /** The server denies every transfer of this name. */
  readonly denied?: string | undefined;
}

export const ABSENT = 'absent';

export interface Rule {
  /** The contents that the name may have after the run, whatever the exit code. */
  readonly allowed: ReadonlySet<string>;
  /** Its content after a successful run; undefined if the manual leaves it open. */
  readonly wanted: string | undefined;
  /** The name gets the wanted content even if other names fail. */
  readonly isCertain: boolean;
  readonly reason: string;
}

export interface Expectation {
  readonly rules: ReadonlyMap<string, Rule>;
  /** The valid reasons for the command to fail, such as data at risk. If there are none, the exit code must be 0. */
  readonly excuses: readonly string[];
}

type Test = (name: string, setting: Setting) => boolean;

/** The value of each filter, and the names that it admits. A value with a line break is the content of a file. */
export const FILTERS: Readonly<Record<string, readonly [string, Test]>> = {
  include: ['*.t*', (name) => name.includes('.t')],
  exclude: ['*.tmp', (name) => !name.endsWith('.tmp')],
  filter: ['- cache/', (name) => !name.includes('/cache/')],
  'filter-from': ['+ /docs/c.log\n- *.log\n', (name) => name === 'docs/c.log' || !name.endsWith('.log')],
  'exclude-from': ['# A comment.\ndeep/**\n', (name) => !name.includes('/deep/')],
  'exclude-bucket': ['med*', (name) => !name.startsWith('media/')],
};
export const SIZE_MIN = 100;
export const SIZE_MAX = 5000;

export const pathOf = (name: string): string => name.replace(LINK_SUFFIX, '');
const isBelow = (name: string, directory: string): boolean => name.startsWith(`${pathOf(directory)}/`);

export function isNamed({ options }: Case, setting: Setting, name: string): boolean {
  const lists = LISTS.filter((each) => options.has(each));
  return (
    Object.entries(FILTERS).every(([option, [, test]]) => !options.has(option) || test(pathOf(name), setting)) &&
    (lists.length === 0 || lists.some((each) => setting.lists.get(each)?.includes(pathOf(name)))) &&
    !setting.unentered.some((directory) => isBelow(name, directory))
  );
}

export function expectation(spec: Case, setting: Setting, state: State): Expectation {
  const { source, target, folders, denied } = state;
  const has = (option: string): boolean => spec.options.has(option);
  const [isRollback, isLocal] = [spec.route === 'rollback', ['download', 'local'].includes(spec.route)];
  const removes = has('remove') || isCompleteRollback(spec);
  const overwrites = has('overwrite') || ((isRollback || spec.command === 'cp') && !has('no-overwrite'));
  const isSelected = (name: string, { size }: Entry, by = spec): boolean =>
    isNamed(by, setting, name) && !(has('min-size') && size < SIZE_MIN) && !(has('max-size') && size > SIZE_MAX);
  const hasAge = (timeMs: number): boolean =>
    !(has('newer-than') && timeMs < setting.afterMs) && !(has('older-than') && timeMs >= setting.beforeMs);

  const [rules, excuses] = [new Map<string, Rule>(), [] as string[]];
  const idAt = (name: string): string => target.get(name)?.id ?? ABSENT;
  const rule = (name: string, reason: string, other: string, wanted: string | undefined, isCertain = false): void =>
    void rules.set(name, { reason, allowed: new Set([idAt(name), other]), wanted, isCertain });
  const keep = (name: string, reason: string): void => rule(name, reason, idAt(name), idAt(name));
  const [copies, failing] = [[] as string[], new Set<string>()];
  let [activeCount, hasConflict] = [0, false];

  for (const [name, from] of source) {
    const to = target.get(name);
    if (!isSelected(name, from)) keep(name, 'filtered');
    else if (!hasAge(isRollback ? setting.changedMs(name) : from.timeMs)) keep(name, 'of another age');
    else if (has('exclude-storageclass') && from.isReduced === true) keep(name, 'of an excluded storage class');
    else {
      activeCount += 1;
      const order = to && has('update') ? compareTimes(from, to, setting.originMs(name, to.id)) : undefined;
      if (to?.id === from.id) keep(name, 'equal');
      else if (to && !overwrites && !has('no-overwrite') && !has('update')) {
        failing.add(name);
        rule(name, 'different, which is a failure without a flag', idAt(name), from.id);
        hasConflict = true;
      } else if (order === 'older' || (to && order === undefined && !overwrites)) keep(name, 'not to be overwritten');
      else if (order === 'close') rule(name, 'about as old', from.id, undefined);
      else copies.push(name);
    }
  }
  const isUnmatched = LISTS.some(has) || has('rewind');
  if (activeCount === 0 && isUnmatched) excuses.push('a list or a time selects nothing');

  const extras: string[] = [];
  for (const [name, to] of target) {
    if (source.has(name)) continue;
    if (!removes || !isSelected(name, to) || (isRollback && !hasAge(setting.changedMs(name))))
      keep(name, 'not to be removed');
    else extras.push(name);
  }

  const isFiltered = [...Object.keys(FILTERS), ...LISTS].some(has);
  const isOverLimit = has('max-delete') && extras.length > setting.deleteMax && !has('watch');
  const mayBeOverLimit = has('max-delete') && extras.length + (isLocal ? 0 : folders.length) > setting.deleteMax;
  if (mayBeOverLimit) excuses.push('--max-delete');
  // A --files-from list may name only deleted files, so ignore such lists when deciding whether the source is empty.
  const unlisted = { ...spec, options: new Set([...spec.options].filter((option) => !LISTS.includes(option))) };
  const isEmpty = !state.isDangerous && ![...source].some(([name, from]) => isSelected(name, from, unlisted));
  if (isEmpty && removes) excuses.push('the source is empty');
  const mayStop =
    mayBeOverLimit || isEmpty || (activeCount === 0 && isUnmatched) || (hasConflict && !has('ignore-errors'));

  /** In a directory, a file and a directory cannot have the same name. */
  const blockers = (name: string): string[] =>
    isLocal ? [...target.keys()].filter((other) => isBelow(other, name) || isBelow(name, other)) : [];
  const inTheWay = new Set<string>();
  for (const name of copies) {
    const own = blockers(name);
    for (const each of own) inTheWay.add(each);
    const isBlocked = own.length > 0 || (isLocal && folders.includes(`${pathOf(name)}/`));
    const isCleared = removes && !isFiltered && !mayStop && own.every((each) => extras.includes(each));
    if ((isBlocked && !isCleared) || name === denied) failing.add(name);
    const { id } = source.get(name)!;
    // `cp --no-overwrite` takes a directory for an existing target.
    rule(
      name,
      'to be copied',
      id,
      isBlocked && has('no-overwrite') && spec.command === 'cp' ? undefined : id,
      !isBlocked && name !== denied,
    );
  }
  if (failing.size > 0 || denied !== undefined) excuses.push('a copy fails');
  const hasFailure = (hasConflict && !has('watch')) || (denied !== undefined && copies.includes(denied));

  for (const name of extras) {
    if (isOverLimit || isEmpty || (hasFailure && !has('ignore-errors') && !inTheWay.has(name)))
      rule(name, 'extra, but the removal must stop', idAt(name), ABSENT);
    else {
      const isNearFailure = [...failing].some((each) => isBelow(name, each) || isBelow(each, name));
      const isUndisturbed = has('ignore-errors') ? !isNearFailure : failing.size === 0 && denied === undefined;
      rule(name, 'extra', ABSENT, ABSENT, isUndisturbed && !mayStop && name !== denied);
    }
  }
  return { rules, excuses };
}

/** Compares the source with the target for --update. An upload time has whole seconds in a HEAD response. */
function compareTimes(from: Entry, to: Entry, originMs: number | undefined): 'newer' | 'older' | 'close' {
  const difference = (from.fileMs ?? from.timeMs) - (originMs ?? to.fileMs ?? to.timeMs);
  const isExact = originMs !== undefined || (from.fileMs !== undefined && to.fileMs !== undefined);
  return Math.abs(difference) <= (isExact ? 1 : 1000) ? 'close' : difference > 0 ? 'newer' : 'older';
}

/** A run during which the source changed may have seen each name in any of these states. */
export function eitherOf(...all: readonly Expectation[]): Expectation {
  const untouched: Rule = { allowed: new Set([ABSENT]), wanted: ABSENT, isCertain: false, reason: 'on neither side' };
  const rules = [...new Set(all.flatMap((each) => [...each.rules.keys()]))].map((name): [string, Rule] => {
    const own = all.map((each) => each.rules.get(name) ?? untouched);
    const isAgreed = own.every(({ wanted }) => wanted === own[0]!.wanted);
    const rule: Rule = {
      allowed: new Set(own.flatMap(({ allowed }) => [...allowed])),
      wanted: isAgreed ? own[0]!.wanted : undefined,
      isCertain: isAgreed && own.every(({ isCertain }) => isCertain),
      reason: [...new Set(own.map(({ reason }) => reason))].join(', then '),
    };
    return [name, rule];
  });
  return { rules: new Map(rules), excuses: all.flatMap(({ excuses }) => excuses) };
}
