/** A sweep visits the files outside the buckets, to measure them or to remove unused ones. It works on a full drive. */
import { readFileSync, rmdirSync, statfsSync, statSync, unlinkSync, type Stats } from 'node:fs';
import { hostname } from 'node:os';

import { SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import type { FileSystemUse, SpaceKind } from '../../../../shared/space/index.js';
import { driveFailure, isErrno, unlessErrno } from '../../failures.js';
import { isDriveDirectory } from '../../nested-drives.js';
import type { SweepOptions, SweepStep } from '../../space.js';
import { checkPath } from '../files/names.js';
import type { DriveRoot } from '../files/root.js';
import { Allocation, runSlice, type Steps } from './allocation.js';
import { bytesOfFileSystem } from '../../../../shared/platform/index.js';

/** The kind of space that a file counts as, by its path in `.minio.sys`. The first match applies. */
const KINDS: readonly (readonly [RegExp, SpaceKind])[] = [
  [/^(?:tmp-old|tmp\/\.trash)\//, 'leftovers'],
  [/^tmp\//, 'temporary'],
  [/^multipart\//, 'uploads'],
  [/^mts\/quarantine\//, 'quarantine'],
  [/^buckets\/(?:[^/]+\/\.metacache|(?:[^/]+\/)?\.usage-cache\.bin(?:\.bkp)?)(?:\/|$)/, 'caches'],
];
/** The directory of a key's uploads, or of one upload. It is a leftover if it is empty. */
const UPLOAD_DIRECTORY = /^multipart\/[0-9a-f]{64}(?:\/[^/]+)?$/;
/** These directories belong to the file system, not to mts. */
const NOT_MEASURED = new Set(['lost+found', '.snapshot', '.zfs']);

export class Sweeps {
  readonly #open = new Map<number, { readonly files: Allocation; readonly steps: Steps<unknown> }>();

  constructor(private readonly root: DriveRoot) {}

  /**
   * Runs the sweep `id` for a few milliseconds. The first call begins the sweep, and the caller must end it with
   * `close`.
   */
  async next(id: number, options: SweepOptions): Promise<SweepStep> {
    const { root } = this;
    root.check();
    try {
      let open = this.#open.get(id);
      if (open === undefined) {
        const files = new Allocation(root);
        this.#open.set(id, (open = { files, steps: new Sweep(root, files, options).steps() }));
      }
      const isLast = await runSlice(root, open.steps);
      return { tally: open.files.take(), ...(isLast && { fileSystem: fileSystemUse(root.path) }) };
    } catch (error) {
      const action = options.kind === 'measure' ? 'measure the files' : `clean up ${SYSTEM_VOLUME}/${options.path}`;
      throw driveFailure(error, action, root.path);
    }
  }

  close(id: number): void {
    this.#open.get(id)?.steps.return(undefined);
    this.#open.delete(id);
  }

  closeAll(): void {
    for (const id of this.#open.keys()) this.close(id);
  }
}

class Sweep {
  readonly #system: string;
  readonly #beforeMs: number;

  constructor(
    private readonly root: DriveRoot,
    private readonly files: Allocation,
    private readonly options: SweepOptions,
  ) {
    this.#system = root.folderOf(SYSTEM_VOLUME);
    this.#beforeMs = options.kind === 'measure' ? Infinity : Date.now() - options.olderThanMs;
  }

  *steps(): Steps {
    const { root, files, options } = this;
    if (options.kind !== 'measure') {
      // Remove nothing if a parent is a symbolic link or a mount point, which leads to files outside the drive.
      let parent = root.path;
      for (const name of [SYSTEM_VOLUME, ...checkPath(options.path).split('/').slice(0, -1)])
        if (files.stat((parent += `/${name}`))?.isDirectory() !== true) return;
      yield* this.#visit(options.path);
      return;
    }
    const except = new Set(options.except);
    for (const name of files.names(root.path, statSync(root.path))) {
      const path = `${root.path}/${name}`;
      // Skip a drive that is nested in this one. It may be the source or target of a resize, so it must not be counted
      // as foreign data.
      const stats = NOT_MEASURED.has(name) || isDriveDirectory(path) ? undefined : files.stat(path);
      if (stats === undefined) continue;
      if (except.has(name)) files.add('overhead', stats);
      else if (name === SYSTEM_VOLUME) yield* this.#visit('');
      else yield* files.tree('foreign', path, stats);
      yield;
    }
  }

  /** Visits a path in `.minio.sys` after its contents. Returns true if it is gone, or would be after a removal. */
  *#visit(path: string): Steps<boolean> {
    const { files } = this;
    const file = path === '' ? this.#system : `${this.#system}/${path}`;
    yield;
    const stats = files.stat(file);
    if (stats === undefined) return false;
    let isEmpty = true;
    if (stats.isDirectory())
      for (const name of files.names(file, stats))
        if (!(yield* this.#visit(path === '' ? name : `${path}/${name}`))) isEmpty = false;
    const isAbandoned = isEmpty && stats.isDirectory() && UPLOAD_DIRECTORY.test(path);
    const kind = isAbandoned ? 'leftovers' : (KINDS.find(([pattern]) => pattern.test(path))?.[1] ?? 'system');
    const isUnused = kind === 'leftovers' || kind === 'caches';
    if (this.options.kind === 'measure') {
      files.add(kind, stats);
      return isUnused;
    }
    if (!isUnused) return false;
    // Removing files updates a directory's mtime, so an interrupted sweep makes directories look new. Only an empty
    // upload directory is judged by its own mtime; any other is removed once its contents are gone.
    const isOld = stats.mtimeMs <= this.#beforeMs || (stats.isDirectory() && !isAbandoned);
    const isGone = isOld && isEmpty && (this.options.kind === 'preview' || remove(file, stats));
    if (isGone || !isOld) files.add(isGone ? kind : 'recent', stats);
    return isGone;
  }
}

/** Returns false if the path is a directory in which an entry was created meanwhile. */
function remove(path: string, stats: Stats): boolean {
  try {
    if (stats.isDirectory()) rmdirSync(path);
    else unlinkSync(path);
  } catch (error) {
    if (isErrno(error, 'ENOTEMPTY', 'EEXIST')) return false;
    if (!isErrno(error, 'ENOENT')) throw error;
  }
  return true;
}

function fileSystemUse(path: string): FileSystemUse {
  const usage = statfsSync(path);
  // The file system's `id` uses the kernel's boot ID rather than the host name: containers on one machine have
  // different host names, but the same device numbers.
  const kernel = unlessErrno(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8'), 'ENOENT', 'EACCES');
  return {
    id: `${kernel?.trim() ?? hostname()}/${statSync(path).dev}`,
    bytes: bytesOfFileSystem(usage).usedBytes,
    inodes: Math.max(0, usage.files - usage.ffree),
    atMs: Date.now(),
  };
}
