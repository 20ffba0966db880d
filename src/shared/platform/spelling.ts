/**
 * Detects that a name would open a file that is spelled differently. macOS and Windows also find a file under another
 * letter case, Unicode normalization or short (8.3) name, so writing `A.txt` could overwrite `a.txt`.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from './paths.js';

const DIRECTORIES_MAX = 1000;

/** Checks paths below `root`. It caches directory listings, so use one instance for only one pass over the tree. */
export class ExactNames {
  readonly #names = new Map<string, Set<string>>();

  constructor(private readonly root: string) {}

  /** The leading part of `name` that exists under another spelling, as a path; undefined if there is none. */
  conflictIn(name: string): string | undefined {
    if (this.#names.size > DIRECTORIES_MAX) this.#names.clear();
    let directory = this.root;
    for (const component of name.split('/').filter(Boolean)) {
      const path = join(directory, component);
      if (!existsSync(path)) {
        // The caller is about to create this name. Add it to the cache now, which saves listing the directory again.
        this.#names.get(directory)?.add(component);
        return undefined;
      }
      if (this.#names.get(directory)?.has(component) !== true) {
        const names = new Set(readdirSync(directory));
        this.#names.set(directory, names);
        if (!names.has(component)) return path;
      }
      directory = path;
    }
    return undefined;
  }
}
