/** Turns the filter flags of any command into a selection, and refuses one that cannot have the intended effect. */
import { parseSize, UsageError } from '../../../shared/base/index.js';
import type { NamePatterns, Selection } from './name-filter.js';
import { readNames, readRules } from './read.js';
import { refuseAmbiguousFilters, respelledPatterns, respelledRule, type GivenFlag } from './spelling.js';

const RULE_FLAGS = ['exclude-from', 'filter', 'filter-from'] as const;
const LIST_FLAGS = ['files-from', 'files-from-raw', 'files-from0'] as const;
const PATTERN_FLAGS = ['include', 'exclude'] as const;

type NameFlag = (typeof RULE_FLAGS | typeof LIST_FLAGS | typeof PATTERN_FLAGS)[number];
type Flags = { readonly [Name in NameFlag]?: readonly string[] | undefined } & {
  readonly [Name in 'min-size' | 'max-size']?: string | undefined;
} & { readonly [Name in 'stdin' | 'links']?: boolean | undefined };

/**
 * What a command does with the selected names. `look` only reads or lists them. `sync` copies them, and removes from
 * the target those that the source lacks.
 */
export type SelectionUse = 'look' | 'copy' | 'sync' | 'remove';

interface SelectionInput {
  readonly use: SelectionUse;
  /** All flags in the order in which they were typed. */
  readonly given: readonly GivenFlag[];
  /** The command's arguments. */
  readonly paths: readonly string[];
  /**
   * A map from file name to content, to which each input that cannot be read twice, such as standard input, is added. A
   * command needs that content to suggest a retry with the same filters.
   */
  readonly piped: Map<string, Uint8Array>;
}

/** Throws UsageError. */
export async function readSelection(flags: Flags, input: SelectionInput): Promise<NamePatterns> {
  const { include = [], exclude = [] } = flags;
  const empty = [...PATTERN_FLAGS, ...RULE_FLAGS, ...LIST_FLAGS].find((name) => flags[name]?.includes(''));
  if (empty !== undefined) throw new UsageError(`--${empty} is empty.`, 'Check for an unset shell variable.');
  refuseAmbiguousFilters(input.given, input.paths);
  for (const flag of PATTERN_FLAGS)
    for (const pattern of flags[flag] ?? []) {
      // `*/` is a valid pattern: it matches folder objects, whose keys end with a slash. It is not accepted as it is
      // for --exclude in a command that removes, because rclone and rsync users would expect it to protect the
      // folders' contents too.
      if (pattern === '*/' && (flag === 'include' || !removes(input))) continue;
      const meant = respelledPatterns(pattern, input.paths) ?? [];
      if (meant.every((each) => flags[flag]?.includes(each))) continue;
      const spelling = meant.map((each) => `--${flag} '${each}'`).join(' ');
      const reason = 'a pattern matches a whole name below the argument, and only * and ? are special';
      throw new UsageError(
        `--${flag} '${pattern}' does not ${flag} what it names: ${reason}. Use ${spelling}, or --filter.`,
      );
    }
  return {
    include,
    exclude,
    rules: await rulesOf(flags, input),
    sizes: sizesOf(flags, input),
    keepsLinks: flags.links,
  };
}

const removes = ({ use }: SelectionInput): boolean => use === 'remove' || use === 'sync';

async function rulesOf(flags: Flags, input: SelectionInput): Promise<Selection | undefined> {
  const [rule, list, pattern] = [RULE_FLAGS, LIST_FLAGS, PATTERN_FLAGS].map((names) =>
    names.find((name) => flags[name] !== undefined),
  );
  if (rule === undefined && list === undefined) return undefined;
  if (list !== undefined && (rule ?? pattern) !== undefined)
    throw new UsageError(`--${list} cannot be combined with --${rule ?? pattern}.`, 'Filter the list itself.');
  if (pattern === 'include')
    throw new UsageError(
      `--include cannot be combined with --${rule}, because their order would be ambiguous.`,
      "Use --filter '+ PATTERN', and --filter '- **' as the last rule.",
    );
  const values = [...RULE_FLAGS, ...LIST_FLAGS].flatMap((name) => flags[name] ?? []);
  if (values.filter((file) => file === '-' || file === '/dev/stdin').length > (flags.stdin === true ? 0 : 1))
    throw new UsageError('Only one flag can read standard input.');
  if (list !== undefined) return readNames(flags, input.piped);
  const rules = await readRules(flags, input.piped, {
    onPattern(text) {
      const meant = respelledRule(text, input.paths);
      if (meant !== undefined)
        throw new UsageError(
          `The pattern '${text}' cannot match, because names are relative to the argument. Write '${meant}'.`,
        );
    },
    onEmptyFile(name) {
      if (removes(input))
        throw new UsageError(
          `There is no rule in ${name}, so it protects nothing.`,
          'Check the file, or omit its flag.',
        );
    },
  });
  if (rules.isOnlyIncluding)
    throw new UsageError("Rules with only `+` select everything. To exclude the rest, add the rule '- **'.");
  return rules;
}

function sizesOf(flags: Flags, { use }: SelectionInput): NamePatterns['sizes'] {
  const [min, max] = (['min-size', 'max-size'] as const).map((flag) => {
    const text = flags[flag];
    if (text === undefined || text === 'off') return undefined;
    // As in rclone, K, M, G and T are binary units, and a plain number counts KiB.
    const [, number, unit] = /^([\d.]+)([kmgtp])?$/i.exec(text.trim()) ?? [];
    if (use === 'remove' && unit === undefined && Number(number) > 0)
      throw new UsageError(`--${flag} ${text} needs a unit for a removal.`, `Write ${number}B or ${number}K.`);
    return parseSize(number === undefined ? text : `${number}${unit ?? 'K'}iB`, `--${flag}`);
  });
  if ((min ?? 0) > (max ?? Infinity))
    throw new UsageError('--min-size is larger than --max-size, which selects nothing.');
  return (min ?? max) === undefined ? undefined : { min: min ?? 0, max: max ?? Infinity };
}
