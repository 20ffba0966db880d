/**
 * Lists a directory or prefix recursively and in order, one page or directory at a time.
 */
import { isUtf8 } from 'node:buffer';
import type { BigIntStats } from 'node:fs';
import { lstat, readdir, stat } from 'node:fs/promises';
import { join, resolve } from '../../../shared/platform/index.js';
import { compareKeys, isErrno } from '../../../shared/base/index.js';
import { escapeBytes } from '../filter/invalid-names.js';
import { pages, type ObjectEntry, type S3, type VersionEntry } from '../../../shared/client/index.js';
import type { Selection } from '../filter/name-filter.js';
import { hasLinkSuffix, LINK_SUFFIX, withoutLinkSuffix, type Location } from './location.js';
import { METADATA_DIRECTORY } from './metadata-files.js';
import { lstatOf } from './quick-files.js';
import { realDirectory } from './real-path.js';
import { isTemporary } from './sink/temporary-files.js';
import { stateOf } from './source/file-source.js';

/** An entry under a local directory. Names are relative and slash-separated; directory names end with a slash. */
export type WalkEntry = WalkedFile | WalkedFolder | Obstacle;

interface WalkedFile {
  readonly kind: 'file';
  readonly path: string;
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** Changes whenever the file is modified. */
  readonly state: string;
  readonly isLink: boolean;
}

interface WalkedFolder {
  readonly kind: 'folder';
  readonly name: string;
  readonly modifiedMs: number;
  readonly state: string;
  readonly isEmpty: boolean;
}

/** An entry that is not a regular file or cannot be read. A name ending with a slash covers everything under it. */
export interface Obstacle {
  readonly kind: 'obstacle';
  readonly name: string;
  readonly reason: Error;
}

/**
 * The reason for skipping a pipe, socket, device, broken link, link to a directory or similar entry. It does not count
 * as a failure, because these entries hold no user data.
 */
export class NoFile extends Error {
  override readonly name = 'NoFile';
}

/** The link's destination is missing. It may be a directory that is not mounted. */
export class BrokenLink extends NoFile {}

/**
 * A directory on another file system. The user has asked to skip these (`isOneFileSystem`), so they are not reported.
 */
export class OtherFileSystem extends NoFile {}

/** A file or directory whose name is not UTF-8. No object key can correspond to it. */
export class InvalidName extends Error {
  override readonly name = 'InvalidName';
}

/** Only root can read this directory, which fsck keeps at the top of a volume. */
export const LOST_AND_FOUND = 'lost+found/';

export interface DirectoryFilter {
  readonly skipsDirectory: Selection['skipsDirectory'];
  /** Receives the paths of the temporary files of downloads. The walk never yields these files. */
  readonly onTemporary?: ((path: string) => void) | undefined;
  /**
   * If true, an entry that has vanished since its directory was read is yielded as an `Obstacle` instead of being
   * skipped. It may have been renamed, and the walk may have missed the new name.
   */
  readonly reportsVanished?: boolean | undefined;
  /** If set, links to directories are followed. */
  readonly links?: LinkTrail | undefined;
  /** If true, each symbolic link is not followed, but yielded as a file with `LINK_SUFFIX` appended to its name. */
  readonly keepsLinks?: boolean | undefined;
  /** If set, directories on other devices are not entered. */
  readonly device?: bigint | undefined;
}

/** The flags that decide where a walk of a local directory goes. */
export interface WalkOptions {
  readonly followsLinks?: boolean | undefined;
  readonly isOneFileSystem?: boolean | undefined;
}

/** @param targets where the command writes; a walk that follows links must not enter these directories */
export async function walkSettings(
  root: Location,
  { followsLinks, isOneFileSystem }: WalkOptions,
  targets?: readonly (Location | undefined)[],
): Promise<Omit<DirectoryFilter, 'skipsDirectory'>> {
  if (root.kind !== 'local') return {};
  return {
    keepsLinks: root.keepsLinks,
    links: followsLinks === true ? await LinkTrail.open(root.text, targets) : undefined,
    device: isOneFileSystem === true ? (await stat(root.text, { bigint: true }).catch(absent))?.dev : undefined,
  };
}

async function enter(path: string, filter: DirectoryFilter | undefined): Promise<BigIntStats> {
  const stats = await stat(path, { bigint: true });
  if ((filter?.device ?? stats.dev) !== stats.dev) throw new OtherFileSystem(`\`${path}\` is on another file system.`);
  return stats;
}

/**
 * Keeps a walk that follows symbolic links out of cycles and out of the command's destinations. `enclosing` has the
 * real paths of the directories from the walk's root down to the current one, and `written` has the real paths of the
 * destinations.
 */
export class LinkTrail {
  private constructor(
    private readonly enclosing: readonly string[],
    private readonly written: readonly string[],
  ) {}

  /** @param targets where the command writes. A walk that entered a target would copy the files just written there. */
  static async open(root: string, targets: readonly (Location | undefined)[] = []): Promise<LinkTrail> {
    const start = await realDirectory(root);
    const written = await Promise.all(
      targets.flatMap((each) => (each?.kind === 'local' ? [realDirectory(each.text)] : [])),
    );
    return new LinkTrail(
      [start],
      written.filter((path) => !start.startsWith(path)),
    );
  }

  /** Throws NoFile for a cycle. */
  async enter(path: string): Promise<LinkTrail> {
    const real = await realDirectory(path);
    if (this.enclosing.includes(real))
      throw new NoFile(`\`${path}\` leads back to \`${real}\` in a cycle of symbolic links.`);
    const target = this.written.find((each) => real.startsWith(each));
    if (target !== undefined) throw new Error(`\`${path}\` leads into the destination \`${target}\`. Exclude it.`);
    return new LinkTrail([...this.enclosing, real], this.written);
  }
}

/**
 * Yields everything under `folder` in key order, with `prefix` before each name. Links to files count as files. Entries
 * deleted meanwhile are skipped. Directories that `filter` skips are not read; the caller filters the other entries.
 */
export async function* walkTree(
  folder: string,
  signal: AbortSignal,
  filter?: DirectoryFilter,
  prefix = '',
): AsyncGenerator<WalkEntry> {
  const stats = prefix === '' ? undefined : await enter(folder, filter);
  const entries = await readEntries(folder, filter);
  if (stats !== undefined)
    yield {
      kind: 'folder',
      name: prefix,
      modifiedMs: Number(stats.mtimeMs),
      state: stateOf(stats),
      isEmpty: entries.length === 0,
    };
  const parent = join(folder, '/');
  for (const { name, isFolder, isInvalid } of entries) {
    signal.throwIfAborted();
    if (name.endsWith('/') && filter?.skipsDirectory(prefix + name) === true) continue;
    const path = parent + name;
    try {
      if (isInvalid) throw new InvalidName(`The name of \`${path}\` is not valid UTF-8. Rename it.`);
      if (filter?.links !== undefined && name.endsWith('/'))
        yield* walkTree(path, signal, { ...filter, links: await filter.links.enter(path) }, prefix + name);
      else if (isFolder) yield* walkTree(path, signal, filter, prefix + name);
      else yield await lookAt(path, prefix + name, filter);
    } catch (error) {
      signal.throwIfAborted();
      const hasVanished = filter?.reportsVanished === true && isErrno(error, 'ENOENT', 'ENOTDIR');
      yield* obstacleAt(path, prefix + name, hasVanished ? new NoFile(`\`${path}\` has vanished.`) : error);
    }
  }
}

interface DirectoryEntry {
  /** Ends with a slash for a directory or a link to one, so that the whole walk is in key order. */
  readonly name: string;
  readonly isFolder: boolean;
  readonly isInvalid: boolean;
}

async function readEntries(folder: string, filter?: DirectoryFilter): Promise<DirectoryEntry[]> {
  const decoded = await readdir(folder, { withFileTypes: true });
  // U+FFFD is either part of a name or replaces invalid UTF-8. To tell which, read the names again as bytes.
  const isAmbiguous = decoded.some(({ name }) => name.includes('\uFFFD'));
  const entries: DirectoryEntry[] = [];
  for (const entry of isAmbiguous ? await readdir(folder, { withFileTypes: true, encoding: 'buffer' }) : decoded) {
    const raw = entry.name;
    const isInvalid = typeof raw !== 'string' && !isUtf8(raw);
    const name = isInvalid ? escapeBytes(raw) : raw.toString();
    if (isTemporary(name)) {
      filter?.onTemporary?.(join(folder, name));
      continue;
    }
    const isFolder = entry.isDirectory();
    if (isFolder && name === METADATA_DIRECTORY) continue;
    if (filter?.keepsLinks === true && entry.isSymbolicLink()) {
      entries.push({ name: name + LINK_SUFFIX, isFolder, isInvalid });
      continue;
    }
    const leadsToFolder = entry.isSymbolicLink() && (await stat(join(folder, name)).catch(absent))?.isDirectory();
    entries.push({ name: isFolder || leadsToFolder === true ? `${name}/` : name, isFolder, isInvalid });
  }
  entries.sort((a, b) => compareKeys(a.name, b.name));
  // With `keepsLinks`, the link `a` and a real file `a.rclonelink` get the same name. Keep one of the two entries, so
  // that `lookAt` reports the clash only once.
  return filter?.keepsLinks === true ? entries.filter(({ name }, at) => name !== entries[at - 1]?.name) : entries;
}

/**
 * Yields what `walkTree` would yield for the one file `name` under `folder`, or for the one directory tree if `name`
 * ends with a slash. If the path to `name` leads through a link to a directory and links are not followed, yields only
 * the `Obstacle` for that link (nothing with `keepsLinks`).
 */
export async function* walkPath(
  folder: string,
  name: string,
  signal: AbortSignal,
  filter: DirectoryFilter,
): AsyncGenerator<WalkEntry> {
  let reached = '';
  let { links } = filter;
  try {
    for (const component of name.split(/(?<=\/)/)) {
      reached += component;
      const path = resolve(folder, reached);
      if (filter.keepsLinks === true && hasLinkSuffix(reached)) {
        yield await lookAt(path, reached, filter);
        return;
      }
      const link = await lstat(path);
      if (filter.keepsLinks === true && link.isSymbolicLink()) return;
      const isFolder = (link.isSymbolicLink() ? await stat(path).catch(absent) : link)?.isDirectory() === true;
      if (isFolder !== component.endsWith('/')) return;
      if (isFolder) await enter(path, filter);
      if (isFolder) links = await links?.enter(path);
      if (links === undefined ? link.isDirectory() : isFolder) continue;
      yield await lookAt(path, reached, filter);
      return;
    }
    yield* walkTree(join(folder, name), signal, { ...filter, links }, name);
  } catch (error) {
    signal.throwIfAborted();
    yield* obstacleAt(join(folder, reached), reached, error);
  }
}

/** Yields nothing for an entry that was deleted or replaced during the walk. */
function* obstacleAt(path: string, name: string, error: unknown): Generator<Obstacle> {
  if (!(error instanceof Error)) throw error;
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT' || code === 'ENOTDIR') return;
  const isReserved = `/${name}`.endsWith(`/${LOST_AND_FOUND}`) && code === 'EACCES';
  yield {
    kind: 'obstacle',
    name,
    reason: isReserved ? new NoFile(`\`${path}\` is reserved for the file system.`) : error,
  };
}

async function lookAtLink(suffixed: string, name: string): Promise<WalkedFile> {
  if ((await lstatOf(suffixed).catch(absent))?.isFile() === true)
    throw new Error(
      `\`${suffixed}\` is a file, but with --links its name stands for a symbolic link. Rename or exclude it.`,
    );
  const path = withoutLinkSuffix(suffixed);
  const stats = await lstatOf(path);
  if (!stats.isSymbolicLink())
    throw Object.assign(new Error(`\`${path}\` is not a symbolic link.`), { code: 'ENOENT' });
  return fileEntry(path, name, stats, false);
}

function fileEntry(path: string, name: string, stats: BigIntStats, isLink: boolean): WalkedFile {
  const [sizeBytes, modifiedMs] = [Number(stats.size), Number(stats.mtimeNs) / 1e6];
  return { kind: 'file', path, name, sizeBytes, modifiedMs, state: stateOf(stats), isLink };
}

/**
 * Swallows only the errors that mean that a link is broken. Others, such as EACCES, are rethrown, because the link's
 * destination may exist and hold data.
 */
function broken(error: unknown): undefined {
  if (!isErrno(error, 'ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG')) throw error;
}

async function lookAt(path: string, name: string, filter: DirectoryFilter | undefined): Promise<WalkEntry> {
  if (filter?.keepsLinks === true && hasLinkSuffix(name)) return lookAtLink(path, name);
  const link = await lstatOf(path.replace(/\/$/, ''));
  const isLink = link.isSymbolicLink();
  const stats = isLink ? await stat(path, { bigint: true }).catch(broken) : link;
  if (stats?.isFile() === true) return fileEntry(path, name, stats, isLink);
  if (stats === undefined)
    return { kind: 'obstacle', name, reason: new BrokenLink(`\`${path}\` is a broken symbolic link.`) };
  const what = stats.isDirectory() ? 'a symbolic link to a directory' : kindOf(stats);
  return { kind: 'obstacle', name, reason: new NoFile(`\`${path}\` is ${what}.`) };
}

const absent = (): undefined => undefined;

const kindOf = (stats: BigIntStats): string =>
  stats.isFIFO() ? 'a named pipe' : stats.isSocket() ? 'a socket' : 'a device';

/** Yields the files under `folder` in key order. Throws if an entry cannot be read. */
export async function* walkFiles(
  folder: string,
  signal: AbortSignal,
  filter?: DirectoryFilter,
): AsyncGenerator<WalkedFile> {
  for await (const entry of walkTree(folder, signal, filter)) {
    if (entry.kind === 'file') yield entry;
    else if (entry.kind === 'obstacle' && !(entry.reason instanceof NoFile)) throw entry.reason;
  }
}

/** All objects whose keys start with `prefix`, in key order. */
export async function* walkObjects(
  s3: S3,
  bucket: string,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<ObjectEntry> {
  for await (const page of pages((marker) => s3.listObjects(bucket, { prefix, marker, signal }))) yield* page.entries;
}

/** All versions and delete markers of the keys that start with `prefix`: keys in order, versions newest first. */
export async function* walkVersions(
  s3: S3,
  bucket: string,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<VersionEntry> {
  for await (const page of pages((marker) => s3.listVersions(bucket, { prefix, marker, signal }))) yield* page.entries;
}

/** The objects as of `atMs`: each key's newest version at that time, unless it is a delete marker. */
export async function* walkObjectsAt(
  s3: S3,
  bucket: string,
  prefix: string,
  atMs: number,
  signal: AbortSignal,
): AsyncGenerator<VersionEntry> {
  let decidedKey: string | undefined;
  for await (const version of walkVersions(s3, bucket, prefix, signal)) {
    if (version.key === decidedKey || version.modifiedAt.getTime() > atMs) continue;
    decidedKey = version.key;
    if (!version.isDeleteMarker) yield version;
  }
}
