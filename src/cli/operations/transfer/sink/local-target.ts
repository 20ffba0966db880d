/**
 * Determines how to write to a local path. A regular file is replaced by renaming a complete temporary file over it. A
 * device, pipe or open descriptor is written directly, as cp(1) does.
 */
import type { Stats } from 'node:fs';
import { lstat, readlink, realpath, stat } from 'node:fs/promises';
import { dirname, resolve, standardOutput } from '../../../../shared/platform/index.js';
import type { Writable } from 'node:stream';
import { absent, lstatIfPresent } from '../quick-files.js';

export interface FileTarget {
  readonly kind: 'file';
  /** The link's destination if a symbolic link is followed. */
  readonly path: string;
  /** The existing file, if any. */
  readonly present: Stats | undefined;
}

/** The longest chain of symbolic links that is followed. Linux has the same limit. */
const LINKS_MAX = 40;

/**
 * Determines whether `path` is written as a file or as a stream. Callers set `followsLink` only for a path that the
 * user has named. Without it, a symbolic link at `path` is replaced instead of followed.
 */
export async function openTarget(
  path: string,
  followsLink: boolean,
): Promise<FileTarget | { readonly kind: 'stream' }> {
  if (ownStream(path) !== undefined) return { kind: 'stream' };
  const found = await lstatIfPresent(path);
  if (found === undefined || (found.isSymbolicLink() && !followsLink))
    return { kind: 'file', path, present: undefined };
  const present = await stat(path).catch(absent);
  if (present === undefined) return { kind: 'file', path: await danglingEnd(path), present };
  if (present.isDirectory()) {
    throw Object.assign(new Error(`\`${path}\` is a directory and cannot be overwritten with a file.`), {
      code: 'EISDIR',
    });
  }
  if (!present.isFile()) return { kind: 'stream' };
  // If `path` is a symbolic link, write to the file that it leads to. Keep any other path as it was given: on macOS,
  // realpath would turn `A.txt` into an existing `a.txt`, and the later check for two keys that differ only in letter
  // case would no longer see that one overwrites the other.
  return { kind: 'file', path: found.isSymbolicLink() ? resolve(await realpath(path)) : path, present };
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
