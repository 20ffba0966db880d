/**
 * Changes below a local directory, as they happen: one inotify watch per directory, new directories included.
 */
import { watch, type FSWatcher } from 'node:fs';
import { lstat, opendir } from 'node:fs/promises';
import { join } from '../../../shared/platform/index.js';
import { isErrno } from '../../../shared/base/index.js';
import { isTemporary } from '../transfer/sink/temporary-files.js';
import type { DirectoryFilter } from '../transfer/walk.js';

interface FolderListener {
  /**
   * Reports a created, changed or deleted file or directory. For a directory, everything in it may have changed too.
   * The name has no trailing slash.
   */
  onChange(name: string): void;
  /** The system has run out of watches, so some changes are not reported. Called once. */
  onShortage(reason: Error): void;
}

export class FolderWatch {
  readonly #watchers = new Map<string, FSWatcher>();
  /** Names that may have become, or ceased to be, a directory. */
  readonly #renamed = new Set<string>();
  #isUpdating = true;
  #isClosed = false;
  #isShort = false;

  private constructor(
    private readonly root: string,
    private readonly filter: DirectoryFilter,
    private readonly listener: FolderListener,
  ) {}

  /** Resolves when every directory that `filter` does not skip is watched. Links to directories are not followed. */
  static async open(root: string, filter: DirectoryFilter, listener: FolderListener): Promise<FolderWatch> {
    const watching = new FolderWatch(root, filter, listener);
    await watching.#addFolder('');
    void watching.#update();
    return watching;
  }

  close(): void {
    this.#isClosed = true;
    for (const watcher of this.#watchers.values()) watcher.close();
    this.#watchers.clear();
    this.#renamed.clear();
  }

  async #addFolder(name: string): Promise<void> {
    if (this.#isClosed || (name !== '' && this.filter.skipsDirectory(`${name}/`))) return;
    const path = join(this.root, name);
    try {
      const watcher = watch(path, (event, file) => {
        if (file !== null && !isTemporary(file)) this.#changed(join(name, file), event === 'rename');
      });
      watcher.on('error', (error) => this.#failed(name, error));
      this.#watchers.get(name)?.close();
      this.#watchers.set(name, watcher);
      for await (const entry of await opendir(path))
        if (entry.isDirectory()) await this.#addFolder(join(name, entry.name));
    } catch (error) {
      this.#failed(name, error as Error);
    }
  }

  /**
   * Stops watching a directory after an error. Only a shortage of inotify watches is reported to the listener. An
   * unreadable directory is not, because `mirror --watch` reports it when it lists the source.
   */
  #failed(name: string, error: Error): void {
    this.#dropFolder(name);
    if (this.#isShort || !isShortage(error)) return;
    this.#isShort = true;
    this.listener.onShortage(error);
  }

  #dropFolder(name: string): void {
    if (!this.#watchers.has(name)) return;
    for (const [folder, watcher] of this.#watchers) {
      if (folder !== name && !folder.startsWith(`${name}/`)) continue;
      watcher.close();
      this.#watchers.delete(folder);
    }
  }

  #changed(name: string, isRenamed: boolean): void {
    if (!isRenamed) return this.listener.onChange(name);
    this.#renamed.add(name);
    if (!this.#isUpdating) void this.#update();
  }

  /** Reports a new directory only once it is watched, so that no file that is created in it can be missed. */
  async #update(): Promise<void> {
    this.#isUpdating = true;
    for (const name of this.#renamed) {
      this.#renamed.delete(name);
      // Drop any old watch of this name, which may belong to a directory that was since moved or replaced.
      this.#dropFolder(name);
      const stats = await lstat(join(this.root, name)).catch(() => undefined);
      if (stats?.isDirectory() === true) await this.#addFolder(name);
      this.listener.onChange(name);
    }
    this.#isUpdating = false;
  }
}

/** inotify fails with ENOSPC for too many watches and EMFILE for too many instances. */
const isShortage = (error: unknown): boolean => isErrno(error, 'ENOSPC', 'EMFILE', 'ENOMEM');
