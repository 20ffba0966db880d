/**
 * The directory in which notification and log targets without `queue_dir` keep their queues and their dead letters
 * (events that the target kept rejecting). It can move to another drive while its files are in use. Callers keep naming
 * each file by its path below the original directory, and this class maps that to the file's actual path. A path
 * outside the original directory is used unchanged.
 */
import { access, copyFile, mkdir, open, readdir, unlink } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { isErrno, Slots } from '../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import { DRIVE_DIRECTORY_MODE, syncPath } from '../../shared/platform/index.js';

/** The most concurrent file operations, so that a hung disk blocks no more threads of libuv's pool than this. */
const FILE_CALLS_MAX = 4;

export class QueueHome {
  readonly #calls = new Slots(FILE_CALLS_MAX);
  /** The directories that can hold files, oldest first. New files go into the last one. */
  #roots: readonly string[];
  readonly #writes = new Set<Promise<unknown>>();
  #moving: Promise<unknown> = Promise.resolve();

  constructor(private readonly original?: string) {
    this.#roots = original === undefined ? [] : [original];
  }

  /** The paths that a file can have, in the order in which to try them. */
  candidatePaths(path: string): string[] {
    const { original } = this;
    if (original === undefined || !path.startsWith(original + sep)) return [path];
    return this.#roots.map((root) => root + path.slice(original.length));
  }

  write<T>(path: string, write: (filePath: string) => Promise<T>): Promise<T> {
    const writing = this.#calls.run(() => write(this.candidatePaths(path).at(-1) ?? path));
    this.#writes.add(writing);
    return writing.finally(() => this.#writes.delete(writing));
  }

  /** Throws ENOENT if the file is at none of its paths. */
  async read<T>(path: string, read: (filePath: string) => Promise<T>): Promise<T> {
    for (let index = 0; ; index++) {
      const filePath = this.candidatePaths(path)[index] ?? path;
      try {
        return await this.#calls.run(() => read(filePath));
      } catch (error) {
        const paths = this.candidatePaths(path);
        if (!isErrno(error, 'ENOENT') || paths.at(-1) === filePath) throw error;
        index = paths.indexOf(filePath);
      }
    }
  }

  async remove(path: string, remove: (filePath: string) => Promise<void>): Promise<void> {
    for (const filePath of this.candidatePaths(path)) await this.#calls.run(() => remove(filePath));
  }

  /**
   * Sends new files to `root`, and moves the existing files there. If the move fails, each file can still be read and
   * removed in whichever directory holds it.
   */
  moveTo(root: string): Promise<void> {
    const moved = this.#moving.then(async () => {
      const current = this.#roots.at(-1);
      if (current !== root) {
        for (const { name } of await entriesOf(current, true)) await createQueueDirectory(join(root, name));
        this.#roots = [...this.#roots.filter((other) => other !== root), root];
        await Promise.allSettled(this.#writes);
      }
      for (const former of this.#roots.slice(0, -1)) await moveQueueFiles(former, root);
      this.#roots = [root];
    });
    this.#moving = moved.catch(() => undefined);
    return moved;
  }
}

/**
 * Creates a directory and its parents, and returns whether it was missing. Throws ENOENT if the path is below a
 * `.minio.sys` that does not exist, which means that the drive is not mounted. Files written there would fill the root
 * file system, and be hidden once the drive is mounted.
 */
export async function createQueueDirectory(path: string): Promise<boolean> {
  const system = path.lastIndexOf(sep + SYSTEM_VOLUME + sep);
  if (system >= 0) await access(join(path.slice(0, system + 1), SYSTEM_VOLUME));
  return (await mkdir(path, { recursive: true, mode: DRIVE_DIRECTORY_MODE })) !== undefined;
}

/** Moves the files of every queue below `from`. Each is durable below `to` before it is deleted. */
export async function moveQueueFiles(from: string, to: string): Promise<void> {
  for (const queue of await entriesOf(from, true)) {
    const [source, target] = [join(from, queue.name), join(to, queue.name)];
    const names = (await entriesOf(source, false)).map(({ name }) => name);
    if (names.length === 0) continue;
    await createQueueDirectory(target);
    for (const name of names) {
      const isCopied = await copyFile(join(source, name), join(target, name)).then(() => true, ifMissing);
      if (isCopied === true) await syncPath(join(target, name)).catch(ifMissing);
    }
    for (const directory of [target, to, dirname(to)]) await syncPath(directory);
    // If the source file is gone, its event was delivered during the move. Delete the copy, or it would be sent again.
    for (const name of names)
      if ((await unlink(join(source, name)).then(() => true, ifMissing)) !== true)
        await unlink(join(target, name)).catch(ifMissing);
  }
}

async function entriesOf(directory: string | undefined, areDirectories: boolean): Promise<{ name: string }[]> {
  const entries = directory === undefined ? [] : await readdir(directory, { withFileTypes: true }).catch(ifMissing);
  return (entries ?? []).filter((entry) => entry.isDirectory() === areDirectories);
}

function ifMissing(error: unknown): undefined {
  if (!isErrno(error, 'ENOENT')) throw error;
  return undefined;
}

/** Creates and flushes a file. */
export async function createDurable(path: string, text: string): Promise<void> {
  const handle = await open(path, 'wx', 0o600);
  try {
    await handle.writeFile(text);
    await handle.sync();
  } finally {
    await handle.close();
  }
}
