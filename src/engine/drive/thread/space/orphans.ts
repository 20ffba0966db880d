/**
 * Checks orphans: directories of part files (data dirs) that no metadata refers to. Also moves them to the quarantine,
 * a directory from which they can be restored, and back.
 */
import { lstatSync, renameSync } from 'node:fs';

import { StorageError } from '../../../../shared/base/index.js';
import { entryDataDir, isUuid, parseXlMetaIndex, SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { useOf } from '../../../../shared/space/index.js';
import { isErrno, unlessErrno } from '../../failures.js';
import type { Orphan, OrphanAction, OrphanState } from '../../space.js';
import { entriesIn } from '../files/entries.js';
import { createFile, pathExists, syncAndClose, unlinkIfThere } from '../files/file-steps.js';
import { checkName } from '../files/names.js';
import { makeFolder, pruneDirectories, removeEmptyFolder, renameInto } from '../files/object-folder.js';
import { WHOLE_FILE_BYTES, type DriveRoot } from '../files/root.js';
import type { SpareFiles } from '../files/spare-files.js';
import { readObjectMeta } from '../old/old-objects.js';
import type { DataReaders } from '../parts/data-readers.js';
import type { MoveTools } from '../transactions/object-moves.js';
import { hasTransaction } from '../transactions/staged-state.js';
import { Allocation, runSlice, type Steps } from './allocation.js';

export const DATA_FILE = /^(?:part\.\d+(?:\.meta)?|xl\.meta\.bkp)$/;

/**
 * True if the directory holds only the files of a data dir. False if it is empty, or if it belongs to an object or a
 * prefix whose name merely looks like that of a data dir (a UUID).
 */
export function holdsOnlyData(directory: string): boolean {
  let hasData = false;
  for (const entry of entriesIn(directory)) {
    if (!entry.isFile() || !DATA_FILE.test(entry.name)) return false;
    hasData = true;
  }
  return hasData;
}

/** The data dirs of all of an object's versions, also of inline and tiered ones. Undefined if they cannot be read. */
export function mentionedDataDirs(root: DriveRoot, directory: string): Set<string | undefined> | undefined {
  try {
    return new Set(parseXlMetaIndex(readObjectMeta(root, directory, WHOLE_FILE_BYTES)).versions.map(entryDataDir));
  } catch (error) {
    // A directory with an xl.json is an old object whose metadata was not read, so its data dirs are unknown.
    return isErrno(error, 'ENOENT') && !pathExists(`${directory}/xl.json`) ? new Set() : undefined;
  }
}

interface OrphanTools extends MoveTools {
  readonly readers: DataReaders;
  readonly spares: SpareFiles;
}

const NO_FILES = { bytes: 0, inodes: 0, ageMs: 0 };

export class Orphans {
  constructor(private readonly tools: OrphanTools) {}

  /** Implements `Drive.handleOrphan`. */
  async handle(volume: string, { path, dataDir }: Orphan, action: OrphanAction): Promise<OrphanState> {
    const { root } = this.tools;
    root.check();
    const directory = root.resolve(volume, path);
    if (!isUuid(dataDir))
      throw new StorageError('file-name-invalid', `cannot use ${JSON.stringify(dataDir)} as a data dir: it is no UUID`);
    try {
      const obstacle =
        action.kind === 'restore'
          ? await this.#restore(volume, directory, dataDir, action.entry)
          : action.kind === 'quarantine'
            ? await this.#quarantine(volume, directory, dataDir, action)
            : this.#obstacle(directory, dataDir);
      if (obstacle !== undefined) return { ...NO_FILES, obstacle };
      return action.kind === 'check' ? await this.#measure(`${directory}/${dataDir}`) : NO_FILES;
    } catch (error) {
      throw root.failureIn(volume, `${action.kind} ${volume}/${path}/${dataDir}`, error);
    }
  }

  #obstacle(directory: string, dataDir: string): string | undefined {
    const { root, area, readers } = this.tools;
    const data = `${directory}/${dataDir}`;
    const mentioned = mentionedDataDirs(root, directory);
    if (mentioned === undefined) return 'the metadata of its key is unreadable';
    if (mentioned.has(dataDir)) return 'a version uses it';
    if (hasTransaction(root, area, directory)) return 'a write of its key is unfinished';
    if (readers.isRead(data)) return 'a client is reading it';
    const stats = unlessErrno(() => lstatSync(data), 'ENOENT');
    if (stats !== undefined && !(stats.isDirectory() && holdsOnlyData(data)))
      return 'it is not a directory of part files';
    return undefined;
  }

  async #measure(data: string): Promise<OrphanState> {
    const { root } = this.tools;
    const files = new Allocation(root);
    let modifiedMs = 0;
    function* visit(path: string): Steps {
      const stats = files.stat(path);
      if (stats === undefined) return;
      files.add('orphaned', stats);
      modifiedMs = Math.max(modifiedMs, stats.mtimeMs);
      yield;
      if (path === data) for (const name of files.names(path, stats)) yield* visit(`${path}/${name}`);
    }
    const steps = visit(data);
    try {
      while (!(await runSlice(root, steps)));
    } finally {
      steps.return();
    }
    return { ...useOf(files.take(), 'orphaned'), ageMs: Date.now() - modifiedMs };
  }

  /**
   * Moves a data dir into a quarantine entry, or returns why it must stay. The entry's record file is made durable
   * first, because an entry without a record counts as empty.
   */
  async #quarantine(
    volume: string,
    directory: string,
    dataDir: string,
    action: OrphanAction & { readonly kind: 'quarantine' },
  ): Promise<string | undefined> {
    const { root, syncs, spares } = this.tools;
    const entry = root.resolve(SYSTEM_VOLUME, action.entry);
    const record = `${entry}/${checkName(action.recordName)}`;
    const target = `${entry}/${dataDir}`;
    if (pathExists(target)) return 'the quarantine already has a directory with its name';
    try {
      const file = spares.withSpace('system-creation', () => {
        makeFolder(entry, root.folderOf(SYSTEM_VOLUME));
        unlinkIfThere(record);
        return createFile(record, Buffer.from(action.record));
      });
      await syncAndClose(file, syncs);
      await syncs.withParents(entry);
      // Check again: the caller's lock on the key does not stop a write of a key such as `<key>/<dataDir>/x`, which may
      // have put files into the data dir meanwhile. No other call runs between this check and the rename.
      root.check();
      const obstacle = this.#obstacle(directory, dataDir);
      if (obstacle !== undefined) return obstacle;
      spares.withSpace('system-creation', () => renameSync(`${directory}/${dataDir}`, target));
    } finally {
      if (!pathExists(target)) {
        unlinkIfThere(record);
        removeEmptyFolder(entry);
      }
    }
    pruneDirectories(root, directory, root.folderOf(volume));
    await syncs.folder(entry);
    return undefined;
  }

  async #restore(volume: string, directory: string, dataDir: string, entry: string): Promise<string | undefined> {
    const { root, syncs } = this.tools;
    const source = `${root.resolve(SYSTEM_VOLUME, entry)}/${dataDir}`;
    // An earlier attempt has moved it.
    if (!pathExists(source)) return undefined;
    if (!pathExists(root.folderOf(volume))) return 'its bucket does not exist';
    if (pathExists(`${directory}/${dataDir}`)) return 'a directory with its name exists again';
    renameInto(source, directory, dataDir, root.folderOf(volume));
    await syncs.withParents(directory);
    return undefined;
  }
}
