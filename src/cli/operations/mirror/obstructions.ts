/** Finds what is in the way of a new entry. A directory cannot hold both `a` and `a/b`, and MinIO would not list both. */
import type { BigIntStats } from 'node:fs';
import { getOrInsert, isErrno, UsageError } from '../../../shared/base/index.js';
import { ExactNames, resolve } from '../../../shared/platform/index.js';
import { hiddenBy, HiddenKeys, hiding, isOnMinio } from '../transfer/hidden-keys.js';
import { childLocation, pathOf, withoutLinkSuffix, type Location } from '../transfer/location.js';
import { lstatIfPresent } from '../transfer/quick-files.js';
import { pathsTo } from './outcomes.js';
import { nameOf, type Pair } from './side-by-side.js';

const LOOKUPS_MAX = 10_000;

export interface Obstruction {
  readonly reason: Error;
  /** The entry in the way is only in the target, and its removal frees the name. */
  readonly isExtra: boolean;
}

interface ListedFile extends Pair {
  readonly path: string;
  readonly isSelected: boolean;
}

export class Obstructions {
  /** The listed files whose names may still occur as directories. */
  #files: ListedFile[] = [];
  readonly #directories = new Map<string, Promise<BigIntStats | undefined>>();
  readonly #hidden: HiddenKeys;
  readonly #spellings: ExactNames;

  constructor(
    private readonly target: Location,
    signal: AbortSignal,
  ) {
    [this.#spellings, this.#hidden] = [new ExactNames(target.text), new HiddenKeys(signal)];
  }

  /**
   * Call it for the source and target entries of every name, in key order. The function that it returns looks up what
   * is in the way of that name.
   */
  next(pair: Pair, isSelected: boolean): () => Promise<Obstruction | undefined> {
    const [name, { target }] = [nameOf(pair), this];
    this.#files = this.#files.filter(({ path }) => precedesEnd(name, path));
    const above = this.#files.filter(({ path }) => name[path.length] === '/');
    const path = target.kind === 'local' && target.keepsLinks === true ? withoutLinkSuffix(name) : name;
    if (!name.endsWith('/')) this.#files.push({ path, isSelected, source: pair.source, target: pair.target });
    return () => (target.kind === 'local' ? this.#inDirectory(path, above) : this.#onMinio(name, pair, above));
  }

  /**
   * The entry at the path of `name` in a local target, if any. With `--links`, a link `a` is listed as `a.rclonelink`,
   * so the listings do not show that it has the same path as a file `a`.
   */
  async occupantOf(name: string): Promise<BigIntStats | undefined> {
    return this.target.kind === 'local' ? lookAt(pathOf(childLocation(this.target, name))) : undefined;
  }

  async #inDirectory(name: string, above: readonly ListedFile[]): Promise<Obstruction | undefined> {
    const root = this.target.text;
    const extra = (path: string, problem: string): Obstruction => ({
      reason: new UsageError(`\`${resolve(root, path)}\` ${problem}.`, 'Remove or rename that entry, or exclude it.'),
      isExtra: true,
    });
    if (this.#directories.size >= LOOKUPS_MAX) this.#directories.clear();
    let stats: BigIntStats | undefined;
    for (const path of [...parentsOf(name), name.replace(/\/$/, '')]) {
      const needsDirectory = path !== name;
      const look = (): Promise<BigIntStats | undefined> => lookAt(resolve(root, path));
      stats = await (needsDirectory ? getOrInsert(this.#directories, path, look) : look());
      if (stats?.isDirectory() !== true && above.some((file) => file.path === path && isCopied(file)))
        return { reason: twoInSource(path, 'a directory cannot hold both'), isExtra: false };
      if (stats !== undefined && stats.isDirectory() !== needsDirectory)
        return extra(path, needsDirectory ? 'is not a directory' : 'is a directory, but the source has a file');
    }
    // On Linux, only a name that exists can be another spelling of a file, so a new name needs no directory listing.
    const other = stats !== undefined || process.platform !== 'linux' ? this.#spellings.conflictIn(name) : undefined;
    return other === undefined
      ? undefined
      : extra(other, 'exists under another spelling, and this file system ignores letter case');
  }

  async #onMinio(
    name: string,
    { nextInTarget = '' }: Pair,
    above: readonly ListedFile[],
  ): Promise<Obstruction | undefined> {
    const location = childLocation(this.target, name);
    if (!isOnMinio(location)) return undefined;
    const copied = above.find(isCopied);
    if (copied !== undefined)
      return { reason: twoInSource(copied.path, 'MinIO would list only the file'), isExtra: false };
    // With versioning, a removed file stays in the way as a delete marker, which no listing of objects shows.
    const isVersioned = location.key.includes('/') && (await this.#hidden.hasVersioning(location));
    const versioned = isVersioned ? await this.#hidden.fileAbove(location) : undefined;
    if (versioned !== undefined) return { reason: hiddenBy(versioned), isExtra: false };
    const file = above.find(({ target }) => target !== undefined);
    if (file !== undefined)
      return { reason: hiddenBy(childLocation(this.target, file.path)), isExtra: file.isSelected };
    const isDirectory = precedesEnd(nextInTarget, name) && (await this.#hidden.hasKeysBelow(location));
    return isDirectory ? { reason: hiding(location), isExtra: true } : undefined;
  }
}

/** True if `name` is below the directory `path`, or is listed between the file `path` and that directory, as `path.txt` is. */
const precedesEnd = (name: string, path: string): boolean => name.startsWith(path) && name.charAt(path.length) <= '/';

const parentsOf = (name: string): string[] => pathsTo(name).slice(0, -1);

const isCopied = ({ source, isSelected }: ListedFile): boolean =>
  isSelected && source !== undefined && source.obstacle === undefined;

const twoInSource = (path: string, consequence: string): Error =>
  new UsageError(
    `The source has both a file and a directory \`${path}\`, and ${consequence}.`,
    'Exclude one of the two, and copy it separately under another name.',
  );

/** If a path cannot be examined, the copy reports why. */
const lookAt = (path: string): Promise<BigIntStats | undefined> =>
  lstatIfPresent(path).catch((error: unknown) => {
    if (!isErrno(error, 'ENOTDIR', 'EACCES', 'ENAMETOOLONG', 'ELOOP', 'EINVAL')) throw error;
    return undefined;
  });
