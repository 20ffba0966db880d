/** Finds the patterns that are written for another tool, and would select other names here than they were meant to. */
import { existsSync } from 'node:fs';
import { normalize, resolve } from '../../../shared/platform/index.js';
import { UsageError } from '../../../shared/base/index.js';

export interface GivenFlag {
  readonly flag: string;
  readonly input: string;
}

const CHARACTER_SET = /\[!?.[^\]]*\]/s;

function refusePattern({ flag, input }: GivenFlag, paths: readonly string[]): void {
  const set = CHARACTER_SET.exec(input.replaceAll('[[]', '_'))?.[0];
  if (set !== undefined)
    throw new UsageError(
      `--${flag} '${input}' is ambiguous: ${set} is a set of characters in the AWS CLI, and plain text in mc.`,
      'For a set, repeat the flag for each character, or use `?`. For a plain `[`, write `[[]`.',
    );
  const root = paths.map((path) => resolve(path)).find((path) => input.startsWith(`${path}/`));
  if (root !== undefined)
    throw new UsageError(
      `--${flag} '${input}' is an absolute path, but patterns match names below ${root}.`,
      `Use --${flag} '${input.slice(root.length + 1)}'.`,
    );
}

/**
 * Throws a UsageError for `--include` and `--exclude` flags that would select other names in the AWS CLI. There, the
 * last matching pattern decides, and brackets enclose a set of characters.
 * @param flags all flags in the order in which they were typed
 * @param paths the command's arguments
 */
export function refuseAmbiguousFilters(flags: readonly GivenFlag[], paths: readonly string[]): void {
  const filters = flags.filter(({ flag }) => flag === 'include' || flag === 'exclude');
  for (const filter of filters) refusePattern(filter, paths);
  const includes = filters.filter(({ flag }) => flag === 'include');
  const [first, last] = [includes[0], includes.at(-1)];
  if (first === undefined || last === undefined) return;
  const misplaced = filters.find(
    ({ flag, input }, at) =>
      flag === 'exclude' && (input === '*' ? at > filters.indexOf(first) : at < filters.indexOf(last)),
  );
  if (misplaced === undefined) return;
  const pair = misplaced.input === '*' ? [first, misplaced] : [misplaced, last];
  throw new UsageError(
    `${pair.map(({ flag, input }) => `--${flag} '${input}'`).join(' before ')} is ambiguous: the AWS CLI lets ` +
      'the later pattern override the earlier one, and mts does not.',
    "Use this order, which means the same in both: --exclude '*', every --include, the other --exclude flags. To " +
      'make an exception to an exclusion, run a second command for it.',
  );
}

/**
 * If the pattern starts with one of the command's paths, returns the rest of it: `data/a.tmp` gives `a.tmp` for the
 * argument `data`. Patterns match names below the argument, so the longer form would not match. Otherwise undefined.
 */
function belowArgument(pattern: string, paths: readonly string[]): string | undefined {
  const [first = ''] = pattern.replace(/^\.?\//, '').split('/');
  // If an argument has an entry with the pattern's first path element as its name, the pattern is meant as written. For
  // example, `data/a.tmp` is correct for the argument `data` if `data/data` exists.
  if (paths.some((path) => existsSync(resolve(path, first)))) return undefined;
  const roots = paths.flatMap((path) =>
    existsSync(path) ? [path, normalize(path), resolve(path)] : /\/./.test(path) ? [path] : [],
  );
  const root = roots
    .map((path) => path.replace(/\/*$/, '/'))
    .find((path) => path.length > 1 && pattern.startsWith(path));
  return root && pattern.slice(root.length);
}

/**
 * Translates an `--include` or `--exclude` pattern in the style of rclone, rsync or tar into patterns for mts, such as
 * `*.{jpg,png}` into `*.jpg` and `*.png`. Undefined if the pattern needs no change.
 */
export function respelledPatterns(pattern: string, paths: readonly string[]): string[] | undefined {
  const plain = (belowArgument(pattern, paths) ?? pattern).replace(/^(?:\.?\/)+/, '').replace(/(?<=^|\/)$/, '*');
  const [, before, choices, after] = /^(.*?)\{([^{},]*,[^{}]*)\}(.*)$/s.exec(plain) ?? [];
  if (choices !== undefined) return choices.split(',').map((choice) => `${before}${choice}${after}`);
  return plain === pattern ? undefined : [plain];
}

/**
 * Corrects the pattern of a filter rule that starts with `./` or with the path of an argument. For the argument
 * `/data`, both `./a` and `/data/a` give `/a`. Undefined if the pattern needs no change.
 */
export function respelledRule(pattern: string, paths: readonly string[]): string | undefined {
  const below = /^\.?\//.test(pattern) ? belowArgument(pattern, paths) : undefined;
  return below === undefined ? (pattern.startsWith('./') ? pattern.slice(1) : undefined) : `/${below}`;
}
