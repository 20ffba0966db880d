/**
 * Selects the names that `--files-from` lists. The list only filters the names that a directory walk or a listing
 * finds, so an entry such as `../x` cannot reach a file outside the walked tree.
 */
import { withSlashes } from '../../../shared/platform/index.js';
import { withoutLinkSuffix } from '../transfer/location.js';
import type { Selection } from './name-filter.js';

const NAMES_MAX = 5_000_000;

export class NameList implements Selection {
  /** The value says whether the walk has met the name. */
  readonly #names = new Map<string, boolean>();
  /** The parents of the listed names. */
  readonly #directories = new Set<string>();
  /**
   * The directories that are listed without any of their contents, although the walk has found entries in them. Listing
   * a directory does not select its contents, so `unmatched` reports these directories.
   */
  readonly #hollow = new Set<string>();

  /**
   * @param keepsLinks true with --links; a symbolic link may then be listed as NAME or as its object, NAME.rclonelink
   */
  constructor(private readonly keepsLinks = false) {}

  /** Throws SyntaxError. */
  add(text: string): void {
    if (this.#names.size + this.#directories.size >= NAMES_MAX)
      throw new SyntaxError('there are more than 5,000,000 names');
    const name = withSlashes(this.keepsLinks ? withoutLinkSuffix(text) : text).replace(/^(?:\.?\/)+/, '');
    if (name === '' || name === '.') return;
    this.#names.set(name, false);
    for (let end = name.lastIndexOf('/', name.length - 2); end > 0; end = name.lastIndexOf('/', end - 1)) {
      const directory = name.slice(0, end + 1);
      if (this.#directories.has(directory)) break;
      this.#directories.add(directory);
    }
  }

  selects(name: string): boolean {
    const isMet = this.#names.get(name);
    if (isMet === false) this.#names.set(name, true);
    if (isMet === undefined) this.#noteOmitted(name);
    return isMet !== undefined;
  }

  skipsDirectory(directory: string): boolean {
    const isSkipped = !this.#directories.has(directory) && !this.#names.has(directory);
    if (isSkipped) this.#noteOmitted(directory);
    return isSkipped;
  }

  #noteOmitted(name: string): void {
    const parent = name.slice(0, name.lastIndexOf('/', name.length - 2) + 1);
    if (this.#names.has(parent) && !this.#directories.has(parent)) this.#hollow.add(parent);
  }

  get hasMatch(): boolean {
    for (const [name, isMet] of this.#names) if (isMet && !this.#hollow.has(name)) return true;
    return false;
  }

  /**
   * The listed names that selected nothing. Parent directories of other listed names are left out, because a list that
   * was made with `find` contains them as a matter of course.
   */
  unmatched(): string[] {
    const names: string[] = [];
    for (const [name, isMet] of this.#names)
      if (this.#hollow.has(name) || (!isMet && !this.#directories.has(name.replace(/\/?$/, '/')))) names.push(name);
    return names;
  }
}
