/**
 * The steps of a commit in an object's directory, and their rollback. An earlier attempt or process may already have
 * completed any step.
 *
 * A commit moves files between that directory and the work area, `.minio.sys/tmp`. A data dir is the directory that
 * holds a version's part files.
 */
import { dirname } from 'node:path';

import { LEGACY_DATA_DIR } from '../../../../shared/format/index.js';
import { renameSync } from '../../../../shared/platform/index.js';
import { isErrno } from '../../failures.js';
import { pathExists, unlinkIfThere } from '../files/file-steps.js';
import { checkName } from '../files/names.js';
import { makeFolder, pruneDirectories, removeEmptyFolder, renameInto } from '../files/object-folder.js';
import { PinnedFiles } from '../files/pinned-files.js';
import type { Removals } from '../files/removals.js';
import type { DriveRoot } from '../files/root.js';
import type { Syncs } from '../files/syncs.js';
import type { WorkArea } from '../files/work-area.js';
import { gatherLegacyParts, hasBesideParts, moveLegacyParts, removeBesideParts } from '../old/old-objects.js';
import type { UploadIndex } from '../upload-index.js';
import { usedDataDirs } from './current-meta.js';
import { DISPLACED, type StagedState } from './staged-state.js';

export interface MoveTools {
  readonly root: DriveRoot;
  readonly area: WorkArea;
  readonly removals: Removals;
  readonly syncs: Syncs;
  readonly uploads: UploadIndex;
}

export class ObjectMoves {
  readonly #pins: PinnedFiles;

  constructor(private readonly tools: MoveTools) {
    this.#pins = new PinnedFiles(tools.root, tools.syncs);
  }

  /** Moves data dirs and then xl.meta into the object's directory. Skips steps that an earlier attempt completed. */
  moveIntoPlace(transaction: string, state: StagedState): void {
    const { area, root } = this.tools;
    const volumeDirectory = root.folderOf(state.volume);
    this.tools.uploads.noteChange(state.volume, state.path);
    // Throws if the file system confuses this key with another, such as `Logs` with `logs`. That other key may have
    // been committed since this one was staged.
    root.resolveForWriting(state.volume, state.path);
    if (state.isNew) {
      makeFolder(state.objectDirectory, volumeDirectory);
      // Check again: some file systems change the spelling of a new name, which would list the object under another
      // key.
      root.resolveForWriting(state.volume, state.path);
    }
    for (const [name, source] of state.dataDirs) {
      const target = `${state.objectDirectory}/${name}`;
      if (name === LEGACY_DATA_DIR) {
        makeFolder(state.objectDirectory, volumeDirectory);
        moveLegacyParts(source, target);
        removeEmptyFolder(source);
        continue;
      }
      const displace = (): void => {
        state.displaced.add(`${DISPLACED}${name}`);
        renameSync(target, area.path(transaction, `${DISPLACED}${name}`));
      };
      // On an unknown file system, move an existing directory away first. A union file system such as mergerfs would
      // merge the two directories, and the old part files could hide the new ones.
      if (!root.fileSystem.isKnown && pathExists(target) && pathExists(source)) displace();
      try {
        renameInto(source, state.objectDirectory, name, volumeDirectory);
      } catch (error) {
        if (isErrno(error, 'ENOTEMPTY', 'EEXIST')) {
          displace();
          renameSync(source, target);
        } else if (!isErrno(error, 'ENOENT') || !pathExists(target)) throw error;
      }
    }
    try {
      renameInto(area.path(transaction, state.metaMember), state.objectDirectory, 'xl.meta', volumeDirectory);
    } catch (error) {
      if (!state.isVisible || !isErrno(error, 'ENOENT')) throw error;
    }
    if (root.holdsOldObjects) this.#convertLegacy(state);
  }

  /** Once the object has an xl.meta, removes its xl.json and moves its part files to the legacy version. */
  #convertLegacy({ objectDirectory, dataDirs }: StagedState): void {
    if (dataDirs.has(LEGACY_DATA_DIR)) removeBesideParts(objectDirectory);
    else if (usedDataDirs(this.tools.root, objectDirectory)?.has(LEGACY_DATA_DIR) === true)
      gatherLegacyParts(objectDirectory);
    unlinkIfThere(`${objectDirectory}/xl.json`);
  }

  /** Moves an object's xl.meta into the work area. */
  moveToWorkArea(transaction: string, state: StagedState): void {
    const { root, area } = this.tools;
    const hasMeta = !root.holdsOldObjects || pathExists(`${state.objectDirectory}/xl.meta`);
    // Remove a superseded xl.json first. It would otherwise be read as the object once the xl.meta is gone.
    if (root.holdsOldObjects && hasMeta) unlinkIfThere(`${state.objectDirectory}/xl.json`);
    try {
      renameSync(`${state.objectDirectory}/${hasMeta ? 'xl.meta' : 'xl.json'}`, area.path(transaction, 'removed'));
    } catch (error) {
      // Ignore a missing file. An earlier attempt has removed it, or this drive never had it.
      if (!isErrno(error, 'ENOENT')) throw error;
    }
  }

  /**
   * Makes a removal durable. If no data dir has to go first, the object's empty directories are removed now, so that
   * removals in one directory share the sync of that directory.
   */
  finishRemoval(state: StagedState): Promise<void> {
    if (state.replaced.length > 0) return this.#syncRemoval(state, state.objectDirectory);
    state.isPruned = true;
    return this.#pins.during([state.objectDirectory], () => this.#syncRemoval(state, this.#prune(state)));
  }

  /** Removes a deleted object's empty directories, and the files in the work area that record its removal. */
  clearRemoval(transaction: string, state: StagedState): Promise<void> {
    const { area } = this.tools;
    if (state.isPruned !== true) this.#prune(state);
    return this.#pins.during([area.path(transaction, 'removed')], () =>
      Promise.resolve(area.unlink(transaction, [state.metaMember, 'removed'])),
    );
  }

  /** Returns the deepest directory that remains. */
  #prune({ objectDirectory, volume }: StagedState): string {
    const { root } = this.tools;
    return pruneDirectories(root, objectDirectory, root.folderOf(volume));
  }

  /** Makes a removal durable by syncing its directory or, if that was removed since, the nearest existing parent. */
  async #syncRemoval(state: StagedState, directory: string): Promise<void> {
    const volumeDirectory = this.tools.root.folderOf(state.volume);
    for (let path = directory; ; path = dirname(path)) {
      try {
        await this.tools.syncs.renames(path);
        return;
      } catch (error) {
        if (!isErrno(error, 'ENOENT') || path.length <= volumeDirectory.length) throw error;
      }
    }
  }

  /**
   * Removes a tree. Throws if another disk was mounted in the drive's place meanwhile. That disk may come from the same
   * erasure set and hold files of the same transaction, which the caller must not go on to remove.
   */
  async removeTree(path: string): Promise<void> {
    const { removals, root } = this.tools;
    const driveId = root.id;
    await removals.tree(path);
    root.checkIs(driveId);
  }

  /**
   * Undoes a commit that failed after it had moved data dirs into the object's directory, but before it moved the
   * xl.meta.
   */
  async rollBack(transaction: string, state: StagedState): Promise<void> {
    if (state.removesObject) return;
    const { area, root } = this.tools;
    const used = usedDataDirs(root, state.objectDirectory);
    if (used === undefined) return;
    for (const [name, source] of state.dataDirs) {
      const moved = `${state.objectDirectory}/${checkName(name)}`;
      const displaced = area.path(transaction, `${DISPLACED}${name}`);
      if (!pathExists(moved) && pathExists(displaced)) {
        renameSync(displaced, moved);
        continue;
      }
      // If an old object's original part files are still beside its metadata, `legacy/` holds only this transaction's
      // uncommitted replacements. Take those back, because they would hide the originals.
      const isUsed = used.has(name) && !(name === LEGACY_DATA_DIR && hasBesideParts(state.objectDirectory));
      if (isUsed || !pathExists(moved) || pathExists(source)) continue;
      if (source === area.path(transaction, name)) await this.removeTree(moved);
      else renameSync(moved, source);
    }
    pruneDirectories(root, state.objectDirectory, root.folderOf(state.volume));
  }
}
