/**
 * The temporary files of downloads: `.TARGET.TAG.part.mts` beside the target. TARGET is a digest of the target's name,
 * and TAG identifies the owner, the process that writes the file. No two processes ever write one file. Removing one is
 * safe even if its owner is running: the owner then copies the content from its open descriptor into a new file.
 */
import { lstat, readdir, unlink } from 'node:fs/promises';
import { basename, dirname, join } from '../../../../shared/platform/index.js';
import { crc32 } from 'node:zlib';
import { getOrInsert } from '../../../../shared/base/index.js';
import { stat } from '../quick-files.js';
import { ABANDONED_MS, newTag, ownerState, TAG_PATTERN, type OwnerState } from './owner.js';

/** Version 0.3.0 wrote a process ID or nothing in place of the tag. */
const TEMPORARY_NAME = new RegExp(`^\\.([0-9a-f]{16})(?:\\.(${TAG_PATTERN})(r?)|\\.\\d+)?\\.part\\.mts$`);
/** How long an interrupted download can be resumed if others use its directory meanwhile. */
const RESUMABLE_MS = 7 * 24 * 3_600_000;
/** A running download writes more often than this, except during an outage. */
const IDLE_MS = 60_000;
/** Reading a larger directory, of some 30,000 names, would cost more than a small download. */
const DIRECTORY_BYTES_MAX = 1024 * 1024;
const DIRECTORIES_MAX = 1000;

/** True for the temporary file of an incomplete download, which is not user data. */
export const isTemporary = (name: string): boolean => name.endsWith('.part.mts') && TEMPORARY_NAME.test(name);

/**
 * A short name for the target, whatever its length. A collision can at worst remove another target's temporary file.
 */
const digestOf = (target: string): string => crc32(basename(target)).toString(16).padStart(16, '0');

/** A new name for the content of `target`. */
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

/** Failures are ignored, because they do not affect the transfer. */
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
 * Removes what killed runs left for `target`, and at the first call for its directory, what they left for others and no
 * run will resume. `isNew` says that the directory was just created.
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
  // A drop directory can be written but not read.
  for (const name of await readdir(directory).catch(() => [])) {
    const file = isTemporary(name) ? parse(join(directory, name)) : undefined;
    if (file === undefined) continue;
    await removeIfIdle(file.path, file.isResumable ? RESUMABLE_MS : file.owner === 'ended' ? 0 : ABANDONED_MS);
    getOrInsert(found, file.target, () => []).push(file);
  }
  return found;
}
