/**
 * One drive, local or remote. The contract suite in test/support/contracts/drive.ts holds every implementation to these
 * comments.
 *
 * Names: a *volume* is a bucket or the *system volume* `.minio.sys`; a *path* is relative to its volume with `/`
 * between components, none of them empty, `.` or `..`. A call that breaks this is refused with `file-name-invalid`.
 *
 * Errors: calls reject only with StorageErrors whose code is a `DriveErrorCode`. A possible fault of the drive itself
 * is `drive-faulty` (I/O error), `drive-not-found` (gone) or `drive-timeout` (no response in time), never
 * `file-not-found`. Every call ends within the drive's deadline, even when a system call hangs.
 *
 * Terms: a write is a *transaction* that is *staged* (made durable, but invisible), *committed* (made visible) and
 * *settled* (cleaned up). A version's *data dir* holds its part files, which consist of *frames*: a bitrot hash and a
 * piece of a shard. The *heal journal* lists the changes that other drives of the erasure set have missed; it names
 * those drives by *slot*, their position in the set. A *walk* lists the objects of a volume in key order.
 */
import type { VersionSelection, XlVersionEntry } from '../../shared/format/index.js';
import type { DiskHardware } from '../../shared/platform/index.js';
import type { DriveCalls } from './call-meter.js';
import type { DriveEvent, DriveRecord } from './record.js';
import type { Measured, Orphan, OrphanAction, OrphanState, SweepOptions, SweepStep } from './space.js';

export interface DriveInfo {
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly usedBytes: number;
  readonly totalInodes: number;
  readonly freeInodes: number;
  /** `st_dev` of the path: two drives with the same value share a file system. */
  readonly deviceId: number;
  /**
   * Equal for the datasets of one ZFS pool and the subvolumes of one Btrfs file system, which share their free space.
   */
  readonly diskId?: string | undefined;
  /** `st_ino` of the path: the same for two paths to one directory. */
  readonly folderInode: number;
  /** True if the path is on the same device as `/`, as an empty mount point would be. */
  readonly isRootDevice: boolean;
  /** The type of the drive's file system, as `mount` prints it. */
  readonly fileSystem?: string | undefined;
  /**
   * The modification time of the drive's format.json, once the drive has an ID. A node that runs mts 0.6 does not
   * report it.
   */
  readonly formattedMs?: number | undefined;
  /** Why the drive takes no writes at present. Never set by a drive that was opened read-only. */
  readonly refusesWrites?: 'read-only' | 'denied' | 'full';
  /**
   * Set while the file at `LIVENESS_PROBE_PATH` exists, that is, while another server asks whether the drive is in use.
   */
  readonly isKnocked?: true;
  /** Set if any local user can enter the drive's directory. */
  readonly admitsOthers?: true;
  /** Set if the drive can stage `SeveralChanges`. A node that runs mts 0.6 cannot. */
  readonly takesSeveral?: true;
}

/**
 * The path of a file in the system volume. Another server creates it to find out whether the drive is in use; see
 * local/claims.ts.
 */
export const LIVENESS_PROBE_PATH = 'mts/knock';

/**
 * Only `online` drives accept calls. `offline`: the drive or its node is unavailable. `faulty`: it returns I/O errors
 * or hangs. `foreign`: another drive is in its place. `unformatted`: it has no format.json.
 */
export type DriveState = 'online' | 'offline' | 'faulty' | 'foreign' | 'unformatted';

export interface VolumeInfo {
  readonly name: string;
  readonly createdMs: number;
  /** The directory's mtime: when any process last created, moved or removed an entry. */
  readonly modifiedMs?: number;
  /** Set if the directory's own mode lets any local user enter it. */
  readonly admitsOthers?: true;
}

export interface ListVolumesOptions {
  /** Allows the drive to leave out everything but the names, which saves one `stat` for each volume. */
  readonly namesOnly?: boolean;
}

export type ListedVolume = Pick<VolumeInfo, 'name'> & Partial<VolumeInfo>;

/**
 * The change of one version of an object. `put` inserts the entry into the object's xl.meta, replacing the version with
 * the same id. `remove` deletes a version, and deletes the object too if that was its last version.
 */
export type OneChange = (
  | {
      readonly kind: 'put';
      readonly entry: XlVersionEntry;
      /** This drive's inline shard stream, with bitrot frames; undefined if the data is in part files or absent. */
      readonly inline?: Uint8Array;
      /**
       * Directory below `.minio.sys` with this version's part files, which the commit renames to `<object>/<dataDir>`.
       * Absent if the part files were created in this transaction.
       */
      readonly dataFrom?: string;
      /**
       * Set for a client's write, which is refused with `metadata-full` if the object already has the maximum of
       * versions.
       */
      readonly isLimited?: true;
    }
  | {
      readonly kind: 'remove';
      readonly versionId: string;
      /**
       * Set if a client or a lifecycle rule deletes the version, as opposed to a heal or a move. If the drive has
       * recorded the version as lost, that is, as having too few shards to be read, it then records that the version
       * was deleted on purpose (see lost-mark.ts).
       */
      readonly isDeletion?: true;
    }
) & {
  /**
   * If the change replaces or removes a version whose data is on a tier: the ID for the hidden "free version" that
   * schedules the deletion of that data. Undefined if the data must not be deleted.
   */
  readonly freeVersionId?: string;
};

/** Changes of different versions of one object, which become visible together. None of them has `dataFrom`. */
export interface SeveralChanges {
  readonly kind: 'several';
  readonly changes: readonly OneChange[];
}

/** What a transaction stages. */
export type VersionChange = OneChange | SeveralChanges;

export function together(changes: readonly OneChange[]): VersionChange {
  const [only] = changes;
  return only !== undefined && changes.length === 1 ? only : { kind: 'several', changes };
}

export const partsOf = (change: VersionChange): readonly OneChange[] =>
  change.kind === 'several' ? change.changes : [change];

export const addsVersion = (change: VersionChange): boolean => partsOf(change).some(({ kind }) => kind === 'put');

export interface StageResult {
  /** Mod time of the object's newest version before the change; undefined if the object did not exist. */
  readonly newestModTimeNs?: bigint;
  /** ID of that version if it is a delete marker. */
  readonly newestMarker?: string;
  /** False if a `remove` found nothing to remove: the transaction is then empty and commits as a no-op. */
  readonly changed: boolean;
  /** The object's staged, uncommitted transaction that blocked this one. Pass it as `inPlaceOf` to replace it. */
  readonly occupiedBy?: string;
}

export interface ReadMetaOptions {
  /** False leaves the inline data out; the rest of the bytes are unchanged. */
  readonly inline: boolean;
  /**
   * Allows the drive to return only these versions of an xl.meta that has many. The result must be parsed with
   * `parseExcerpt`. A node that runs mts 0.6 always sends the whole file.
   */
  readonly only?: VersionSelection | undefined;
}

export interface CommitOptions {
  /**
   * Keep listing the transaction as `committed` until it is settled, even if nothing is left to clean up. Set if
   * another drive missed the change, so that recovery finds the object after a crash.
   */
  readonly leavesTrace?: boolean;
}

export interface ListStagedOptions {
  readonly abandonedMs?: number;
  /** The ID of the one transaction that the caller needs. */
  readonly only?: string;
  /** Also lists this object's transactions that are committed but not settled, even if their writer may still run. */
  readonly committedOf?: ChangedName;
}

/** A transaction found by `listStaged`: what a crash left between stage and settle. */
export interface StagedTransaction {
  readonly id: string;
  /** The object it is for. */
  readonly volume: string;
  readonly path: string;
  /**
   * `staged`: not yet visible on this drive. `committed`: visible, but old data remains to be removed, or `leavesTrace`
   * was set.
   */
  readonly state: 'staged' | 'committed';
  /** xl.meta as it will be after the commit, without inline data; empty if the object is deleted; undefined once committed. */
  readonly xlMeta?: Uint8Array;
  /** Set for a change of several versions, if the object on this drive is unchanged since the change was staged. */
  readonly isBaseCurrent?: true;
}

export interface ShardWriter {
  /**
   * Appends the buffers in order. Resolves when the drive no longer needs the memory. Writes may be issued without
   * waiting for each other; they are carried out in order. After a failure every later call rejects with the same error.
   */
  write(buffers: readonly Uint8Array[]): Promise<void>;
  /**
   * May follow a write without waiting for it. The file is complete when this resolves; `stage` or `commitPart` of its
   * transaction makes it durable.
   */
  close(): Promise<void>;
  /** Closes and removes the file. Never rejects. */
  abort(): Promise<void>;
}

/**
 * The open data dir of one version. While it is open, its files stay readable, even if `settle` cleans up after a
 * transaction that has replaced or removed the version.
 */
export interface DataReader {
  /**
   * Fills `target` from `offset` of `part.<partNumber>`. `target` should lie in a SharedArrayBuffer (else the data is
   * copied). A file that ends earlier is `frame-corrupt`, a missing one `file-not-found`. Do not reuse `target` until
   * the promise settles, or, if it rejects with a `HungCallError`, until that error's `ended` resolves.
   */
  read(partNumber: number, offset: number, target: Uint8Array): Promise<void>;
  /**
   * Like `read`, for the data of consecutive frames from `offset` on, in one call. The pieces must lie in shared memory.
   * A hash mismatch in any of them is also `frame-corrupt`.
   */
  readFrames(partNumber: number, offset: number, pieces: readonly Uint8Array[]): Promise<void>;
  close(): void;
}

export interface WalkOptions {
  /** Only keys (with `/` separators) that begin with this. */
  readonly prefix: string;
  /**
   * Start at the first key >= this. The drive skips earlier directories without reading them, so a page costs O(depth),
   * not O(keys before it).
   */
  readonly from: string;
  /** False: entries one level below the prefix's last `/`, directories as prefixes ending in `/`. */
  readonly recursive: boolean;
  /**
   * What to send for each object:
   * - `whole`: its xl.meta unchanged.
   * - `records`: its xl.meta without inline data.
   * - `brief`: a summary if that covers everything that a listing shows, and otherwise the same as `records`.
   * - `headers`: only its version headers.
   *
   * `brief` and `headers` may come from a cache if the object's directory is unchanged.
   */
  readonly detail: 'whole' | 'records' | 'brief' | 'headers';
  /**
   * Allows the drive to return only the newest versions of an object that has many. Do not combine it with the detail
   * `whole`.
   */
  readonly latestOnly?: boolean;
  /** How many entries the consumer is likely to take; prefetching stops there. */
  readonly expected?: number;
  readonly signal?: AbortSignal;
  /**
   * If set, the walk also measures the disk space of the keys that sort after this one. It requires a recursive walk
   * with the detail `records` and without a prefix.
   */
  readonly measureAfter?: string;
  /** Called before each batch of a walk that measures, and at its end. */
  readonly onMeasured?: (measured: Measured) => void;
}

/** The options that reach the drive's thread. */
export type WalkRequest = Omit<WalkOptions, 'signal' | 'onMeasured'>;

export interface WalkEntry {
  /** The key as clients know it (`dir__XLDIR__` is `dir/`); prefixes end in `/` and have no xl.meta. */
  readonly key: string;
  /** True for a directory entry of a walk that is not recursive. */
  readonly isPrefix: boolean;
  /**
   * Depends on `detail`: the raw xl.meta, even if damaged (`whole`); the same without inline data (`records`); that or
   * its summary (`brief`); or the concatenated version headers (`headers`).
   */
  readonly meta?: Uint8Array;
}

/** Adjacent frames of a part file. */
export interface FrameRun {
  /** The size of the whole part file. */
  readonly fileSizeBytes: number;
  /** The size of a piece without its hash; the last one of the file may be shorter. */
  readonly pieceSizeBytes: number;
  /** From 0. */
  readonly firstFrame: number;
  readonly frameCount: number;
}

/** An object, named by its directory in its volume; the volume itself if the path is empty. */
export interface ChangedName {
  readonly volume: string;
  readonly path: string;
}

/** The writes that the drive in another slot of this erasure set has missed. */
export interface MissedChanges {
  readonly slot: number;
  /** True if the heal journal overflowed: the whole drive must be checked. */
  readonly isAll: boolean;
  /** The total; `changes` may hold fewer. */
  readonly count: number;
  readonly changes: readonly ChangedName[];
}

/** A directory in `.minio.sys/multipart`. */
export interface UploadFolder {
  readonly name: string;
  /** The key of its uploads, if the drive knows it. */
  readonly key?: string;
}

export interface UploadFolders {
  readonly folders: readonly UploadFolder[];
  /**
   * Some uploads do not record their key. This is the start time of the newest such upload on the drive, in any bucket.
   */
  readonly newestUnnamedMs?: number;
}

export type FileContent = Uint8Array | 'absent' | 'unreadable';

export interface Drive {
  /** Path or URL, as the operator entered it. */
  readonly endpoint: string;
  readonly isLocal: boolean;
  /** The drive's own UUID from format.json once the cluster attached it; calls check that the drive still carries it. */
  readonly id: string | undefined;
  readonly state: DriveState;
  /** Call statistics; undefined if they are not collected. */
  readonly calls?: DriveCalls | undefined;
  /**
   * `record` has the drive's error counts, and `hardware` its disk's model and serial number. Only the `Drive` object
   * that serves a local drive has them, and they remain available while the drive is failing.
   */
  readonly record?: DriveRecord | undefined;
  readonly hardware?: DiskHardware | undefined;

  /**
   * Adds an event to the error counts. Returns at once and never fails: the event is lost if the drive's node is
   * unreachable.
   */
  note?(event: DriveEvent): void;

  /**
   * Sets the ID that every later call checks against format.json. The ID is permanent: another disk in the same place
   * is another drive.
   */
  attach(id: string): void;
  info(): Promise<DriveInfo>;
  close(): Promise<void>;

  makeVolume(volume: string): Promise<void>;
  statVolume(volume: string): Promise<VolumeInfo>;
  /** Directories in the drive's root that could be buckets; `.minio.sys` left out. */
  listVolumes(options?: ListVolumesOptions): Promise<ListedVolume[]>;
  /** Refuses a volume with anything in it (`volume-not-empty`; empty directories do not count) unless `force`. */
  deleteVolume(volume: string, options: { readonly force: boolean }): Promise<void>;

  /** A whole small file. */
  readFile(volume: string, path: string): Promise<Uint8Array>;
  /**
   * Replaces a small file atomically and durably: temporary file, fdatasync, rename, fsync of the directory. Creates
   * parent directories. `isFormatting` means that the caller has found the drive unformatted. The call then throws
   * drive-foreign if the drive has a format.json, because another disk may have been put in its place since.
   */
  writeFile(
    volume: string,
    path: string,
    bytes: Uint8Array,
    options?: { readonly isFormatting: boolean },
  ): Promise<void>;
  /** Names in a directory, sorted by bytes; subdirectories end in `/`. */
  listDir(volume: string, path: string): Promise<string[]>;
  /** Removes a file or a directory tree, then parents that became empty up to (not including) the volume. */
  remove(volume: string, path: string): Promise<void>;
  /** Whole small files of one directory. A call should name at most some hundred, because other calls wait for it. */
  readFiles(volume: string, directory: string, names: readonly string[]): Promise<FileContent[]>;
  /** `remove` for some hundred files of one directory. Missing ones are ignored. */
  removeFiles(volume: string, directory: string, names: readonly string[]): Promise<void>;

  readXlMeta(volume: string, path: string, options: ReadMetaOptions): Promise<Uint8Array>;

  /** Creates a part file of a transaction: `.minio.sys/tmp/<transaction>.<dataDir>/part.<number>`. Does not wait for the drive. */
  createPart(transaction: string, dataDir: string, partNumber: number): ShardWriter;
  /**
   * Creates a transaction's data dir, for part files that a worker process writes and syncs itself instead of calling
   * `createPart`. Only local drives have this method.
   */
  reserveData?(transaction: string, dataDir: string): Promise<void>;
  /**
   * Makes the change and the transaction's part files durable, but not yet visible. Staging the same transaction again
   * replaces its change. A `put` on a damaged xl.meta starts a new one. The caller holds the object's write lock until
   * after `commit`.
   *
   * If another transaction has staged a change of the object, that change stays and is returned as `occupiedBy`. Naming
   * it in `inPlaceOf` discards it, so that it can never become visible.
   */
  stage(
    transaction: string,
    volume: string,
    path: string,
    change: VersionChange,
    inPlaceOf?: string,
  ): Promise<StageResult>;
  /**
   * Makes a staged change visible by durable renames. Idempotent. Rejects with `drive-timeout` if a later change of the
   * object was staged.
   */
  commit(transaction: string, options?: CommitOptions): Promise<void>;
  /**
   * Ends a transaction once the caller knows whether it has reached write quorum. If it was committed, this removes
   * what the change replaced; otherwise it removes all that the transaction wrote and staged. Call it even if the drive
   * may be offline: it then rejects, and `listStaged` cleans up later. Never rejects for files that are already gone.
   */
  settle(transaction: string): Promise<void>;
  /** Hands a staged transaction to the next `listStaged`, because its writer has disconnected. */
  abandon?(transaction: string): void;
  /**
   * Lists the transactions that an earlier process left, and those of this process that failed to settle. Transactions
   * without a staged change are removed instead. With `abandonedMs`, it also lists transactions that this process
   * staged and that have been idle that long.
   */
  listStaged(options?: ListStagedOptions): Promise<StagedTransaction[]>;

  /**
   * Moves a transaction's part file into an upload's directory with its `part.N.meta`. A missing upload is
   * `file-not-found` for that directory, not `upload-not-found`.
   */
  commitPart(
    transaction: string,
    uploadPath: string,
    dataDir: string,
    partNumber: number,
    partMeta: Uint8Array,
  ): Promise<void>;

  /**
   * The folders that may hold multipart uploads of keys with this prefix, in any order. An upload that does not record
   * its key is found only if the prefix is the whole key. Undefined while the drive is still reading the uploads'
   * metadata to build its index: call again.
   */
  findUploads(bucket: string, prefix: string): Promise<UploadFolders | undefined>;

  /**
   * @param onlyPart the part's number, if the version has exactly one part. The drive can then keep the data readable
   * simply by holding that file open.
   * @param isDeferrable true if a remote drive may open the data dir some milliseconds later, or with the first read
   */
  openData(volume: string, path: string, dataDir: string, onlyPart?: number, isDeferrable?: boolean): DataReader;
  /** Size of each part file, -1 if it is missing. */
  statParts(volume: string, path: string, dataDir: string, partNumbers: readonly number[]): Promise<number[]>;
  /**
   * Checks frames against their bitrot hashes on the drive's node. Rejects with `frame-corrupt` on a hash or file size
   * mismatch, with `file-not-found` if the file is missing. A call should cover at most 16 MiB to meet its deadline.
   */
  verifyPart(volume: string, path: string, dataDir: string, partNumber: number, frames: FrameRun): Promise<void>;
  /** Renames `<object>/<dataDir>` to a new path below `.minio.sys`, creating parents. `file-not-found` if missing. */
  moveData(volume: string, path: string, dataDir: string, to: string): Promise<void>;

  /** Adds heal journal entries for these slots of the set. They reach the disk in order with the calls around them. */
  noteMissed(slots: readonly number[], name: ChangedName): Promise<void>;
  /** Heal journal entries by slot, at most `limit` each. Limit 0 returns only counts, which are cached. */
  listMissed(limit: number): Promise<MissedChanges[]>;
  /** The slots that have a heal journal entry for this object. */
  missedBy(name: ChangedName): Promise<number[]>;
  /** Removes heal journal entries of a slot; missing entries are ignored. */
  forgetMissed(slot: number, names: readonly ChangedName[] | 'all'): Promise<void>;

  /**
   * Yields keys in order of their UTF-8 bytes, in batches. Descends into an object's subdirectories other than its data
   * dirs, so both `a` and `a/b` are listed. An unreadable xl.meta yields an entry with empty `meta`. A missing volume
   * rejects with `volume-not-found`. An empty batch signals progress, for example while a large directory is read.
   */
  walk(volume: string, options: WalkOptions): AsyncIterable<WalkEntry[]>;

  /**
   * Measures or removes files outside the buckets, as `options` says, in steps of a few milliseconds. It follows no
   * symbolic link or mount.
   */
  sweep(options: SweepOptions): AsyncIterable<SweepStep>;
  /**
   * Checks or moves a data dir that no metadata names. The directory is not moved if this drive's metadata names it or
   * is unreadable, if it is in use, or if it holds anything but part files. Only a check returns its size and age. The
   * caller holds the object's write lock.
   */
  handleOrphan(volume: string, orphan: Orphan, action: OrphanAction): Promise<OrphanState>;
}
