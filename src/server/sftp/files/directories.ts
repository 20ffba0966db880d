/**
 * Presents buckets and folders (key prefixes) as SFTP directories. A folder exists if it has a marker (the empty object
 * `FOLDER/`), if other keys begin with its name and a slash, or if the user's policies name it in a resource.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { matchesWildcard } from '../../../shared/base/index.js';
import { childrenOf, textOf, type XmlElement } from '../../../shared/client/index.js';
import { decodeComponent, namedFolders } from '../../s3/index.js';
import { hasS3Code, hasStatus, SftpError, unlessStatus } from '../status.js';
import { parentOf, prefixOf, requireFileName, type Path } from './path.js';
import type { S3Calls } from './s3-calls.js';

export interface Attributes {
  readonly isDirectory: boolean;
  readonly size: number;
  readonly modifiedMs: number;
}

export interface Entry extends Attributes {
  readonly name: string;
}

interface Page {
  /** Names are relative to the prefix, and those of directories end in a slash. */
  readonly entries: Entry[];
  /** Empty on the last page. */
  readonly token: string;
}

const DIRECTORY: Attributes = { isDirectory: true, size: 0, modifiedMs: 0 };
/**
 * Even with the longest names, an SFTP response of this many entries fits in the 34,000 bytes that every client
 * accepts.
 */
const ENTRIES_PER_RESPONSE = 50;

export const fileAttributes = (headers: IncomingHttpHeaders): Attributes => ({
  isDirectory: false,
  size: Number(headers['content-length']),
  modifiedMs: Date.parse(headers['last-modified'] ?? ''),
});

export async function listPage(
  s3: S3Calls,
  bucket: string,
  prefix: string,
  { limit = 0, token = '', isRecursive = false } = {},
): Promise<Page> {
  const root = await s3.list(bucket, {
    'list-type': '2',
    'encoding-type': 'url',
    prefix,
    ...(!isRecursive && { delimiter: '/' }),
    ...(limit > 0 && { 'max-keys': String(limit) }),
    ...(token !== '' && { 'continuation-token': token }),
  });
  const nameIn = (entry: XmlElement, field: string): string =>
    decodeComponent(textOf(entry, field), true).slice(prefix.length);
  const files = childrenOf(root, 'Contents').map((entry) => ({
    name: nameIn(entry, 'Key'),
    isDirectory: false,
    size: Number(textOf(entry, 'Size')),
    modifiedMs: Date.parse(textOf(entry, 'LastModified')),
  }));
  const directories = childrenOf(root, 'CommonPrefixes').map((entry) => ({
    ...DIRECTORY,
    name: nameIn(entry, 'Prefix'),
  }));
  return { entries: [...files, ...directories], token: textOf(root, 'NextContinuationToken') };
}

/** Whether any key starts with the path and a slash. False if the user may neither list it nor upload to it. */
export async function hasObjects(s3: S3Calls, path: Path): Promise<boolean> {
  const page = await unlessStatus(listPage(s3, path.bucket, prefixOf(path), { limit: 1 }), 'denied');
  if (page !== undefined) return page.entries.length > 0;
  return path.key !== '' && ((await s3.storedFolder(path)) ?? 'absent') !== 'absent';
}

const namedIn = (s3: S3Calls, path: Path): readonly string[] =>
  namedFolders(s3.grantedPaths(), path.bucket && `${path.bucket}/${prefixOf(path)}`);

function isInPolicy(s3: S3Calls, path: Path): boolean {
  const { bucket, key, text } = path;
  if (key === '') return s3.grantedPaths().some((pattern) => matchesWildcard(pattern.split('/', 1)[0] ?? '', bucket));
  return namedIn(s3, parentOf(path)).includes(text.slice(text.lastIndexOf('/') + 1));
}

const isDirectory = async (s3: S3Calls, path: Path): Promise<boolean> => isInPolicy(s3, path) || hasObjects(s3, path);

/**
 * Stores a marker (the empty object `DIRECTORY/`) so that the directory continues to exist. Without a marker, a
 * directory vanishes with its last file, and a later `put FILE DIRECTORY` would create a file named DIRECTORY. Never
 * rejects, because the client's request itself has succeeded.
 * @param state the marker is stored only if the directory is in this state. `absent`, used after a removal or rename:
 * no key has the directory's prefix. `prefix`, used after an upload: there are such keys, but no marker.
 */
export async function keepDirectory(s3: S3Calls, path: Path, state: 'absent' | 'prefix'): Promise<void> {
  try {
    // A directory that the user's policy names always exists for that user, so it needs no marker after an upload. It
    // does need one after it was emptied, because other users may share it.
    if (path.key === '' || (state === 'prefix' && isInPolicy(s3, path))) return;
    if ((await s3.storedFolder(path)) !== state) return;
    await s3.call('PUT', { bucket: path.bucket, key: prefixOf(path) });
  } catch {
    // The user may not be allowed to store a marker.
  }
}

export async function stat(s3: S3Calls, path: Path): Promise<Attributes> {
  if (path.bucket === '') return DIRECTORY;
  try {
    const headers = await s3.call('HEAD', path);
    return path.key === '' ? DIRECTORY : fileAttributes(headers);
  } catch (error) {
    // HEAD fails if the user may not read the object, or with InvalidRequest for an SSE-C object. A listing may still
    // show the file.
    const isUnreadable = hasStatus(error, 'denied') || hasS3Code(error, 'InvalidRequest');
    if (!isUnreadable && !hasS3Code(error, 'NoSuchKey')) throw error;
    const siblings =
      isUnreadable && path.key !== ''
        ? await unlessStatus(listPage(s3, path.bucket, path.key, { limit: 1 }), 'denied')
        : undefined;
    const file = siblings?.entries.find(({ name }) => name === '');
    if (file !== undefined) return file;
    // A path with a trailing slash always counts as a directory, so that `put FILE BUCKET/NEW/` needs no mkdir, as with
    // MinIO.
    if (path.hasTrailingSlash || (await isDirectory(s3, path))) return DIRECTORY;
    throw siblings === undefined ? error : noSuchFile(path);
  }
}

const noSuchFile = ({ text }: Path): SftpError => new SftpError('missing', `${text} does not exist.`);
const isADirectory = ({ text }: Path): SftpError => new SftpError('failure', `${text} is a directory.`);

/**
 * Throws if the path is a directory. A name that is both an object and a prefix counts as a file, and may be replaced.
 */
export async function refuseDirectory(s3: S3Calls, path: Path): Promise<void> {
  if ((await isDirectory(s3, path)) && (await stat(s3, path)).isDirectory) throw isADirectory(path);
}

export async function refuseFile(s3: S3Calls, path: Path): Promise<void> {
  if ((await unlessStatus(stat(s3, path), 'missing', 'denied'))?.isDirectory === false)
    throw new SftpError('failure', `${path.text} is a file, not a directory.`);
}

/** Creates a bucket, or a folder's marker. As with MinIO, creating a folder that already exists succeeds. */
export async function makeDirectory(s3: S3Calls, path: Path): Promise<void> {
  if (path.bucket === '') throw new SftpError('failure', 'The root directory already exists.');
  if (path.key !== '') await refuseFile(s3, path);
  await s3.call('PUT', { bucket: path.bucket, key: prefixOf(path) });
}

/**
 * Deletes an empty bucket, or the marker of an empty folder. Succeeds if the folder does not exist: a folder without a
 * marker vanishes with its last file, before the client that emptied it asks to remove it.
 */
export async function removeDirectory(s3: S3Calls, path: Path): Promise<void> {
  const { bucket, text } = path;
  if (bucket === '') throw new SftpError('failure', 'The root directory cannot be removed.');
  if (path.key !== '') {
    const { entries } = await listPage(s3, bucket, prefixOf(path), { limit: 2 });
    if (entries.some(({ name }) => name !== '')) throw new SftpError('failure', `The directory ${text} is not empty.`);
    if (entries.length === 0) return refuseFile(s3, path);
  }
  await s3.call('DELETE', { bucket, key: prefixOf(path) });
  await keepDirectory(s3, parentOf(path), 'absent');
}

export async function removeFile(s3: S3Calls, path: Path): Promise<void> {
  requireFileName(path);
  if ((await unlessStatus(stat(s3, path), 'denied'))?.isDirectory === true) throw isADirectory(path);
  await s3.call('DELETE', path);
  await keepDirectory(s3, parentOf(path), 'absent');
}

/** An open directory, which holds one page of its listing. */
export class Listing {
  readonly attributes: Attributes = DIRECTORY;

  private constructor(
    private readonly s3: S3Calls,
    private readonly path: Path,
    private page: Page,
    /** The subdirectories that the user's policies name and that have not been listed yet. They are listed last. */
    private readonly named: Set<string>,
  ) {}

  static async open(s3: S3Calls, path: Path): Promise<Listing> {
    const listed = path.bucket === '' ? listBuckets(s3) : listPage(s3, path.bucket, prefixOf(path));
    const named = new Set(namedIn(s3, path));
    // If the user may not list this directory, still show the subdirectories that their policies name, so that they can
    // reach their home directory.
    const page = await (named.size > 0 ? unlessStatus(listed, 'denied') : listed);
    if (path.bucket === '' && page !== undefined) named.clear();
    if (path.key !== '' && page?.entries.length === 0 && page.token === '' && !isInPolicy(s3, path))
      throw noSuchFile(path);
    return new Listing(s3, path, page ?? { entries: [], token: '' }, named);
  }

  /** Returns the next batch of entries, or an empty array at the end of the listing. */
  async next(): Promise<readonly Entry[]> {
    for (;;) {
      const { entries, token } = this.page;
      const batch = entries
        .splice(0, ENTRIES_PER_RESPONSE)
        .map((entry) => ({ ...entry, name: entry.name.replace(/\/$/, '') }))
        .filter(({ name }) => name !== '');
      for (const { name } of batch) this.named.delete(name);
      if (batch.length > 0 || (token === '' && this.named.size === 0)) return batch;
      this.page =
        token === ''
          ? { entries: [...this.named].map((name) => ({ ...DIRECTORY, name })), token }
          : await listPage(this.s3, this.path.bucket, prefixOf(this.path), { token });
    }
  }
}

async function listBuckets(s3: S3Calls): Promise<Page> {
  const [buckets] = childrenOf(await s3.list(''), 'Buckets');
  const entries = childrenOf(buckets, 'Bucket').map((bucket) => ({
    ...DIRECTORY,
    name: textOf(bucket, 'Name'),
    modifiedMs: Date.parse(textOf(bucket, 'CreationDate')),
  }));
  return { entries, token: '' };
}
