/** Lists a mirrored directory, bucket or server in a common format and order. */
import { stat } from 'node:fs/promises';
import { resolve } from '../../../shared/platform/index.js';
import { compareKeys, mapInOrder } from '../../../shared/base/index.js';
import { isS3Error, type ObjectEntry, type VersionEntry } from '../../../shared/client/index.js';
import { historiesInOrder, objectsInOrder } from '../objects/key-order.js';
import type { ReadContext } from '../transfer/context.js';
import { refusalOf, type CopyItem } from '../transfer/copy-plan.js';
import { childLocation, isAbsence, remoteAt, type Location, type RemoteLocation } from '../transfer/location.js';
import { ObjectSource } from '../transfer/source/object-source.js';
import { walkPath, walkTree, type DirectoryFilter, type WalkEntry } from '../transfer/walk.js';
import { requireVersioning, versionAt } from '../objects/rewind.js';
import { LostKey, type LostKeys } from './lost-keys.js';

const LOOKUP_PARALLEL = 8;

/** One file, folder or object of either side. */
export interface MirrorEntry {
  /** Relative to the mirrored folder, with slashes. A folder's ends with one. */
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** Objects: ETag without quotes. Files: empty. */
  readonly etag: string;
  /** Objects: as listed. Files: empty. */
  readonly storageClass: string;
  /** Changes when the content may have changed: the ETag, or the file's stat fields. */
  readonly state: string;
  /** A non-empty local directory. On a server, its contents imply it. */
  readonly isImplied?: boolean;
  /** A file reached through a link. */
  readonly isLink?: boolean;
  /** Why the entry cannot be read or written. If the name ends with a slash, its contents are unknown. */
  readonly obstacle?: Error;
  /** Set if the entry is one specific version of the object, as with `--rewind` and `--versions`. */
  readonly versionId?: string;
  /** With `--rewind`: when the key last changed. */
  readonly changedMs?: number;
}

export interface ListingFilter extends DirectoryFilter {
  /** List the objects as they were at this time. */
  readonly rewindMs?: number | undefined;
  /** List each key whose current version the server has lost, as an obstacle. Has no effect with `rewindMs`. */
  readonly lostKeys?: LostKeys | undefined;
}

export const isFolder = (entry: MirrorEntry | undefined): boolean => entry?.sizeBytes === 0 && entry.name.endsWith('/');

/**
 * Everything under a folder, sorted by name. A folder or prefix that does not exist is empty; a missing bucket is not.
 * Entries in directories that `filter` skips may be omitted.
 */
export function listFolder(folder: Location, signal: AbortSignal, filter?: ListingFilter): AsyncGenerator<MirrorEntry> {
  if (folder.kind === 'local') return listLocal(folder.text, signal, filter);
  return folder.bucket === '' ? listServer(folder, signal, filter) : listPrefix(folder, '', signal, filter);
}

export const bucketNames = async ({ s3 }: RemoteLocation, signal: AbortSignal): Promise<string[]> =>
  (await s3.listBuckets(signal)).map(({ name }) => name);

async function* listServer(
  server: RemoteLocation,
  signal: AbortSignal,
  filter?: ListingFilter,
): AsyncGenerator<MirrorEntry> {
  // Sorted with their slash, as the names below them are.
  const buckets = (await bucketNames(server, signal)).map((name) => `${name}/`).sort();
  for (const name of buckets) {
    if (filter?.skipsDirectory(name) === true) continue;
    yield { ...BARE, name };
    yield* listPrefix(remoteAt(server, name.slice(0, -1), ''), name, signal, filter);
  }
}

/** The part of `listFolder` that is at or below `names`, each of which may be a file, a directory or missing. */
export async function* listNames(
  folder: Location,
  names: readonly string[],
  signal: AbortSignal,
  filter: DirectoryFilter,
): AsyncGenerator<MirrorEntry> {
  function* roots(): Generator<string> {
    let directory: string | undefined;
    for (const name of [...new Set(names.flatMap((each) => [each, `${each}/`]))].sort(compareKeys)) {
      if (directory !== undefined && name.startsWith(directory)) continue;
      if (name.endsWith('/')) directory = name;
      if (name !== directory || !filter.skipsDirectory(name)) yield name;
    }
  }
  const started = mapInOrder(roots(), LOOKUP_PARALLEL, async (name) => {
    const rest = listAt(folder, name, signal, filter);
    return { first: await rest.next(), rest };
  });
  let last: string | undefined;
  for await (const { first, rest } of started) {
    // Several names can be below the same unreadable directory or link. Each of them yields that entry, so skip
    // repeats.
    if (first.done === true || first.value.name === last) continue;
    last = first.value.name;
    yield first.value;
    yield* rest;
  }
}

/** One file or object, or, if `name` ends with a slash, one directory and its contents. */
export async function* listAt(
  folder: Location,
  name: string,
  signal: AbortSignal,
  filter: DirectoryFilter,
): AsyncGenerator<MirrorEntry, void> {
  if (folder.kind === 'local') {
    if (refusalOf(name, 0) !== undefined) return;
    for await (const entry of walkPath(resolve(folder.text), name, signal, filter)) yield localEntry(entry);
    return;
  }
  const location = childLocation(folder, name);
  if (name.endsWith('/')) {
    yield* listPrefix(location, name, signal, filter);
    return;
  }
  const { s3, bucket, key } = location;
  try {
    const { sizeBytes, modifiedAt, etag, storageClass } = await s3.head(bucket, key, { signal });
    if (sizeBytes !== undefined && modifiedAt !== undefined && etag !== '') {
      yield objectEntry(name, { sizeBytes, modifiedAt, etag, storageClass: storageClass || 'STANDARD' });
      return;
    }
  } catch (error) {
    if (isAbsence(error)) return;
    // A user who may only list and write cannot use HEAD.
    if (!isS3Error(error) || error.status !== 403) throw error;
  }
  const [entry] = (await s3.listObjects(bucket, { prefix: key, maxKeys: 1, signal })).entries;
  if (entry?.key === key) yield objectEntry(name, entry);
}

export const BARE = { sizeBytes: 0, modifiedMs: 0, etag: '', storageClass: '', state: '' } as const;

async function* listLocal(folder: string, signal: AbortSignal, filter?: ListingFilter): AsyncGenerator<MirrorEntry> {
  const present = await stat(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  if (!present) return;
  for await (const entry of walkTree(resolve(folder), signal, filter)) yield localEntry(entry);
}

function localEntry(entry: WalkEntry): MirrorEntry {
  const { name } = entry;
  if (entry.kind === 'obstacle') return { ...BARE, name, obstacle: entry.reason };
  if (entry.kind === 'folder')
    return { ...BARE, name, modifiedMs: entry.modifiedMs, state: entry.state, isImplied: !entry.isEmpty };
  const { sizeBytes, modifiedMs, state, isLink } = entry;
  return { name, sizeBytes, modifiedMs, etag: '', storageClass: '', state, isLink };
}

async function* listPrefix(
  folder: RemoteLocation,
  leading: string,
  signal: AbortSignal,
  filter?: ListingFilter,
): AsyncGenerator<MirrorEntry> {
  const { key: prefix } = childLocation(folder, '');
  const nameOf = (key: string): string => leading + key.slice(prefix.length);
  const listing = { s3: folder.s3, bucket: folder.bucket, prefix, signal };
  if (filter?.rewindMs !== undefined) {
    await requireVersioning(folder, '--rewind');
    for await (const versions of historiesInOrder(listing)) {
      const [{ key, modifiedAt }] = versions;
      const [name, found] = [nameOf(key), await versionAt({ ...folder, key }, versions, filter.rewindMs)];
      if (found === undefined || name === '') continue;
      const entry = found instanceof Error ? { ...BARE, name, obstacle: found } : versionEntry(name, found);
      yield { ...entry, changedMs: modifiedAt.getTime() };
    }
    return;
  }
  const objects = objectsInOrder(listing, (key) => filter?.skipsDirectory(nameOf(key)) === true);
  // The first page must arrive first, because it shows whether the server is mts.
  let next = await objects.next();
  try {
    const lostKeys = (await filter?.lostKeys?.listed(folder.bucket)) ?? [];
    for (const lost of [...lostKeys, undefined]) {
      for (
        ;
        !next.done && (lost === undefined || compareKeys(next.value.key, lost) <= 0);
        next = await objects.next()
      ) {
        const name = nameOf(next.value.key);
        if (name !== '' && next.value.key !== lost) yield objectEntry(name, next.value);
      }
      if (lost !== undefined) yield { ...BARE, name: nameOf(lost), obstacle: new LostKey() };
    }
  } finally {
    await objects.return(undefined);
  }
}

export function copyItemFor(sides: Record<'source' | 'target', Location>, entry: MirrorEntry): CopyItem {
  const { name, sizeBytes, modifiedMs, etag, versionId } = entry;
  const [source, target] = [childLocation(sides.source, name), childLocation(sides.target, name)];
  return { source, target, sizeBytes, modifiedMs, etag, versionId };
}

export const openObject = (folder: RemoteLocation, entry: MirrorEntry, context: ReadContext): ObjectSource =>
  new ObjectSource({ ...childLocation(folder, entry.name), versionId: entry.versionId }, entry, context);

export const versionEntry = (name: string, version: VersionEntry): MirrorEntry => ({
  ...objectEntry(name, version),
  versionId: version.versionId,
});

function objectEntry(
  name: string,
  entry: Pick<ObjectEntry, 'sizeBytes' | 'etag' | 'storageClass' | 'modifiedAt'>,
): MirrorEntry {
  const { sizeBytes, etag, storageClass, modifiedAt } = entry;
  return { name, sizeBytes, modifiedMs: modifiedAt.getTime(), etag, storageClass, state: etag };
}
