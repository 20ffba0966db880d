/**
 * Refuses the uses of `--include` and `--exclude` that select other names in the AWS CLI, where the last matching
 * pattern decides and brackets enclose a set of characters.
 */
import { resolve } from '../../../shared/platform/index.js';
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

/** @param flags all flags in the order in which they were typed; @param paths the command's arguments */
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
