/**
 * Tracks which keys have multipart uploads on the drive. The uploads of one key share a folder in
 * `.minio.sys/multipart`. The folder's name is a hash of bucket and key, so the key can only be learned from the
 * xl.meta files of the uploads in it. Each folder is read once, and again after it has changed.
 */
import { readdirSync, statSync } from 'node:fs';

import { shortageOf } from '../../../shared/base/index.js';
import {
  decodeVersion,
  encodeObjectPath,
  isUploadsFolderName,
  MULTIPART_FOLDER,
  nsToMs,
  parseXlMetaIndex,
  SYSTEM_VOLUME,
  targetOf,
  uploadsFolder,
  type Version,
} from '../../../shared/format/index.js';
import type { UploadFolder, UploadFolders } from '../drive.js';
import { isErrno, unlessErrno } from '../failures.js';
import type { DriveRoot } from './files/root.js';
import { readObjectMeta } from './old/old-objects.js';
import { DirectoryWatch, drainEvents } from './walk/directory-watch.js';
import { identityOf } from './walk/large-directory.js';
import { INDEX_PIECE_BYTES, indexLength } from './walk/walk.js';

/** One `find` call reads folders for at most about this long, so that it does not delay the drive's other calls. */
const SLICE_MS = 5;
/** With fewer folders than this, each search lists them again, which costs less than an inotify watch. */
const WATCHED_MIN = 256;
/**
 * The index is dropped once `#changed` has this many more entries than `#folders`. Only searches empty `#changed`, so
 * it would otherwise grow without limit while nobody searches.
 */
const UNREAD_CHANGES_MAX = 10_000;

interface Folder {
  /** `bucket/key`, if the xl.meta of an upload in the folder records it. */
  readonly target?: string;
  /** The start time of the folder's newest upload that does not record its key. */
  readonly newestUnnamedMs?: number;
  /** True if the folder or an xl.meta in it could not be read, so that the folder may belong to any key. */
  readonly isDamaged?: boolean;
}

const UNREADABLE: Folder = { isDamaged: true };

export class UploadIndex {
  readonly #folders = new Map<string, Folder>();
  /** Folders that must be read before a search can end. */
  readonly #changed = new Set<string>();
  /** Identifies the multipart directory that was indexed; undefined while nothing is indexed. */
  #identity: string | undefined;
  #watch: DirectoryWatch | undefined;
  /** False if other programs may have added or removed folders unnoticed. */
  #hasAllNames = false;

  constructor(private readonly root: DriveRoot) {}

  /** See `Drive.findUploads`. */
  async find(bucket: string, prefix: string): Promise<UploadFolders | undefined> {
    await drainEvents();
    this.root.check();
    const isCurrent = this.root.inVolume(SYSTEM_VOLUME, 'list the multipart uploads', () => this.#update());
    if (!isCurrent) return undefined;
    this.#hasAllNames = this.#watch !== undefined;
    return this.#search(bucket, prefix);
  }

  /**
   * Call it when this drive has written or removed something at the path. The inotify watch does not suffice, because
   * it reports only added and removed folders, not changes within a folder.
   */
  noteChange(volume: string, path: string): void {
    if (volume !== SYSTEM_VOLUME || this.#identity === undefined) return;
    const [top, name] = path.split('/', 2);
    if (top === MULTIPART_FOLDER && name !== undefined) this.#markChanged(name);
  }

  clear(): void {
    this.#watch?.close();
    this.#watch = undefined;
    this.#identity = undefined;
    this.#hasAllNames = false;
    this.#folders.clear();
    this.#changed.clear();
  }

  #markChanged(name: string): void {
    if (this.#changed.add(name).size > this.#folders.size + UNREAD_CHANGES_MAX) this.clear();
  }

  /** Reads the changed folders. Returns false if `SLICE_MS` ran out before all were read. */
  #update(): boolean {
    const directory = this.root.resolve(SYSTEM_VOLUME, MULTIPART_FOLDER);
    const stats = statSync(directory, { bigint: true, throwIfNoEntry: false });
    const identity = stats && identityOf(stats);
    if (identity !== this.#identity) this.clear();
    if (stats === undefined) return true;
    this.#identity = identity;
    if (!this.#hasAllNames) this.#readNames(directory, this.root.fileSystemOf(stats).isKnown);
    const endMs = performance.now() + SLICE_MS;
    for (const name of this.#changed) {
      const folder = this.#readFolder(directory, name);
      if (folder === undefined) this.#folders.delete(name);
      else this.#folders.set(name, folder);
      this.#changed.delete(name);
      if (performance.now() > endMs) break;
    }
    return this.#changed.size === 0;
  }

  #readNames(directory: string, isWatchable: boolean): void {
    let names = readdirSync(directory);
    if (isWatchable && names.length >= WATCHED_MIN) {
      this.#watch ??= DirectoryWatch.start(directory, {
        onEntry: (name) => this.#markChanged(name),
        onLost: () => {
          this.#watch = undefined;
          this.#hasAllNames = false;
        },
      });
      // Read the names again, because the watch does not report changes from before it began.
      names = readdirSync(directory);
    }
    const present = new Set(names);
    for (const name of this.#folders.keys()) if (!present.has(name)) this.#folders.delete(name);
    for (const name of names) {
      if (this.#folders.has(name)) continue;
      this.#folders.set(name, UNREADABLE);
      this.#changed.add(name);
    }
    this.#hasAllNames = true;
  }

  /** Undefined if it does not exist. */
  #readFolder(directory: string, name: string): Folder | undefined {
    let folder: Folder = {};
    try {
      const uploads = readdirSync(`${directory}/${name}`);
      for (const upload of isUploadsFolderName(name) ? uploads : []) {
        for (const version of this.#readRecord(`${directory}/${name}/${upload}`)) {
          const target = targetOf(version);
          if (target !== undefined) return { target };
          folder = { newestUnnamedMs: Math.max(folder.newestUnnamedMs ?? 0, nsToMs(version.modTimeNs)) };
        }
      }
      return folder;
    } catch (error) {
      if (shortageOf(error) !== undefined) throw error;
      return isErrno(error, 'ENOENT', 'ENOTDIR') ? undefined : UNREADABLE;
    }
  }

  #readRecord(upload: string): Version[] {
    const read = (): Uint8Array => readObjectMeta(this.root, upload, INDEX_PIECE_BYTES, indexLength);
    const meta = unlessErrno(read, 'ENOENT', 'ENOTDIR');
    return meta === undefined ? [] : parseXlMetaIndex(meta).versions.map(decodeVersion);
  }

  #search(bucket: string, prefix: string): UploadFolders {
    const wanted = `${bucket}/${prefix}`;
    const exact = uploadsFolder(bucket, encodeObjectPath(prefix)).slice(MULTIPART_FOLDER.length + 1);
    const folders: UploadFolder[] = [];
    let newestUnnamedMs: number | undefined;
    this.#folders.forEach((folder, name) => {
      if (folder.target?.startsWith(wanted) === true)
        folders.push({ name, key: folder.target.slice(bucket.length + 1) });
      else if (name === exact || name === bucket || folder.isDamaged === true) folders.push({ name });
      if (folder.newestUnnamedMs !== undefined)
        newestUnnamedMs = Math.max(newestUnnamedMs ?? 0, folder.newestUnnamedMs);
    });
    return { folders, ...(newestUnnamedMs !== undefined && { newestUnnamedMs }) };
  }
}
