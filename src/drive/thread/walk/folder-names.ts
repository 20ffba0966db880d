/**
 * Sorted names of folders. They are remembered while the folder does not change, so that the pages of a listing do not read and sort a
 * hundred thousand names each, and with them what was read of the objects there.
 */
import { readdirSync, statSync } from 'node:fs';

import { compareKeys } from '../../../base/index.js';
import type { WalkOptions } from '../../drive.js';
import { ObjectCache, type CacheBudget } from './object-notes.js';
import { hasSettled } from './settled.js';

/** How MinIO stores a key that ends in `/`. */
export const DIRECTORY_SUFFIX = '__XLDIR__';
/** Below this, reading a folder again costs less than remembering it. */
const REMEMBERED_NAMES_MIN = 16;
/** Enough for a million names of 60 characters. A drive without large directories uses none of it. */
const REMEMBERED_BYTES_MAX = 96 * 1024 * 1024;
/** What a name costs beside its characters. */
const NAME_OVERHEAD_BYTES = 32;
/** For what was read of objects, some 100 bytes each. */
const NOTES_BYTES_MAX = 16 * 1024 * 1024;

export interface SortedNames {
  readonly names: readonly string[];
  /** The names as keys have them, in whose order both lists are: `dir__XLDIR__` is `dir/`. The same list where no name differs. */
  readonly keyParts: readonly string[];
  /** True where `<` of strings is their order: no half pairs, which UTF-16 puts before U+E000 to U+FFFF. */
  readonly isPlain: boolean;
  /** What was read of the objects with these names; only where the names are remembered. */
  readonly notes?: (detail: WalkOptions['detail']) => ObjectCache;
}

interface Remembered {
  /** undefined: it had changed too lately for its names to be taken as they are. */
  readonly stamp: string | undefined;
  readonly sorted: SortedNames;
  readonly bytes: number;
  readonly notes: Map<WalkOptions['detail'], ObjectCache>;
}

function bytesOf(names: readonly string[]): number {
  return names.reduce((sum, name) => sum + NAME_OVERHEAD_BYTES + name.length, 0);
}

export class FolderNames {
  /** The one that was used last is at the end. */
  readonly #remembered = new Map<string, Remembered>();
  readonly #budget: CacheBudget = { left: NOTES_BYTES_MAX };
  #bytes = 0;

  /**
   * All names in a folder, sorted as keys, or those that `choose` picks where it picks other than all. Throws what the
   * file system throws.
   * @param isPage false: nobody is likely to ask for them again soon, so they are not remembered
   */
  sorted(folder: string, isPage: boolean, choose: (names: readonly string[]) => readonly string[]): SortedNames {
    const known = this.#remembered.get(folder);
    const lookedMs = Date.now();
    const stat = statSync(folder, { bigint: true });
    const stamp = `${stat.ino}:${stat.mtimeNs}:${stat.ctimeNs}`;
    if (known?.stamp === stamp) {
      this.#remembered.delete(folder);
      this.#remembered.set(folder, known);
      return known.sorted;
    }
    const all = readdirSync(folder);
    const chosen = choose(all);
    const sorted = sortNames(chosen);
    if (!isPage) return sorted;
    if (known !== undefined) {
      this.#remembered.delete(folder);
      this.#bytes -= known.bytes;
    }
    if (chosen !== all || all.length < REMEMBERED_NAMES_MIN || bytesOf(all) > REMEMBERED_BYTES_MAX) {
      known?.notes.forEach((notes) => notes.forget());
      return sorted;
    }
    const isSettled = hasSettled(Number(stat.ctimeNs) / 1e6, lookedMs);
    return this.#remember(folder, isSettled ? stamp : undefined, sorted, known);
  }

  #remember(
    folder: string,
    stamp: string | undefined,
    sorted: SortedNames,
    before: Remembered | undefined,
  ): SortedNames {
    const bytes = bytesOf(sorted.names);
    for (const [oldest, { bytes: freed, notes }] of this.#remembered) {
      if (this.#bytes + bytes <= REMEMBERED_BYTES_MAX && this.#budget.left > NOTES_BYTES_MAX / 4) break;
      this.#remembered.delete(oldest);
      this.#bytes -= freed;
      notes.forEach((one) => one.forget());
    }
    const notes = before?.notes ?? new Map<WalkOptions['detail'], ObjectCache>();
    for (const one of notes.values()) one.move(before?.sorted.keyParts ?? [], sorted.keyParts);
    const withNotes: SortedNames = {
      ...sorted,
      notes: (detail) => {
        let found = notes.get(detail);
        if (found === undefined) notes.set(detail, (found = new ObjectCache(sorted.names.length, this.#budget)));
        return found;
      },
    };
    this.#remembered.set(folder, { stamp, sorted: withNotes, bytes, notes });
    this.#bytes += bytes;
    return withNotes;
  }
}

/** True where `<` orders this string as keys are ordered. */
export function isPlain(text: string): boolean {
  return !/[\ud800-\uffff]/.test(text);
}

export function sortNames(names: readonly string[]): SortedNames {
  const arePlain = names.every(isPlain);
  const compare = arePlain ? undefined : compareKeys;
  if (!names.some((name) => name.endsWith(DIRECTORY_SUFFIX))) {
    const sorted = names.toSorted(compare);
    return { names: sorted, keyParts: sorted, isPlain: arePlain };
  }
  const nameOf = new Map(names.map((name) => [keyPartOf(name), name]));
  const keyParts = [...nameOf.keys()].sort(compare);
  return { names: keyParts.map((keyPart) => nameOf.get(keyPart) ?? keyPart), keyParts, isPlain: arePlain };
}

function keyPartOf(name: string): string {
  return name.endsWith(DIRECTORY_SUFFIX) ? `${name.slice(0, -DIRECTORY_SUFFIX.length)}/` : name;
}

/** Index of the first of these that is not before `bound`. */
export function firstFrom(
  keyParts: readonly string[],
  bound: string,
  isBefore: (a: string, b: string) => boolean,
): number {
  let low = 0;
  let high = keyParts.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(keyParts[middle] ?? '', bound)) low = middle + 1;
    else high = middle;
  }
  return low;
}
