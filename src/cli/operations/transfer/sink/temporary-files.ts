/**
 * The temporary files of downloads: `.TARGET.TAG.part.mts` beside the target. TARGET is a digest of the target's name,
 * and TAG identifies the owner, the process that writes the file. An `r` after TAG marks a resumable download. No two
 * processes ever write one file. Removing one is safe even if its owner is running: the owner then copies the content
 * from its open descriptor into a new file.
 */
import { lstat, readdir, unlink } from 'node:fs/promises';
import { basename, dirname, join } from '../../../../shared/platform/index.js';
import { crc32 } from 'node:zlib';
import { getOrInsert } from '../../../../shared/base/index.js';
import { stat } from '../quick-files.js';
import { ABANDONED_MS, newTag, ownerState, TAG_PATTERN, type OwnerState } from './owner.js';

/** Also matches the files that mts 0.3.0 leaves behind, which have a process ID or nothing in place of the tag. */
const TEMPORARY_NAME = new RegExp(`^\\.([0-9a-f]{16})(?:\\.(${TAG_PATTERN})(r?)|\\.\\d+)?\\.part\\.mts$`);
/** How long the file of a resumable download is kept before a download of another file in its directory removes it. */
const RESUMABLE_MS = 7 * 24 * 3_600_000;
/** A running download writes more often than this, except during an outage. */
const IDLE_MS = 60_000;
/**
 * A directory above this size (some 30,000 names) is searched for leftovers only if the download is at least as large
 * as the directory. Otherwise reading the directory would cost more than the download.
 */
const DIRECTORY_BYTES_MAX = 1024 * 1024;
const DIRECTORIES_MAX = 1000;

/** True for the temporary file of an incomplete download, which is not user data. */
export const isTemporary = (name: string): boolean => name.endsWith('.part.mts') && TEMPORARY_NAME.test(name);

/**
 * A short name for the target, whatever its length. A collision can at worst remove another target's temporary file.
 */
const digestOf = (target: string): string => crc32(basename(target)).toString(16).padStart(16, '0');

/** A new, unique path for a temporary file of `target`. */
export const temporaryPath = (target: string, isResumable = false): string =>
  join(dirname(target), `.${digestOf(target)}.${newTag()}${isResumable ? 'r' : ''}.part.mts`);

interface Temporary {
  readonly path: string;
  readonly target: string;
  readonly owner: OwnerState;
  readonly isResumable: boolean;
}

function parse(path: string): Temporary | undefined {
  const [, target, tag, mark] = TEMPORARY_NAME.exec(basename(path)) ?? [];
  if (target === undefined) return undefined;
  return { path, target, owner: tag === undefined ? 'unknown' : ownerState(tag), isResumable: mark === 'r' };
}

/** The state of the owner if `path` is a temporary file of `target`. */
export function temporaryOwner(path: string, target: string): OwnerState | undefined {
  const file = parse(path);
  return dirname(path) === dirname(target) && file?.target === digestOf(target) ? file.owner : undefined;
}

/** Removes the file if it has not been written for `idleMs`. Failures are ignored: they do not affect the transfer. */
async function removeIfIdle(path: string, idleMs: number): Promise<void> {
  try {
    if (idleMs === 0 || Date.now() - (await lstat(path)).mtimeMs > idleMs) await unlink(path);
  } catch {
    // It is gone, or belongs to another user.
  }
}

/** Removes temporary files that no transfer will resume, unless they appear to be in use. */
export async function removeTemporaries(paths: Iterable<string>): Promise<void> {
  for (const path of paths) {
    const owner = parse(path)?.owner;
    if (owner !== undefined) await removeIfIdle(path, { ended: 0, unknown: IDLE_MS, running: ABANDONED_MS }[owner]);
  }
}

/** The temporary files that remain in the directories that this process writes to, by the digest of their target. */
const directories = new Map<string, Promise<Map<string, Temporary[]>>>();

/**
 * Removes the temporary files that killed runs left for `target`. The first call for a directory also removes those of
 * other targets that no run will resume. `isNew` says that the directory was just created, and `sizeBytes` is the size
 * of the download.
 */
export async function removeLeftovers(target: string, isNew: boolean, sizeBytes: number): Promise<void> {
  const directory = dirname(target);
  if (directories.size >= DIRECTORIES_MAX && !directories.has(directory)) directories.clear();
  const found = await getOrInsert(directories, directory, () => (isNew ? NOTHING : sweep(directory, sizeBytes)));
  if (found.size === 0) return;
  const digest = digestOf(target);
  const files = found.get(digest) ?? [];
  found.delete(digest);
  for (const { path, owner } of files) await removeIfIdle(path, owner === 'running' ? ABANDONED_MS : 0);
}

const NOTHING = Promise.resolve(new Map<string, Temporary[]>());

async function sweep(directory: string, sizeBytes: number): Promise<Map<string, Temporary[]>> {
  const found = new Map<string, Temporary[]>();
  const stats = await stat(directory).catch(() => undefined);
  if (stats === undefined || stats.size > Math.max(DIRECTORY_BYTES_MAX, sizeBytes)) return found;
  // Ignore a failure to list the directory: the user may have write permission there but no read permission.
  for (const name of await readdir(directory).catch(() => [])) {
    const file = isTemporary(name) ? parse(join(directory, name)) : undefined;
    if (file === undefined) continue;
    await removeIfIdle(file.path, file.isResumable ? RESUMABLE_MS : file.owner === 'ended' ? 0 : ABANDONED_MS);
    getOrInsert(found, file.target, () => []).push(file);
  }
  return found;
}
