/**
 * The local target of a download. A file is written under a temporary name in the same directory and renamed when
 * complete. A device, pipe or open descriptor is written directly, as cp(1) does.
 */
import { hash } from 'node:crypto';
import { constants, type Stats } from 'node:fs';
import {
  chmod,
  chown,
  copyFile,
  lstat,
  open,
  readlink,
  realpath,
  rm,
  stat,
  statfs,
  type FileHandle,
} from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { isErrno } from '../../base/index.js';
import { refuseCaseCollision } from './case-collisions.js';
import { absent, lstatIfPresent, mkdirAll, rename } from './quick-files.js';

export type LocalTarget =
  | {
      readonly kind: 'file';
      /** The link's target if the name is a symbolic link. */
      readonly path: string;
      /** The existing file, if any. */
      readonly present: Stats | undefined;
    }
  | { readonly kind: 'stream'; readonly path: string };

const PARTIAL_NAME = /^\.[0-9a-f]{16}(?:\.\d+)?\.part\.mts$/;
/** Interval between checks for a reader on a named pipe. */
const PIPE_POLL_MS = 50;
/** As many as Linux follows. */
const LINKS_MAX = 40;

/** True for the temporary file of an incomplete download, which is not user data. */
export const isPartial = (name: string): boolean => PARTIAL_NAME.test(name);

/** Determines the type of `path` and creates its parent directories. */
export async function openTarget(path: string): Promise<LocalTarget> {
  if (ownStream(path) !== undefined) return { kind: 'stream', path };
  await mkdirAll(dirname(path));
  if ((await lstatIfPresent(path)) === undefined) return { kind: 'file', path, present: undefined };
  const present = await stat(path).catch(absent);
  if (present === undefined) return { kind: 'file', path: await danglingEnd(path), present };
  if (present.isDirectory()) {
    throw Object.assign(new Error(`\`${path}\` is a directory and cannot be overwritten with a file.`), {
      code: 'EISDIR',
    });
  }
  if (!present.isFile()) return { kind: 'stream', path };
  // Only a link is resolved: on macOS, realpath also changes the letter case, which would hide a collision of two keys.
  return { kind: 'file', path: (await lstat(path)).isSymbolicLink() ? await realpath(path) : path, present };
}

/** Returns stdout or stderr if `path` names one. Reopening it would overwrite a redirected file from the start. */
export function ownStream(path: string): Writable | undefined {
  const [, name] = /^\/dev\/(?:fd\/)?(stdout|stderr|1|2)$/.exec(path) ?? [];
  return name === undefined ? undefined : name === 'stdout' || name === '1' ? process.stdout : process.stderr;
}

/** Follows a dangling symbolic link, so that the link is kept and its target is created. */
async function danglingEnd(path: string): Promise<string> {
  let end = path;
  for (let hops = 0; (await lstat(end).catch(absent))?.isSymbolicLink() === true; hops += 1) {
    if (hops === LINKS_MAX) throw Object.assign(new Error(`\`${path}\` is a symbolic link loop.`), { code: 'ELOOP' });
    end = resolve(dirname(end), await readlink(end));
  }
  return end;
}

let partialCount = 0;

/**
 * Returns the temporary file's path: in the same directory, with a short name whatever the final name's length. `owner`
 * makes it private to one process; without it, a later run can find the file.
 */
export function partialPath(path: string, owner?: number): string {
  const name =
    owner === undefined
      ? hash('sha256', basename(path)).slice(0, 16)
      : `${(++partialCount).toString(16).padStart(16, '0')}.${owner}`;
  return join(dirname(path), `.${name}.part.mts`);
}

/**
 * Renames a complete and synced file into place, so readers never see a partial file. Preserves the owner and mode of
 * the file it replaces; `finish` may override them.
 */
export async function publish(
  partial: string,
  target: LocalTarget & { readonly kind: 'file' },
  finish: (path: string) => Promise<void>,
): Promise<void> {
  refuseCaseCollision(partial, target.path);
  const { path, present } = target;
  if (present !== undefined && !(await copyOwnerAndMode(partial, present))) {
    // Another user owns the file: overwrite it in place, because a rename would change the owner.
    await copyFile(partial, path);
    await rm(partial);
    const written = await open(path, 'r+');
    await written.datasync().finally(() => written.close());
    await finish(path);
    return;
  }
  await finish(partial);
  await rename(partial, path);
}

/** Copies owner and mode. Returns false if this process may not set that owner. */
async function copyOwnerAndMode(path: string, { uid, gid, mode }: Stats): Promise<boolean> {
  const fresh = await stat(path);
  if (fresh.uid !== uid || fresh.gid !== gid) {
    try {
      await chown(path, uid, gid);
    } catch (error) {
      if (isErrno(error, 'EPERM')) return false;
      throw error;
    }
  }
  if (fresh.mode !== mode) await chmod(path, mode & 0o7777);
  return true;
}

/**
 * Opens a device, pipe or descriptor for sequential writes. On a named pipe, waits for a reader without blocking
 * Ctrl-C.
 */
export async function openStream(path: string, signal: AbortSignal): Promise<StreamTarget> {
  const own = ownStream(path);
  if (own !== undefined) {
    const write = (chunk: Uint8Array): Promise<void> =>
      new Promise((done, fail) => own.write(chunk, (error) => (error ? fail(error) : done())));
    return { write, close: () => Promise.resolve() };
  }
  const file = await openWhenRead(path, signal);
  return { write: (chunk) => writeFully(file, chunk), close: () => file.close() };
}

interface StreamTarget {
  write(chunk: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

async function openWhenRead(path: string, signal: AbortSignal): Promise<FileHandle> {
  for (;;) {
    signal.throwIfAborted();
    try {
      const probe = await open(path, constants.O_WRONLY | constants.O_NONBLOCK);
      return await open(path, constants.O_WRONLY).finally(() => probe.close());
    } catch (error) {
      const isUnread = isErrno(error, 'ENXIO') && (await stat(path)).isFIFO();
      if (!isUnread) throw error;
      await sleep(PIPE_POLL_MS, undefined, { signal });
    }
  }
}

/** `f_type` of ext4 and XFS. Elsewhere direct I/O may be emulated, or cost a network round trip for each write. */
const DIRECT_FILE_SYSTEMS = new Set([0xef53, 0x58465342]);
/** Smaller files gain nothing. Larger ones are written faster by the kernel, which keeps many writes in flight. */
const DIRECT_BYTES = { min: 2 * 1024 * 1024, max: 64 * 1024 * 1024 };

/**
 * Opens an existing file for direct I/O if that is likely to be faster. A download is synced anyway, and filling the page
 * cache first takes as much CPU time as receiving it.
 */
export async function openDirect(path: string, sizeBytes: number): Promise<FileHandle | undefined> {
  if (process.platform !== 'linux' || sizeBytes < DIRECT_BYTES.min || sizeBytes > DIRECT_BYTES.max) return undefined;
  try {
    if (!DIRECT_FILE_SYSTEMS.has((await statfs(path)).type)) return undefined;
    return await open(path, constants.O_WRONLY | constants.O_DIRECT);
  } catch {
    // Buffered writes work without it, and report a failing disk.
    return undefined;
  }
}

/** Writes all of `chunk` at `position`, or at the current file offset. */
export async function writeFully(file: FileHandle, chunk: Uint8Array, position?: number): Promise<void> {
  for (let done = 0; done < chunk.length;) {
    const at = position === undefined ? null : position + done;
    done += (await file.write(chunk, done, chunk.length - done, at)).bytesWritten;
  }
}
