/**
 * File system calls for many small files. A round trip through the thread pool costs ten times as much CPU time as a
 * call that the kernel serves from its cache, so each function here runs synchronously as long as its calls are quick.
 * When they get slow, as on a network file system or a busy disk, it uses the thread pool for a while, where calls
 * overlap.
 */
import * as fs from 'node:fs';
import { promisify } from 'node:util';
import { isErrno, monotonicMs } from '../../../shared/base/index.js';
import { IS_WINDOWS, rename as renameWithRetries } from '../../../shared/platform/index.js';

/** A call that takes longer than this counts as slow: it has probably waited for the disk or the network. */
const SLOW_MS = 0.25;
/** A function moves to the thread pool after about this many slow calls. A single one may be due to scheduling. */
const SLOW_CALLS_MAX = 4;
const POOLED_MS = 1000;
/** Every so many calls one uses the pool anyway, which lets the event loop handle signals and sockets. */
const DIRECT_CALLS_MAX = 500;

function adaptive<A extends unknown[], R>(
  direct: (...args: A) => R,
  pooled: (...args: A) => Promise<R>,
): (...args: A) => Promise<R> {
  let [calls, slowCalls, pooledUntilMs] = [0, 0, 0];
  return async (...args) => {
    const startMs = monotonicMs();
    if (startMs < pooledUntilMs || ++calls % DIRECT_CALLS_MAX === 0) return pooled(...args);
    const result = direct(...args);
    const endMs = monotonicMs();
    slowCalls = endMs - startMs > SLOW_MS ? slowCalls + 1 : Math.max(slowCalls - 0.5, 0);
    if (slowCalls >= SLOW_CALLS_MAX) [slowCalls, pooledUntilMs] = [SLOW_CALLS_MAX - 1, endMs + POOLED_MS];
    return result;
  };
}

export function absent(error: unknown): undefined {
  if (isErrno(error, 'ENOENT')) return undefined;
  throw error;
}

/** Undefined if nothing has that name. */
export const lstatIfPresent = adaptive(
  (path: string) => fs.lstatSync(path, { bigint: true, throwIfNoEntry: false }),
  (path) => promisify(fs.lstat)(path, { bigint: true }).catch(absent),
);

export const lstatOf = adaptive(
  (path: string) => fs.lstatSync(path, { bigint: true }),
  (path) => promisify(fs.lstat)(path, { bigint: true }),
);

export const stat = adaptive(
  (path: string) => fs.statSync(path, { bigint: true }),
  (path) => promisify(fs.stat)(path, { bigint: true }),
);

export const statfs = adaptive(
  (path: string) => fs.statfsSync(path),
  (path) => promisify(fs.statfs)(path),
);

export const mkdirAll = adaptive(
  (path: string) => fs.mkdirSync(path, { recursive: true }),
  (path) => promisify(fs.mkdir)(path, { recursive: true }),
);

export const mkdir = adaptive<[string, number], unknown>(fs.mkdirSync, promisify(fs.mkdir));
export const link = adaptive(fs.linkSync, promisify(fs.link));
export const unlink = adaptive(fs.unlinkSync, promisify(fs.unlink));
export const rename = IS_WINDOWS ? renameWithRetries : adaptive(fs.renameSync, promisify(fs.rename));

export const fstat = adaptive(
  (fd: number) => fs.fstatSync(fd, { bigint: true }),
  (fd) => promisify(fs.fstat)(fd, { bigint: true }),
);

export const open = adaptive<[string, string | number, number?], number>(fs.openSync, promisify(fs.open));
export const close = adaptive(fs.closeSync, promisify(fs.close));
export const datasync = adaptive(fs.fdatasyncSync, promisify(fs.fdatasync));
/** Writes all bytes at the file's offset. */
export const write = adaptive<[number, Uint8Array], void>(fs.writeFileSync, promisify(fs.writeFile));

/** `chown`, `chmod` and `utimes` take a descriptor or a path. Only `chmod` follows a symbolic link. */
export const chown = adaptive(
  (file: number | string, uid: number, gid: number) =>
    typeof file === 'number' ? fs.fchownSync(file, uid, gid) : fs.lchownSync(file, uid, gid),
  (file, uid, gid) =>
    typeof file === 'number' ? promisify(fs.fchown)(file, uid, gid) : fs.promises.lchown(file, uid, gid),
);
export const chmod = adaptive(
  (file: number | string, mode: number) =>
    typeof file === 'number' ? fs.fchmodSync(file, mode) : fs.chmodSync(file, mode),
  (file, mode) => (typeof file === 'number' ? promisify(fs.fchmod)(file, mode) : fs.promises.chmod(file, mode)),
);
export const utimes = adaptive(
  (file: number | string, atime: fs.TimeLike, mtime: fs.TimeLike) =>
    typeof file === 'number' ? fs.futimesSync(file, atime, mtime) : fs.lutimesSync(file, atime, mtime),
  (file, atime, mtime) =>
    typeof file === 'number' ? promisify(fs.futimes)(file, atime, mtime) : fs.promises.lutimes(file, atime, mtime),
);

const read = adaptive(
  (fd: number, bytes: Uint8Array, position: number) => fs.readSync(fd, bytes, 0, bytes.length, position),
  async (fd, bytes, position) => (await promisify(fs.read)(fd, bytes, 0, bytes.length, position)).bytesRead,
);

/** Reads `sizeBytes` from `position` on, or fewer if the file ends before. */
export async function readAt(fd: number, position: number, sizeBytes: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(sizeBytes);
  let length = 0;
  for (let count = -1; count !== 0 && length < sizeBytes; length += count)
    count = await read(fd, bytes.subarray(length), position + length);
  return bytes.subarray(0, length);
}
