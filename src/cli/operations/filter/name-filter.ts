/**
 * `--include` and `--exclude`. A pattern matches the whole name relative to the source directory or prefix; `*` and `?`
 * also match slashes. A name is selected if it matches no exclude pattern and, if there are include patterns, one of
 * those. Commands refuse an order of the flags in which the AWS CLI would select other names.
 */

/** Names are relative to the walked directory or prefix. */
export interface Selection {
  selects(name: string): boolean;
  /** True if neither `directory`, which ends with a slash, nor any name below it can be selected. */
  skipsDirectory(directory: string): boolean;
}

/** The same selection, for a walk that starts in one of its directories. */
export const selectionBelow = (selection: Selection | undefined, directory: string): Selection | undefined =>
  selection && {
    selects: (name) => selection.selects(directory + name),
    skipsDirectory: (name) => selection.skipsDirectory(directory + name),
  };

export interface NamePatterns {
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
  /** Ordered rules or a list of names, which must select a name too. */
  readonly rules?: Selection | undefined;
}

export class NameFilter implements Selection {
  readonly #rules: Selection | undefined;
  readonly #included: readonly RegExp[];
  readonly #excluded: readonly RegExp[];
  /** Exclude patterns that end with `*`: if one matches a directory, it matches everything below it. */
  readonly #excludedTrees: readonly RegExp[];
  /** The text of each include pattern before its first wildcard. */
  readonly #includedPrefixes: readonly string[];

  constructor({ include = [], exclude = [], rules }: NamePatterns) {
    this.#rules = rules;
    // `--exclude "*" --include PATTERN` is the AWS CLI's way to select only PATTERN.
    const effective = include.length === 0 ? exclude : exclude.filter((pattern) => pattern !== '*');
    this.#included = include.map(compilePattern);
    this.#excluded = effective.map(compilePattern);
    this.#excludedTrees = effective.filter((pattern) => pattern.endsWith('*')).map(compilePattern);
    this.#includedPrefixes = include.map((pattern) => unescaped(pattern).replace(/[*?].*/s, ''));
  }

  selects(name: string): boolean {
    if (this.#rules?.selects(name) === false) return false;
    return !this.excludes(name) && (this.#included.length === 0 || matchesAny(this.#included, name));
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

/** The AWS CLI's form of a plain bracket. */
const unescaped = (pattern: string): string => pattern.replaceAll('[[]', '[');

/** Compiles a pattern; everything but `*` and `?` stands for itself. */
export function compilePattern(pattern: string): RegExp {
  const source = unescaped(pattern)
    .replace(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.');
  return new RegExp(`^${source}$`, 'su');
}

/** True when one of the patterns matches the whole name. */
export function matchesAny(patterns: readonly RegExp[], name: string): boolean {
  return patterns.some((pattern) => pattern.test(name));
}
