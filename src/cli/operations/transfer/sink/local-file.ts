/**
 * Every local file is written in these steps: it is created under a temporary name with mode 600, filled, synced, given
 * its attributes, and renamed into place.
 */
import type { BigIntStats } from 'node:fs';
import { open as openHandle, rm, type FileHandle } from 'node:fs/promises';
import { getOrInsert, isErrno } from '../../../../shared/base/index.js';
import { dirname } from '../../../../shared/platform/index.js';
import type { OnLoss } from '../context.js';
import { TargetExists } from '../errors.js';
import { applyAttributes, type FileAttributes } from '../file-attributes.js';
import { absent, close, fstat, link, lstatIfPresent, open, rename, unlink } from '../quick-files.js';
import { refuseCaseCollision } from './case-collisions.js';
import { openTarget, type FileTarget } from './local-target.js';
import { removeLeftovers, temporaryPath } from './temporary-files.js';

export const PRIVATE_MODE = 0o600;
const DIRECTORIES_MAX = 1000;

export interface PublishOptions {
  /** The attributes to set. They override those of the file that is replaced. */
  readonly attributes?: FileAttributes | undefined;
  /** Throw TargetExists instead of replacing a file. */
  readonly keepsExisting?: boolean | undefined;
  readonly onLoss?: OnLoss | undefined;
}

export function reportAttributes(lost: readonly string[], path: string, onLoss: OnLoss | undefined): void {
  for (const name of lost) onLoss?.(name, path, 'this user or file system cannot set it');
}

const defaultModes = new Map<string, Promise<number>>();

/**
 * The mode that a new file gets in the directory of `path`. It depends on the umask, a default ACL and the file system,
 * so it is read from an empty file that is created for the purpose.
 */
function defaultMode(path: string): Promise<number> {
  if (defaultModes.size >= DIRECTORIES_MAX) defaultModes.clear();
  return getOrInsert(defaultModes, dirname(path), async () => {
    const probe = temporaryPath(path);
    try {
      const fd = await open(probe, 'wx', 0o666);
      return Number((await fstat(fd).finally(() => close(fd))).mode) & 0o777;
    } catch (error) {
      defaultModes.delete(dirname(path));
      throw error;
    } finally {
      await unlink(probe).catch(() => undefined);
    }
  });
}

/** Gives a complete temporary file its final attributes. */
export async function finishFile(
  fd: number,
  stats: BigIntStats,
  { path, present }: FileTarget,
  { attributes = {}, onLoss }: PublishOptions,
): Promise<void> {
  const { uid = present?.uid, gid = present?.gid } = attributes;
  const mode = attributes.mode ?? (present === undefined ? await defaultMode(path) : present.mode & 0o7777);
  reportAttributes(await applyAttributes(fd, stats, { ...attributes, uid, gid, mode }), path, onLoss);
}

/** Renames a finished and closed file into place, so that readers never see a partial file. */
export async function publish(temporary: string, path: string, keepsExisting = false): Promise<void> {
  refuseCaseCollision(temporary, path);
  if (!keepsExisting) return rename(temporary, path);
  try {
    // Create a hard link, which unlike a rename fails if `path` exists. If `temporary` is a symbolic link, do that only
    // on Linux: other systems would link the file that it leads to.
    if (process.platform === 'linux' || (await lstatIfPresent(temporary))?.isFile() === true) {
      await link(temporary, path);
      return await unlink(temporary).catch(absent);
    }
  } catch (error) {
    if (isErrno(error, 'EEXIST')) throw new TargetExists(path);
  }
  // No hard link was possible, so check and rename in two steps.
  if ((await lstatIfPresent(path)) !== undefined) throw new TargetExists(path);
  await rename(temporary, path);
}

/**
 * Writes a file with all the steps listed at the top of this module; `write` supplies the content. The directory must
 * exist. A symbolic link at `path` is replaced.
 */
export async function writeLocalFile(
  path: string,
  write: (file: FileHandle) => Promise<unknown>,
  options: PublishOptions = {},
): Promise<void> {
  const target = await openTarget(path, false);
  if (target.kind !== 'file') throw new Error(`\`${path}\` is not a regular file.`);
  await removeLeftovers(path, false, 0);
  const temporary = temporaryPath(path);
  const file = await openHandle(temporary, 'wx', PRIVATE_MODE);
  try {
    try {
      await write(file);
      await file.datasync();
      await finishFile(file.fd, await fstat(file.fd), target, options);
    } finally {
      await file.close();
    }
    await publish(temporary, path, options.keepsExisting);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
}
