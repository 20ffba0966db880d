/**
 * The drive's root directory in its thread. Resolves names to paths and checks the drive's identity, so that nothing is
 * ever written to the empty mount point of an unmounted drive.
 */
import { closeSync, openSync, readFileSync, readSync, statSync, type Stats } from 'node:fs';
import { constants } from 'node:os';

import { shortageOf, StorageError } from '../../../../shared/base/index.js';
import { encodeOldFolder, SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { fileSystemAt, UNKNOWN_FILE_SYSTEM, type FileSystem } from '../../../../shared/platform/index.js';
import type { DriveState } from '../../drive.js';
import { driveFailure, isErrno } from '../../failures.js';
import { checkName, checkPath } from './names.js';
import { Spelling } from './spelling.js';

/** Size of the first read of a whole file: most small files fit, and reading past the end costs nothing. */
export const WHOLE_FILE_BYTES = 64 * 1024;

interface Identity {
  readonly state: DriveState;
  readonly error?: StorageError;
}

interface Mount {
  readonly device: number;
  readonly fileSystem: FileSystem;
}

export class DriveRoot {
  readonly path: string;
  /** The work area, `.minio.sys/tmp`, where both MinIO and our transactions keep their temporary files. */
  readonly tmp: string;
  /** Bytes read last; valid until the next read. */
  #scratch = Buffer.allocUnsafeSlow(256 * 1024);
  #id: string | undefined;
  /**
   * True if the drive may hold objects in the old xl.json format, so that file is tried when an xl.meta is missing. It
   * is assumed to be true while the drive's identity is not known.
   */
  holdsOldObjects = true;
  /**
   * Old MinIO releases stored the key `dir/` as an empty directory. This is the xl.meta to report for such a key;
   * undefined if this drive has no such keys.
   */
  oldDirectory: Uint8Array | undefined;
  #identity: Identity = { state: 'online' };
  /** The stats of the format.json that was last read and accepted. */
  #formatStats: Stats | undefined;
  /** Detected on first use, and again whenever another disk may have been mounted. */
  #mount: Mount | undefined;
  readonly #spelling: Spelling;

  constructor(path: string) {
    this.path = path;
    this.tmp = `${path}/${SYSTEM_VOLUME}/tmp`;
    this.#spelling = new Spelling(path, (stats) => this.fileSystemOf(stats).isKnown);
  }

  get state(): DriveState {
    return this.#identity.state;
  }

  /** The ID that format.json must have. */
  get id(): string | undefined {
    return this.#id;
  }

  /** Throws what the file system throws. */
  get fileSystem(): FileSystem {
    return this.#mounted().fileSystem;
  }

  /**
   * The file system of a directory on the drive. A mount or subvolume below the root counts as an unknown file system.
   */
  fileSystemOf({ dev }: { readonly dev: number | bigint }): FileSystem {
    const { device, fileSystem } = this.#mounted();
    return Number(dev) === device ? fileSystem : UNKNOWN_FILE_SYSTEM;
  }

  /** The number of a directory's subdirectories; undefined if only reading it can tell. */
  subdirectoryCount(stats: Stats): number | undefined {
    return stats.nlink >= 2 && this.fileSystemOf(stats).countsSubdirectories === true ? stats.nlink - 2 : undefined;
  }

  /** Throws EXDEV, as a rename from the work area would, if the volume is on another device. */
  checkSameDevice(volume: string): void {
    const device = statSync(`${this.path}/${checkName(volume)}`, { throwIfNoEntry: false })?.dev;
    if (device === undefined || device === this.#mounted().device) return;
    if (device === statSync(this.folderOf(SYSTEM_VOLUME)).dev) return;
    throw Object.assign(new Error(`${volume} is on another device`), { code: 'EXDEV', errno: -constants.errno.EXDEV });
  }

  #mounted(): Mount {
    return (this.#mount ??= { device: statSync(this.path).dev, fileSystem: fileSystemAt(this.path) });
  }

  /** Every later check requires this ID in format.json. */
  attach(id: string): void {
    this.#id = id;
    this.#spelling.reset();
    this.#formatStats = undefined;
    this.#mount = undefined;
  }

  /**
   * The directory of a volume. Throws if the file system confuses its name with another, such as `Logs` with `logs`.
   */
  folderOf(volume: string): string {
    return this.#exactly(checkName(volume), 'file-not-found');
  }

  /** The path of a file to read or remove. Throws file-not-found if only another spelling of it exists. */
  resolve(volume: string, path: string): string {
    return this.#exactly(`${checkName(volume)}/${checkPath(path)}`, 'file-not-found');
  }

  /** The path of a file to write. Throws file-name-invalid if it would lead to a file with another spelling. */
  resolveForWriting(volume: string, path: string): string {
    return this.#exactly(`${checkName(volume)}/${checkPath(path)}`, 'file-name-invalid');
  }

  /** True if a successful lookup of this file does not prove that it has this spelling. */
  isAmbiguous(file: string): boolean {
    return this.#spelling.mayConflict(file.slice(this.path.length + 1));
  }

  #exactly(path: string, code: 'file-not-found' | 'file-name-invalid'): string {
    let conflict: string | undefined;
    try {
      conflict = this.#spelling.conflictIn(path);
    } catch (error) {
      throw driveFailure(error, `look up ${path}`, this.path);
    }
    if (conflict === undefined) return `${this.path}/${path}`;
    throw new StorageError(
      conflict.includes('/') ? code : 'volume-not-found',
      `drive ${this.path} ignores letter case or Unicode normalization in names and stores ${conflict} under another spelling`,
      { drive: this.path },
    );
  }

  /**
   * Throws unless format.json has the ID given to `attach`; before `attach`, the root directory only has to exist.
   * Checks the disk on every call, which takes microseconds: a replacement disk would otherwise receive this drive's
   * shards, and of two swapped disks one would count twice in a quorum.
   */
  check(): void {
    this.#identity = this.#id === undefined ? this.#checkRoot() : this.#checkFormat(this.#id);
    if (this.#identity.error !== undefined) throw this.#identity.error;
  }

  /** Throws unless the drive with this id is there now. */
  checkIs(id: string | undefined): void {
    this.check();
    if (this.#id !== id)
      throw new StorageError(
        'drive-foreign',
        `the ID of drive ${this.path} has changed to ${this.#id ?? '(unformatted)'}, expected ` +
          `${id ?? '(unformatted)'}`,
        { drive: this.path },
      );
  }

  /** Throws if a drive that is about to be formatted has a format.json. */
  checkUnformatted(): void {
    if (statSync(this.#formatFile, { throwIfNoEntry: false }) === undefined) return;
    throw new StorageError(
      'drive-foreign',
      `drive ${this.path} was empty but now has a format.json: check what is mounted there`,
      { drive: this.path },
    );
  }

  /** The error for something that is not there: the file, its volume, or the whole drive. */
  missing(volume: string, what: string): StorageError {
    try {
      this.check();
      if (statSync(this.folderOf(volume), { throwIfNoEntry: false })?.isDirectory() === true) {
        return new StorageError('file-not-found', `${what} does not exist on drive ${this.path}`, { drive: this.path });
      }
      // Check again: if the drive was unmounted just now, report that instead of a missing volume.
      this.check();
      return new StorageError('volume-not-found', `volume ${volume} does not exist on drive ${this.path}`, {
        drive: this.path,
      });
    } catch (error) {
      const failure = driveFailure(error, `stat ${volume}`, this.path);
      if (failure instanceof StorageError) return failure;
      throw failure;
    }
  }

  /** Runs file calls below a volume. ENOENT and ENOTDIR become file-not-found, volume-not-found or drive-not-found. */
  inVolume<T>(volume: string, action: string, calls: () => T): T {
    try {
      return calls();
    } catch (error) {
      throw this.failureIn(volume, action, error);
    }
  }

  /** The failure of a call below a volume. */
  failureIn(volume: string, action: string, error: unknown): Error {
    return isErrno(error, 'ENOENT', 'ENOTDIR')
      ? this.missing(volume, `a path required to ${action}`)
      : driveFailure(error, action, this.path);
  }

  /**
   * Reads a whole file without a stat. `lengthWanted` may stop it early: given the bytes so far, it returns the total
   * length needed. The result is a view of scratch memory, valid until the next read.
   */
  read(file: string, firstBytes: number, lengthWanted?: (bytes: Uint8Array) => number): Uint8Array {
    const fd = openSync(file, 'r');
    try {
      let wanted = firstBytes;
      let length = 0;
      for (;;) {
        if (wanted > this.#scratch.length) this.#growScratch(wanted, length);
        const count = readSync(fd, this.#scratch, length, wanted - length, null);
        const isEnd = count < wanted - length;
        length += count;
        if (isEnd) break;
        const more = lengthWanted?.(this.#scratch.subarray(0, length)) ?? Infinity;
        if (more <= length) break;
        // Grow in steps: a corrupted length may claim gigabytes that do not exist.
        wanted = Math.min(more, wanted * 4);
      }
      return this.#scratch.subarray(0, length);
    } finally {
      closeSync(fd);
    }
  }

  /** Scratch memory of at least this size, for a read of known length. */
  scratch(size: number): Uint8Array {
    if (size > this.#scratch.length) this.#growScratch(size, 0);
    return this.#scratch.subarray(0, size);
  }

  /** When format.json was written, as of the last `check`; undefined before the drive has an ID. */
  get formattedMs(): number | undefined {
    return this.#formatStats?.mtimeMs;
  }

  get #formatFile(): string {
    return `${this.path}/${SYSTEM_VOLUME}/format.json`;
  }

  #growScratch(size: number, keep: number): void {
    const larger = Buffer.allocUnsafeSlow(size);
    larger.set(this.#scratch.subarray(0, keep));
    this.#scratch = larger;
  }

  #checkRoot(): Identity {
    try {
      const stat = statSync(this.path, { throwIfNoEntry: false });
      if (stat?.dev !== this.#mount?.device) this.#mount = undefined;
      return stat?.isDirectory() === true ? { state: 'online' } : this.#missingDrive();
    } catch (error) {
      return this.#unreadable(error, 'stat the root directory');
    }
  }

  #checkFormat(id: string): Identity {
    const file = this.#formatFile;
    try {
      const stat = statSync(file, { throwIfNoEntry: false });
      if (stat === undefined) {
        if (statSync(this.path, { throwIfNoEntry: false })?.isDirectory() !== true) return this.#missingDrive();
        const message = `drive ${this.path} has no ${SYSTEM_VOLUME}/format.json: is it mounted? A new drive must be formatted first`;
        return { state: 'unformatted', error: new StorageError('drive-unformatted', message, { drive: this.path }) };
      }
      if (!isSameFile(stat, this.#formatStats) || this.#identity.state !== 'online') this.#mount = undefined;
      else if (this.fileSystem.isKnown) return this.#identity;
      const found = identityIn(readFileSync(file, 'utf8'));
      if (found === undefined || (found.driveId !== id && !found.isBlankFor(id))) {
        const message = `drive ${this.path} ${found === undefined ? 'has a corrupted format.json' : `is drive ${found.driveId}`}, expected drive ${id}: check what is mounted there`;
        return { state: 'foreign', error: new StorageError('drive-foreign', message, { drive: this.path }) };
      }
      this.holdsOldObjects = found.isOld;
      const slot = found.oldSet?.indexOf(id) ?? -1;
      this.oldDirectory =
        found.oldSet === undefined || slot < 0 ? undefined : encodeOldFolder(found.oldSet.length, slot);
      this.#formatStats = stat;
      return { state: 'online' };
    } catch (error) {
      if (isErrno(error, 'ENOTDIR')) return this.#missingDrive();
      return this.#unreadable(error, `read ${SYSTEM_VOLUME}/format.json`);
    }
  }

  #missingDrive(): Identity {
    const message = `drive ${this.path} is missing: its root directory does not exist; remount the drive`;
    return { state: 'offline', error: new StorageError('drive-not-found', message, { drive: this.path }) };
  }

  #unreadable(error: unknown, action: string): Identity {
    const failure = driveFailure(error, action, this.path);
    if (!(failure instanceof StorageError) || shortageOf(failure) !== undefined) throw failure;
    return { state: 'faulty', error: new StorageError('drive-faulty', failure.message, { drive: this.path }) };
  }
}

function isSameFile(now: Stats, before: Stats | undefined): boolean {
  return (
    now.dev === before?.dev && now.ino === before.ino && now.mtimeMs === before.mtimeMs && now.size === before.size
  );
}

interface FoundIdentity {
  readonly driveId: string;
  /**
   * True if the drive's own ID is blank, as a MinIO release of 2025 left it, and `id` is among the pool's drive IDs
   * that the file lists.
   */
  isBlankFor(id: string): boolean;
  /** True if the pool's erasure sets were created before 2021 and may hold xl.json objects. */
  readonly isOld: boolean;
  /**
   * The drive IDs of the pool's only set, if the pool is from the old MinIO releases (2018 to 2020) that stored `dir/`
   * keys as empty directories. Undefined with several sets, where today's hash would look for such a key in another
   * set.
   */
  readonly oldSet: readonly unknown[] | undefined;
}

/** Parses a format.json of any erasure format; undefined if it names no drive. */
function identityIn(text: string): FoundIdentity | undefined {
  try {
    const { xl } = JSON.parse(text) as {
      readonly xl?: {
        readonly this?: unknown;
        readonly disk?: unknown;
        readonly drive?: unknown;
        readonly sets?: unknown;
        readonly distributionAlgo?: unknown;
      };
    };
    const driveId = xl?.this ?? xl?.disk ?? xl?.drive;
    if (typeof driveId !== 'string') return undefined;
    const isOld = xl?.distributionAlgo === 'CRCMOD' || xl?.this === undefined;
    const [set, ...others] = isOld && Array.isArray(xl?.sets) ? (xl.sets as unknown[]) : [];
    const oldSet = Array.isArray(set) && others.length === 0 ? (set as unknown[]) : undefined;
    return {
      driveId,
      isBlankFor: (id) => driveId === '' && JSON.stringify(xl?.sets ?? []).includes(id),
      isOld,
      oldSet,
    };
  } catch {
    return undefined;
  }
}
