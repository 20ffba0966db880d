/** Ordered filter rules, as in rclone: the first rule that matches decides. A name that matches no rule is included. */
import { compileGlob, parentGlobs } from './glob.js';
import type { Selection } from './name-filter.js';

const RULES_MAX = 10_000;

interface Rule {
  readonly isIncluding: boolean;
  readonly expression: RegExp;
}

const includes = (rules: readonly Rule[], name: string): boolean =>
  rules.find(({ expression }) => expression.test(name))?.isIncluding ?? true;

export class FilterRules implements Selection {
  #files: Rule[] = [];
  /** The rules that decide whether a directory is entered. */
  #directories: Rule[] = [];
  #count = 0;
  /**
   * The last directory that the rules allowed. It and its parents need not be checked again, which saves most checks,
   * because names arrive in sorted order.
   */
  #lastEntered = '';

  /** Adds `+ PATTERN` or `- PATTERN`; `!` clears the list. Throws SyntaxError. */
  add(rule: string): void {
    if (++this.#count > RULES_MAX) throw new SyntaxError('there are more than 10,000 rules');
    if (rule === '!') {
      [this.#files, this.#directories] = [[], []];
      return;
    }
    if (!/^[+-] /.test(rule)) throw new SyntaxError('a rule is `+ PATTERN` or `- PATTERN`');
    if (rule.length === 2) throw new SyntaxError('the pattern is empty; check for an unset shell variable');
    const isIncluding = rule.startsWith('+');
    const pattern = rule.slice(2) + (!isIncluding && rule.endsWith('/') ? '**' : '');
    const ruleOf = (glob: string): Rule => ({ isIncluding, expression: compileGlob(glob) });
    const own = ruleOf(pattern);
    if (pattern.includes('**') || pattern.endsWith('/')) this.#directories.push(own);
    if (pattern.endsWith('/') && !pattern.includes('**')) return;
    this.#files.push(own);
    if (isIncluding || pattern === '*') this.#directories.push(...parentGlobs(pattern).map(ruleOf));
  }

  /** True if there are rules, but none excludes anything. */
  get isOnlyIncluding(): boolean {
    const all = [...this.#files, ...this.#directories];
    return all.length > 0 && all.every(({ isIncluding }) => isIncluding);
  }

  selects(name: string): boolean {
    return !this.skipsDirectory(name.slice(0, name.lastIndexOf('/') + 1)) && includes(this.#files, name);
  }

  /**
   * Also true if a parent of `directory` is excluded. A recursive listing of a bucket returns deep keys without
   * visiting their parents first, so the parents may not have been checked yet.
   */
  skipsDirectory(directory: string): boolean {
    for (let end = directory.indexOf('/'); end >= 0; end = directory.indexOf('/', end + 1)) {
      const parent = directory.slice(0, end + 1);
      if (this.#lastEntered.startsWith(parent)) continue;
      if (!includes(this.#directories, parent)) return true;
      this.#lastEntered = parent;
    }
    return false;
  }
}
