/**
 * Plans a `mirror` run: compares source and target as they are listed, and turns each difference into an action if the
 * options allow it.
 */
import { realpath } from 'node:fs/promises';
import { join, resolve, withSlashes } from '../../../shared/platform/index.js';
import { compareKeys, mapInOrder, UsageError } from '../../../shared/base/index.js';
import { agesOf, passesAge, refusalOf, type CopyItem } from '../transfer/copy-plan.js';
import { childLocation, LINK_SUFFIX, locationName, pathOf, type Location } from '../transfer/location.js';
import { lstatOf } from '../transfer/quick-files.js';
import { addressOf } from '../transfer/real-path.js';
import type { TreeCopy } from '../transfer/tree-copy.js';
import {
  BrokenLink,
  InvalidName,
  LOST_AND_FOUND,
  NoFile,
  OtherFileSystem,
  walkSettings,
  type DirectoryFilter,
  type WalkOptions,
} from '../transfer/walk.js';
import { isFolder, listFolder, listNames, type ListingFilter, type MirrorEntry } from './listing.js';
import { compilePattern, matchesAny, NameFilter, type NamePatterns } from '../filter/name-filter.js';
import type { ContentComparison } from './same-content.js';
import type { PropertyComparison, Update } from './same-properties.js';
import { sideBySide, type Pair } from './side-by-side.js';

/** Files that are compared at the same time. */
const COMPARE_PARALLEL = 8;

export interface MirrorOptions extends NamePatterns, WalkOptions {
  readonly isOverwriting: boolean;
  /** Existing entries are skipped without a comparison. */
  readonly isKeepingExisting?: boolean | undefined;
  readonly isRemoving: boolean;
  /** The source as it was at this time. */
  readonly rewindMs?: number | undefined;
  /** The target is the source itself, and changes only by new versions and delete markers. */
  readonly isRollback?: boolean | undefined;
  /** Receives the target's entries before they are overwritten or removed. */
  readonly backupDir?: Location | undefined;
  readonly excludeBuckets: readonly string[];
  readonly excludeStorageClasses: readonly string[];
  readonly beforeMs?: number | undefined;
  readonly afterMs?: number | undefined;
  readonly signal: AbortSignal;
}

/** How `--watch` narrows a comparison. */
export interface PlanScope {
  /** Only these names and everything below them are compared. Undefined: all. */
  readonly names: readonly string[] | undefined;
  /** True if the target is this watch's copy of the same file, which may have been incomplete. */
  isOwnCopy(source: MirrorEntry, target: MirrorEntry): boolean;
}

/**
 * The names that only the target has. Only `planMirror` creates one, after both listings have ended without a gap, so
 * nothing can be removed because of a listing that failed or was not read to its end.
 */
class CompleteListing {
  readonly #extras: readonly string[];

  constructor(extras: readonly string[]) {
    this.#extras = extras;
  }

  /** In key order. */
  get extras(): readonly string[] {
    return this.#extras;
  }

  only(test: (name: string) => boolean): CompleteListing {
    return new CompleteListing(this.#extras.filter(test));
  }
}

export type { CompleteListing };

/** A file needs no copy: it is equal, or exists and is kept. */
const SKIP = { kind: 'skip' } as const;

interface Comparison {
  readonly content: Pick<ContentComparison, 'areEqual' | 'isPrefix'>;
  readonly properties?: PropertyComparison;
  readonly tree?: TreeCopy;
}

export type MirrorAction =
  | { readonly kind: 'copy'; readonly item: CopyItem; readonly name: string }
  /** Comes last, if there is something to remove. `listing` is the reason if nothing may be. */
  | { readonly kind: 'remove'; readonly listing: CompleteListing | Error }
  /** The temporary files of downloads in the target. */
  | { readonly kind: 'temporaries'; readonly paths: readonly string[] }
  /** Differs, but overwriting was not allowed. */
  | { readonly kind: 'conflict'; readonly target: Location; readonly reason: 'size' | 'content' }
  /** Cannot be read or listed. `reason` is a NoFile if the entry holds no data. */
  | { readonly kind: 'obstacle'; readonly location: Location; readonly reason: Error };

/** The source does not have that name. */
interface Extra {
  readonly kind: 'extra';
  readonly name: string;
}

type Decision = MirrorAction | Extra | typeof SKIP | undefined;

/** Decides by name and storage class whether something takes part in the mirroring. */
class MirrorFilter {
  readonly #names: NameFilter;
  readonly #buckets: readonly RegExp[];

  constructor(private readonly options: MirrorOptions) {
    this.#names = new NameFilter(options);
    this.#buckets = options.excludeBuckets.map(compilePattern);
  }

  /** `bucket` is the source's bucket, if any. */
  admits({ name, sizeBytes, storageClass, obstacle }: MirrorEntry, bucket: string): boolean {
    // The contents of an unreadable directory are unknown, so it takes an exclude pattern to ignore it.
    if (obstacle !== undefined && name.endsWith('/'))
      return this.reaches(name, bucket) && !this.#names.excludes(name.slice(0, -1));
    if (!this.#names.selects(name, obstacle === undefined ? sizeBytes : undefined) || this.excludesBucket(bucket))
      return false;
    return storageClass === '' || !this.options.excludeStorageClasses.includes(storageClass);
  }

  /** True unless the directory is excluded. */
  reaches(directory: string, bucket: string): boolean {
    return !this.#names.excludes(directory) && !this.#names.skipsDirectory(directory) && !this.excludesBucket(bucket);
  }

  excludesBucket(bucket: string): boolean {
    return bucket !== '' && matchesAny(this.#buckets, bucket);
  }
}

/** Skips the directories, prefixes and buckets in which nothing takes part on either side. */
export function directoryFilter(source: Location, target: Location, options: MirrorOptions): DirectoryFilter {
  const [names, filter] = [new NameFilter(options), new MirrorFilter(options)];
  return {
    skipsDirectory: (name) =>
      names.skipsDirectory(name) ||
      (filter.excludesBucket(bucketOf(source, target, name)) && filter.excludesBucket(bucketOf(target, source, name))),
  };
}

/**
 * The bucket of an entry of `folder`: part of the name if the folder is an entire alias. A local entry belongs to the
 * bucket that it has on the other side.
 */
function bucketOf(folder: Location, other: Location, name: string): string {
  if (folder.kind === 'local') return other.kind === 'local' ? '' : bucketOf(other, folder, name);
  return folder.bucket === '' ? name.slice(0, Math.max(0, name.indexOf('/'))) : folder.bucket;
}

/** The name that `inner` has within `outer`; undefined when it lies elsewhere, or is the same. */
const nameWithin = (outer: string, inner: string): string | undefined =>
  inner !== outer && inner.startsWith(outer) ? inner.slice(outer.length) : undefined;

/** A target inside the source would be copied repeatedly; a source inside the target would be deleted by `--remove`. */
export async function refuseNesting(source: Location, target: Location, options: MirrorOptions): Promise<void> {
  const [from, to] = [await addressOf(source), await addressOf(target)];
  const filter = new MirrorFilter(options);
  const isReached = (outer: Location, name: string | undefined): boolean =>
    name !== undefined && filter.reaches(name, bucketOf(outer, outer === source ? target : source, name));
  if (!isReached(source, nameWithin(from, to)) && !(options.isRemoving && isReached(target, nameWithin(to, from))))
    return;
  throw new UsageError(
    `The source ${locationName(source)} and destination ${locationName(target)} cannot be subdirectories of each other.`,
    'Exclude the inner directory with --exclude "NAME/*".',
  );
}

/** How the source is listed. */
export const sourceSettings = async (
  source: Location,
  target: Location,
  options: MirrorOptions,
): Promise<ListingFilter> => ({
  ...directoryFilter(source, target, options),
  ...(await walkSettings(source, options, [target, options.backupDir])),
  rewindMs: options.rewindMs,
});

/** Yields the actions in key order. Excluded names are left alone on both sides. */
export async function* planMirror(
  source: Location,
  target: Location,
  options: MirrorOptions,
  comparison: Comparison,
  scope?: PlanScope,
  onSkip?: () => void,
): AsyncGenerator<MirrorAction> {
  await refuseNesting(source, target, options);
  const { signal } = options;
  const filter = new MirrorFilter(options);
  const isAdmitted = (entry: MirrorEntry | undefined, location: Location): boolean =>
    entry === undefined || filter.admits(entry, bucketOf(location, location === source ? target : source, entry.name));
  const ofSource = await sourceSettings(source, target, options);
  const ofTarget = await walkSettings(target, { ...options, followsLinks: false });
  const brokenLinks = new Map<string, Error>();
  const decide = async (listed: Pair): Promise<Decision> => {
    // An unreadable directory of the target may hold extras, even if the source has nothing to copy into it.
    const obstacle = listed.source?.name === listed.target?.name ? listed.target?.obstacle : undefined;
    const hidesExtras =
      options.isRemoving && obstacle && hidesEntries(obstacle) && listed.source && isFolder(listed.source);
    const pair = hidesExtras ? { ...listed, source: undefined } : listed;
    if (ofSource.links !== undefined && pair.source?.obstacle instanceof BrokenLink)
      brokenLinks.set(pair.source.name, pair.source.obstacle);
    if ((pair.source ?? pair.target)?.obstacle instanceof OtherFileSystem || !isAdmitted(pair.source, source))
      return undefined;
    // Folder objects have no versions on MinIO and mts, so a change could not be undone.
    if (options.isRollback === true && (pair.source ?? pair.target)?.name.endsWith('/')) return undefined;
    if (pair.source === undefined && !isAdmitted(pair.target && { ...pair.target, storageClass: '' }, target))
      return undefined;
    return actionFor(pair, source, target, options, comparison, scope);
  };
  const directories = directoryFilter(source, target, options);
  const keepsLinks = ofSource.keepsLinks === true;
  const names = scope?.names?.flatMap((name) => (keepsLinks ? [name, name + LINK_SUFFIX] : [name]));
  const list = (side: Location, own: Partial<ListingFilter>): AsyncGenerator<MirrorEntry> =>
    names === undefined
      ? listFolder(side, signal, { ...directories, ...own })
      : listNames(side, names, signal, { ...directories, ...own, onTemporary: undefined });
  const [extras, paths]: [string[], string[]] = [[], []];
  let gap: Error | undefined;
  const pairs = sideBySide(
    list(source, ofSource),
    list(target, { ...ofTarget, onTemporary: (path) => paths.push(path) }),
  );
  for await (const action of mapInOrder(pairs, COMPARE_PARALLEL, decide)) {
    if (action?.kind === 'obstacle' && hidesEntries(action.reason)) gap ??= action.reason;
    if (action?.kind === 'extra' && brokenLinks.size > 0)
      for (const { index } of action.name.matchAll(/\//g)) gap ??= brokenLinks.get(action.name.slice(0, index));
    if (action?.kind === 'extra') extras.push(action.name);
    else if (action?.kind === 'skip') onSkip?.();
    else if (action !== undefined) yield action;
  }
  if (paths.length > 0) yield { kind: 'temporaries', paths };
  const refusal = gap && new Error(`The listing is incomplete, so nothing is removed: ${gap.message}`);
  if (extras.length > 0) yield { kind: 'remove', listing: refusal ?? new CompleteListing(extras) };
}

/** Estimates the copies after the name `last` without reading any content. */
export async function* estimateCopies(
  source: Location,
  target: Location,
  options: MirrorOptions,
  last: string,
): AsyncGenerator<CopyItem> {
  const content: Comparison['content'] = {
    areEqual: (from, to) => Promise.resolve(from.sizeBytes === to.sizeBytes),
    isPrefix: () => Promise.resolve(false),
  };
  for await (const action of planMirror(source, target, { ...options, isRemoving: false }, { content }))
    if (action.kind === 'copy' && compareKeys(action.name, last) > 0) yield action.item;
}

/** True if the reason of an obstacle leaves unknown what is there. */
export const hidesEntries = (reason: Error): boolean => !(reason instanceof NoFile || reason instanceof InvalidName);

async function actionFor(
  { source: from, target: to }: Pair,
  source: Location,
  target: Location,
  options: MirrorOptions,
  { content, properties, tree }: Comparison,
  scope: PlanScope | undefined,
): Promise<Decision> {
  if (from?.obstacle !== undefined) {
    const isAbove = to !== undefined && to.name !== from.name;
    return isAbove
      ? undefined
      : { kind: 'obstacle', location: childLocation(source, from.name), reason: from.obstacle };
  }
  if (from === undefined) {
    if (to === undefined || isBucket(target, to.name)) return undefined;
    if (to.obstacle !== undefined)
      return { kind: 'obstacle', location: childLocation(target, to.name), reason: to.obstacle };
    const isReserved = target.kind === 'local' && to.name === LOST_AND_FOUND;
    return options.isRemoving && !isReserved ? { kind: 'extra', name: to.name } : undefined;
  }
  if (!passesAge(from.modifiedMs, options)) return undefined;
  const { name } = from;
  const copy = (refusal?: Error, own?: Partial<CopyItem>): MirrorAction => ({
    kind: 'copy',
    item: {
      ...copyItemFor(source, target, from),
      ages: agesOf(options),
      refusal,
      place: tree && { tree, name },
      ...own,
    },
    name,
  });
  const updating = (update: Update): MirrorAction | undefined =>
    update && (update === 'copy' || options.isRollback === true ? copy() : copy(undefined, { update, sizeBytes: 0 }));
  const invalid = nameError(source, target, from);
  if (invalid === undefined && to?.obstacle === undefined) tree?.use(name);
  if (isFolder(from) && (to !== undefined || from.isImplied === true || isBucket(target, name))) {
    if (to === undefined || target.kind === 'local' || to.etag === '' || isBucket(source, name)) return undefined;
    const update = await properties?.updateFor(from, to);
    if (update === undefined) tree?.skip(name);
    return source.kind === 'remote' ? updating(update) : undefined;
  }
  if (
    to === undefined &&
    invalid === undefined &&
    !options.isOverwriting &&
    (await isOccupied(childLocation(target, name)))
  )
    return options.isKeepingExisting === true
      ? SKIP
      : { kind: 'conflict', target: childLocation(target, name), reason: 'content' };
  if (to === undefined || invalid !== undefined) return copy(invalid);
  const isOwnCopy = scope?.isOwnCopy(from, to) === true;
  if (options.isKeepingExisting === true && !isOwnCopy && to.name === from.name) return SKIP;
  const refusal = to.obstacle === undefined && to.isLink !== true ? undefined : await overwriteError(target, to);
  if (refusal !== undefined) return copy(refusal);
  if (await content.areEqual(from, to)) return updating(await properties?.updateFor(from, to)) ?? SKIP;
  if (options.isOverwriting || isOwnCopy) return copy();
  // The file may have been incomplete when the watch began.
  if (scope !== undefined && source.kind === 'local' && (await content.isPrefix(from, to))) return copy();
  const reason = from.sizeBytes === to.sizeBytes ? 'content' : 'size';
  return { kind: 'conflict', target: childLocation(target, from.name), reason };
}

/** With `--links`, a file and a link have different names in a listing, but one path. */
async function isOccupied(location: Location): Promise<boolean> {
  if (location.kind !== 'local' || location.keepsLinks !== true || location.text.endsWith('/')) return false;
  const path = pathOf(location);
  return (await lstatOf(path).catch(() => undefined))?.isDirectory() === false;
}

/** Buckets are created first and never removed. */
const isBucket = (folder: Location, name: string): boolean =>
  folder.kind === 'remote' && folder.bucket === '' && name.indexOf('/') === name.length - 1;

/** Returns why a local target entry cannot be overwritten, for example a link that points outside the target. */
async function overwriteError(target: Location, { name, obstacle, isLink }: MirrorEntry): Promise<Error | undefined> {
  if (obstacle instanceof NoFile) return new Error(`${obstacle.message} Nothing is written to that path.`);
  if (obstacle !== undefined || isLink !== true || target.kind !== 'local') return obstacle;
  const [root, end] = await Promise.all([realpath(target.text), realpath(join(target.text, name))]);
  if (withSlashes(end).startsWith(join(root, '/'))) return undefined;
  return new Error(
    `\`${resolve(target.text, name)}\` is a symbolic link to \`${end}\`, outside the target directory. Nothing ` +
      'is written to that path.',
  );
}

/** Returns why the target cannot have an entry of this name. */
function nameError(source: Location, target: Location, { name, sizeBytes }: MirrorEntry): Error | undefined {
  if (target.kind === 'local') return refusalOf(name, sizeBytes);
  if (target.bucket !== '' || name.includes('/')) return undefined;
  return new Error(
    `\`${locationName(childLocation(source, name))}\` is not in a directory that can be mirrored as a bucket.`,
  );
}

export function copyItemFor(source: Location, target: Location, entry: MirrorEntry): CopyItem {
  const { name, sizeBytes, modifiedMs, etag, versionId } = entry;
  return {
    source: childLocation(source, name),
    sizeBytes,
    modifiedMs,
    etag,
    versionId,
    target: childLocation(target, name),
  };
}
