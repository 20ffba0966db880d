/**
 * A walk over a bucket's objects that also measures the disk space of the files that it passes. It reuses the walk's
 * file system calls, which are most of the cost. The inner `Walk` calls `passQuickly` or `pass` for the directory
 * entries that it visits. A data dir is the directory that holds a version's part files.
 */
import type { Stats } from 'node:fs';
import { basename, dirname } from 'node:path';

import { keyAfter, unlessStorageError } from '../../../../shared/base/index.js';
import { entryDataDir, entryPartCount, isUuid, parseXlMetaIndex } from '../../../../shared/format/index.js';
import { addTally, type SpaceKind, type SpaceTally } from '../../../../shared/space/index.js';
import type { WalkRequest } from '../../drive.js';
import type { Measured, Orphan } from '../../space.js';
import type { DriveRoot } from '../files/root.js';
import { hasObjectMeta } from '../old/old-objects.js';
import type { DirectoryCache } from '../walk/directory-cache.js';
import { precedes } from '../walk/key-parts.js';
import { Walk, type PassedEntry } from '../walk/walk.js';
import { Allocation, type Steps } from './allocation.js';
import { DATA_FILE, holdsOnlyData, mentionedDataDirs } from './orphans.js';

type Step = ReturnType<Walk['step']>;

/** The most data dirs that `passQuickly` measures in one step. More would delay the drive's other calls. */
const QUICK_DATA_DIRS_MAX = 8;

export class MeasuredWalk {
  readonly #walk: Walk;
  readonly #volumeDirectory: string;
  readonly #files: Allocation;
  readonly #isMeasured: (key: string) => boolean;
  /** The entry that is being measured. The walk's result for that entry waits in `#held` until the measurement ends. */
  #pending: { readonly key: string; readonly steps: Steps } | undefined;
  #held: Step;
  /** The sizes of the entries that were completely measured before the pending one. */
  #tally: SpaceTally = {};
  #orphans: Orphan[] = [];
  #through: string;

  constructor(
    private readonly root: DriveRoot,
    directories: DirectoryCache,
    volume: string,
    options: WalkRequest,
  ) {
    this.#walk = new Walk(root, directories, volume, options, this);
    this.#volumeDirectory = root.folderOf(volume);
    this.#files = new Allocation(root);
    this.#through = options.measureAfter ?? '';
    this.#isMeasured = precedes(keyAfter(this.#through));
  }

  step(): Step {
    if (this.#pending === undefined) return this.#hold(this.#walk.step());
    try {
      if (this.#pending.steps.next().done !== true) return 'nothing';
    } catch (error) {
      this.#files.skip(error);
    }
    this.#through = this.#pending.key;
    this.#pending = undefined;
    return this.#held;
  }

  /**
   * Reports only completely measured entries, so that a walk can resume after `through` without counting a file twice.
   */
  report(isLast: boolean): Measured {
    if (this.#pending === undefined) addTally(this.#tally, this.#files.take());
    const measured = { tally: this.#tally, orphans: this.#orphans, through: this.#through, isLast };
    this.#tally = {};
    this.#orphans = [];
    return measured;
  }

  close(): void {
    this.#pending?.steps.return();
    this.#walk.close();
  }

  #hold(step: Step): Step {
    if (this.#pending === undefined) return step;
    // Copy the metadata, because it is in scratch memory that the next read overwrites.
    this.#held = typeof step === 'object' ? { key: step.key, meta: step.meta && Buffer.from(step.meta) } : step;
    return 'nothing';
  }

  /**
   * Measures an object whose versions have at most one part file each. It reads no directory, because that would cost
   * more than all other file calls for the object. The link count of the object's directory proves that its only
   * subdirectories are the data dirs of its versions. Files other than `part.1` in the data dirs are not counted.
   * Returns false if the object needs the full measurement.
   */
  passQuickly({ key, path, stats }: PassedEntry, meta: Uint8Array): boolean {
    const files = this.#files;
    const count = this.root.subdirectoryCount(stats);
    if (count === undefined || count > QUICK_DATA_DIRS_MAX || this.root.holdsOldObjects || this.#isMeasured(key))
      return false;
    const dataDirs = count === 0 ? [] : unlessStorageError(() => singlePartDataDirs(meta));
    if (dataDirs?.length !== count) return false;
    const found: Stats[] = [];
    for (const name of dataDirs) {
      const [directory, part] = [files.stat(`${path}/${name}`), files.stat(`${path}/${name}/part.1`)];
      if (directory?.isDirectory() !== true || part === undefined) return false;
      found.push(directory, part);
    }
    for (const one of found) files.add('objects', one);
    this.#addObject(path, stats);
    this.#through = key;
    return true;
  }

  pass(entry: PassedEntry): void {
    if (this.#isMeasured(entry.key)) return;
    addTally(this.#tally, this.#files.take());
    this.#pending = { key: entry.key, steps: this.#measure(entry) };
  }

  #addObject(directory: string, stats: Stats): void {
    const meta = this.#files.stat(`${directory}/xl.meta`);
    this.#files.add('objects', stats);
    if (meta !== undefined) this.#files.add('objects', meta);
  }

  *#measure({ path, stats, dataDirs, isChild }: PassedEntry): Steps {
    const files = this.#files;
    if (!files.isOnDrive(stats)) return;
    if (isChild !== undefined) yield* this.#measureMembers(path, stats, isChild);
    else if (!stats.isDirectory()) yield* files.tree(this.#kindOfFile(path), path);
    else if (dataDirs === undefined) files.add(this.#noteOrphan(path) ? 'orphaned' : 'objects', stats);
    // Objects in the old xl.json format have their part files in the same directory as the metadata.
    else if (this.root.holdsOldObjects) yield* files.tree('objects', path, stats);
    else {
      this.#addObject(path, stats);
      for (const name of dataDirs) yield* files.tree('objects', `${path}/${name}`);
    }
  }

  /**
   * Measures the entries of an object's directory that the walk will not visit itself. `isChild` is true for those that
   * it will visit.
   */
  *#measureMembers(directory: string, stats: Stats, isChild: (name: string) => boolean): Steps {
    const mentioned = mentionedDataDirs(this.root, directory);
    this.#files.add('objects', stats);
    for (const name of this.#files.names(directory, stats)) {
      const path = `${directory}/${name}`;
      if (isChild(name)) yield;
      else
        yield* this.#files.tree(
          mentioned?.has(name) === false && this.#noteOrphan(path) ? 'orphaned' : 'objects',
          path,
        );
    }
  }

  /** If a directory that no metadata names is a data dir, records it as an orphan and returns true. */
  #noteOrphan(directory: string): boolean {
    const dataDir = basename(directory);
    const path = dirname(directory).slice(this.#volumeDirectory.length + 1);
    if (path === '' || !isUuid(dataDir) || !holdsOnlyData(directory)) return false;
    this.#orphans.push({ path, dataDir });
    return true;
  }

  #kindOfFile(path: string): SpaceKind {
    if (!DATA_FILE.test(basename(path))) return 'foreign';
    const directory = dirname(path);
    return isUuid(basename(directory)) && !hasObjectMeta(this.root, directory) ? 'orphaned' : 'objects';
  }
}

/**
 * The data dirs of the versions that have exactly one part file. A data dir that versions share is listed once. Throws
 * metadata-corrupt.
 */
function singlePartDataDirs(meta: Uint8Array): string[] {
  const names: string[] = [];
  for (const entry of parseXlMetaIndex(meta).versions) {
    const { usesDataDir, isInline } = entry.header;
    const name = usesDataDir && !isInline && entryPartCount(entry) === 1 ? entryDataDir(entry) : undefined;
    if (name !== undefined && !names.includes(name)) names.push(name);
  }
  return names;
}
