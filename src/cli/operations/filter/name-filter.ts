/**
 * `--include` and `--exclude`. A pattern matches the whole name relative to the source directory or prefix; `*` and `?`
 * also match slashes. A name is selected if it matches no exclude pattern and, if there are include patterns, one of
 * those. The order of the flags has no effect here, but in the AWS CLI the last matching flag decides. Commands
 * therefore refuse an order for which the two tools would select different names.
 */
import { UsageError } from '../../../shared/base/index.js';
import { withoutLinkSuffix } from '../transfer/location.js';

/** Names are relative to the walked directory or prefix. */
export interface Selection {
  /**
   * If `sizeBytes` is omitted, only the name decides. Pass NaN for an entry that has no size, such as a delete marker:
   * it is not selected if a size limit is set.
   */
  selects(name: string, sizeBytes?: number): boolean;
  /** True if neither `directory`, which ends with a slash, nor any name below it can be selected. */
  skipsDirectory(directory: string): boolean;
  /**
   * True if a selected name must not be removed, because an exclude pattern was probably meant to protect it. Such a
   * name is reported as a failure. Call this after all other tests, so that no failure is reported for a name that
   * would be kept anyway, for example because of its age.
   */
  spares?(name: string): boolean;
}

/** Adapts a selection to a walk that starts in `directory`, and whose names are therefore relative to `directory`. */
export const selectionBelow = (selection: Selection | undefined, directory: string): Selection | undefined =>
  selection && {
    selects: (name, sizeBytes) => selection.selects(directory + name, sizeBytes),
    skipsDirectory: (name) => selection.skipsDirectory(directory + name),
  };

export interface NamePatterns {
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
  /**
   * The rules of flags such as --filter, or the list of --files-from. A name must pass these as well as the patterns.
   */
  readonly rules?: Selection | undefined;
  /** The size limits in bytes, both inclusive. */
  readonly sizes?: { readonly min: number; readonly max: number } | undefined;
  /** True with --links. A symbolic link is then stored as the object NAME.rclonelink, but matched as NAME. */
  readonly keepsLinks?: boolean | undefined;
}

/** The refusal to remove a name that an exclude pattern misses here, but would match in rsync, rclone and tar. */
export class AmbiguousExclusion extends UsageError {
  constructor(readonly pattern: string) {
    const rule = unescaped(pattern)
      .replace(/[[\]{}\\]/g, '\\$&')
      .replace(/\*+/g, '**');
    super(
      `It is kept, because --exclude '${pattern}' matches only at the top here, but in every directory in rsync and rclone.`,
      `For every directory, add --exclude '*/${pattern}'. For only the top, replace it with --filter '- /${rule}'.`,
    );
  }
}

export class NameFilter implements Selection {
  readonly #rules: Selection | undefined;
  readonly #included: readonly RegExp[];
  readonly #excluded: readonly RegExp[];
  /** Exclude patterns that end with `*`: if one matches a directory, it matches everything below it. */
  readonly #excludedTrees: readonly RegExp[];
  /** The exclude patterns with `**`, each as it matches in rclone and rsync: at any depth. */
  readonly #foreign: readonly (readonly [string, RegExp])[];
  /**
   * The exclude patterns that here match only in the top directory. Each comes with an expression for the names in
   * subdirectories that it would also match in rsync, rclone and tar.
   */
  readonly #topOnly: readonly (readonly [string, RegExp])[];
  /** The text of each include pattern before its first wildcard. */
  readonly #includedPrefixes: readonly string[];

  /**
   * @param onSpared pass it if the command removes every selected name. `spares` then calls it for each name that must
   * not be removed, and `selects` calls `requireRemovable`, which can throw.
   */
  constructor(
    private readonly patterns: NamePatterns,
    private readonly onSpared?: (name: string, reason: AmbiguousExclusion) => void,
  ) {
    const { include = [], exclude = [], rules } = patterns;
    this.#rules = rules;
    // `--exclude "*" --include PATTERN` is the AWS CLI's way to select only PATTERN.
    const effective = include.length === 0 ? exclude : exclude.filter((pattern) => pattern !== '*');
    this.#included = include.map(compilePattern);
    this.#excluded = effective.map(compilePattern);
    this.#excludedTrees = effective.filter((pattern) => pattern.endsWith('*')).map(compilePattern);
    this.#foreign = exclude
      .filter((each) => each.includes('**'))
      .map((each) => [each, compilePattern(`*/${each.replace(/^\*\*\//, '')}`)]);
    this.#topOnly = exclude.filter((each) => !each.startsWith('*')).map((each) => [each, compilePattern(`*/${each}`)]);
    this.#includedPrefixes = include.map((pattern) => unescaped(pattern).replace(/[*?].*/s, ''));
  }

  selects(given: string, sizeBytes?: number): boolean {
    const { sizes, keepsLinks } = this.patterns;
    const name = keepsLinks === true ? withoutLinkSuffix(given) : given;
    if (this.#rules?.selects(name) === false || this.excludes(name) || (name !== given && this.excludes(given)))
      return false;
    if (this.#included.length > 0 && !matchesAny(this.#included, name)) return false;
    if (sizes && sizeBytes !== undefined && (name.endsWith('/') || !(sizeBytes >= sizes.min && sizeBytes <= sizes.max)))
      return false;
    if (this.onSpared !== undefined) this.requireRemovable(name);
    return true;
  }

  spares(name: string): boolean {
    const ambiguity = this.onSpared && this.ambiguity(name);
    if (ambiguity !== undefined) this.onSpared?.(name, ambiguity);
    return ambiguity !== undefined;
  }

  /** Throws UsageError if an exclude pattern is evidently written for another tool, in which it would protect `name`. */
  requireRemovable(name: string): void {
    const [foreign] = this.#foreign.find(([, expression]) => expression.test(`/${name}`)) ?? [];
    if (foreign !== undefined)
      throw new UsageError(
        `--exclude '${foreign}' does not exclude \`${name}\` as it does in rsync, so the removal was stopped.`,
        `Use --filter '- ${foreign.replace(/^\*\*\//, '')}' to exclude it, or a single * to remove it.`,
      );
    const pattern = this.patterns.exclude?.find((each) => `/${name}`.includes(`/${each}/`));
    if (pattern === undefined) return;
    const directory = name.slice(0, `/${name}`.indexOf(`/${pattern}/`) + pattern.length);
    throw new UsageError(
      `--exclude '${pattern}' does not exclude the contents of the directory \`${directory}\`, so the removal was stopped.`,
      `Use --exclude '${directory}/*', or --filter '- ${pattern}/' for every directory of that name.`,
    );
  }

  /**
   * Why a selected name must not be removed; undefined if it may be. For example, `--exclude notes.txt` does not match
   * `d/notes.txt` here, but it does in rsync, so the user probably meant to protect that file.
   */
  ambiguity(given: string): AmbiguousExclusion | undefined {
    const name = this.patterns.keepsLinks === true ? withoutLinkSuffix(given) : given;
    const [pattern] = this.#topOnly.find(([, expression]) => expression.test(name)) ?? [];
    return pattern === undefined ? undefined : new AmbiguousExclusion(pattern);
  }

  /** True if an exclude pattern matches. */
  excludes(name: string): boolean {
    return matchesAny(this.#excluded, name);
  }

  skipsDirectory(directory: string): boolean {
    if (this.#rules?.skipsDirectory(directory) === true || matchesAny(this.#excludedTrees, directory)) return true;
    const prefixes = this.#includedPrefixes;
    return prefixes.length > 0 && !prefixes.some((each) => each.startsWith(directory) || directory.startsWith(each));
  }
}

/** Replaces `[[]`, which is how a literal `[` is written for the AWS CLI. */
const unescaped = (pattern: string): string => pattern.replaceAll('[[]', '[');

/** Compiles a pattern; everything but `*` and `?` stands for itself. */
export function compilePattern(pattern: string): RegExp {
  const source = unescaped(pattern)
    .replace(/[.+^${}()|[\]\\]/g, '\\$&')
    .replace(/\*+/g, '.*')
    .replaceAll('?', '.');
  return new RegExp(`^${source}$`, 'su');
}

/** True when one of the patterns matches the whole name. */
export function matchesAny(patterns: readonly RegExp[], name: string): boolean {
  return patterns.some((pattern) => pattern.test(name));
}
