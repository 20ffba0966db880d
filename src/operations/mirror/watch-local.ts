/**
 * Changes below a local folder, as they happen: one inotify watch per directory, new directories included.
 */
import { watch, type FSWatcher } from 'node:fs';
import { opendir, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** A file is reported once it has been idle this long, because editors and copies write in many steps. */
const SETTLE_MS = 300;

/**
 * Rescan interval if the tree cannot be fully watched: the larger of this minimum and the scan time times the factor.
 */
const LOOK_AGAIN_MS = 10_000;
const LOOK_AGAIN_FACTOR = 10;

/**
 * A created, changed or deleted file or directory, relative to the watched directory. Empty means rescan everything.
 */
interface LocalChange {
  readonly name: string;
}

export class FolderWatch {
  readonly #watchers = new Map<string, FSWatcher>();
  readonly #settling = new Map<string, NodeJS.Timeout>();
  readonly #ready: LocalChange[] = [];
  #wake = (): void => {};
  #isClosed = false;
  #isShort = false;
  #nextLook: NodeJS.Timeout | undefined;

  private constructor(
    private readonly root: string,
    private readonly onShort: (reason: Error) => void,
  ) {}

  /**
   * Resolves when every directory is watched; later changes are reported. `onShort` is called once if the system runs
   * out of watches, after which the whole tree is periodically reported as changed.
   */
  static async open(root: string, onShort: (reason: Error) => void): Promise<FolderWatch> {
    const watching = new FolderWatch(root, onShort);
    await watching.#addFolder('', false);
    return watching;
  }

  /** The changes, until the signal fires. */
  async *changes(signal: AbortSignal): AsyncGenerator<LocalChange> {
    const stop = (): void => this.#wake();
    signal.addEventListener('abort', stop);
    try {
      while (!signal.aborted) {
        const change = this.#ready.shift();
        if (change) {
          const startMs = performance.now();
          yield change;
          if (change.name === '') this.#lookAgainAfter((performance.now() - startMs) * LOOK_AGAIN_FACTOR);
        } else await new Promise<void>((resume) => (this.#wake = resume));
      }
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const watcher of this.#watchers.values()) watcher.close();
    for (const timer of this.#settling.values()) clearTimeout(timer);
    clearTimeout(this.#nextLook);
    this.#watchers.clear();
  }

  /** Watches a directory and those below it; `isNew` reports the files found there too. */
  async #addFolder(name: string, isNew: boolean): Promise<void> {
    if (this.#isClosed || this.#watchers.has(name)) return;
    const path = join(this.root, name);
    try {
      const watcher = watch(path, (_event, file) => void this.#touched(name, file));
      watcher.on('error', (error) => {
        this.#dropFolder(name);
        if (isShortage(error)) this.#runShort(error);
      });
      this.#watchers.set(name, watcher);
      for await (const entry of await opendir(path)) {
        const inside = join(name, entry.name);
        if (entry.isDirectory()) await this.#addFolder(inside, isNew);
        else if (isNew) this.#settle(inside);
      }
    } catch (error) {
      this.#dropFolder(name);
      if (isShortage(error)) this.#runShort(error as Error);
      else if (name === '') throw error;
    }
  }

  #runShort(reason: Error): void {
    if (this.#isShort) return;
    this.#isShort = true;
    this.onShort(reason);
    this.#lookAgainAfter(0);
  }

  #lookAgainAfter(waitMs: number): void {
    if (this.#isClosed) return;
    this.#nextLook = setTimeout(
      () => {
        this.#ready.push({ name: '' });
        this.#wake();
      },
      Math.max(waitMs, LOOK_AGAIN_MS),
    );
  }

  #dropFolder(name: string): void {
    for (const [folder, watcher] of this.#watchers) {
      if (folder !== name && !folder.startsWith(`${name}/`)) continue;
      watcher.close();
      this.#watchers.delete(folder);
    }
  }

  async #touched(folder: string, file: string | null): Promise<void> {
    if (file === null || this.#isClosed) return;
    const name = join(folder, file);
    const stats = await stat(join(this.root, name)).catch(() => undefined);
    if (stats?.isDirectory()) {
      await this.#addFolder(name, true);
      return;
    }
    if (!stats && this.#watchers.has(name)) this.#dropFolder(name);
    this.#settle(name);
  }

  #settle(name: string): void {
    clearTimeout(this.#settling.get(name));
    const timer = setTimeout(() => {
      this.#settling.delete(name);
      this.#ready.push({ name });
      this.#wake();
    }, SETTLE_MS);
    this.#settling.set(name, timer);
  }
}

/** inotify fails with ENOSPC for too many watches and EMFILE for too many instances. */
const isShortage = (error: unknown): boolean =>
  ['ENOSPC', 'EMFILE', 'ENOMEM'].includes((error as NodeJS.ErrnoException).code ?? '');
