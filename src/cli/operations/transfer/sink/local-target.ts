/**
 * What a local path is as a target. A file is replaced by renaming a complete one. A device, pipe or open descriptor is
 * written directly, as cp(1) does.
 */
import type { Stats } from 'node:fs';
import { chmod, chown, copyFile, link, lstat, open, readlink, realpath, rm, stat } from 'node:fs/promises';
import { dirname, resolve, standardOutput } from '../../../../shared/platform/index.js';
import type { Writable } from 'node:stream';
import { isErrno } from '../../../../shared/base/index.js';
import { TargetExists } from '../errors.js';
import { absent, lstatIfPresent, rename } from '../quick-files.js';
import { refuseCaseCollision } from './case-collisions.js';

export interface FileTarget {
  readonly kind: 'file';
  /** The link's target if the name is a symbolic link. */
  readonly path: string;
  /** The existing file, if any. */
  readonly present: Stats | undefined;
}

/** As many as Linux follows. */
const LINKS_MAX = 40;

/** Determines the type of `path`. */
export async function openTarget(path: string): Promise<FileTarget | { readonly kind: 'stream' }> {
  if (ownStream(path) !== undefined) return { kind: 'stream' };
  if ((await lstatIfPresent(path)) === undefined) return { kind: 'file', path, present: undefined };
  const present = await stat(path).catch(absent);
  if (present === undefined) return { kind: 'file', path: await danglingEnd(path), present };
  if (present.isDirectory()) {
    throw Object.assign(new Error(`\`${path}\` is a directory and cannot be overwritten with a file.`), {
      code: 'EISDIR',
    });
  }
  if (!present.isFile()) return { kind: 'stream' };
  // Only a link is resolved: on macOS, realpath also changes the letter case, which would hide a collision of two keys.
  return { kind: 'file', path: (await lstat(path)).isSymbolicLink() ? resolve(await realpath(path)) : path, present };
}

/** Returns stdout or stderr if `path` names one. Reopening it would overwrite a redirected file from the start. */
export function ownStream(path: string): Writable | undefined {
  const [, name] = /^\/dev\/(?:fd\/)?(stdout|stderr|1|2)$/.exec(path) ?? [];
  return name === undefined ? undefined : name === 'stdout' || name === '1' ? standardOutput() : process.stderr;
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

export interface PublishOptions {
  /** Sets the times and mode of the new file. */
  readonly finish?: ((path: string) => Promise<void>) | undefined;
  /** Throw TargetExists instead of replacing a file. */
  readonly keepsExisting?: boolean | undefined;
}

/**
 * Renames a complete and synced file into place, so readers never see a partial file. Preserves the owner and mode of
 * the file it replaces; `finish` may override them.
 */
export async function publish(
  temporary: string,
  { path, present }: FileTarget,
  { finish, keepsExisting }: PublishOptions,
): Promise<void> {
  refuseCaseCollision(temporary, path);
  if (keepsExisting !== true && present !== undefined && !(await copyOwnerAndMode(temporary, present))) {
    // Another user owns the file: overwrite it in place, because a rename would change the owner.
    await copyFile(temporary, path);
    await rm(temporary);
    const written = await open(path, 'r+');
    await written.datasync().finally(() => written.close());
    return finish?.(path);
  }
  await finish?.(temporary);
  await (keepsExisting === true ? renameIfAbsent(temporary, path) : rename(temporary, path));
}

async function renameIfAbsent(from: string, to: string): Promise<void> {
  try {
    await link(from, to);
  } catch (error) {
    if (isErrno(error, 'EEXIST') || (await lstatIfPresent(to)) !== undefined) throw new TargetExists(to);
    // The file system has no hard links.
    return rename(from, to);
  }
  await rm(from, { force: true });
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
