/** Saves objects to a directory: one file per object, named by its key. */
import { randomUUID } from 'node:crypto';
import { mkdir, open, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isErrno, StorageError, UsageError } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { refuseCaseCollision } from '../../operations/index.js';
import { salvagedRanges } from '../../../engine/store/index.js';
import { fileNameProblem, rename } from '../../../shared/platform/index.js';
import { driveFinder } from '../drive-finder.js';
import { readAround, readChecked } from './content.js';
import { writeOpened } from './partial-content.js';
import type { CopyJob, CopySink, Hole } from './copy.js';

/** Objects up to this are held in memory, checked, and written at once. */
const SMALL_BYTES_MAX = 1024 * 1024;

export interface FolderSinkOptions {
  readonly folder: string;
  /** Put each bucket into a folder of its own. */
  readonly withBucket: boolean;
  /** The source drives, which a bucket name or key may lead to from `folder`. Nothing is written to them. */
  readonly drives: readonly string[];
}

/** Throws a UsageError if the output would end up among the buckets of a drive. */
export async function refuseDriveAsTarget(folder: string, drives: readonly string[]): Promise<void> {
  const around = await driveFinder(drives)(folder);
  const isDrive =
    around !== undefined || (await stat(join(folder, SYSTEM_VOLUME)).catch(() => undefined)) !== undefined;
  if (isDrive)
    throw new UsageError(
      around === undefined || around === folder ? `${folder} is a server drive` : `${folder} is on drive ${around}`,
      'objects cannot be saved onto a server drive: specify a different directory as the last argument',
    );
}

export function folderSink({ folder, withBucket, drives }: FolderSinkOptions): CopySink {
  const driveAround = driveFinder(drives);
  const makeOutsideDrives = async (path: string): Promise<boolean> => {
    const drive = await driveAround(path);
    if (drive !== undefined) throw new Error(`${path} is on drive ${drive}; copy the object to another directory`);
    return makeFolder(path);
  };
  /** Maps parent directories to whether this run created them, in which case they hold no earlier output. */
  const parents = new Map<string, Promise<boolean>>();
  const pathOf = ({ bucket, key, isLatest, modTime, read }: CopyJob): string => {
    const name = isLatest
      ? key
      : `${key}~${modTime.toISOString().replace(/[-:]|\.\d+/g, '')}~${read.version.versionId}`;
    const problem = fileNameProblem(withBucket ? `${bucket}/${name}` : name);
    if (problem !== undefined) throw new Error(`${problem}; copy the object to a server instead`);
    return join(folder, ...(withBucket ? [bucket] : []), name);
  };
  const makeParent = (path: string): Promise<boolean> => {
    const parent = dirname(path);
    let made = parents.get(parent);
    if (made === undefined) {
      if (parents.size > 10_000) parents.clear();
      made = makeOutsideDrives(parent);
      parents.set(parent, made);
    }
    return made;
  };
  return {
    passCount: 1,
    async write(job) {
      const path = pathOf(job);
      if (job.key.endsWith('/')) {
        if (job.read.size > 0)
          throw new Error(
            'the key ends with a slash and cannot be used as a file name; copy the object to a server instead',
          );
        await makeOutsideDrives(path);
        return { target: path, isPresent: false };
      }
      const isNew = await makeParent(path);
      if (!isNew && (await isThere(path, job))) return { target: path, isPresent: true };
      await storeAs(path, job, (fresh) => writeAtomically(fresh, job));
      return { target: path, isPresent: false };
    },
    async predict(job) {
      const target = pathOf(job);
      return { target, isPresent: !job.key.endsWith('/') && (await isThere(target, job)) };
    },
    async writePartial(job) {
      const path = `${pathOf(job)}.partial`;
      await makeParent(path);
      let holes: Hole[] = [];
      await storeAs(path, job, async (fresh) => (holes = await writeRanges(fresh, job)));
      await writeFile(
        `${path}.holes`,
        `${JSON.stringify({ bucket: job.bucket, key: job.key, versionId: job.read.version.versionId, size: job.read.size, holes })}\n`,
      );
      return { target: path, holes };
    },
  };
}

/** Returns true if the directory was created. */
async function makeFolder(path: string): Promise<boolean> {
  try {
    return (await mkdir(path, { recursive: true })) !== undefined;
  } catch (error) {
    if (!isErrno(error, 'EEXIST', 'ENOTDIR')) throw error;
    throw new Error(
      `cannot create directory ${path} because a file has that name (one key is a prefix of another); copy to ` +
        'a server, or copy this prefix to another directory',
    );
  }
}

/** True if an earlier run wrote the file: it gets the object's mtime only once it is complete. */
async function isThere(path: string, { read, modTime }: CopyJob): Promise<boolean> {
  try {
    const found = await stat(path);
    if (found.isDirectory()) throw folderInTheWay(path);
    return found.size === read.size && Math.abs(found.mtimeMs - modTime.getTime()) < 1;
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return false;
    throw error;
  }
}

async function storeAs(path: string, { modTime }: CopyJob, write: (fresh: string) => Promise<unknown>): Promise<void> {
  // Not derived from the file name, which may already have the maximum length.
  const fresh = join(dirname(path), `.${randomUUID()}.part.mts`);
  try {
    await write(fresh);
    await utimes(fresh, modTime, modTime);
    refuseCaseCollision(fresh, path);
    await rename(fresh, path);
  } catch (error) {
    await rm(fresh, { force: true });
    throw isErrno(error, 'EISDIR', 'ENOTEMPTY') ? folderInTheWay(path) : error;
  }
}

function folderInTheWay(path: string): Error {
  return new Error(
    `cannot create file ${path} because a directory has that name (one key is a prefix of another); copy to a ` +
      'server, or copy this prefix to another directory',
  );
}

async function writeAtomically(path: string, job: CopyJob): Promise<void> {
  const { read, signal } = job;
  if (read.size <= SMALL_BYTES_MAX) return writeFile(path, await smallContent(job));
  const file = await open(path, 'w');
  try {
    const put = (bytes: Uint8Array): Promise<void> => writeAll(file, bytes);
    if (await readChecked(read, put, signal)) return;
    const right = await readAround(read, signal);
    await file.truncate(0);
    let at = 0;
    await readChecked(
      right,
      async (bytes) => {
        await file.write(bytes, 0, bytes.length, at);
        at += bytes.length;
      },
      signal,
    );
  } finally {
    await file.close();
  }
}

async function writeAll(file: Awaited<ReturnType<typeof open>>, bytes: Uint8Array): Promise<void> {
  for (let done = 0; done < bytes.length;) done += (await file.write(bytes, done)).bytesWritten;
}

/** A small object's bytes, checked. Throws read-quorum, checksum-mismatch. */
export async function smallContent({ read, signal }: CopyJob): Promise<Uint8Array> {
  const collect = async (from: CopyJob['read']): Promise<{ readonly bytes: Uint8Array; readonly isFine: boolean }> => {
    const chunks: Uint8Array[] = [];
    const isFine = await readChecked(from, (bytes) => void chunks.push(Uint8Array.from(bytes)), signal);
    return { bytes: chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks), isFine };
  };
  const first = await collect(read);
  if (first.isFine) return first.bytes;
  return (await collect(await readAround(read, signal))).bytes;
}

/** A sparse file: holes read as zeros, and are listed. */
async function writeRanges(path: string, job: CopyJob): Promise<Hole[]> {
  const { read, signal } = job;
  const { content } = read;
  if (content === undefined) return writeStoredRanges(path, job);
  const storedPath = `${path}.stored`;
  try {
    const storedHoles = await writeStoredRanges(storedPath, job);
    const [file, stored] = [await open(path, 'w'), await open(storedPath)];
    try {
      await file.truncate(read.size);
      return await writeOpened(file, { ...read, content }, stored, storedHoles, signal);
    } finally {
      await Promise.all([file.close(), stored.close()]);
    }
  } finally {
    await rm(storedPath, { force: true });
  }
}

async function writeStoredRanges(path: string, { read, signal }: CopyJob): Promise<Hole[]> {
  const holes: { start: number; length: number }[] = [];
  const file = await open(path, 'w');
  try {
    await file.truncate(read.version.size);
    for await (const { start, length, bytes } of salvagedRanges(read)) {
      if (signal?.aborted === true) throw new StorageError('aborted', 'The copy was interrupted');
      const last = holes.at(-1);
      if (bytes !== undefined) await file.write(bytes, 0, length, start);
      else if (last !== undefined && last.start + last.length === start) last.length += length;
      else holes.push({ start, length });
    }
    return holes;
  } finally {
    await file.close();
  }
}
