/**
 * Everything under a folder or prefix, in order, a page or a directory at a time.
 */
import type { BigIntStats } from 'node:fs';
import { lstat, opendir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError } from '../../base/index.js';
import { pages } from '../objects/list.js';
import { isAscending, type ObjectEntry, type S3, type VersionEntry } from '../../client/index.js';
import { stateOf } from './byte-source.js';
import { isPartial } from './local-target.js';

/** Something below a local folder. Names are relative to it, with slashes; a folder's ends with one. */
export type WalkEntry = WalkedFile | WalkedFolder | Obstacle;

interface WalkedFile {
  readonly kind: 'file';
  readonly path: string;
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** Differs when anything was done to the file since. */
  readonly state: string;
  readonly isLink: boolean;
}

interface WalkedFolder {
  readonly kind: 'folder';
  readonly name: string;
  readonly modifiedMs: number;
  readonly isEmpty: boolean;
}

/** What is there but is no file, or cannot be looked at. A name that ends with a slash stands for all that may be below it. */
export interface Obstacle {
  readonly kind: 'obstacle';
  readonly name: string;
  readonly reason: Error;
}

/** Pipes, sockets, devices, links to nothing or to folders: no failure, for they are nobody's data. */
export class NoFile extends Error {
  override readonly name = 'NoFile';
}

/** All that is below `folder`, names sorted as keys are sorted. Links to files count as files. What vanishes meanwhile is left out. */
export async function* walkTree(folder: string, signal: AbortSignal, prefix = ''): AsyncGenerator<WalkEntry> {
  const entries: { readonly name: string; readonly isFolder: boolean }[] = [];
  for await (const entry of await opendir(folder)) {
    if (isPartial(entry.name)) continue;
    const isFolder = entry.isDirectory();
    const leadsToFolder = entry.isSymbolicLink() && (await stat(join(folder, entry.name)).catch(absent))?.isDirectory();
    // A folder sorts with its slash, so that the whole walk is in key order.
    entries.push({ name: isFolder || leadsToFolder === true ? `${entry.name}/` : entry.name, isFolder });
  }
  if (prefix !== '') {
    const { mtimeMs } = await stat(folder);
    yield { kind: 'folder', name: prefix, modifiedMs: mtimeMs, isEmpty: entries.length === 0 };
  }
  entries.sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)));
  for (const { name, isFolder } of entries) {
    signal.throwIfAborted();
    const path = join(folder, name);
    try {
      if (isFolder) yield* walkTree(path, signal, prefix + name);
      else yield await lookAt(path, prefix + name);
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof Error)) throw error;
      if (!isGone(error, name)) yield { kind: 'obstacle', name: prefix + name, reason: error };
    }
  }
}

/** Removed meanwhile. A name that is not UTF-8 comes with U+FFFD in it, by which no file is found either. */
const isGone = (error: NodeJS.ErrnoException, name: string): boolean =>
  error.code === 'ENOENT' && !name.includes('\uFFFD');

async function lookAt(path: string, name: string): Promise<WalkEntry> {
  const link = await lstat(path.replace(/\/$/, ''), { bigint: true });
  const isLink = link.isSymbolicLink();
  const stats = isLink ? await stat(path, { bigint: true }).catch(absent) : link;
  if (stats?.isFile() === true) {
    const [sizeBytes, modifiedMs] = [Number(stats.size), Number(stats.mtimeNs) / 1e6];
    return { kind: 'file', path, name, sizeBytes, modifiedMs, state: stateOf(stats), isLink };
  }
  const what =
    stats === undefined
      ? 'a broken symbolic link'
      : stats.isDirectory()
        ? 'a symbolic link to a directory'
        : kindOf(stats);
  return { kind: 'obstacle', name, reason: new NoFile(`\`${path}\` is ${what}.`) };
}

const absent = (): undefined => undefined;

const kindOf = (stats: BigIntStats): string =>
  stats.isFIFO() ? 'a named pipe' : stats.isSocket() ? 'a socket' : 'a device';

/** The files below `folder`, names sorted as keys are sorted. What cannot be looked at is thrown. */
export async function* walkFiles(folder: string, signal: AbortSignal): AsyncGenerator<WalkedFile> {
  for await (const entry of walkTree(folder, signal)) {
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

/**
 * The same for comparisons with another listing. Throws where keys do not come in the order of their bytes, as S3 documents it: beside a
 * listing in another order, what is there would look missing.
 */
export async function* walkObjectsInOrder(
  s3: S3,
  bucket: string,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<ObjectEntry> {
  let last: string[] = [];
  for await (const { entries } of pages((marker) => s3.listObjects(bucket, { prefix, marker, signal }))) {
    const keys = entries.map(({ key }) => key);
    if (!isAscending([...last, ...keys]))
      throw new UsageError(
        `${s3.alias.url} does not list \`${bucket}\` in key order, so the bucket cannot be compared.`,
        'Use `mts cp --recursive` to copy the entire bucket.',
      );
    last = keys.length === 0 ? last : keys.slice(-1);
    yield* entries;
  }
}

/** All versions and delete markers of those keys: keys in order, versions newest first. */
export async function* walkVersions(
  s3: S3,
  bucket: string,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<VersionEntry> {
  for await (const page of pages((marker) => s3.listVersions(bucket, { prefix, marker, signal }))) yield* page.entries;
}

/** The objects as they were at `atMs`: of each key the newest version not younger, unless it is a delete marker. */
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
