/** Operations on volumes (buckets and `.minio.sys`) and on plain files in them, in the drive's thread. */
import { randomUUID } from 'node:crypto';
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  rmdirSync,
  statfsSync,
  statSync,
  unlinkSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';

import { StorageError, shortageOf } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { admitsOthers, DRIVE_DIRECTORY_MODE, bytesOfFileSystem, renameSync } from '../../../shared/platform/index.js';
import {
  LIVENESS_PROBE_PATH,
  type DriveInfo,
  type ListedVolume,
  type ListVolumesOptions,
  type VolumeInfo,
} from '../drive.js';
import { guarded, isErrno } from '../failures.js';
import type { PackedFiles } from '../messages.js';
import { entriesIn, hasEntry } from './files/entries.js';
import { createFile, syncAndClose, unlinkIfThere } from './files/file-steps.js';
import { checkName } from './files/names.js';
import { pruneDirectories, renameInto } from './files/object-folder.js';
import type { Removals } from './files/removals.js';
import { WHOLE_FILE_BYTES, type DriveRoot } from './files/root.js';
import type { SpareFiles } from './files/spare-files.js';
import type { Syncs } from './files/syncs.js';
import type { WorkArea } from './files/work-area.js';
import type { DataReaders } from './parts/data-readers.js';
import { sortKeyParts } from './walk/key-parts.js';

/** An S3 bucket name has at least three characters; shorter names and other characters (`lost+found`) are excluded. */
const BUCKET_LIKE = /^[a-z0-9][a-z0-9._-]{2,}$/i;

/** Checks write access to `.minio.sys/tmp`, where every write begins. This also finds problems on an idle drive. */
function writeAccess(workArea: string): Pick<DriveInfo, 'refusesWrites'> {
  try {
    accessSync(workArea, constants.W_OK);
  } catch (error) {
    if (isErrno(error, 'EROFS')) return { refusesWrites: 'read-only' };
    if (isErrno(error, 'EACCES', 'EPERM')) return { refusesWrites: 'denied' };
  }
  return {};
}

export class Volumes {
  constructor(
    private readonly root: DriveRoot,
    private readonly syncs: Syncs,
    private readonly removals: Removals,
    private readonly area: WorkArea,
    private readonly readers: DataReaders,
  ) {}

  info(): DriveInfo {
    const { root } = this;
    root.check();
    return guarded('read file system usage', root.path, () => {
      const fs = statfsSync(root.path);
      const { dev: deviceId, ino: directoryInode, mode } = statSync(root.path);
      return {
        ...bytesOfFileSystem(fs),
        totalInodes: fs.files,
        freeInodes: fs.ffree,
        deviceId,
        folderInode: directoryInode,
        isRootDevice: deviceId === statSync('/').dev,
        fileSystem: root.fileSystem.name,
        takesSeveral: true,
        ...(root.formattedMs !== undefined && { formattedMs: root.formattedMs }),
        ...(admitsOthers(mode) && { admitsOthers: true }),
        ...(root.fileSystem.diskId !== undefined && { diskId: root.fileSystem.diskId }),
        ...writeAccess(root.tmp),
        ...(existsSync(`${root.path}/${SYSTEM_VOLUME}/${LIVENESS_PROBE_PATH}`) && { isKnocked: true }),
      };
    });
  }

  /**
   * Creates a volume. On a full drive it may use the space that is reserved for deletions (`spares`), because a new
   * bucket needs a directory in a full pool too.
   */
  async make(volume: string, spares: SpareFiles): Promise<void> {
    const { root } = this;
    root.check();
    try {
      spares.withSpace('system-creation', () => mkdirSync(root.folderOf(volume), DRIVE_DIRECTORY_MODE));
      await this.syncs.folder(root.path);
    } catch (error) {
      if (isErrno(error, 'EEXIST'))
        throw new StorageError('volume-exists', `volume ${volume} already exists on drive ${root.path}`, {
          drive: root.path,
        });
      throw root.failureIn(volume, `create volume ${volume}`, error);
    }
  }

  stat(volume: string): VolumeInfo {
    this.root.check();
    return this.#infoOf(volume);
  }

  #infoOf(volume: string): VolumeInfo {
    const { root } = this;
    return root.inVolume(volume, `stat volume ${volume}`, () => {
      const stat = statSync(root.folderOf(volume), { throwIfNoEntry: false });
      if (stat?.isDirectory() !== true) throw root.missing(volume, `volume ${volume}`);
      return {
        name: volume,
        createdMs: Math.trunc(stat.birthtimeMs > 0 ? stat.birthtimeMs : stat.ctimeMs),
        modifiedMs: Math.trunc(stat.mtimeMs),
        ...(admitsOthers(stat.mode) && { admitsOthers: true }),
      };
    });
  }

  list({ namesOnly = false }: ListVolumesOptions): ListedVolume[] {
    const { root } = this;
    root.check();
    const found = root.inVolume(SYSTEM_VOLUME, 'list volumes', () => [...entriesIn(root.path)]);
    const names = found
      .filter((entry) => entry.isDirectory() && entry.name !== SYSTEM_VOLUME && BUCKET_LIKE.test(entry.name))
      .map((entry) => entry.name);
    return names.sort().map((name) => (namesOnly ? { name } : this.#infoOf(name)));
  }

  async delete(volume: string, force: boolean): Promise<void> {
    const { root } = this;
    root.check();
    const directory = root.folderOf(volume);
    try {
      if (force) {
        // Ignore errors. The next start removes whatever is left.
        this.#moveToTrash(directory).catch(() => undefined);
      } else {
        const leaving: string[] = [];
        if (this.#containsFile(directory, leaving)) {
          throw new StorageError('volume-not-empty', `volume ${volume} on drive ${root.path} is not empty`, {
            drive: root.path,
          });
        }
        for (const dataDir of leaving) this.#moveOutUntilClosed(dataDir);
        removeEmptyDirectories(directory);
      }
      await this.syncs.folder(root.path);
    } catch (error) {
      if (error instanceof StorageError) throw error;
      if (isErrno(error, 'EBUSY') && process.platform === 'linux')
        throw new StorageError(
          'file-cross-device',
          `cannot delete volume ${volume} on drive ${root.path}: EBUSY; unmount any file system at or below ${directory}`,
          { drive: root.path },
        );
      throw root.failureIn(volume, `delete volume ${volume}`, error);
    }
  }

  readFile(volume: string, path: string): Uint8Array {
    const { root } = this;
    root.check();
    const file = root.resolve(volume, path);
    return root.inVolume(volume, `read ${volume}/${path}`, () => root.read(file, WHOLE_FILE_BYTES));
  }

  readFiles(volume: string, path: string, names: readonly string[]): PackedFiles {
    const { root } = this;
    root.check();
    const directory = root.resolve(volume, path);
    const contents: Uint8Array[] = [];
    const sizes = names.map(checkName).map((name) => {
      try {
        const content = Buffer.from(root.read(`${directory}/${name}`, WHOLE_FILE_BYTES));
        contents.push(content);
        return content.length;
      } catch (error) {
        if (shortageOf(error) !== undefined) throw error;
        if (!isErrno(error, 'ENOENT', 'ENOTDIR')) return 'unreadable';
        const missing = root.missing(volume, `${volume}/${path}/${name}`);
        if (missing.code !== 'file-not-found') throw missing;
        return 'absent';
      }
    });
    // Copy the bytes. A small Buffer is a view of a shared pool, all of which would be sent to the other thread.
    return { bytes: new Uint8Array(Buffer.concat(contents)), sizes };
  }

  removeFiles(volume: string, path: string, names: readonly string[]): void {
    const { root } = this;
    root.check();
    const directory = root.resolve(volume, path);
    root.inVolume(volume, `remove files from ${volume}/${path}`, () => {
      for (const name of names.map(checkName)) unlinkIfThere(`${directory}/${name}`);
      pruneDirectories(root, directory, root.folderOf(volume));
    });
  }

  async writeFile(volume: string, path: string, bytes: Uint8Array, isFormatting = false): Promise<void> {
    const { root, area, syncs } = this;
    root.check();
    const file = root.resolveForWriting(volume, path);
    const temporary = randomUUID();
    const from = area.path(temporary, 'file');
    try {
      await syncAndClose(
        area.create(temporary, () => createFile(from, bytes)),
        syncs,
      );
      if (isFormatting) root.checkUnformatted();
      renameInto(from, dirname(file), basename(file), root.folderOf(volume));
      await syncs.renames(dirname(file));
    } catch (error) {
      unlinkIfThere(from);
      if (isErrno(error, 'ENOTDIR', 'EISDIR')) {
        throw new StorageError(
          'file-access-denied',
          `cannot write ${volume}/${path} on drive ${root.path}: a directory or file conflicts with the path`,
          { drive: root.path },
        );
      }
      throw root.failureIn(volume, `write ${volume}/${path}`, error);
    } finally {
      area.forget(temporary);
    }
  }

  listDir(volume: string, path: string): string[] {
    const { root } = this;
    root.check();
    const directory = path === '' ? root.folderOf(volume) : root.resolve(volume, path);
    const found = root.inVolume(volume, `list ${volume}/${path}`, () => [...entriesIn(directory, 128)]);
    const names = new Set(found.map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name)));
    return sortKeyParts([...names]);
  }

  async remove(volume: string, path: string): Promise<void> {
    const { root } = this;
    root.check();
    const target = root.resolve(volume, path);
    const volumeDirectory = root.folderOf(volume);
    try {
      try {
        unlinkSync(target);
      } catch (error) {
        if (!isErrno(error, 'EISDIR', 'EPERM')) throw error;
        await this.#moveToTrash(target);
      }
      pruneDirectories(root, dirname(target), volumeDirectory);
    } catch (error) {
      throw root.failureIn(volume, `remove ${volume}/${path}`, error);
    }
  }

  /**
   * True if there is a file anywhere below the directory. A deleted object's data dir (the directory of its part files)
   * does not count if it remains only because a read is in progress; its path is added to `leaving`.
   */
  #containsFile(directory: string, leaving: string[]): boolean {
    return hasEntry(directory, (entry) => {
      if (!entry.isDirectory()) return true;
      const path = `${directory}/${entry.name}`;
      if (!this.readers.isLeaving(path)) return this.#containsFile(path, leaving);
      leaving.push(path);
      return false;
    });
  }

  /** Moves a deleted object's data out of its volume, and removes it after the last reader closes. */
  #moveOutUntilClosed(dataDir: string): void {
    const trash = randomUUID();
    const into = this.area.path(trash, 'trash');
    this.area.create(trash, () => renameSync(dataDir, into));
    // Ignore errors. The next start removes whatever is left.
    const remove = (): void =>
      void this.removals.tree(into).then(
        () => this.area.forget(trash),
        () => undefined,
      );
    this.readers.follow(dataDir, into, remove);
  }

  /**
   * Moves a directory into `.minio.sys/tmp` with one rename, then removes it incrementally. After a crash, the next
   * start removes the rest (in `Drive.listStaged`).
   */
  #moveToTrash(directory: string): Promise<void> {
    const trash = randomUUID();
    const into = this.area.path(trash, 'trash');
    this.area.create(trash, () => renameSync(directory, into));
    this.area.forget(trash);
    return this.removals.tree(into);
  }
}

function removeEmptyDirectories(directory: string): void {
  for (const name of readdirSync(directory)) removeEmptyDirectories(`${directory}/${name}`);
  rmdirSync(directory);
}
