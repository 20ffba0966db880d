/**
 * Exact names on a file system that ignores letter case or Unicode normalization (APFS, HFS+, ext4 with casefold, SMB).
 * There the paths of two keys can lead to one file. The first spelling owns the name: under any other spelling nothing
 * is found and nothing can be written.
 */
import { readdirSync, statSync, type BigIntStats } from 'node:fs';

import { rethrowShortage } from '../../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { isErrno } from '../../failures.js';
import { hasSettled } from '../walk/settled.js';

const NON_ASCII = /[^\0-\x7f]/;
/** Limits the cache of the names in recently read directories. */
const CACHED_BYTES_MAX = 16 * 1024 * 1024;
const ENTRY_BYTES = 64;

interface Listing {
  readonly stamp: string;
  readonly names: ReadonlySet<string>;
}

export class Spelling {
  /**
   * True if the spelling of every path must be checked: on a file system that ignores letter case, and always on macOS,
   * which ignores normalization on all its volumes. Undefined until `.minio.sys` exists, because the test for letter
   * case looks that name up in upper case.
   */
  #isAlwaysChecked: boolean | undefined = process.platform === 'darwin' ? true : undefined;
  readonly #listings = new Map<string, Listing>();
  #cachedBytes = 0;

  /** @param showsChanges true for a directory whose timestamps reveal every change */
  constructor(
    private readonly root: string,
    private readonly showsChanges: (stats: BigIntStats) => boolean,
  ) {}

  /** Forgets what was detected. Call it when another file system may have been mounted. */
  reset(): void {
    if (this.#isAlwaysChecked === false) this.#isAlwaysChecked = undefined;
  }

  /**
   * The leading part of `path` that the file system resolves to an entry with another spelling, such as `Logs` if
   * `logs` exists. Undefined if there is no such conflict. Needs no file call for an ASCII path on a case-sensitive
   * drive. Throws what the file system throws.
   */
  conflictIn(path: string): string | undefined {
    if (!this.mayConflict(path)) return undefined;
    let directory = this.root;
    for (const name of path.split('/')) {
      const entry = `${directory}/${name}`;
      if (!exists(entry)) return undefined;
      // The name is not listed, so it exists under another spelling, unless another process has just removed it. The
      // second `exists` tells these cases apart.
      if (!this.#namesIn(directory).has(name)) return exists(entry) ? entry.slice(this.root.length + 1) : undefined;
      directory = entry;
    }
    return undefined;
  }

  /** True if the file system may find this path below the root under another spelling too. */
  mayConflict(path: string): boolean {
    try {
      return this.#ignoresCase() || (NON_ASCII.test(path) && this.#existsInOtherForm(path));
    } catch (error) {
      rethrowShortage(error);
      // The drive is failing. Do not throw here; the call that uses the path will report the error.
      return false;
    }
  }

  #ignoresCase(): boolean {
    if (this.#isAlwaysChecked === undefined && exists(`${this.root}/${SYSTEM_VOLUME}`))
      this.#isAlwaysChecked = exists(`${this.root}/${SYSTEM_VOLUME.toUpperCase()}`);
    return this.#isAlwaysChecked === true;
  }

  /** True if the first component that has another Unicode form is also found under that form. */
  #existsInOtherForm(path: string): boolean {
    let directory = this.root;
    for (const name of path.split('/')) {
      const other = [name.normalize('NFD'), name.normalize('NFC')].find((form) => form !== name);
      if (other !== undefined) return exists(`${directory}/${other}`);
      directory = `${directory}/${name}`;
    }
    return false;
  }

  #namesIn(directory: string): ReadonlySet<string> {
    const checkedMs = Date.now();
    const stats = statSync(directory, { bigint: true });
    if (!this.showsChanges(stats)) return new Set(readdirSync(directory));
    const { ino, mtimeNs, ctimeNs } = stats;
    const stamp = `${ino}:${mtimeNs}:${ctimeNs}`;
    const cached = this.#listings.get(directory);
    if (cached?.stamp === stamp) return cached.names;
    const list = readdirSync(directory);
    const names = new Set(list);
    const bytes = [directory, ...list].reduce((sum, name) => sum + ENTRY_BYTES + name.length, 0);
    if (bytes > CACHED_BYTES_MAX || !hasSettled(Number(ctimeNs) / 1e6, checkedMs)) return names;
    if ((this.#cachedBytes += bytes) > CACHED_BYTES_MAX) {
      this.#listings.clear();
      this.#cachedBytes = bytes;
    }
    this.#listings.set(directory, { stamp, names });
    return names;
  }
}

function exists(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    // Treat the path as absent. The file call that uses it next gets the same error and reports it.
    if (isErrno(error, 'ENOTDIR', 'ENAMETOOLONG', 'EACCES', 'EILSEQ', 'ELOOP')) return false;
    throw error;
  }
}
