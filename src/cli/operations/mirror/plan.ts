/**
 * Plans a `mirror` run: compares source and target as they are listed, and turns each difference into an action if the
 * options allow it.
 */
import { realpath } from 'node:fs/promises';
import { join, resolve, withSlashes } from '../../../shared/platform/index.js';
import { compareKeys, mapInOrder, UsageError } from '../../../shared/base/index.js';
import { agesOf, passesAge, refusalOf, type CopyItem } from '../transfer/copy-plan.js';
import { childLocation, locationName, type Location } from '../transfer/location.js';
import { BrokenLink, InvalidName, LinkTrail, LOST_AND_FOUND, NoFile, type DirectoryFilter } from '../transfer/walk.js';
import { isFolder, listFolder, listNames, type MirrorEntry } from './listing.js';
import { compilePattern, matchesAny, NameFilter, type NamePatterns } from '../filter/name-filter.js';
import type { ContentComparison } from './same-content.js';
import { sideBySide, type Pair } from './side-by-side.js';

/** Files that are compared at the same time. */
const COMPARE_PARALLEL = 8;

export interface MirrorOptions extends NamePatterns {
  readonly isOverwriting: boolean;
  /** Existing entries are skipped without a comparison. */
  readonly isKeepingExisting?: boolean | undefined;
  readonly isRemoving: boolean;
  /** Follow the source's links to directories. */
  readonly followsLinks?: boolean | undefined;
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
}

export type { CompleteListing };

/** A file needs no copy: it is equal, or exists and is kept. */
const SKIP = { kind: 'skip' } as const;

type Comparison = Pick<ContentComparison, 'areEqual' | 'isPrefix'>;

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
  admits({ name, storageClass, obstacle }: MirrorEntry, bucket: string): boolean {
    // The contents of an unreadable directory are unknown, so it takes an exclude pattern to ignore it.
    if (obstacle !== undefined && name.endsWith('/'))
      return this.reaches(name, bucket) && !this.#names.excludes(name.slice(0, -1));
    if (!this.#names.selects(name) || this.excludesBucket(bucket)) return false;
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
function nameWithin(outer: Location, inner: Location): string | undefined {
  const pathOf = (location: Location): string =>
    location.kind === 'local'
      ? resolve(location.text)
      : [location.s3.alias.url, location.bucket, location.key].filter(Boolean).join('/');
  const [above, below] = [outer, inner].map((location) => pathOf(location).replace(/\/*$/, '/')) as [string, string];
  return outer.kind === inner.kind && below !== above && below.startsWith(above)
    ? below.slice(above.length)
    : undefined;
}

/** A target inside the source would be copied repeatedly; a source inside the target would be deleted by `--remove`. */
function refuseNesting(source: Location, target: Location, options: MirrorOptions): void {
  const filter = new MirrorFilter(options);
  const isReached = (outer: Location, name: string | undefined): boolean =>
    name !== undefined && filter.reaches(name, bucketOf(outer, outer === source ? target : source, name));
  if (
    !isReached(source, nameWithin(source, target)) &&
    !(options.isRemoving && isReached(target, nameWithin(target, source)))
  )
    return;
  throw new UsageError(
    `The source ${locationName(source)} and destination ${locationName(target)} cannot be subdirectories of each other.`,
    'Exclude the inner directory with --exclude "NAME/*".',
  );
}

/** Yields the actions in key order. Excluded names are left alone on both sides. */
export async function* planMirror(
  source: Location,
  target: Location,
  options: MirrorOptions,
  comparison: Comparison,
  scope?: PlanScope,
  onSkip?: () => void,
): AsyncGenerator<MirrorAction> {
  refuseNesting(source, target, options);
  const { signal } = options;
  const filter = new MirrorFilter(options);
  const isAdmitted = (entry: MirrorEntry | undefined, location: Location): boolean =>
    entry === undefined || filter.admits(entry, bucketOf(location, location === source ? target : source, entry.name));
  const links =
    options.followsLinks === true && source.kind === 'local'
      ? await LinkTrail.open(source.text, [target, options.backupDir])
      : undefined;
  const brokenLinks = new Map<string, Error>();
  const decide = async (pair: Pair): Promise<Decision> => {
    if (links !== undefined && pair.source?.obstacle instanceof BrokenLink)
      brokenLinks.set(pair.source.name, pair.source.obstacle);
    if (!isAdmitted(pair.source, source)) return undefined;
    if (pair.source === undefined && !isAdmitted(pair.target && { ...pair.target, storageClass: '' }, target))
      return undefined;
    return actionFor(pair, source, target, options, comparison, scope);
  };
  const directories = directoryFilter(source, target, options);
  const list = (side: Location, own: Partial<DirectoryFilter>): AsyncGenerator<MirrorEntry> =>
    scope?.names === undefined
      ? listFolder(side, signal, { ...directories, ...own })
      : listNames(side, scope.names, signal, { ...directories, links: own.links });
  const [extras, paths]: [string[], string[]] = [[], []];
  let gap: Error | undefined;
  const pairs = sideBySide(list(source, { links }), list(target, { onTemporary: (path) => paths.push(path) }));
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
  const bySize: Comparison = {
    areEqual: (from, to) => Promise.resolve(from.sizeBytes === to.sizeBytes),
    isPrefix: () => Promise.resolve(false),
  };
  for await (const action of planMirror(source, target, { ...options, isRemoving: false }, bySize))
    if (action.kind === 'copy' && compareKeys(action.name, last) > 0) yield action.item;
}

/** True if the reason of an obstacle leaves unknown what is there. */
export const hidesEntries = (reason: Error): boolean => !(reason instanceof NoFile || reason instanceof InvalidName);

async function actionFor(
  { source: from, target: to }: Pair,
  source: Location,
  target: Location,
  options: MirrorOptions,
  comparison: Comparison,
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
  if (isFolder(from) && (to !== undefined || from.isImplied === true || isBucket(target, from.name))) return undefined;
  if (!passesAge(from.modifiedMs, options)) return undefined;
  const copy = (refusal?: Error): MirrorAction => ({
    kind: 'copy',
    item: { ...copyItemFor(source, target, from), ages: agesOf(options), refusal },
    name: from.name,
  });
  const invalid = nameError(source, target, from);
  if (to === undefined || invalid !== undefined) return copy(invalid);
  const isOwnCopy = scope?.isOwnCopy(from, to) === true;
  if (options.isKeepingExisting === true && !isOwnCopy && to.name === from.name) return SKIP;
  const refusal = to.obstacle === undefined && to.isLink !== true ? undefined : await overwriteError(target, to);
  if (refusal !== undefined) return copy(refusal);
  if (await comparison.areEqual(from, to)) return SKIP;
  if (options.isOverwriting || isOwnCopy) return copy();
  // The file may have been incomplete when the watch began.
  if (scope !== undefined && source.kind === 'local' && (await comparison.isPrefix(from, to))) return copy();
  const reason = from.sizeBytes === to.sizeBytes ? 'content' : 'size';
  return { kind: 'conflict', target: childLocation(target, from.name), reason };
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

function copyItemFor(source: Location, target: Location, entry: MirrorEntry): CopyItem {
  const { name, sizeBytes, modifiedMs, etag } = entry;
  return {
    source: childLocation(source, name),
    sizeBytes,
    modifiedMs,
    etag,
    target: childLocation(target, name),
  };
}
