/**
 * Where the bytes of a download go on this machine. A file is written beside its name and takes its place when all of it is
 * there; a device, a pipe or an open descriptor is written into, as cp(1) does.
 */
import { createHash } from 'node:crypto';
import { constants, type Stats } from 'node:fs';
import {
  chmod,
  chown,
  copyFile,
  lstat,
  mkdir,
  open,
  readlink,
  realpath,
  rename,
  rm,
  stat,
  statfs,
  type FileHandle,
} from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { refuseCaseCollision } from './case-collisions.js';

export type LocalTarget =
  | {
      readonly kind: 'file';
      /** What a link leads to, where the name is one. */
      readonly path: string;
      /** The file that is there already. */
      readonly present: Stats | undefined;
    }
  | { readonly kind: 'stream'; readonly path: string };

const PARTIAL_NAME = /^\.[0-9a-f]{16}(?:\.\d+)?\.part\.mts$/;
/** Between two looks whether somebody reads a named pipe. */
const PIPE_POLL_MS = 50;
/** As many as Linux follows. */
const LINKS_MAX = 40;

/** True for what an unfinished download left, which is nobody's file. */
export const isPartial = (name: string): boolean => PARTIAL_NAME.test(name);

/** Finds out what `path` is, and makes the folders that lead to it. */
export async function openTarget(path: string): Promise<LocalTarget> {
  if (ownStream(path) !== undefined) return { kind: 'stream', path };
  await mkdir(dirname(path), { recursive: true });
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

/** Standard output or error, where `path` names one of them: opened anew, a file behind it would be written from its beginning. */
export function ownStream(path: string): Writable | undefined {
  const [, name] = /^\/dev\/(?:fd\/)?(stdout|stderr|1|2)$/.exec(path) ?? [];
  return name === undefined ? undefined : name === 'stdout' || name === '1' ? process.stdout : process.stderr;
}

function absent(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
  throw error;
}

/** A link to nothing stays, and what it names comes into being. */
async function danglingEnd(path: string): Promise<string> {
  let end = path;
  for (let hops = 0; (await lstat(end).catch(absent))?.isSymbolicLink() === true; hops += 1) {
    if (hops === LINKS_MAX) throw Object.assign(new Error(`\`${path}\` is a symbolic link loop.`), { code: 'ELOOP' });
    end = resolve(dirname(end), await readlink(end));
  }
  return end;
}

/**
 * The name of the unfinished file, beside the finished one: short, whatever that one's length. `owner` keeps it for one process; without it a
 * later run finds it again.
 */
export function partialPath(path: string, owner?: number): string {
  const digest = createHash('sha256').update(basename(path)).digest('hex').slice(0, 16);
  return join(dirname(path), `.${digest}${owner === undefined ? '' : `.${owner}`}.part.mts`);
}

/**
 * Gives a complete file its name, once its bytes are durable: a reader never meets half of it. Owner and mode of the file that it replaces stay;
 * `finish` may then set others.
 */
export async function publish(
  file: FileHandle,
  partial: string,
  target: LocalTarget & { readonly kind: 'file' },
  finish: (path: string) => Promise<void>,
): Promise<void> {
  refuseCaseCollision(partial, target.path);
  await file.datasync();
  await file.close();
  const { path, present } = target;
  if (present !== undefined && !(await takeAfter(partial, present))) {
    // Another's file: written into, because a new one would be ours.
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

/** False where this process may not give a file to that owner. */
async function takeAfter(path: string, { uid, gid, mode }: Stats): Promise<boolean> {
  const fresh = await stat(path);
  if (fresh.uid !== uid || fresh.gid !== gid) {
    try {
      await chown(path, uid, gid);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EPERM') return false;
      throw error;
    }
  }
  if (fresh.mode !== mode) await chmod(path, mode & 0o7777);
  return true;
}

/**
 * Writes into a device, pipe or descriptor, one chunk after the other. For a named pipe a reader is waited for, without holding
 * up Ctrl-C.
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
      const isUnread = (error as NodeJS.ErrnoException).code === 'ENXIO' && (await stat(path)).isFIFO();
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

/** Writes all of `chunk`: at `position`, or where the file stands. */
export async function writeFully(file: FileHandle, chunk: Uint8Array, position?: number): Promise<void> {
  for (let done = 0; done < chunk.length;) {
    const at = position === undefined ? null : position + done;
    done += (await file.write(chunk, done, chunk.length - done, at)).bytesWritten;
  }
}
