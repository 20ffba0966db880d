/** Key parts are directory entry names as keys spell them (`dir__XLDIR__` is `dir/`), ordered by their UTF-8 bytes. */
import { compareKeys } from '../../../../shared/base/index.js';

/** How MinIO stores a key that ends in `/`. */
export const DIRECTORY_SUFFIX = '__XLDIR__';

export function keyPartOf(name: string): string {
  return name.endsWith(DIRECTORY_SUFFIX) ? `${name.slice(0, -DIRECTORY_SUFFIX.length)}/` : name;
}

export function nameOf(keyPart: string): string {
  return keyPart.endsWith('/') ? keyPart.slice(0, -1) + DIRECTORY_SUFFIX : keyPart;
}

/** UTF-16 order differs from key order only where both strings have a code unit from U+D800 on. */
function isPlain(text: string): boolean {
  return !/[\ud800-\uffff]/.test(text);
}

/** A test for strings that sort before `bound`. */
export function precedes(bound: string): (text: string) => boolean {
  return isPlain(bound) ? (text) => text < bound : (text) => compareKeys(text, bound) < 0;
}

/** Sorts in place. */
export function sortKeyParts(keyParts: string[]): string[] {
  return keyParts.sort(keyParts.every(isPlain) ? undefined : compareKeys);
}

/** Index of the first of these sorted strings that is not before `bound`. */
export function firstFrom(sorted: readonly string[], bound: string): number {
  const isBefore = precedes(bound);
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(sorted[middle] ?? '')) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Consecutive key parts of a directory. */
export interface NamePage {
  /** Sorted. It may begin before the position that was requested. */
  readonly keyParts: readonly string[];
  /** Where the next page starts; undefined for the last one. */
  readonly next: string | undefined;
}

/** The names of one directory, as a walk reads them. */
export interface DirectoryNames {
  /**
   * Returns the page that covers the key part `from`, or one of these:
   * - `reading`: the directory has been read only in part. Call again.
   * - `outside`: only a range of the names is in memory, and `from` is outside it. Open the directory again.
   *
   * Throws what the file system throws.
   */
  pageAt(from: string): NamePage | 'reading' | 'outside';
  /** False only if the name is absent. Call it after `pageAt` has returned a page. */
  mayHave(keyPart: string): boolean;
  /** The caller no longer uses the names. */
  release(): void;
}

/** All names of a small directory, in one page. */
export class SmallDirectory implements DirectoryNames, NamePage {
  readonly keyParts: readonly string[];
  readonly next = undefined;

  constructor(names: readonly string[]) {
    this.keyParts = sortKeyParts(names.map(keyPartOf));
  }

  pageAt(): NamePage {
    return this;
  }

  mayHave(keyPart: string): boolean {
    return this.keyParts[firstFrom(this.keyParts, keyPart)] === keyPart;
  }

  release(): void {
    // Nothing to release: this class holds no open directory and no watch.
  }
}
