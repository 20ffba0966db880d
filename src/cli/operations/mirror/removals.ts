/**
 * Removes the entries that only the target has, which are called extras. Three things hold back a removal: a name that has
 * failed, `--max-delete` and an empty source. Each extra is looked up in the source once more, because it may be back.
 */
import type { Stats } from 'node:fs';
import { lstat, stat, unlink } from 'node:fs/promises';
import { ExactNames, join } from '../../../shared/platform/index.js';
import { forEachParallel, getOrInsert, isErrno, LIST_KEYS_MAX, UsageError } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import { NameFilter } from '../filter/name-filter.js';
import { NameList } from '../filter/name-list.js';
import { historyOf } from '../objects/key-order.js';
import { childLocation, hasLinkSuffix, isObject, LINK_SUFFIX, locationName, pathOf } from '../transfer/location.js';
import { isAbsence, withoutLinkSuffix, type Location, type RemoteLocation } from '../transfer/location.js';
import { removeDirectory, setMetadataFile } from '../transfer/metadata-files.js';
import type { TreeCopy } from '../transfer/tree-copy.js';
import { NoFile, walkSettings } from '../transfer/walk.js';
import type { Backup } from './backup.js';
import { isFolder, listAt, listFolder } from './listing.js';
import type { LostKeys } from './lost-keys.js';
import { MirrorFilter, type Mirror, type MirrorOptions, type WatchScope } from './options.js';
import type { Outcomes } from './outcomes.js';
import type { CompleteListing } from './plan.js';
import { versionAt } from '../objects/rewind.js';
import type { ContentComparison } from './same-content.js';

const ASK_PARALLEL = 16;

/** What the stages of one run share. */
export interface Parts {
  readonly outcomes: Outcomes;
  readonly content: ContentComparison;
  readonly tree: TreeCopy;
  readonly backup: Backup | undefined;
  readonly lostKeys: LostKeys | undefined;
}

/** A refusal or a failure of the whole removal is recorded as one failure of the target, and nothing more is removed. */
export class Removals {
  #listing: CompleteListing | undefined;
  /**
   * The last entry that had to stay. The folder objects above it stay too, because they hold its directories'
   * permissions.
   */
  #keptName = '';
  readonly #filter: NameFilter;

  constructor(
    private readonly mirror: Mirror,
    private readonly parts: Parts,
    private readonly scope?: WatchScope,
  ) {
    this.#filter = new NameFilter(mirror.options);
  }

  /** Checks the extras as a whole. Without that, `remove` does nothing. */
  async approve(listing: CompleteListing): Promise<void> {
    if (listing.extras.isEmpty) return;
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
      if (options.allowsEmptySource !== true) await refuseEmpty(this.mirror);
      outcomes.totals.extraCount = outcomes.totals.removedCount + count;
      this.#listing = listing;
    });
  }

  /** Removes the extras that `selects` chooses, or only reports them in a dry run. */
  async remove(selects: (name: string) => boolean): Promise<void> {
    const { outcomes, tree } = this.parts;
    await this.#attempt(async () => {
      for (const all of this.#listing?.extras.batches() ?? []) {
        const selected = all.map(({ name }) => name).filter(selects);
        for (let at = 0; at < selected.length; at += LIST_KEYS_MAX) {
          const permitted = selected.slice(at, at + LIST_KEYS_MAX).filter(outcomes.permitRemovals());
          // Filter again, because the lookups in the source may have failed for a name, which holds back more removals.
          const names = (await this.#confirmed(permitted)).filter(outcomes.permitRemovals());
          await tree.removing(names, () => this.#removeBatch(names));
        }
      }
    });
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

  /**
   * The names that the source still lacks. A name that has appeared there since the listing is left to the next run.
   */
  async #confirmed(names: readonly string[]): Promise<string[]> {
    const [{ source, target, options }, { outcomes, lostKeys }] = [this.mirror, this.parts];
    const kept = new Set<string>();
    const isGone = async (name: string): Promise<boolean> => {
      options.signal.throwIfAborted();
      if (await hasTwin(source, target, name, options)) return false;
      const [ambiguity, location] = [this.#filter.ambiguity(name), childLocation(source, name)];
      if (ambiguity !== undefined) {
        this.#record(name, ambiguity);
        return false;
      }
      const checked = await lostKeys?.check(name);
      if (checked === 'absent' && options.rewindMs === undefined) return true;
      const found = checked instanceof Error ? checked : await isThere(source, name, options);
      // On a file system that ignores letter case, the lookup also finds the new name of a renamed file.
      if (!found || (source.kind === 'local' && new ExactNames(source.text).conflictIn(name))) return true;
      outcomes.record(
        found === true ? { kind: 'changed', location } : { kind: 'unreadable', location, reason: found, name },
      );
      return false;
    };
    await forEachParallel(names, ASK_PARALLEL, async (name) => {
      if (!(await isGone(name))) kept.add(name);
    });
    await this.scope?.confirmSource();
    return names.filter((name) => {
      if (!kept.has(name)) return !(name.endsWith('/') && this.#keptName.startsWith(name));
      this.#keptName = name;
      return false;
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

  /** @param names by object key: the name relative to the target, under which the outcome is recorded */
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

/**
 * Returns a test for the extras that block one of these names: with the same path as another type, or in another case.
 */
export function blocking(names: readonly string[]): (extra: string) => boolean {
  const prefixesOf = (name: string): string[] =>
    [...name.matchAll(/\/|[^/]$/g)].map(({ index }) => name.slice(0, index + 1));
  const folded = (name: string): string => withoutLinkSuffix(name).replace(/\/$/, '').normalize().toLowerCase();
  const needed = new Map(names.flatMap(prefixesOf).map((prefix) => [folded(prefix), prefix]));
  return (extra) =>
    needed.size > 0 && prefixesOf(extra).some((prefix) => (needed.get(folded(prefix)) ?? prefix) !== prefix);
}

/** Refuses removals if the source has no selected file, because an unmounted source looks like that. */
async function refuseEmpty({ source, target, options }: Mirror): Promise<void> {
  // Ignore a --files-from list here: it may rightly name only files that were deleted.
  const counted = options.rules instanceof NameList ? { ...options, rules: undefined } : options;
  const filter = new NameFilter(counted);
  const settings = await new MirrorFilter({ source, target, options: counted }).sourceSettings();
  for await (const entry of listFolder(source, options.signal, settings))
    if (entry.obstacle === undefined && !isFolder(entry) && filter.selects(entry.name, entry.sizeBytes)) return;
  const problem =
    options.rewindMs === undefined
      ? 'is empty, apart from directories and excluded files'
      : `had no matching objects at ${new Date(options.rewindMs).toISOString()}, or they have expired`;
  const check = source.kind === 'local' ? 'that it is mounted' : 'the source';
  throw new UsageError(
    `\`${locationName(source)}\` ${problem}, so nothing is removed.`,
    `Check ${check}, or add --dangerous to empty the target.`,
  );
}

/** True if the source has an extra's path under its other name: `a` for `a.rclonelink`, or the reverse. */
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
  // A run without --links skips a source link that leads to no file. The object `a.rclonelink`, which a run with
  // --links has stored for that link, must not be removed for that reason.
  if (source.kind !== 'local' || source.keepsLinks === true || options.followsLinks === true || !hasLinkSuffix(name))
    return false;
  return (
    (await look(lstat, source, twin))?.isSymbolicLink() === true && (await look(stat, source, twin))?.isFile() !== true
  );
}

/** Checks whether one name exists, or returns why that is unknown. A directory does not count for a file's name. */
async function isThere(folder: Location, name: string, options: MirrorOptions): Promise<boolean | Error> {
  const { signal, rewindMs, followsLinks } = options;
  if (folder.kind === 'local') {
    const settings = { ...(await walkSettings(folder, { followsLinks })), skipsDirectory: () => true };
    const { value: entry } = await listAt(folder, name, signal, settings).next();
    return entry?.obstacle === undefined || entry.obstacle instanceof NoFile ? entry !== undefined : entry.obstacle;
  }
  const location = childLocation(folder, name);
  if (location.key === '') return false;
  const hasObject = (): Promise<boolean> =>
    location.s3.head(location.bucket, location.key, { signal }).then(
      () => true,
      (error: unknown) => {
        if (!isS3Error(error) || !isAbsence(error)) throw error;
        return rewindMs !== undefined && error.isDeleteMarker;
      },
    );
  if (rewindMs !== undefined) {
    const versions = await historyOf(location, signal);
    const found = await versionAt(location, versions, rewindMs);
    if (versions.length > 0 || !(await hasObject())) return found instanceof Error ? found : found !== undefined;
  } else if (!(await hasObject())) return false;
  // List once more, in case the object was deleted between the first listing and the HEAD.
  else if ((await isObject(location, signal)) || !(await hasObject())) return true;
  return new Error('It exists, but the server does not list it, as MinIO does below a key that has versions.');
}
