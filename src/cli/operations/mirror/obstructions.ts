/**
 * Finds what is in the way of a new entry. A directory cannot hold both `a` and `a/b`. MinIO stores both, but does not list
 * `a/b` while `a` has a version or a delete marker, so a restore would omit `a/b`.
 */
import type { BigIntStats } from 'node:fs';
import { getOrInsert, isErrno, shell, UsageError } from '../../../shared/base/index.js';
import { isS3Error, isTransient } from '../../../shared/client/index.js';
import { ExactNames, resolve } from '../../../shared/platform/index.js';
import { childLocation, locationName, pathOf, withoutLinkSuffix } from '../transfer/location.js';
import type { Location, RemoteLocation } from '../transfer/location.js';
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
  /** Whether MinIO has versioning for a bucket, or versions of a key. */
  readonly #answers = new Map<string, Promise<boolean>>();
  readonly #spellings: ExactNames;

  constructor(private readonly target: Location) {
    this.#spellings = new ExactNames(target.text);
  }

  /** Call it for every pair, in key order. The result looks up the obstruction of that pair's name. */
  next(pair: Pair, isSelected: boolean): () => Promise<Obstruction | undefined> {
    const [name, { target }] = [nameOf(pair), this];
    // Only names such as `a.txt` are listed between `a` and `a/b`.
    this.#files = this.#files.filter(({ path }) => name.startsWith(path) && name.charAt(path.length) <= '/');
    const above = this.#files.filter(({ path }) => name[path.length] === '/');
    const path = target.kind === 'local' && target.keepsLinks === true ? withoutLinkSuffix(name) : name;
    if (!name.endsWith('/')) this.#files.push({ path, isSelected, source: pair.source, target: pair.target });
    return () => (target.kind === 'local' ? this.#inDirectory(path, above) : this.#onMinio(name, above));
  }

  /** What has the path of `name` in a local target. The listing shows a link under another name than a file. */
  async occupantOf(name: string): Promise<BigIntStats | undefined> {
    return this.target.kind === 'local' ? lookAt(pathOf(childLocation(this.target, name))) : undefined;
  }

  async #inDirectory(name: string, above: readonly ListedFile[]): Promise<Obstruction | undefined> {
    const root = this.target.text;
    const extra = (path: string, problem: string): Obstruction => ({
      reason: new UsageError(`\`${resolve(root, path)}\` ${problem}.`, 'Remove or rename that entry, or exclude it.'),
      isExtra: true,
    });
    let stats: BigIntStats | undefined;
    for (const path of [...parentsOf(name), name.replace(/\/$/, '')]) {
      const needsDirectory = path !== name;
      const look = (): Promise<BigIntStats | undefined> => lookAt(resolve(root, path));
      stats = await (needsDirectory ? remembered(this.#directories, path, look) : look());
      if (stats?.isDirectory() !== true && above.some((file) => file.path === path && isCopied(file)))
        return { reason: twoInSource(path, 'a directory cannot hold both'), isExtra: false };
      if (stats !== undefined && stats.isDirectory() !== needsDirectory)
        return extra(path, needsDirectory ? 'is not a directory' : 'is a directory, but the source has a file');
    }
    // On Linux, only an existing name can have another spelling, so a new one costs no listing.
    const other = stats !== undefined || process.platform !== 'linux' ? this.#spellings.conflictIn(name) : undefined;
    return other === undefined
      ? undefined
      : extra(other, 'exists under another spelling, and this file system ignores letter case');
  }

  async #onMinio(name: string, above: readonly ListedFile[]): Promise<Obstruction | undefined> {
    const { s3, bucket, key } = childLocation(this.target, name) as RemoteLocation;
    if (s3.product !== 'minio' || !key.includes('/')) return undefined;
    const copied = above.find(isCopied);
    if (copied !== undefined)
      return { reason: twoInSource(copied.path, 'MinIO would list only the file'), isExtra: false };
    const ask = (id: string, request: () => Promise<boolean>): Promise<boolean> =>
      remembered(this.#answers, id, () =>
        request().catch((error: unknown) => {
          if (!isS3Error(error) || isTransient(error)) throw error;
          return error.isDeleteMarker;
        }),
      );
    const hiding = (file: string, flags: string, isExtra: boolean): Obstruction => ({
      reason: new UsageError(
        `MinIO would not list the copy while \`${file}\` is an object or has versions, so a restore would omit the copy.`,
        `Save what you need of that object, and run: ${`mts rm ${flags}` + shell`${file}`}`,
      ),
      isExtra,
    });
    if (await ask(bucket, async () => (await s3.versioningOf(bucket)) !== '')) {
      const keys = parentsOf(key);
      const found = keys.map((each) => ask(`${bucket}/${each}`, () => s3.head(bucket, each).then(() => true)));
      const file = keys[(await Promise.all(found)).indexOf(true)];
      if (file !== undefined) return hiding(`${s3.alias.name}/${bucket}/${file}`, '--versions --force ', false);
    }
    const file = above.find(({ target }) => target !== undefined);
    return file && hiding(locationName(childLocation(this.target, file.path)), '', file.isSelected);
  }
}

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

function remembered<T>(cache: Map<string, T>, id: string, look: () => T): T {
  if (cache.size >= LOOKUPS_MAX) cache.clear();
  return getOrInsert(cache, id, look);
}
