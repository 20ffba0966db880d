/** Saves objects to a directory: one file per object, named by its key. */
import { createReadStream } from 'node:fs';
import { lstat, open, rm, stat, type FileHandle } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { digestOf, isErrno, orUndefined, StorageError, UsageError } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { PRIVATE_MODE, TargetTree, temporaryPath, writeFully, writeLocalFile } from '../../operations/index.js';
import { EtagCheck, etagOf, salvagedRanges } from '../../../engine/store/index.js';
import { fileNameProblem, resolve, withSlashes } from '../../../shared/platform/index.js';
import { driveFinder } from '../drive-finder.js';
import { clientBytes, readAround, readChecked } from './content.js';
import { writeOpened } from './partial-content.js';
import type { CopyJob, CopySink, Hole } from './copy.js';

/** Objects up to this size are read into memory, checked, and then written in one call. */
const SMALL_BYTES_MAX = 1024 * 1024;

export interface FolderSinkOptions {
  readonly folder: string;
  /** Put each bucket into a folder of its own. */
  readonly withBucket: boolean;
  /**
   * The source drives. If one of them lies below `folder`, a bucket name or key could lead into it. Such a write is
   * refused.
   */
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
  const tree = new TargetTree(folder);
  let checkedParent: string | undefined;
  /** Creates the parent directories of `path`, and with `isDirectory` also `path` itself. */
  const makeParent = async (path: string, isDirectory = false): Promise<void> => {
    const parent = isDirectory ? path : dirname(path);
    const drive = parent === checkedParent ? undefined : await driveAround(parent);
    if (drive !== undefined) throw new Error(`${parent} is on drive ${drive}; copy the object to another directory`);
    checkedParent = parent;
    await tree.prepare(withSlashes(relative(folder, path)) + (isDirectory ? '/' : '')).catch((error: unknown) => {
      if (error instanceof UsageError || !isErrno(error, 'ENOTDIR')) throw error;
      throw new Error(
        `cannot create directory ${parent} because a file has that name (one key is a prefix of another); copy to ` +
          'a server, or copy this prefix to another directory',
      );
    });
  };
  const pathOf = ({ bucket, key, isLatest, modTime, read }: CopyJob): string => {
    const name = isLatest
      ? key
      : `${key}~${modTime.toISOString().replace(/[-:]|\.\d+/g, '')}~${read.version.versionId}`;
    const problem = fileNameProblem(withBucket ? `${bucket}/${name}` : name);
    if (problem !== undefined) throw new Error(`${problem}; copy the object to a server instead`);
    return join(folder, ...(withBucket ? [bucket] : []), name);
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
        await makeParent(path, true);
        return { target: path, isPresent: false };
      }
      await makeParent(path);
      if ((await isThere(path, job)) && (await hasContent(path, job))) return { target: path, isPresent: true };
      await storeAs(path, job, (file) => writeContent(file, job));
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
      await storeAs(path, job, async (file) => (holes = await writeRanges(file, temporaryPath(path), job)));
      const report = `${JSON.stringify({ bucket: job.bucket, key: job.key, versionId: job.read.version.versionId, size: job.read.size, holes })}\n`;
      await writeLocalFile(resolve(`${path}.holes`), (file) => file.writeFile(report));
      return { target: path, holes };
    },
  };
}

/**
 * True if the file has the object's size and modification time. That indicates that an earlier run completed it,
 * because the time is set only after all data is written.
 */
async function isThere(path: string, { read, modTime }: CopyJob): Promise<boolean> {
  try {
    const found = await lstat(path);
    if (found.isDirectory()) throw folderInTheWay(path);
    return found.isFile() && found.size === read.size && Math.abs(found.mtimeMs - modTime.getTime()) < 1;
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return false;
    throw error;
  }
}

/**
 * Checks the file's content, because a crash can leave the right size and time without the data. It compares with the
 * ETag if possible, so that failing drives need not be read again.
 */
async function hasContent(path: string, { read, signal }: CopyJob): Promise<boolean> {
  const check = new EtagCheck(read.content?.encryption === undefined ? etagOf(read.version) : '', read);
  if (check.isKnown) {
    for await (const chunk of createReadStream(path, { signal })) check.update(chunk as Buffer);
    return check.matches();
  }
  const stored = await orUndefined(digestOf(clientBytes(read, { signal })), 'content-corrupt');
  return stored === (await digestOf(createReadStream(path, { signal })));
}

async function storeAs(
  path: string,
  { modTime }: CopyJob,
  write: (file: FileHandle) => Promise<unknown>,
): Promise<void> {
  try {
    await writeLocalFile(resolve(path), write, { attributes: { mtimeMs: modTime.getTime() } });
  } catch (error) {
    throw isErrno(error, 'EISDIR', 'ENOTEMPTY') ? folderInTheWay(path) : error;
  }
}

function folderInTheWay(path: string): Error {
  return new Error(
    `cannot create file ${path} because a directory has that name (one key is a prefix of another); copy to a ` +
      'server, or copy this prefix to another directory',
  );
}

async function writeContent(file: FileHandle, job: CopyJob): Promise<void> {
  const { read, signal } = job;
  if (read.size <= SMALL_BYTES_MAX) return file.writeFile(await smallContent(job));
  const write = (from: CopyJob['read']): Promise<boolean> => {
    let end = 0;
    return readChecked(from, (bytes) => writeFully(file.fd, bytes, (end += bytes.length) - bytes.length), signal);
  };
  if (await write(read)) return;
  const right = await readAround(read, signal);
  await file.truncate(0);
  await write(right);
}

/**
 * Reads a small object into memory and verifies it. Throws a StorageError with the code read-quorum or
 * checksum-mismatch.
 */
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

/**
 * Writes the readable ranges of a damaged object as a sparse file, and returns the missing ranges, which read as zeros.
 * Encrypted or compressed bytes are first collected in the temporary file `storedPath`, and decoded from there.
 */
async function writeRanges(file: FileHandle, storedPath: string, job: CopyJob): Promise<Hole[]> {
  const { read, signal } = job;
  const { content } = read;
  if (content === undefined) return writeStoredRanges(file, job);
  const stored = await open(storedPath, 'wx+', PRIVATE_MODE);
  try {
    const storedHoles = await writeStoredRanges(stored, job);
    await file.truncate(read.size);
    return await writeOpened(file, { ...read, content }, stored, storedHoles, signal);
  } finally {
    await stored.close();
    await rm(storedPath, { force: true });
  }
}

async function writeStoredRanges(file: FileHandle, { read, signal }: CopyJob): Promise<Hole[]> {
  const holes: { start: number; length: number }[] = [];
  await file.truncate(read.version.size);
  for await (const { start, length, bytes } of salvagedRanges(read)) {
    if (signal?.aborted === true) throw new StorageError('aborted', 'The copy was interrupted');
    const last = holes.at(-1);
    if (bytes !== undefined) await writeFully(file.fd, bytes.subarray(0, length), start);
    else if (last !== undefined && last.start + last.length === start) last.length += length;
    else holes.push({ start, length });
  }
  return holes;
}
