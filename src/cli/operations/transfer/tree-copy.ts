/**
 * The directories of a recursive copy. With `--preserve`, their attributes (owner, mode and times) are copied too; on a
 * server they are the metadata of a folder object, the empty object `dir/`. The attributes are set after the last file,
 * because writing a file changes the time of its directory and needs write permission there.
 */
import type { BigIntStats } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { forEachParallel, getOrInsert, isErrno } from '../../../shared/base/index.js';
import { ConnectionError, describeHead, isS3Error } from '../../../shared/client/index.js';
import { IS_WINDOWS, resolve } from '../../../shared/platform/index.js';
import type { TransferContext } from './context.js';
import {
  applyAttributes,
  ATTRIBUTES_HEADER,
  attributesOf,
  fileAttributes,
  FIRST_WRITE_HEADER,
  hasAttributes,
  needsAttributes,
  storedAttributes,
} from './file-attributes.js';
import {
  childLocation,
  hasPrefix,
  locationName,
  withoutLinkSuffix,
  type Location,
  type RemoteLocation,
} from './location.js';
import { chmod, lstatOf, stat } from './quick-files.js';
import { realDirectory } from './real-path.js';
import { reportAttributes } from './sink/local-file.js';
import { ObjectSink } from './sink/object-sink.js';
import { directoryOf, TargetTree } from './sink/target-tree.js';
import { LOST_AND_FOUND } from './walk.js';

/**
 * The mode of a new directory until it gets the mode of its source. It is private, and the sticky bit tells the next
 * run that the directory is unfinished.
 */
const UNFINISHED_MODE = 0o1700;
const REQUEST_PARALLEL = 16;

export interface TreeOptions {
  readonly isPreserving: boolean;
  readonly isDryRun: boolean;
  /**
   * Which existing directories may get another owner or mode. `below-root` excludes the target directory itself (the
   * root), which often holds other data too.
   */
  readonly overwrites: 'none' | 'below-root' | 'all';
  readonly isExact?: boolean;
  /** Do not copy the attributes of `source` itself, because it is only the parent of the directory that is copied. */
  readonly omitsRoot?: boolean;
  /**
   * True with `--rewind`: the source is read as of an earlier time, and its folder objects of that time may be gone.
   */
  readonly isRewound?: boolean;
  /** Keep local directories writable for their owner, so that the files in them can be removed later. */
  readonly staysWritable?: boolean;
}

type Headers = Readonly<Record<string, string>>;

export class TreeCopy {
  readonly #local: TargetTree | undefined;
  /** The selected directories and the parents of selected files, each with its source's metadata once requested. */
  readonly #used = new Map<string, Promise<Headers | undefined> | undefined>();
  readonly #skipped = new Set<string>();
  /** The read-only directories that were made writable, as they were before. */
  readonly #unlocked = new Map<string, BigIntStats>();
  readonly #storing = new Map<string, Promise<void>>();
  #isRootEmpty: boolean | undefined;

  constructor(
    private readonly source: Location,
    private readonly target: Location,
    private readonly options: TreeOptions,
    private readonly context: TransferContext,
  ) {
    if (options.omitsRoot === true) this.skip('');
    const hooks = this.#isActive && {
      modeOf: (name: string) => this.#modeOfNew(name),
      onEnter: (name: string, stats: BigIntStats) => this.#unlock(name, stats),
    };
    this.#local = target.kind === 'local' ? new TargetTree(target.text, { ...options, ...hooks }) : undefined;
  }

  get #isActive(): boolean {
    return this.options.isPreserving && !this.options.isDryRun;
  }

  /** Records that a file or directory is selected, and with it the directories above it. */
  use(name: string): void {
    if (!this.#isActive) return;
    for (let at = directoryOf(name); !this.#used.has(at); at = directoryOf(at.slice(0, -1)))
      this.#used.set(at, undefined);
  }

  /** Leaves the attributes of a directory as they are. */
  skip(directory: string): void {
    if (this.#isActive) this.#skipped.add(directory);
  }

  /** Call it before `name` is written, and before its source is removed. */
  async prepare(name: string): Promise<void> {
    this.use(name);
    // Between servers, a selected folder object is copied like any other object.
    if (name.endsWith('/') && this.source.kind === 'remote' && this.target.kind === 'remote') this.skip(name);
    if (this.#isActive) for (const { index } of `/${name}`.matchAll(/\//g)) await this.#begin(name.slice(0, index));
    await this.#local?.prepare(this.target.kind === 'local' && this.target.keepsLinks ? withoutLinkSuffix(name) : name);
  }

  /** Runs `remove`, which removes `names` from the target, after checking their local parent directories. */
  async removing(names: readonly string[], remove: () => Promise<void>): Promise<void> {
    // The listing may be hours old, and a directory may have become a link since.
    for (const name of names) await this.#local?.enter(directoryOf(name.replace(/\/$/, '')));
    await remove().finally(() => this.#local?.forget());
  }

  /** Sets the attributes of all directories. Call it after failures too. */
  async finish(onFailed: (source: Location, error: unknown) => void): Promise<void> {
    const { signal } = this.context;
    let isStopped = false;
    const visit = (work: (name: string) => Promise<unknown>) => async (name: string) => {
      if (signal.aborted || isStopped) return;
      await work(name).catch((error: unknown) => {
        this.#used.delete(name);
        if (!signal.aborted && !isStopped) onFailed(childLocation(this.source, name), error);
        // Stop after a connection error or an S3 error, which would recur for every directory. The exception is an S3
        // error about the name of this one directory.
        isStopped ||=
          error instanceof ConnectionError || (isS3Error(error) && !/KeyTooLong|ObjectName/.test(error.code));
      });
    };
    const names = (): string[] => [...new Set([...this.#used.keys(), ...this.#unlocked.keys()])].sort();
    const local = this.#local;
    if (local === undefined)
      return forEachParallel(
        names(),
        REQUEST_PARALLEL,
        visit((name) => this.#store(name)),
      );
    local.forget();
    await forEachParallel(
      names(),
      REQUEST_PARALLEL,
      visit(async (name) => (await this.#read(name)) && local.enter(name)),
    );
    // Children come first, because their parent may become inaccessible.
    await forEachParallel(
      names().reverse(),
      1,
      visit((name) => this.#apply(name)),
    );
  }

  /**
   * Reads the attributes of a source directory. If it is private (other users may not list or enter it), stores its
   * folder object at once, before its files, so that even an interrupted backup restores the directory as private.
   */
  async #begin(name: string): Promise<void> {
    const headers = await this.#read(name);
    if (headers === undefined || this.target.kind === 'local') return;
    if (((storedAttributes(headers)?.mode ?? 0o5) & 0o5) === 0o5) return;
    await getOrInsert(this.#storing, name, () =>
      this.#store(name)
        .then(() => this.skip(name))
        .finally(() => this.#storing.delete(name)),
    );
  }

  /** Resolves to undefined if the directory has no attributes to copy. */
  #read(name: string): Promise<Headers | undefined> {
    if (!this.#used.has(name) || this.#skipped.has(name)) return Promise.resolve(undefined);
    const headers =
      this.#used.get(name) ??
      this.#headersAt(childLocation(this.source, name)).then((found) => found && storedAttributes(found) && found);
    this.#used.set(name, headers);
    return headers;
  }

  async #headersAt(location: Location, addsFirstWrite = false): Promise<Headers | undefined> {
    try {
      if (location.kind === 'local') {
        const stats = await stat(location.text);
        return stats.isDirectory() ? { [ATTRIBUTES_HEADER]: fileAttributes(stats) } : undefined;
      }
      const { s3, bucket, key } = location;
      if (key === '') return undefined;
      const head = await s3.head(bucket, key, { signal: this.context.signal });
      const time = addsFirstWrite ? head.modifiedAt?.toISOString() : undefined;
      return { ...(time && { [FIRST_WRITE_HEADER]: time }), ...describeHead(head, '').headers };
    } catch (error) {
      // HEAD returns 400 for another SSE-C key, 403 to a user who may only write, and 405 for a delete marker.
      if (isS3Error(error) ? [400, 403, 404, 405].includes(error.status) : isErrno(error, 'ENOENT', 'ENOTDIR'))
        return undefined;
      throw error;
    }
  }

  async #store(name: string): Promise<void> {
    const target = childLocation(this.target, name) as RemoteLocation;
    const headers = target.key === '' ? undefined : await this.#read(name);
    if (headers === undefined) return;
    const present = await this.#headersAt(target, this.source.kind === 'local');
    const isCurrent = hasAttributes(storedAttributes(present ?? {}) ?? {}, storedAttributes(headers) ?? {});
    if (present !== undefined && (isCurrent || this.options.overwrites === 'none')) return;
    await new ObjectSink(target, { headers: { ...present, ...headers } }, this.context)
      .store(new Uint8Array())
      .catch((error: unknown) => {
        if (!isS3Error(error, 'AccessDenied')) throw error;
        this.context.onLoss('directory attributes', locationName(target), 'the server denies the folder object');
      });
  }

  /**
   * The mode with which a local directory is created. A directory whose folder object seems to have been removed gets
   * mode 700, because it may have been private. That is assumed if its parent has a stored mode and it has none, or if
   * the copy is rewound and the prefix has since been deleted.
   */
  async #modeOfNew(name: string): Promise<number> {
    const hasMode = async (each: string): Promise<boolean> =>
      storedAttributes((await this.#read(each)) ?? {})?.mode !== undefined;
    if (await hasMode(name)) return UNFINISHED_MODE;
    const source = childLocation(this.source, name);
    if (source.kind === 'local' || source.key === '' || this.#skipped.has(name)) return 0o777;
    const isLost =
      (await hasMode(directoryOf(name.slice(0, -1)))) ||
      (this.options.isRewound === true && !(await hasPrefix(source, source.key, this.context.signal)));
    if (!isLost) return 0o777;
    this.context.onLoss(
      'directory attributes',
      resolve(this.target.text, name),
      'none are stored for it, so it has mode 700',
    );
    return 0o700;
  }

  async #unlock(name: string, stats: BigIntStats): Promise<void> {
    const path = resolve(this.target.text, name);
    if (name === '')
      this.#isRootEmpty ??= await readdir(path).then(
        (names) => names.every((each) => `${each}/` === LOST_AND_FOUND),
        () => false,
      );
    const { uid, mode = 0 } = attributesOf(stats);
    if ((mode & 0o700) === 0o700 || uid !== process.geteuid?.()) return;
    // If the read-only mode of this directory is not a copy of its source's mode, the user has protected it on purpose,
    // so do not make it writable.
    if (this.options.overwrites !== 'all' && storedAttributes((await this.#read(name)) ?? {})?.mode !== mode) return;
    this.#unlocked.set(name, stats);
    await chmod(path, mode | 0o700);
  }

  async #apply(name: string): Promise<void> {
    const stored = storedAttributes((await this.#read(name)) ?? {});
    const wanted =
      this.options.staysWritable && stored?.mode !== undefined ? { ...stored, mode: stored.mode | 0o700 } : stored;
    const path = resolve(name === '' ? await realDirectory(this.target.text) : this.target.text, name);
    const earlier = this.#unlocked.get(name);
    const earlierMode = earlier && attributesOf(earlier).mode;
    if (wanted === undefined) {
      const now = earlier && (await lstatOf(path).catch(() => undefined));
      const isLeft = earlierMode !== undefined && now?.isDirectory() && now.ino === earlier?.ino;
      return isLeft ? chmod(path, earlierMode) : undefined;
    }
    const stats = await lstatOf(path);
    const { overwrites } = this.options;
    const mode = Number(stats.mode) & 0o1777;
    const mayChange =
      IS_WINDOWS ||
      mode === UNFINISHED_MODE ||
      // Leave a root with the sticky bit alone, because that bit marks a shared directory such as /tmp.
      (name === '' ? mode < 0o1000 && (overwrites === 'all' || this.#isRootEmpty === true) : overwrites !== 'none');
    const isAlike = !needsAttributes(stats, { ...wanted, mtimeMs: undefined });
    const attributes =
      mayChange || isAlike ? wanted : earlierMode === undefined ? {} : { mode: earlierMode, mtimeMs: wanted.mtimeMs };
    if (stats.isDirectory() && !hasAttributes(attributesOf(stats), attributes))
      reportAttributes(await applyAttributes(path, stats, attributes), path, this.context.onLoss);
  }
}
