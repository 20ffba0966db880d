/**
 * Removes the entries that only the target has. That takes a complete listing, outcomes that permit it, and a lookup by
 * name which confirms that the source lacks the entry.
 */
import type { Stats } from 'node:fs';
import { lstat, stat, unlink } from 'node:fs/promises';
import { ExactNames, join, resolve } from '../../../shared/platform/index.js';
import { forEachParallel, getOrInsert, isErrno, LIST_KEYS_MAX } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import { NameFilter } from '../filter/name-filter.js';
import { NameList } from '../filter/name-list.js';
import { historyOf } from '../objects/key-order.js';
import { refusalOf } from '../transfer/copy-plan.js';
import { childLocation, hasLinkSuffix, LINK_SUFFIX, locationName, pathOf } from '../transfer/location.js';
import { withoutLinkSuffix, type Location, type RemoteLocation } from '../transfer/location.js';
import { removeDirectory, setMetadataFile } from '../transfer/metadata-files.js';
import type { TreeCopy } from '../transfer/tree-copy.js';
import { walkPath } from '../transfer/walk.js';
import type { Backup } from './backup.js';
import { isFolder, listFolder, type MirrorEntry } from './listing.js';
import { OnlyCopies } from './only-copies.js';
import { MirrorFilter, type Mirror, type MirrorOptions } from './options.js';
import { pathsTo, type Outcomes } from './outcomes.js';
import { estimateCopies, type CompleteListing } from './plan.js';
import { MissingHistory, versionAt } from '../objects/rewind.js';
import type { ContentComparison } from './same-content.js';

const ASK_PARALLEL = 16;

/** What `--watch` knows about the source. */
export interface RemovalScope {
  /** Set if only changed names were listed. These may have been created again since. */
  readonly names: readonly string[] | undefined;
  /** Earlier removals that count towards `deleteMax`. */
  readonly removedCount: number;
  /** True if the source is known to have been emptied, as opposed to being unavailable. */
  mayBeEmpty(): boolean;
  /** Returns true if it leaves the removals to a complete comparison, which it then schedules. */
  postpone(): boolean;
  /** Throws if the source has been replaced. */
  confirmSource(): Promise<void>;
}

/** What the stages of one run share. */
export interface Parts {
  readonly outcomes: Outcomes;
  readonly content: ContentComparison;
  readonly tree: TreeCopy;
  readonly backup: Backup | undefined;
}

/** A refusal or a failure of the whole removal is recorded as one failure of the target, and nothing more is removed. */
export class Removals {
  #listing: CompleteListing | undefined;
  /** The last entry that had to stay. The folder objects above it hold its permissions, so they stay too. */
  #keptName = '';
  /** The run creates this object before it lists anything. */
  readonly #startMs = Date.now() + 1;
  readonly #filter: NameFilter;

  constructor(
    private readonly mirror: Mirror,
    private readonly parts: Parts,
    private readonly scope?: RemovalScope,
  ) {
    this.#filter = new NameFilter(mirror.options);
  }

  /** Checks the extras as a whole. Without that, `remove` does nothing. */
  async approve(listing: CompleteListing | undefined): Promise<void> {
    if (listing === undefined || listing.extras.isEmpty || this.scope?.postpone() === true) return;
    const { options } = this.mirror;
    const { outcomes } = this.parts;
    await this.#attempt(async () => {
      const isPermitted = outcomes.permitRemovals();
      const { removedCount: earlierCount = 0 } = this.scope ?? {};
      let count = 0;
      for (const { name } of listing.extras) {
        this.#filter.requireRemovable(name);
        if (this.#isCounted(name) && isPermitted(name) && this.#filter.ambiguity(name) === undefined) count += 1;
      }
      if (count + earlierCount > (options.deleteMax ?? Infinity))
        throw new Error(
          `${count + earlierCount} removals exceed --max-delete ${options.deleteMax}, so ` +
            `${earlierCount === 0 ? 'nothing' : 'nothing more'} is removed. Check the source, or raise the limit.`,
        );
      if (this.scope?.mayBeEmpty() !== true) await refuseEmpty(this.mirror);
      await this.#findMoved(listing);
      outcomes.totals.extraCount = outcomes.totals.removedCount + count;
      this.#listing = listing;
    });
  }

  /** Removes the extras that `selects` chooses, or only reports them in a dry run. */
  async remove(selects: (name: string) => boolean): Promise<void> {
    const { outcomes, content, tree } = this.parts;
    // A rollback removes no version.
    const finder = new OnlyCopies(this.mirror.options.isRollback ? [] : outcomes.uncopied, content);
    await this.#attempt(async () => {
      for (const all of this.#listing?.extras.batches() ?? []) {
        const selected = all.filter(({ name }) => selects(name));
        if (selected.length === 0) continue;
        const isPermitted = outcomes.permitRemovals();
        const extras = selected.filter(({ name }) => isPermitted(name));
        const onlyCopies = await finder.among(extras);
        for (let at = 0; at < extras.length; at += LIST_KEYS_MAX) {
          const names = await this.#confirmed(extras.slice(at, at + LIST_KEYS_MAX), onlyCopies);
          await tree.removing(names, () => this.#removeBatch(names));
        }
      }
    });
  }

  /** An extra may have been moved, during the run, into a directory that the walk had left. A second walk finds it there. */
  async #findMoved({ extras }: CompleteListing): Promise<void> {
    const { source, options } = this.mirror;
    // A watch gets an event for the new name.
    if (source.kind !== 'local' || this.scope?.names !== undefined || options.transfer.dryRun !== undefined) return;
    const parents = new Set<string>();
    for (const { name } of extras) for (const parent of parentsOf(name)) parents.add(parent);
    if (!(await this.#hasChanged(parents))) return;
    for await (const entry of estimateCopies(this.mirror, ''))
      this.parts.outcomes.uncopied.push({ source: entry, target: undefined, hasVanished: true });
  }

  /** True if one of these directories of a local source has gained or lost an entry during the run. */
  async #hasChanged(directories: Iterable<string>): Promise<boolean> {
    const { source } = this.mirror;
    for (const name of source.kind === 'local' ? directories : [])
      if (((await stat(join(source.text, name)).catch(() => undefined))?.ctimeMs ?? 0) > this.#startMs) return true;
    return false;
  }

  async #attempt(step: () => Promise<void>): Promise<void> {
    await step().catch((reason: unknown) => {
      this.mirror.options.signal.throwIfAborted();
      this.#listing = undefined;
      this.parts.outcomes.record({ kind: 'not-removed', location: this.mirror.target, reason });
    });
  }

  /** A directory does not count as a file, and neither does the folder object that holds its attributes. */
  #isCounted(name: string): boolean {
    return !name.endsWith('/') || (this.mirror.target.kind === 'remote' && !this.mirror.options.transfer.isPreserving);
  }

  /** Records the outcome of an extra: its removal, or the reason why it stays. */
  #record(name: string, reason?: unknown): void {
    const location = childLocation(this.mirror.target, name);
    const isCounted = this.#isCounted(name);
    this.parts.outcomes.record(
      reason ? { kind: 'not-removed', location, reason } : { kind: 'removed', location, isCounted },
    );
  }

  /** The names that may be removed now. Throws if the source is unreachable, or has a name that it did not list. */
  async #confirmed(extras: readonly MirrorEntry[], onlyCopies: ReadonlyMap<string, string>): Promise<string[]> {
    const { source, target, options } = this.mirror;
    const kept = new Map<string, Error | undefined>();
    await forEachParallel(extras, ASK_PARALLEL, async ({ name }) => {
      options.signal.throwIfAborted();
      if (await hasTwin(source, target, name, options)) return void kept.set(name, undefined);
      const ambiguity = this.#filter.ambiguity(name);
      if (ambiguity !== undefined) return void kept.set(name, ambiguity);
      if (onlyCopies.has(name)) return void kept.set(name, onlyCopyError(onlyCopies.get(name)));
      const found = await isThere(source, name, options);
      if (found instanceof Error) return void kept.set(name, found);
      if (!found || (source.kind === 'local' && new ExactNames(source.text).conflictIn(name) !== undefined)) return;
      // A name that has been created since it was listed is left to the next run.
      if (this.scope?.names !== undefined || (await this.#hasChanged(parentsOf(name))))
        return void kept.set(name, undefined);
      throw new Error(
        `\`${locationName(childLocation(source, name))}\` exists but was not listed, so the listing is incomplete. ` +
          'No more entries are removed.',
      );
    });
    await this.scope?.confirmSource();
    return extras.flatMap(({ name }) => {
      if (!kept.has(name)) return name.endsWith('/') && this.#keptName.startsWith(name) ? [] : name;
      if (kept.get(name) !== undefined) this.#record(name, kept.get(name));
      this.#keptName = name;
      return [];
    });
  }

  /** Missing entries are no failure. */
  async #removeBatch(names: readonly string[]): Promise<void> {
    const { target, options } = this.mirror;
    const { backup } = this.parts;
    const rest = new Set(names);
    await forEachParallel(backup === undefined ? [] : names, ASK_PARALLEL, async (name) => {
      try {
        if (await backup?.keep(name, 'move')) this.#record(name);
        // Only directories are removed without a backup.
        else if (name.endsWith('/')) return;
      } catch (error) {
        if (options.signal.aborted || error instanceof ConnectionError) throw error;
        this.#record(name, error);
      }
      rest.delete(name);
    });
    const buckets = new Map<string, Map<string, string>>();
    for (const name of rest) {
      const location = childLocation(target, name);
      if (location.kind === 'local') await this.#removeFile(location, name);
      else if (options.transfer.dryRun !== undefined) this.#record(name);
      else getOrInsert(buckets, location.bucket, () => new Map<string, string>()).set(location.key, name);
    }
    for (const [bucket, byKey] of buckets) await this.#removeObjects(bucket, byKey);
  }

  async #removeFile(location: Location, name: string): Promise<void> {
    const { dryRun } = this.mirror.options.transfer;
    try {
      if (dryRun !== undefined) dryRun.remove(location);
      // A directory that still contains excluded entries is kept.
      else if (name.endsWith('/')) await removeDirectory(location.text);
      else {
        await unlink(pathOf(location));
        await setMetadataFile(pathOf(location), undefined);
      }
      this.#record(name);
    } catch (error) {
      if (!isErrno(error, 'ENOENT', 'ENOTDIR', 'ENOTEMPTY', 'EEXIST')) this.#record(name, error);
    }
  }

  /** @param names the name of each key */
  async #removeObjects(bucket: string, names: ReadonlyMap<string, string>): Promise<void> {
    const [{ s3 }, { signal }] = [this.mirror.target as RemoteLocation, this.mirror.options];
    const items = [...names.keys()].map((key) => ({ key }));
    try {
      for (const { key, error } of await s3.deleteMany(bucket, items, { signal })) {
        const [name, isGone] = [names.get(key), error === undefined || error.code === 'NoSuchKey'];
        if (name !== undefined) this.#record(name, isGone ? undefined : new Error(error?.message || error?.code));
      }
    } catch (error) {
      signal.throwIfAborted();
      for (const name of names.values()) this.#record(name, error);
    }
  }
}

const parentsOf = (name: string): string[] => ['', ...pathsTo(name).slice(0, -1)];

const onlyCopyError = (skipped: string | undefined): Error =>
  new Error(
    `It is kept, because it may be the only copy of \`${skipped}\`, which this run has skipped. Copy that file, as with ` +
      '--overwrite and without --older-than and --newer-than, or remove this one with `mts rm`.',
  );

/** Returns the test for the extras that have a path which one of these names needs, as another type or in another case. */
export function blocking(names: readonly string[]): (extra: string) => boolean {
  const prefixesOf = (name: string): string[] =>
    [...name.matchAll(/\/|[^/]$/g)].map(({ index }) => name.slice(0, index + 1));
  const folded = (name: string): string => withoutLinkSuffix(name).replace(/\/$/, '').normalize().toLowerCase();
  const needed = new Map(names.flatMap(prefixesOf).map((prefix) => [folded(prefix), prefix]));
  return (extra) =>
    needed.size > 0 && prefixesOf(extra).some((prefix) => (needed.get(folded(prefix)) ?? prefix) !== prefix);
}

/** An unmounted source looks empty, even if it has directories or excluded files. */
async function refuseEmpty({ source, target, options }: Mirror): Promise<void> {
  // A list may name only files that were deleted.
  const counted = options.rules instanceof NameList ? { ...options, rules: undefined } : options;
  const filter = new NameFilter(counted);
  const settings = await new MirrorFilter({ source, target, options: counted }).sourceSettings();
  for await (const entry of listFolder(source, options.signal, settings))
    if (entry.obstacle === undefined && !isFolder(entry) && filter.selects(entry.name, entry.sizeBytes)) return;
  if (options.rewindMs !== undefined)
    throw new Error(
      `\`${locationName(source)}\` had no matching objects at ${new Date(options.rewindMs).toISOString()}, or their ` +
        'versions have expired, so nothing is removed. Choose another time for --rewind.',
    );
  throw new Error(
    `\`${locationName(source)}\` is empty but the target is not, so nothing is removed. Directories and excluded files ` +
      'do not count. Check that the source is ' +
      `${source.kind === 'local' ? 'mounted' : 'the intended one'}. To empty the target, use \`mts rm\`.`,
  );
}

/** True if the source has the path of an extra under its other name, with or without the suffix of a link. */
async function hasTwin(source: Location, target: Location, name: string, options: MirrorOptions): Promise<boolean> {
  if (name.endsWith('/')) return false;
  const twin = hasLinkSuffix(name) ? withoutLinkSuffix(name) : name + LINK_SUFFIX;
  const look = (call: typeof lstat, folder: Location, each: string): Promise<Stats | undefined> =>
    call(join(folder.text, each)).catch(() => undefined);
  if (target.kind === 'local')
    return (
      (target.keepsLinks === true || (await look(lstat, target, name))?.isSymbolicLink() === true) &&
      (await isThere(source, twin, options)) !== false
    );
  // A run without --links skips a link that leads to no file, and must not remove its backup.
  if (source.kind !== 'local' || source.keepsLinks === true || options.followsLinks === true || !hasLinkSuffix(name))
    return false;
  return (
    (await look(lstat, source, twin))?.isSymbolicLink() === true && (await look(stat, source, twin))?.isFile() !== true
  );
}

/** Checks whether one name exists, or returns why that is unknown. A directory does not count for a file's name. */
async function isThere(
  folder: Location,
  name: string,
  { signal, rewindMs, isRollback }: MirrorOptions,
): Promise<boolean | Error> {
  if (folder.kind === 'local') {
    if (refusalOf(name, 0) !== undefined) return false;
    if (folder.keepsLinks === true)
      return (
        (await walkPath(resolve(folder.text), name, signal, { skipsDirectory: () => true, keepsLinks: true }).next())
          .done !== true
      );
    const path = join(resolve(folder.text), name);
    return lstat(path).then(
      async () => name.endsWith('/') || (await stat(path).catch(() => undefined))?.isDirectory() !== true,
      (error: NodeJS.ErrnoException) => {
        if (['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes(error.code ?? '')) return false;
        throw error;
      },
    );
  }
  const location = childLocation(folder, name) as RemoteLocation;
  const { s3, bucket, key } = location;
  if (key === '') return false;
  const hasObject = (countsMarker: boolean): Promise<boolean> =>
    s3.head(bucket, key, { signal }).then(
      () => true,
      (error: unknown) => {
        // HEAD returns 405 for a delete marker.
        if (isS3Error(error) && (error.status === 404 || error.status === 405))
          return countsMarker && error.isDeleteMarker;
        throw error;
      },
    );
  if (rewindMs === undefined) return hasObject(false);
  const versions = await historyOf(location, signal);
  if (versions.length === 0 && (await hasObject(true)))
    return new MissingHistory('the server does not list its versions, as MinIO does below a key that has versions');
  const found = await versionAt(location, versions, rewindMs, isRollback);
  return found instanceof Error ? found : found !== undefined;
}
