/**
 * A walk over the keys of a volume, in order, in the drive's thread. It goes no further than it is asked, and it opens
 * nothing for keys that come before `from` or outside `prefix`.
 */
import { readdirSync, statSync } from 'node:fs';

import { compareKeys, keyAfter, keyAfterPrefix, StorageError } from '../../../base/index.js';
import {
  briefOf,
  isHidden,
  isUuid,
  LEGACY_DATA_DIR,
  parseXlMetaIndex,
  versionHeadersOf,
  xlMetaIndexLength,
} from '../../../format/index.js';
import type { WalkOptions } from '../../drive.js';
import { driveFailure, isErrno } from '../../failures.js';
import { WHOLE_FILE_BYTES, type DriveRoot } from '../files/root.js';
import { readOldFolder } from '../old/old-folders.js';
import { hasObjectMeta, readObjectMeta } from '../old/old-objects.js';
import { dataDirsOf } from '../transactions/version-change.js';
import { leadsToKey } from './first-key.js';
import { DIRECTORY_SUFFIX, firstFrom, isPlain, sortNames, type FolderNames, type SortedNames } from './folder-names.js';
import type { ObjectCache } from './object-notes.js';

/** Holds the index of nearly every object; the rest is read when it says so. */
export const INDEX_PIECE_BYTES = 4096;
const UNREADABLE = new Uint8Array(0);
const NO_NAMES: SortedNames = { names: [], keyParts: [], isPlain: true };

interface WalkStep {
  readonly key: string;
  /** undefined: a prefix. Otherwise a view of scratch memory, valid until the next step; empty where unreadable. */
  readonly meta: Uint8Array | undefined;
}

interface Below {
  readonly name: string;
  /** Its folders, where they had to be looked at already. */
  readonly names?: readonly string[];
}

/** One folder under way. */
interface Frame {
  readonly folder: string;
  readonly keyPrefix: string;
  readonly children: SortedNames;
  /** What is known of the objects among them, where that may be told. */
  readonly notes: ObjectCache | undefined;
  readonly isBefore: (a: string, b: string) => boolean;
  next: number;
  /** Where the names of the prefix end. */
  end: number;
  /** Folders to go into after names that sort before their `/`; the last one is the first to come. */
  readonly below: Below[];
}

export class Walk {
  readonly #frames: Frame[] = [];
  #first: WalkStep | undefined;
  /** The search for a key below a directory, which is a prefix only if it has one. */
  #search: { readonly prefix: string; readonly walk: Walk } | undefined;

  constructor(
    private readonly root: DriveRoot,
    private readonly folders: FolderNames,
    private readonly volume: string,
    private readonly options: Omit<WalkOptions, 'signal'>,
  ) {
    root.check();
    const folder = root.folderOf(volume);
    if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true)
      throw root.missing(volume, `volume ${volume}`);
    const keyPrefix = options.prefix.slice(0, options.prefix.lastIndexOf('/') + 1);
    if (keyPrefix === '') {
      this.#enter(folder, '', this.#children(folder));
      return;
    }
    const path = keyPrefix.slice(0, -1);
    const start = this.#resolve(path);
    if (start === undefined) return;
    // The object `dir/` lies beside the folder `dir`, and belongs to the prefix `dir/`.
    if (options.prefix === keyPrefix && compareKeys(keyPrefix, options.from) >= 0) {
      const meta = this.#readMeta(`${start}${DIRECTORY_SUFFIX}`);
      if (meta instanceof Uint8Array) this.#first = { key: keyPrefix, meta: Uint8Array.from(this.#detail(meta)) };
    }
    this.#enter(start, keyPrefix, this.#children(start));
  }

  /** The next key or prefix, `nothing` after a step that gave none (so that the caller can look at its clock), undefined at the end. */
  step(): WalkStep | 'nothing' | undefined {
    if (this.#first !== undefined) {
      const first = this.#first;
      this.#first = undefined;
      return first;
    }
    if (this.#search !== undefined) return this.#searchOn(this.#search.prefix, this.#search.walk);
    const frame = this.#frames.at(-1);
    if (frame === undefined) return undefined;
    const keyPart = frame.next < frame.end ? frame.children.keyParts[frame.next] : undefined;
    const below = frame.below.at(-1);
    if (below !== undefined && (keyPart === undefined || frame.isBefore(`${below.name}/`, keyPart))) {
      frame.below.pop();
      return this.#goBelow(frame, below);
    }
    if (keyPart === undefined) {
      this.#frames.pop();
      return 'nothing';
    }
    return this.#visit(frame, frame.next++);
  }

  #visit(frame: Frame, place: number): WalkStep | 'nothing' {
    const { from, prefix } = this.options;
    const name = frame.children.names[place] ?? '';
    const key = frame.keyPrefix + (frame.children.keyParts[place] ?? '');
    const belowPrefix = `${frame.keyPrefix}${name}/`;
    const isWanted = !frame.isBefore(key, from) && key.startsWith(prefix);
    const isBelowWanted =
      (!frame.isBefore(belowPrefix, from) || (this.options.recursive && from.startsWith(belowPrefix))) &&
      (belowPrefix.startsWith(prefix) || prefix.startsWith(belowPrefix));
    const folder = `${frame.folder}/${name}`;
    let meta: Uint8Array | undefined;
    let names: readonly string[] | undefined;
    if (isWanted) {
      const lookedMs = Date.now();
      const stats = isBelowWanted ? statSync(folder, { throwIfNoEntry: false }) : undefined;
      const noted = stats && frame.notes?.find(place, stats);
      if (noted !== undefined) return { key, meta: noted };
      const bytes = this.#readMeta(folder);
      if (bytes === 'no folder') return 'nothing';
      if (bytes !== undefined && isBelowWanted) {
        // Two links: no folder in it, so neither a data dir nor keys below. Some file systems do not count them: one link.
        const folders = stats?.nlink === 2 ? [] : this.#foldersIn(folder, bytes);
        if (stats !== undefined && folders.length === 0 && bytes.length > 0) {
          const detail = this.#detail(bytes);
          if (detail.length > 0) frame.notes?.keep(place, stats, lookedMs, detail);
          return { key, meta: detail };
        }
        names = this.#withoutLeftovers(folder, folders, bytes);
      }
      meta = bytes;
    }
    if (isBelowWanted && (names === undefined || names.length > 0))
      pushInOrder(frame, { name, ...(names && { names }) });
    return meta === undefined ? 'nothing' : { key, meta: this.#detail(meta) };
  }

  /** Goes into a folder, or (in a walk that is not recursive) gives it as a prefix if a key lies below it. */
  #goBelow(frame: Frame, below: Below): WalkStep | 'nothing' {
    const folder = `${frame.folder}/${below.name}`;
    const keyPrefix = `${frame.keyPrefix}${below.name}/`;
    if (!this.options.recursive) {
      const prefix = { key: keyPrefix, meta: undefined };
      if (below.names === undefined && !this.#holdsFolders(folder))
        return readOldFolder(this.root, folder + DIRECTORY_SUFFIX) === undefined ? 'nothing' : prefix;
      if (leadsToKey(folder, (path) => this.#isListedKey(path))) return prefix;
      // Empty directories, data that is still being read after its deletion, or a key further on.
      const options = { prefix: keyPrefix, from: keyAfter(keyPrefix), recursive: true, detail: 'records' } as const;
      this.#search = { prefix: keyPrefix, walk: new Walk(this.root, this.folders, this.volume, options) };
      return 'nothing';
    }
    const children = below.names === undefined ? this.#children(folder) : sortNames(below.names);
    if (children.names.length === 0) return this.#oldFolder(folder, keyPrefix);
    this.#enter(folder, keyPrefix, children);
    return 'nothing';
  }

  #searchOn(prefix: string, walk: Walk): WalkStep | 'nothing' {
    const step = walk.step();
    const isFound = typeof step === 'object' && step.meta !== undefined && isListed(step.meta);
    if (isFound || step === undefined) this.#search = undefined;
    return isFound ? { key: prefix, meta: undefined } : 'nothing';
  }

  #isListedKey(folder: string): boolean {
    const meta = this.#readMeta(folder);
    return meta instanceof Uint8Array && isListed(meta);
  }

  /** An empty folder: a key by itself on some old drives. */
  #oldFolder(folder: string, key: string): WalkStep | 'nothing' {
    const { from, prefix } = this.options;
    const meta =
      key.startsWith(prefix) && !isBefore(key, from) ? readOldFolder(this.root, folder + DIRECTORY_SUFFIX) : undefined;
    return meta === undefined ? 'nothing' : { key, meta: this.#detail(meta) };
  }

  #enter(folder: string, keyPrefix: string, children: SortedNames): void {
    const { from, prefix, detail } = this.options;
    const { names, keyParts } = children;
    const isOrdered = children.isPlain && isPlain(from) && isPlain(prefix);
    const before = isOrdered ? isBeforePlain : isBefore;
    const notes = detail === 'brief' || detail === 'headers' ? children.notes?.(detail) : undefined;
    const frame: Frame = {
      folder,
      keyPrefix,
      children,
      notes,
      isBefore: before,
      next: 0,
      end: names.length,
      below: [],
    };
    this.#frames.push(frame);
    if (prefix.length > keyPrefix.length) {
      const wanted = prefix.slice(keyPrefix.length);
      frame.next = firstFrom(keyParts, wanted, before);
      frame.end = firstFrom(keyParts, keyAfterPrefix(wanted), isBefore);
    }
    if (!from.startsWith(keyPrefix)) return;
    const bound = from.slice(keyPrefix.length);
    const first = frame.next;
    frame.next = Math.min(Math.max(first, firstFrom(keyParts, bound, before)), frame.end);
    // Of the names before `from` only those that it begins with can have keys after it below them.
    if (names === keyParts) {
      const partEnd = bound.indexOf('/');
      for (let length = 1; length <= (partEnd < 0 ? bound.length : partEnd); length++) {
        const place = firstFrom(names, bound.slice(0, length), before);
        if (place >= first && place < frame.next && names[place] === bound.slice(0, length)) this.#visit(frame, place);
      }
      return;
    }
    for (let place = first; place < frame.next; place++) {
      const name = names[place] ?? '';
      if (bound.startsWith(name) || name.endsWith(DIRECTORY_SUFFIX)) this.#visit(frame, place);
    }
  }

  /** Names in a folder that may be keys or hold some: all but xl.meta and the data dirs it names. */
  #children(folder: string): SortedNames {
    return this.#reading(folder, NO_NAMES, () =>
      this.folders.sorted(folder, this.options.expected !== undefined, (names) => {
        if (!names.some((name) => this.#isMeta(name))) return names;
        // A folder may have that name too: then it is the key's, and this folder is not an object's.
        const meta = this.#readMeta(folder);
        return meta instanceof Uint8Array
          ? this.#withoutLeftovers(folder, this.#withoutDataDirs(names, meta), meta)
          : names;
      }),
    );
  }

  /** What is in an object's folder beside its xl.meta, which was read, and the data dirs that this names. */
  #foldersIn(folder: string, meta: Uint8Array): string[] {
    return this.#reading<string[]>(folder, [], () => this.#withoutDataDirs(readdirSync(folder), meta));
  }

  #withoutDataDirs(names: readonly string[], meta: Uint8Array): string[] {
    const others = names.filter((name) => !this.#isMeta(name));
    if (!others.some(isUuid)) return others;
    const dataDirs = namedDataDirs(meta);
    return others.filter((name) => !isUuid(name) || !dataDirs.has(name));
  }

  /** Without data dirs that nothing names any more, and that of legacy versions: a key may have a part with its name. */
  #withoutLeftovers(folder: string, names: readonly string[], meta: Uint8Array): readonly string[] {
    return names.filter((name) => {
      const mayBe = isUuid(name) || (name === LEGACY_DATA_DIR && namedDataDirs(meta).has(name));
      return !mayBe || !isLeftover(`${folder}/${name}`);
    });
  }

  #isMeta(name: string): boolean {
    return name === 'xl.meta' || (name === 'xl.json' && this.root.holdsOldObjects);
  }

  #holdsFolders(folder: string): boolean {
    const links = statSync(folder, { throwIfNoEntry: false })?.nlink ?? 2;
    if (links === 2) return false;
    if (hasObjectMeta(this.root, folder)) return this.#children(folder).names.length > 0;
    return links > 2 || readdirSync(folder, { withFileTypes: true }).some((entry) => entry.isDirectory());
  }

  /** Reads a folder; nothing is in it where it vanished meanwhile, unless the whole volume or drive did. */
  #reading<T>(folder: string, nothing: T, read: () => T): T {
    try {
      return read();
    } catch (error) {
      // No folder can have a name that is too long.
      if (isErrno(error, 'ENAMETOOLONG')) return nothing;
      if (!isErrno(error, 'ENOENT', 'ENOTDIR')) throw driveFailure(error, `list ${folder}`, this.root.path);
      const missing = this.root.missing(this.volume, folder);
      if (missing.code === 'file-not-found') return nothing;
      throw missing;
    }
  }

  /** A folder's xl.meta, as much of it as is wanted: empty where it cannot be read, undefined where there is none. */
  #readMeta(folder: string): Uint8Array | 'no folder' | undefined {
    try {
      return this.options.detail === 'whole'
        ? readObjectMeta(this.root, folder, WHOLE_FILE_BYTES)
        : readObjectMeta(this.root, folder, INDEX_PIECE_BYTES, indexLength);
    } catch (error) {
      if (isErrno(error, 'ENOTDIR')) return 'no folder';
      return isErrno(error, 'ENOENT', 'EISDIR', 'ENAMETOOLONG') ? undefined : UNREADABLE;
    }
  }

  #detail(meta: Uint8Array): Uint8Array {
    if (this.options.detail === 'whole') return meta;
    try {
      if (this.options.detail === 'headers') return versionHeadersOf(meta);
      return (this.options.detail === 'brief' && briefOf(meta)) || meta.subarray(0, xlMetaIndexLength(meta));
    } catch (error) {
      if (error instanceof StorageError) return UNREADABLE;
      throw error;
    }
  }

  #resolve(path: string): string | undefined {
    try {
      return this.root.resolve(this.volume, path);
    } catch {
      return undefined;
    }
  }
}

function isBeforePlain(a: string, b: string): boolean {
  return a < b;
}

function isBefore(a: string, b: string): boolean {
  return compareKeys(a, b) < 0;
}

/** Bytes of an xl.meta up to its inline data; what is there already where it is damaged. */
export function indexLength(bytes: Uint8Array): number {
  try {
    return xlMetaIndexLength(bytes);
  } catch (error) {
    if (error instanceof StorageError) return bytes.length;
    throw error;
  }
}

/** False for a key that has only versions that clients never see. Other drives may know an unreadable one. */
function isListed(meta: Uint8Array): boolean {
  try {
    return !parseXlMetaIndex(meta).versions.every(isHidden);
  } catch (error) {
    if (error instanceof StorageError) return true;
    throw error;
  }
}

function namedDataDirs(meta: Uint8Array): Set<string> {
  try {
    return dataDirsOf(parseXlMetaIndex(meta));
  } catch (error) {
    if (error instanceof StorageError) return new Set();
    throw error;
  }
}

/** True for a folder with a data dir's name that holds part files or a backup of an xl.meta, but no keys. */
function isLeftover(folder: string): boolean {
  if (statSync(`${folder}/xl.meta`, { throwIfNoEntry: false }) !== undefined) return false;
  const links = statSync(folder, { throwIfNoEntry: false })?.nlink ?? 2;
  if (links !== 1) return links === 2;
  return !readdirSync(folder, { withFileTypes: true }).some((entry) => entry.isDirectory());
}

/** Keeps the folder that comes first at the end. Nearly always that is the newest: it begins with the names before it. */
function pushInOrder(frame: Frame, below: Below): void {
  let index = frame.below.length;
  while (index > 0 && frame.isBefore(`${frame.below[index - 1]?.name ?? ''}/`, `${below.name}/`)) index--;
  frame.below.splice(index, 0, below);
}
