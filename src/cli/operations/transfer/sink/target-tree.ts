/**
 * Creates and checks the directories below a local target. Only the target directory itself (the root) may be a
 * symbolic link, so nothing is written outside it.
 */
import { existsSync, type BigIntStats } from 'node:fs';
import { getOrInsert, isErrno, UsageError } from '../../../../shared/base/index.js';
import { dirname, ExactNames, resolve } from '../../../../shared/platform/index.js';
import { absent, lstatIfPresent, mkdir, mkdirAll, stat } from '../quick-files.js';

const DIRECTORIES_MAX = 10_000;

interface TreeOptions {
  /** Nothing is created. */
  readonly isDryRun?: boolean | undefined;
  /**
   * Check the spelling of every path element, not only of a file that would be overwritten. On a case-insensitive
   * volume, `Docs/a` would be saved into an existing `docs/`, and a mirror would then remove `docs/a` as extraneous.
   */
  readonly isExact?: boolean | undefined;
  /** The mode of a new directory, before the umask. */
  readonly modeOf?: (directory: string) => Promise<number>;
  /** Called before an existing directory is changed. */
  readonly onEnter?: (directory: string, stats: BigIntStats) => Promise<void>;
}

/** The directory of a relative name, with its slash; empty for the root. A directory's own name is returned as it is. */
export const directoryOf = (name: string): string => name.slice(0, name.lastIndexOf('/') + 1);

const inOtherCase = (name: string): string => (name === name.toLowerCase() ? name.toUpperCase() : name.toLowerCase());

export class TargetTree {
  /** The directories that `enter` has handled, each with a promise of whether it had to be created. */
  readonly #entered = new Map<string, Promise<boolean>>();
  readonly #names: ExactNames;

  constructor(
    private readonly root: string,
    private readonly options: TreeOptions = {},
  ) {
    this.#names = new ExactNames(root);
  }

  /** Creates the directories of `name`. Rejects with ENOTDIR or EEXIST if something else is in the way. */
  async prepare(name: string): Promise<void> {
    const isExact = this.options.isExact === true && process.platform !== 'linux';
    if (isExact) this.#refuseOtherSpelling(name);
    if ((await this.enter(directoryOf(name))) || isExact || name.endsWith('/')) return;
    // If the name is also found in another letter case, the volume may ignore case, and the file may hold another key
    // that an earlier run has saved. Check the exact spelling before it is overwritten.
    if ([inOtherCase(name), name].every((each) => existsSync(resolve(this.root, each))))
      this.#refuseOtherSpelling(name);
  }

  /** Checks a directory and its parents, and creates the missing ones. Resolves to true if `directory` was missing. */
  enter(directory: string): Promise<boolean> {
    if (this.#entered.size >= DIRECTORIES_MAX) this.forget();
    return getOrInsert(this.#entered, directory, () =>
      this.#create(directory).catch((error: unknown) => {
        this.#entered.delete(directory);
        throw error;
      }),
    );
  }

  /** Forgets which directories exist. Call it after directories were removed. */
  forget(): void {
    this.#entered.clear();
  }

  async #create(directory: string): Promise<boolean> {
    const { isDryRun, modeOf, onEnter } = this.options;
    const path = resolve(this.root, directory);
    const isRoot = directory === '';
    if (!isRoot && (await this.enter(directoryOf(directory.slice(0, -1)))) && isDryRun) return true;
    const look = (): Promise<BigIntStats | undefined> => (isRoot ? stat(path).catch(absent) : lstatIfPresent(path));
    let stats = await look();
    // A dry run refuses only a symbolic link here. A file in the way is left to `DryRun`, which knows whether the real
    // run would have removed it by now.
    if (isDryRun && stats?.isSymbolicLink() !== true) return stats?.isDirectory() !== true;
    if (stats === undefined) {
      try {
        if (isRoot && !existsSync(dirname(path))) await mkdirAll(dirname(path));
        await mkdir(path, (await modeOf?.(directory)) ?? 0o777);
        return true;
      } catch (error) {
        if (!isErrno(error, 'EEXIST')) throw error;
        stats = await look();
      }
    }
    if (stats?.isDirectory() === true) {
      await onEnter?.(directory, stats);
      return false;
    }
    const error = stats?.isSymbolicLink()
      ? new UsageError(
          `\`${path}\` is a symbolic link inside the target, so nothing is written through it.`,
          'Remove the link, or specify it as the target.',
        )
      : new Error(`\`${path}\` is not a directory.`);
    throw Object.assign(error, { code: 'ENOTDIR' });
  }

  #refuseOtherSpelling(name: string): void {
    const path = this.#names.conflictIn(name);
    if (path === undefined) return;
    const error = new UsageError(
      `\`${path}\` exists under another spelling, and this file system ignores letter case.`,
      'Rename, remove or exclude one of the two.',
    );
    throw Object.assign(error, { code: 'EEXIST' });
  }
}
