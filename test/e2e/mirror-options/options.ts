/** The options of `mirror` and `cp -r`, classified, and the cases that combine them. */
import { createRequire } from 'node:module';
import { Random } from '../../support/transfers/random.js';

export type Command = 'mirror' | 'cp';

/** These select, replace or remove. The order is that of a command line, in which --include precedes --exclude. */
const DECIDING = [
  ...['include', 'exclude', 'filter', 'filter-from', 'exclude-from', 'files-from', 'files-from-raw', 'files-from0'],
  ...['older-than', 'newer-than', 'min-size', 'max-size', 'exclude-bucket', 'exclude-storageclass'],
  ...['links', 'copy-links', 'one-file-system', 'rewind', 'versions', 'version-id', 'watch'],
  ...['overwrite', 'no-overwrite', 'update', 'preserve', 'metadata-files', 'backup-dir'],
  ...['remove', 'max-delete', 'ignore-errors', 'skip-errors'],
];

/** Every case has these where they apply. */
const IMPLIED = ['dry-run', 'recursive', 'dangerous'];

/** These change how a copy is made or reported, but not which names are copied or removed. */
const OTHERS = [
  ...['config-dir', 'json', 'quiet', 'no-color', 'debug', 'disable-pager', 'stats', 'summary'],
  ...['insecure', 'resolve', 'custom-header', 'limit-upload', 'limit-download', 'max-workers', 'region'],
  ...[
    'retries',
    'retry',
    'timeout',
    'contimeout',
    'checksum',
    'md5',
    'disable-multipart',
    'enc-c',
    'enc-s3',
    'enc-kms',
  ],
  ...['attr', 'tags', 'storage-class', 'retention-mode', 'retention-duration', 'legal-hold'],
];

const manifest = createRequire(import.meta.url)('../../../oclif.manifest.json') as {
  readonly commands: Record<Command, { readonly flags: object }>;
};

const flagsOf = (command: Command): string[] => Object.keys(manifest.commands[command].flags);

export const unclassified = (command: Command): string[] =>
  flagsOf(command).filter((name) => ![...DECIDING, ...IMPLIED, ...OTHERS].includes(name));

export const optionsOf = (command: Command): string[] => DECIDING.filter((name) => flagsOf(command).includes(name));

export type Route = 'upload' | 'download' | 'local' | 'server-copy' | 'relay' | 'rollback';

export interface Case {
  /** The seed determines the trees and their changes. */
  readonly seed: string;
  readonly command: Command;
  readonly options: ReadonlySet<string>;
  readonly route: Route;
  /** `large` has a multipart file, and `many` has more names than one page of a listing. */
  readonly scale: 'small' | 'large' | 'many';
}

export const LISTS = ['files-from', 'files-from-raw', 'files-from0'];
const RULES = ['filter', 'filter-from', 'exclude-from'];

/** The combinations that the manual refuses: no option on the left goes with any on the right. */
const EXCLUSIVE: readonly (readonly [readonly string[], readonly string[]])[] = [
  [['no-overwrite'], ['overwrite', 'update']],
  [['links'], ['copy-links']],
  [['watch'], ['rewind']],
  [['include'], RULES],
  [LISTS, ['include', 'exclude', ...RULES]],
  [['versions'], ['rewind', 'watch', 'remove', 'backup-dir', 'update', 'no-overwrite']],
  [['watch'], ['older-than']],
  [['versions'], ['older-than', 'newer-than', 'min-size', 'max-size', 'exclude-bucket', 'exclude-storageclass']],
];

/** A rollback both overwrites and removes, unless --overwrite, --no-overwrite, --update or --remove limits it. */
export const isCompleteRollback = ({ options, route }: Pick<Case, 'options' | 'route'>): boolean =>
  route === 'rollback' && !['overwrite', 'no-overwrite', 'update', 'remove'].some((name) => options.has(name));

/** The options because of which the command must be refused. Its message must name one of them. */
export function refusedOptions(spec: Pick<Case, 'options' | 'route'>): string[] {
  const given = (names: readonly string[]): string[] => names.filter((name) => spec.options.has(name));
  const lacks = (...names: string[]): boolean => given(names).length === 0;
  const isComplete = isCompleteRollback(spec);
  return [
    ...EXCLUSIVE.flatMap(([left, right]) => (lacks(...left) || lacks(...right) ? [] : given([...left, ...right]))),
    ...given(['version-id']),
    ...(lacks('remove') ? given(['max-delete']) : []),
    ...(lacks('remove') || spec.route === 'rollback' ? [] : given(['older-than', 'newer-than'])),
    ...(lacks('remove', 'overwrite', 'update') && !isComplete ? given(['backup-dir']) : []),
    ...(spec.route === 'rollback' ? given(['update']) : []),
    ...(['upload', 'local'].includes(spec.route) ? given(['rewind']) : []),
  ];
}

/** The routes on which these options have an effect. */
const NEEDS: readonly (readonly [readonly string[], readonly Route[]])[] = [
  [['versions'], ['server-copy', 'relay']],
  [
    ['rewind', 'version-id'],
    ['download', 'server-copy', 'relay', 'rollback'],
  ],
  [['exclude-bucket'], ['upload', 'download']],
  [['exclude-storageclass'], ['download', 'server-copy', 'relay']],
  [
    ['copy-links', 'one-file-system'],
    ['upload', 'local'],
  ],
  [['links'], ['upload', 'local', 'download']],
  [['metadata-files'], ['download']],
  [
    ['ignore-errors', 'skip-errors'],
    ['upload', 'download', 'server-copy', 'relay', 'rollback'],
  ],
];

/** If no route suits all options, the earlier entries of `NEEDS` take precedence. */
function routesFor(command: Command, options: ReadonlySet<string>): { routes: Route[]; conflicts: number } {
  let routes: Route[] = ['upload', 'download', 'local', 'server-copy', 'relay'];
  let conflicts = 0;
  if (command === 'mirror' && options.has('rewind')) routes.push('rollback', 'rollback');
  for (const [, suitable] of NEEDS.filter(([names]) => names.some((name) => options.has(name)))) {
    const rest = routes.filter((route) => suitable.includes(route));
    if (rest.length > 0) routes = rest;
    else conflicts += 1;
  }
  return { routes, conflicts };
}

/** Most options matter only beside --overwrite or --remove, so a case often gets these too. */
function caseOf(seed: string, command: Command, chosen: readonly string[], scale: Case['scale'], fixed?: Route): Case {
  const random = new Random(seed);
  let options = new Set(chosen);
  const route = fixed ?? random.pick(routesFor(command, options).routes);
  const refusals = (each: Set<string>): number => refusedOptions({ options: each, route }).length;
  for (const name of command === 'mirror' ? ['remove', 'overwrite'] : []) {
    const more = new Set([...options, name]);
    const isWanted = random.chance(route === 'rollback' ? 0.3 : 0.65);
    if (refusals(more) < refusals(options) || (isWanted && refusals(more) === 0)) options = more;
  }
  return { seed, command, route, scale, options: new Set(DECIDING.filter((name) => options.has(name))) };
}

const pairsIn = (options: Iterable<string>): string[][] =>
  [...options].flatMap((first, at, all) => all.slice(at + 1).map((second) => [first, second]));

/**
 * Returns cases that together cover every pair of options. A pair that the command refuses gets a case of its own.
 * @param packs adds a third option to the other pairs, so that fewer cases are needed
 */
export function pairs(seed: number, command: Command, packs: boolean): Case[] {
  const random = new Random(`pairs ${seed}`);
  const all = optionsOf(command);
  const open = new Set(random.shuffled(pairsIn(all)).map(String));
  const create = (chosen: readonly string[]): Case =>
    caseOf([seed, command, ...chosen].join(' '), command, chosen, 'small');
  const gain = ({ options }: Case): number => pairsIn(options).filter((pair) => open.has(String(pair))).length;
  const isRefused = (spec: Case): boolean => refusedOptions(spec).length > 0;
  // Also test single options, because some must be refused without another option that they require.
  const cases: Case[] = all
    .map((name) => ({ ...create([name]), options: new Set([name]) }))
    .filter((each) => !packs || isRefused(each));
  for (const pair of open) {
    const chosen = pair.split(',');
    let best = create(chosen);
    const { conflicts } = routesFor(command, best.options);
    for (const third of packs && !isRefused(best) ? random.shuffled(all) : []) {
      const other = create([...chosen, third]);
      if (gain(other) > gain(best) && !isRefused(other) && routesFor(command, other.options).conflicts === conflicts)
        best = other;
    }
    cases.push(best);
    if (packs && !isRefused(best)) for (const each of pairsIn(best.options)) open.delete(String(each));
  }
  return cases;
}

/** A rollback has no flag of its own, so `pairs` does not cover it. These cases combine it with each option. */
export const rollbacks = (seed: number): Case[] =>
  optionsOf('mirror')
    .filter((name) => routesFor('mirror', new Set(['rewind', name])).conflicts === 0 && name !== 'watch')
    .filter((name) => routesFor('mirror', new Set(['rewind', name])).routes.includes('rollback'))
    .map((name) => caseOf(`${seed} rollback ${name}`, 'mirror', ['rewind', name], 'small', 'rollback'));

/** Sets of three to eight options that go together. */
export function largerSets(seed: number, count: number, scale: Case['scale']): Case[] {
  return Array.from({ length: count }, (_, index) => {
    const name = `${seed} ${scale} ${index}`;
    const random = new Random(`options ${name}`);
    const command = index % 4 === 3 ? 'cp' : 'mirror';
    const [chosen, size]: [string[], number] = [[], random.between(3, scale === 'small' ? 8 : 4)];
    for (const option of random.shuffled(optionsOf(command))) {
      // A narrow selection would leave little of a large tree.
      if (scale !== 'small' && [...LISTS, 'include', 'min-size', 'max-size', 'watch'].includes(option)) continue;
      if (chosen.length < size && refusedOptions(caseOf(name, command, [...chosen, option], scale)).length === 0)
        chosen.push(option);
    }
    return caseOf(name, command, chosen, scale);
  });
}
