/** Resolves the symbolic links in local arguments. */
import { lstat, realpath, stat } from 'node:fs/promises';
import { isErrno, UsageError } from '../../../shared/base/index.js';
import { basename, dirname, join, resolve } from '../../../shared/platform/index.js';
import type { Location } from './location.js';

/** The path of a directory without symbolic links, and with a trailing slash. The directory need not exist yet. */
export async function realDirectory(text: string): Promise<string> {
  const path = resolve(text);
  try {
    return join(await realpath(path), '/');
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'ENOTDIR') || dirname(path) === path) throw error;
    return join(await realDirectory(dirname(path)), basename(path), '/');
  }
}

/** A form of a directory or prefix that does not depend on its spelling or alias. It ends with a slash. */
export async function addressOf(location: Location): Promise<string> {
  if (location.kind === 'local') return realDirectory(location.text);
  const { s3, bucket, key } = location;
  return [new URL(s3.alias.url).origin, bucket, key].join('/').replace(/\/*$/, '/');
}

/** Throws UsageError for a symbolic link to a directory, because it is unclear which of the two to remove. */
export async function refuseDirectoryLink(text: string): Promise<void> {
  const path = resolve(text);
  const [link, end] = await Promise.all([lstat, stat].map((look) => look(path).catch(() => undefined)));
  if (link?.isSymbolicLink() === true && end?.isDirectory() === true)
    throw new UsageError(
      `\`${path}\` is a symbolic link to a directory.`,
      `For the directory, specify \`${await realpath(path)}\`. To remove only the link, use \`mts rm\` without flags or a final slash.`,
    );
}
