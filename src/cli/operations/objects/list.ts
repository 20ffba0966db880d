/**
 * Streams listings of local directories and S3 in the order that mc shows them. Names are relative to the listed
 * directory or prefix, so the code that displays an entry need not know where it came from.
 */
// Node.js loads `fs.promises` only when that property is first read, which here happens only for local paths. Importing
// `node:fs/promises` instead would slow the start-up of `mts ls ALIAS`.
import fs from 'node:fs';
import { basename, dirname, join, resolve } from '../../../shared/platform/index.js';
import { isErrno } from '../../../shared/base/index.js';
import { isS3Error, pages, type Page, type S3, type VersionEntry } from '../../../shared/client/index.js';
import type { Selection } from '../filter/name-filter.js';
import { METADATA_DIRECTORY, type Location, type RemoteLocation } from '../transfer/location.js';
import { pagesAhead } from './pages-ahead.js';

export interface Listed {
  readonly type: 'file' | 'folder';
  /** The path relative to the location's folder. The name of a folder ends with `/`. */
  readonly name: string;
  /** Full key in its bucket, or the path of a local file. */
  readonly key: string;
  /** Empty for local files. */
  readonly bucket: string;
  readonly sizeBytes: number;
  /** Undefined if the entry has no modification time, like an S3 prefix. */
  readonly modifiedAt: Date | undefined;
  readonly etag: string;
  readonly storageClass: string;
  readonly versionId?: string | undefined;
  readonly isDeleteMarker?: boolean;
  readonly isLatest?: boolean;
  /** Counts the versions of a key from 1, the oldest. */
  readonly versionOrdinal: number;
}

/** True for the empty object `NAME/`, which stands for a directory and holds its attributes. */
export const isFolderObject = ({ key, sizeBytes }: Pick<Listed, 'key' | 'sizeBytes'>): boolean =>
  key.endsWith('/') && sizeBytes === 0;

export interface ListingOptions {
  /** Lists all levels. Otherwise only one level is listed, with each subfolder as a single entry. */
  readonly isRecursive?: boolean;
  /** All versions and delete markers, newest first. */
  readonly withVersions?: boolean;
  /** Lists the versions that were current at this time. With `withVersions`, lists all versions created up to then. */
  readonly rewindTo?: Date | undefined;
  /** With `isRecursive`: also buckets and local directories, each before its contents. */
  readonly withFolders?: boolean;
  /** With `isRecursive`: descend into symbolic links to local directories. Defaults to true. */
  readonly followsLinks?: boolean;
  /** Unfinished multipart uploads instead of objects. */
  readonly incomplete?: boolean;
  /** Selects files and objects by `name`. A recursive listing then has no folders. */
  readonly filter?: Selection | undefined;
  /** Receives the error for a local entry that cannot be read, and the listing continues. */
  readonly onUnreadable?: (error: unknown) => void;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Lists everything at or below a location. A missing path yields nothing, except that a missing bucket (S3Error
 * NoSuchBucket) or local directory (ENOENT) throws.
 */
export function list(location: Location, options: ListingOptions = {}): AsyncGenerator<Listed> {
  const entries =
    location.kind === 'local'
      ? listLocal(location.text, options)
      : location.bucket === ''
        ? listBuckets(location, options)
        : listBucket(location.s3, location.bucket, location.key, options, '');
  return options.filter === undefined ? entries : selected(entries, options.filter, options.isRecursive !== true);
}

async function* selected(
  entries: AsyncIterable<Listed>,
  filter: Selection,
  withFolders: boolean,
): AsyncGenerator<Listed> {
  for await (const entry of entries)
    if (
      entry.type === 'file'
        ? filter.selects(entry.name, entry.isDeleteMarker === true ? NaN : entry.sizeBytes)
        : withFolders && !filter.skipsDirectory(entry.name)
    )
      yield entry;
}

async function* listBuckets(location: RemoteLocation, options: ListingOptions): AsyncGenerator<Listed> {
  for (const { name, createdAt } of await location.s3.listBuckets(options.signal)) {
    if (options.filter?.skipsDirectory(`${name}/`) === true) continue;
    const isRecursive = options.isRecursive === true;
    if (!isRecursive || options.withFolders === true) yield { ...folder(name, '', `${name}/`), modifiedAt: createdAt };
    if (isRecursive) yield* listBucket(location.s3, name, '', options, `${name}/`);
  }
}

async function* listBucket(
  s3: S3,
  bucket: string,
  prefix: string,
  options: ListingOptions,
  above: string,
): AsyncGenerator<Listed> {
  const { isRecursive = false, withVersions = false, rewindTo, incomplete = false, signal } = options;
  const common = { prefix, delimiter: isRecursive ? undefined : '/', signal };
  const baseLength = prefix.lastIndexOf('/') + 1;
  const nameOf = (key: string): string => above + key.slice(baseLength);
  const folders = (page: Page<unknown>): Listed[] => page.prefixes.map((key) => folder(bucket, key, nameOf(key)));
  if (incomplete) {
    for await (const page of pages((marker) => s3.listUploads(bucket, { ...common, marker }))) {
      for (const { key, startedAt } of page.entries) {
        yield { ...folder(bucket, key, nameOf(key)), type: 'file', modifiedAt: startedAt };
      }
      yield* folders(page);
    }
  } else if (withVersions || rewindTo !== undefined) {
    const rows = new VersionRows(withVersions, rewindTo);
    const named = (row: VersionRow): Listed => ({ ...row, bucket, type: 'file', name: nameOf(row.key) });
    for await (const page of pages((marker) => s3.listVersions(bucket, { ...common, marker }))) {
      for (const version of page.entries) yield* rows.take(version).map(named);
      if (page.next === undefined) yield* rows.rest().map(named);
      yield* folders(page);
    }
  } else {
    for await (const page of pagesAhead((marker) => s3.listObjects(bucket, { ...common, marker }))) {
      for (const object of page.entries) {
        const type = !isRecursive && isFolderObject(object) ? 'folder' : 'file';
        yield { ...object, bucket, name: nameOf(object.key), type, versionOrdinal: 1 };
      }
      yield* folders(page);
    }
  }
}

const folder = (bucket: string, key: string, name: string): Listed => ({
  type: 'folder',
  name,
  key,
  bucket,
  sizeBytes: 0,
  modifiedAt: undefined,
  etag: '',
  storageClass: '',
  versionOrdinal: 1,
});

type VersionRow = VersionEntry & { readonly versionOrdinal: number };

/**
 * Buffers the versions of one key in order to number them. The oldest version is number 1 but is listed last, so no
 * number is known until all have arrived.
 */
class VersionRows {
  #held: VersionEntry[] = [];

  constructor(
    readonly withVersions: boolean,
    readonly rewindTo: Date | undefined,
  ) {}

  /** Adds `version`. If it begins a new key, returns the numbered rows of the previous key, and otherwise nothing. */
  take(version: VersionEntry): VersionRow[] {
    const done = this.#held[0] !== undefined && this.#held[0].key !== version.key ? this.rest() : [];
    if (this.rewindTo === undefined || version.modifiedAt <= this.rewindTo) this.#held.push(version);
    return done;
  }

  rest(): VersionRow[] {
    const all = this.#held.map((version, index) => ({ ...version, versionOrdinal: this.#held.length - index }));
    this.#held = [];
    if (this.withVersions) return all;
    return all.slice(0, 1).filter(({ isDeleteMarker }) => !isDeleteMarker);
  }
}

/**
 * Lists a directory's entries, or a single file. If the path does not exist, lists the entries of its parent whose
 * names start with the path's last element, as for an S3 prefix.
 */
async function* listLocal(text: string, options: ListingOptions): AsyncGenerator<Listed> {
  if (options.withVersions === true || options.rewindTo !== undefined || options.incomplete === true) return;
  const stats = await fs.promises.stat(text).catch(() => undefined);
  if (stats?.isDirectory() === true) yield* listFolder(resolve(text), '', options);
  else if (stats !== undefined) yield localEntry(resolve(text), basename(text), stats);
  else if (text.endsWith('/')) yield* listFolder(resolve(text), '', options);
  else yield* listFolder(resolve(dirname(text)), '', options, basename(text));
}

async function* listFolder(
  path: string,
  above: string,
  options: ListingOptions,
  startsWith = '',
  enclosing: readonly string[] = [],
): AsyncGenerator<Listed> {
  // Stop at a symbolic link that leads back to an enclosing directory, which would recurse without end.
  const real = await fs.promises.realpath(path).catch(() => path);
  if (enclosing.includes(real)) return;
  // A subdirectory may have been deleted since its parent was read.
  const names = await namesIn(path).catch((error: unknown) => {
    if (above !== '' && isErrno(error, 'ENOENT')) return [];
    if (above === '' || options.onUnreadable === undefined) throw error;
    options.onUnreadable(error);
    return [];
  });
  for (const name of names) {
    options.signal?.throwIfAborted();
    if (!name.startsWith(startsWith) || name === `${METADATA_DIRECTORY}/`) continue;
    if (name.endsWith('/') && options.filter?.skipsDirectory(above + name) === true) continue;
    const full = join(path, name.replace(/\/$/, ''));
    const stats = await fs.promises.stat(full).catch((error: unknown) => {
      if (isErrno(error, 'EACCES', 'EIO')) options.onUnreadable?.(error);
    });
    if (stats === undefined) continue;
    const isWalked = name.endsWith('/') && options.isRecursive === true;
    if (!isWalked || options.withFolders === true) yield localEntry(full, above + name, stats);
    if (isWalked && (options.followsLinks !== false || (await isRealDirectory(full))))
      yield* listFolder(full, above + name, options, '', [...enclosing, real]);
  }
}

const isRealDirectory = async (path: string): Promise<boolean> =>
  (await fs.promises.lstat(path).catch(() => undefined))?.isDirectory() === true;

/**
 * The names in a directory, sorted by bytes like S3 keys. A subdirectory's name gets its final slash before sorting.
 */
async function namesIn(path: string): Promise<string[]> {
  const names: string[] = [];
  for await (const entry of await fs.promises.opendir(path)) {
    const isFolder =
      entry.isDirectory() ||
      (entry.isSymbolicLink() &&
        ((await fs.promises.stat(join(path, entry.name)).catch(() => undefined))?.isDirectory() ?? false));
    names.push(isFolder ? `${entry.name}/` : entry.name);
  }
  return names.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

function localEntry(path: string, name: string, stats: fs.Stats): Listed {
  const { size, mtime } = stats;
  const type = stats.isDirectory() ? 'folder' : 'file';
  return {
    type,
    name,
    key: path,
    bucket: '',
    sizeBytes: size,
    modifiedAt: mtime,
    etag: '',
    storageClass: '',
    versionOrdinal: 1,
  };
}

/**
 * Classifies a location as a folder (non-empty prefix, bucket, alias or directory), a file (or object), or nothing.
 * A missing bucket throws S3Error NoSuchBucket.
 */
export async function kindOf(location: Location, signal?: AbortSignal): Promise<'file' | 'folder' | 'nothing'> {
  if (location.kind === 'local') {
    const stats = await fs.promises.stat(location.text).catch(() => undefined);
    return stats === undefined ? 'nothing' : stats.isDirectory() ? 'folder' : 'file';
  }
  if (location.bucket === '') return 'folder';
  if (location.key === '') {
    await location.s3.headBucket(location.bucket, signal);
    return 'folder';
  }
  let denial: Error | undefined;
  if (!location.key.endsWith('/')) {
    try {
      await location.s3.head(location.bucket, location.key, { signal });
      return 'file';
    } catch (error) {
      if (!isS3Error(error) || (error.status !== 404 && error.status !== 403)) throw error;
      // After a 403, still try the name as a folder: a policy for `home/ada/*` allows that, but not the key `home/ada`.
      if (error.status === 403) denial = error;
    }
  }
  const prefix = location.key.endsWith('/') ? location.key : `${location.key}/`;
  const page = await location.s3.listObjects(location.bucket, { prefix, delimiter: '/', maxKeys: 1, signal });
  if (page.entries.length + page.prefixes.length > 0) return 'folder';
  if (denial !== undefined) throw denial;
  return 'nothing';
}
