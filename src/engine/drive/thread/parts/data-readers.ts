/**
 * Tracks the open data dirs (the directories that hold a version's part files) in the drive's thread. Code that removes
 * a data dir checks here first, so a reader can finish even when an overwrite replaces the version. Part files stay
 * open between reads as long as enough descriptors are available.
 */
import { closeSync, fstatSync, openSync, statSync } from 'node:fs';

import { assert, StorageError, totalLength } from '../../../../shared/base/index.js';
import { driveFailure, isErrno } from '../../failures.js';
import { FrameTargets } from '../../frame.js';
import { readAll } from '../files/file-steps.js';
import { checkName } from '../files/names.js';
import type { DriveRoot } from '../files/root.js';
import { partFileOf } from '../old/old-objects.js';

/** Descriptors one reader keeps: a GET reads part after part, rarely more than two at once. */
const OPEN_FILES_MAX = 4;

interface Reader {
  /** Why it could not be opened. */
  readonly failure?: Error;
  /** Identity of the drive that it was opened on. */
  readonly driveId: string | undefined;
  readonly volume: string;
  folder: string;
  readonly files: Map<number, number>;
  /** By part number: the size and mtime of each part file that was closed for lack of descriptors. */
  closed?: Map<number, string>;
}

export class DataReaders {
  readonly #readers = new Map<number, Reader>();
  readonly #openFolders = new Map<string, number>();
  readonly #atClose = new Map<string, (() => void)[]>();

  /**
   * The open files that may be closed to free a descriptor, and reopened later; by descriptor. The least recently read
   * comes first.
   */
  readonly #closable = new Map<number, readonly [reader: Reader, partNumber: number]>();

  constructor(
    private readonly root: DriveRoot,
    private readonly filesMax = Infinity,
  ) {}

  /**
   * @param openPart the number of a part whose file is opened now and kept open, so that it stays readable if another
   * process removes the directory
   */
  open(id: number, volume: string, path: string, dataDir: string, openPart?: number): void {
    let folder: string;
    try {
      folder = `${this.root.resolve(volume, path)}/${checkName(dataDir)}`;
    } catch (error) {
      const failure = driveFailure(error, `open ${volume}/${path}`, this.root.path);
      // The thread sends no response to `open`, so keep the error for the first read to report.
      this.#readers.set(id, { failure, driveId: this.root.id, volume, folder: '', files: new Map() });
      return;
    }
    const reader: Reader = { driveId: this.root.id, volume, folder, files: new Map() };
    this.#readers.set(id, reader);
    this.#openFolders.set(folder, (this.#openFolders.get(folder) ?? 0) + 1);
    try {
      if (openPart !== undefined) this.#closable.delete(this.#openPart(reader, openPart));
    } catch {
      // The first read tries again and reports the error.
    }
  }

  /**
   * Fills `target` if it is a buffer (in shared memory). If it is a number, returns that many bytes in a buffer that
   * the next read overwrites.
   */
  read(id: number, partNumber: number, offset: number, target: Uint8Array | number): Uint8Array | undefined {
    const bytes = typeof target === 'number' ? this.root.scratch(target) : target;
    this.#read(id, partNumber, offset, [bytes]);
    return typeof target === 'number' ? bytes : undefined;
  }

  /**
   * Reads consecutive frames (a bitrot hash and its data each) from `offset` on, and fills `pieces` with their data.
   * Throws frame-corrupt if a frame does not match its hash.
   */
  readFrames(id: number, partNumber: number, offset: number, pieces: readonly Uint8Array[]): void {
    const targets = new FrameTargets(pieces);
    this.#read(id, partNumber, offset, targets.all);
    targets.check(partNumber, this.root.path);
  }

  /** Fills the targets with what follows `offset`, one after another. */
  #read(id: number, partNumber: number, offset: number, targets: readonly Uint8Array[]): void {
    const reader = this.#readers.get(id);
    assert(reader !== undefined, 'a data directory is read only while it is open');
    if (reader.failure !== undefined) throw reader.failure;
    try {
      // The drive's identity is checked when the file is opened; the descriptor stays with that drive.
      const fd = reader.files.get(partNumber) ?? this.#openPart(reader, partNumber);
      if (this.#closable.delete(fd)) this.#closable.set(fd, [reader, partNumber]);
      const end = readAll(fd, targets, offset);
      const wantedEnd = offset + totalLength(targets);
      if (end < wantedEnd) {
        const message = `part.${partNumber} in ${reader.folder} ends at byte ${end}, expected at least ${wantedEnd}`;
        throw new StorageError('frame-corrupt', message, { drive: this.root.path });
      }
    } catch (error) {
      throw this.root.failureIn(reader.volume, `read ${reader.folder}/part.${partNumber}`, error);
    }
  }

  /**
   * Opens a part file and checks the drive's ID. If the disk was swapped with another of the set, the file would hold
   * another shard under the same name, and its bitrot hashes would still be valid.
   */
  #openPart(reader: Reader, partNumber: number): number {
    const [oldest] = reader.files;
    if (oldest !== undefined && reader.files.size >= OPEN_FILES_MAX) this.#closeFile(reader, ...oldest);
    for (const [other, [owner, number]] of this.#closable) {
      if (this.#closable.size < this.filesMax) break;
      (owner.closed ??= new Map()).set(number, identityOf(other));
      this.#closeFile(owner, number, other);
    }
    const fd = openSync(partFileOf(reader.folder, partNumber), 'r');
    try {
      this.root.checkIs(reader.driveId);
      // While the file was closed, healing may have replaced it with another shard, whose hashes would also be valid.
      const identity = reader.closed?.get(partNumber);
      if (identity !== undefined && identity !== identityOf(fd)) {
        const message = `part.${partNumber} in ${reader.folder} was replaced while it was being read`;
        throw new StorageError('file-not-found', message, { drive: this.root.path });
      }
    } catch (error) {
      closeSync(fd);
      throw error;
    }
    reader.files.set(partNumber, fd);
    this.#closable.set(fd, [reader, partNumber]);
    return fd;
  }

  #closeFile(reader: Reader, partNumber: number, fd: number): void {
    reader.files.delete(partNumber);
    this.#closable.delete(fd);
    closeSync(fd);
  }

  close(id: number): void {
    const reader = this.#readers.get(id);
    if (reader === undefined) return;
    this.#readers.delete(id);
    for (const file of reader.files) this.#closeFile(reader, ...file);
    const others = (this.#openFolders.get(reader.folder) ?? 1) - 1;
    if (others > 0) {
      this.#openFolders.set(reader.folder, others);
      return;
    }
    this.#openFolders.delete(reader.folder);
    const waiting = this.#atClose.get(reader.folder) ?? [];
    this.#atClose.delete(reader.folder);
    for (const act of waiting) act();
  }

  closeAll(): void {
    for (const id of [...this.#readers.keys()]) this.close(id);
  }

  isRead(folder: string): boolean {
    return this.#openFolders.has(folder);
  }

  /** If the data dir is open, returns true and calls `act` after its last close. */
  isOpen(folder: string, act: () => void): boolean {
    if (!this.isRead(folder)) return false;
    this.#atClose.set(folder, [...(this.#atClose.get(folder) ?? []), act]);
    return true;
  }

  /** True for a data dir whose removal waits for its last reader to close it. */
  isLeaving(folder: string): boolean {
    return this.#atClose.has(folder);
  }

  /** Redirects the readers of a moved data dir; `act` is called after its last close. */
  follow(from: string, to: string, act: () => void): void {
    for (const reader of this.#readers.values()) if (reader.folder === from) reader.folder = to;
    this.#openFolders.set(to, this.#openFolders.get(from) ?? 0);
    this.#openFolders.delete(from);
    this.#atClose.set(to, [...(this.#atClose.get(from) ?? []), act]);
    this.#atClose.delete(from);
  }

  /** Size of each part file, -1 if it is missing. */
  statParts(volume: string, path: string, dataDir: string, partNumbers: readonly number[]): number[] {
    this.root.check();
    const folder = `${this.root.resolve(volume, path)}/${checkName(dataDir)}`;
    const sizes = this.root.inVolume(volume, `stat the part files in ${folder}`, () =>
      partNumbers.map((number) => partSize(partFileOf(folder, number))),
    );
    if (sizes.length > 0 && sizes.every((size) => size === -1)) {
      const missing = this.root.missing(volume, folder);
      if (missing.code !== 'file-not-found') throw missing;
    }
    return sizes;
  }
}

/**
 * Identifies an open file. The inode number is not used, because some file systems change it while a file is closed.
 */
function identityOf(fd: number): string {
  try {
    const { size, mtimeMs } = fstatSync(fd);
    return `${size} ${mtimeMs}`;
  } catch {
    // Do not throw: the file may be getting closed to free a descriptor for another reader, whose read must not fail.
    return 'unknown';
  }
}

function partSize(file: string): number {
  try {
    const stat = statSync(file, { throwIfNoEntry: false });
    return stat?.isFile() === true ? stat.size : -1;
  } catch (error) {
    if (isErrno(error, 'ENOTDIR')) return -1;
    throw error;
  }
}
