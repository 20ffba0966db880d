/**
 * Both ends of a transfer as values: a local path, or a bucket and key on a server.
 */
import { lstat, stat } from 'node:fs/promises';
import { join, normalize, resolve } from '../../../shared/platform/index.js';
import { isErrno, UsageError } from '../../../shared/base/index.js';
import { isS3Error, type S3 } from '../../../shared/client/index.js';

export interface LocalLocation {
  readonly kind: 'local';
  /** The path, which may be relative. For a command-line argument, it is spelled as the user typed it. */
  readonly text: string;
  /**
   * Set by `--links`: a symbolic link at or below this location is copied as a link. In `text`, its name then has
   * `LINK_SUFFIX` appended, although the name on disk does not.
   */
  readonly keepsLinks?: boolean | undefined;
}

export interface RemoteLocation {
  readonly kind: 'remote';
  readonly text: string;
  readonly alias: string;
  readonly s3: S3;
  /** Empty for the alias alone. */
  readonly bucket: string;
  /** Empty for the bucket alone; may end with a slash. */
  readonly key: string;
}

export type Location = LocalLocation | RemoteLocation;

/** As in rclone, a symbolic link is stored as an object with this suffix, whose content is the link's destination. */
export const LINK_SUFFIX = '.rclonelink';

/** Holds what mts stores about the files of a local directory, such as their headers. Listings and copies skip it. */
export const METADATA_DIRECTORY = '.mts-metadata';

export const hasLinkSuffix = (name: string): boolean =>
  name.endsWith(LINK_SUFFIX) && !/(?:^|\/)\.{1,3}rclonelink$/.test(name);
export const withoutLinkSuffix = (name: string): string =>
  hasLinkSuffix(name) ? name.slice(0, -LINK_SUFFIX.length) : name;

export const isLink = (location: Location): boolean =>
  location.kind === 'local' && location.keepsLinks === true && hasLinkSuffix(location.text);

/** The absolute path of a local file, directory or link. */
export const pathOf = (location: Location): string =>
  resolve(isLink(location) ? withoutLinkSuffix(location.text) : location.text);

/** How a location is shown in results: `alias/bucket/key`; a local path without `./`. */
export function locationName(location: Location): string {
  if (location.kind === 'local') return normalize(isLink(location) ? withoutLinkSuffix(location.text) : location.text);
  return [location.alias, location.bucket, location.key].filter((part) => part !== '').join('/');
}

/** Local sources are shown as absolute paths. */
export function sourceName(location: Location): string {
  return location.kind === 'local' ? pathOf(location) : locationName(location);
}

/** The location called `name` inside a folder. `name` may contain slashes. */
export function childLocation(folder: RemoteLocation, name: string): RemoteLocation;
export function childLocation(folder: Location, name: string): Location;
export function childLocation(folder: Location, name: string): Location {
  if (folder.kind === 'local') return { ...folder, text: join(folder.text, name) };
  if (folder.bucket === '') {
    const at = name.indexOf('/');
    const [bucket, key] = at < 0 ? [name, ''] : [name.slice(0, at), name.slice(at + 1)];
    return remoteAt(folder, bucket, key);
  }
  const prefix = folder.key === '' || folder.key.endsWith('/') ? folder.key : `${folder.key}/`;
  return remoteAt(folder, folder.bucket, prefix + name);
}

export function remoteAt(location: RemoteLocation, bucket: string, key: string): RemoteLocation {
  return { ...location, bucket, key, text: `${location.alias}/${bucket}/${key}` };
}

/** The name that filters match: relative to the prefix that `argument` names, or else to its parent. */
export function relativeName(argument: Pick<RemoteLocation, 'bucket' | 'key'>, bucket: string, key: string): string {
  if (argument.bucket === '') return `${bucket}/${key}`;
  const isInside = argument.key !== '' && !argument.key.endsWith('/') && key.startsWith(`${argument.key}/`);
  return key.slice(isInside ? argument.key.length + 1 : argument.key.lastIndexOf('/') + 1);
}

/** True for the error of a lookup that has found no file or object. HEAD returns 405 for a delete marker. */
export const isAbsence = (error: unknown): boolean =>
  isS3Error(error) ? error.status === 404 || error.status === 405 : isErrno(error, 'ENOENT', 'ENOTDIR');

/** True if a file, link or object has this name. */
export async function exists(location: Location, signal: AbortSignal): Promise<boolean> {
  try {
    await (location.kind === 'local'
      ? lstat(pathOf(location))
      : location.s3.head(location.bucket, location.key, { signal }));
    return true;
  } catch (error) {
    if (isS3Error(error) ? error.status === 404 : isErrno(error, 'ENOENT')) return false;
    // HEAD without the key of an SSE-C object fails with 400.
    if (location.kind === 'remote' && isS3Error(error) && error.status === 400) return isObject(location, signal);
    throw error;
  }
}

/** The name after the last slash. */
export function baseName(location: Location): string {
  const path =
    location.kind === 'local'
      ? resolve(location.text)
      : location.key === ''
        ? location.bucket
        : location.key.replace(/\/+$/, '');
  return path.slice(path.lastIndexOf('/') + 1);
}

/**
 * True if items copied to `location` keep their names: it has a trailing slash, or is a bucket, an alias, an existing
 * directory or a non-empty prefix.
 */
export async function isFolder(location: Location, signal: AbortSignal): Promise<boolean> {
  if (location.text.endsWith('/')) return true;
  if (location.kind === 'local') return (await stat(location.text).catch(() => undefined))?.isDirectory() ?? false;
  return location.key === '' || (await hasPrefix(location, `${location.key}/`, signal));
}

/**
 * Returns a predicate that tells whether an argument selects a key. `live` selects the object `live` and, if
 * `isRecursive`, everything under `live/`. It never selects `live-old`, even if no other key matches.
 */
export function namedKeys({ key: name }: RemoteLocation, isRecursive: boolean): (key: string) => boolean {
  const prefix = name === '' || name.endsWith('/') ? name : `${name}/`;
  return (key) => key === name || (isRecursive && key.startsWith(prefix));
}

/**
 * Throws UsageError for a key with a leading slash, such as `/a`, if the bucket lists no key that starts with a slash.
 * MinIO would drop the slash and act on the different object `a`.
 */
export async function refuseOtherKey(location: RemoteLocation, signal: AbortSignal): Promise<void> {
  if (location.key.startsWith('/') && !(await hasPrefix(location, '/', signal)))
    throw new UsageError('Object does not exist.');
}

/** True when there is an object of exactly this key. */
export async function isObject({ s3, bucket, key }: RemoteLocation, signal: AbortSignal): Promise<boolean> {
  const page = await s3.listObjects(bucket, { prefix: key, maxKeys: 1, signal });
  return page.entries[0]?.key === key;
}

/** The error for a name that does not exist but is a prefix of other keys. */
export class PrefixOnlyError extends UsageError {
  readonly parent: string;
  readonly start: string;

  constructor(location: RemoteLocation, example: string) {
    const [parent, start] = [locationName(location).replace(/[^/]*$/, ''), baseName(location)];
    super(
      `\`${parent}${start}\` does not exist; longer names with the same prefix, such as \`${example}\`, do not match.`,
      `To select them, specify \`${parent}\` with a filter for the names that start with \`${start}\`.`,
    );
    [this.parent, this.start] = [parent, start];
  }
}

/** True when at least one key starts with `prefix`. A missing bucket has none. */
export async function hasPrefix(location: RemoteLocation, prefix: string, signal: AbortSignal): Promise<boolean> {
  try {
    const page = await location.s3.listObjects(location.bucket, { prefix, delimiter: '/', maxKeys: 1, signal });
    return page.entries.length > 0 || page.prefixes.length > 0;
  } catch (error) {
    if (isS3Error(error, 'NoSuchBucket', 'AccessDenied')) return false;
    throw error;
  }
}
