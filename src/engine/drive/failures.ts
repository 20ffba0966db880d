/**
 * What an operating system error means for a drive. An errno that is not listed in CODES counts as a faulty drive,
 * never as a missing file. The object store takes a missing file as evidence that the data does not exist, whereas a
 * faulty drive only makes it try another drive.
 */
import { StorageError, toError, type DriveErrorCode } from '../../shared/base/index.js';
import { accessHint } from './access.js';

const CODES: Readonly<Record<string, DriveErrorCode>> = {
  ENOENT: 'file-not-found',
  ENOTDIR: 'file-not-found',
  EISDIR: 'file-not-found',
  EEXIST: 'file-exists',
  ENOTEMPTY: 'file-exists',
  EACCES: 'file-access-denied',
  EPERM: 'file-access-denied',
  ENOSPC: 'drive-full',
  EDQUOT: 'drive-full',
  EROFS: 'drive-read-only',
  ENAMETOOLONG: 'file-name-invalid',
  EINVAL: 'file-name-invalid',
  EILSEQ: 'file-name-invalid',
  ELOOP: 'file-name-invalid',
  EXDEV: 'file-cross-device',
  EMFILE: 'out-of-files',
  ENFILE: 'out-of-files',
  ENOMEM: 'out-of-memory',
};

const IO_ERROR_HINT = 'look for I/O errors in the kernel log and check the drive';

const HINTS: Partial<Record<DriveErrorCode, string>> = {
  'drive-full': 'free some space or inodes',
  'drive-read-only': 'remount the drive read-write; a file system often becomes read-only after an I/O error',
  'file-cross-device':
    'a drive must be one file system, because files are renamed between .minio.sys and the buckets: move the data of ' +
    'any mount, subvolume, dataset or project quota below the drive into an ordinary directory; with mergerfs, set ' +
    'ignorepponrename=true',
  'out-of-files': 'the server has too many open files: raise the open file limit (ulimit -n, LimitNOFILE, fs.file-max)',
  'out-of-memory': 'the server is out of memory: add memory, or lower `api requests_max`',
  'drive-faulty': IO_ERROR_HINT,
};

/** The errno name (`ENOENT`) of a failed file call, or undefined for any other error. */
function errnoOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('errno' in error) || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

/** The paths of a failed file call: destination, then source. */
function pathsOf(error: unknown): string[] {
  const { dest, path } = error as { readonly dest?: unknown; readonly path?: unknown };
  return [dest, path].filter((one) => typeof one === 'string');
}

export function isErrno(error: unknown, ...names: readonly string[]): boolean {
  const name = errnoOf(error);
  return name !== undefined && names.includes(name);
}

/** Returns undefined if `call` fails with one of the error numbers. */
export function unlessErrno<T>(call: () => T, ...names: readonly string[]): T | undefined {
  try {
    return call();
  } catch (error) {
    if (isErrno(error, ...names)) return undefined;
    throw error;
  }
}

/** True if space, inodes or the user's quota are exhausted. */
export function isFull(error: unknown): boolean {
  return isErrno(error, 'ENOSPC', 'EDQUOT');
}

/**
 * The StorageError of a failed file call. StorageErrors and errors without an errno (bugs) are returned unchanged.
 * `action` completes "cannot ...", e.g. `read bucket/key/xl.meta`.
 */
export function driveFailure(error: unknown, action: string, drive: string): Error {
  const name = errnoOf(error);
  if (name === undefined) return toError(error);
  const code = CODES[name] ?? 'drive-faulty';
  const advice = code === 'file-access-denied' ? accessHint(pathsOf(error), drive) : HINTS[code];
  const message = `cannot ${action} on drive ${drive}: ${name}${advice === undefined ? '' : `; ${advice}`}`;
  return new StorageError(code, message, { drive });
}

/** True if the message is that of a system call's I/O error. A `drive-faulty` error can also have other causes. */
export const isIoErrorMessage = (message: string): boolean => message.endsWith(IO_ERROR_HINT);

/** Runs file calls and turns their failures into StorageErrors. */
export function guarded<T>(action: string, drive: string, calls: () => T): T {
  try {
    return calls();
  } catch (error) {
    throw driveFailure(error, action, drive);
  }
}
