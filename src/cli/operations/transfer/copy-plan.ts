/**
 * Plans `cp` and `mv`: expands each source argument into individual files and objects, each with its target.
 */
import { lstat, stat } from 'node:fs/promises';
import { dirname, fileNameProblem, join, resolve } from '../../../shared/platform/index.js';
import { isErrno, UsageError } from '../../../shared/base/index.js';
import { isS3Error, type ObjectEntry, type VersionOrigin } from '../../../shared/client/index.js';
import type { Selection } from '../filter/name-filter.js';
import { objectsAt } from '../objects/rewind.js';
import {
  baseName,
  childLocation,
  hasLinkSuffix,
  hasPrefix,
  isFolder,
  isLink,
  isObject,
  LINK_SUFFIX,
  locationName,
  namedKeys,
  PrefixOnlyError,
  refuseOtherKey,
  relativeName,
  remoteAt,
  sourceName,
  type LocalLocation,
  type Location,
  type RemoteLocation,
} from './location.js';
import { METADATA_DIRECTORY } from './metadata-files.js';
import { refuseDirectoryLink } from './real-path.js';
import { currentState, stateOfEntry, type ObjectState } from './source/object-state.js';
import type { TreeCopy } from './tree-copy.js';
import { OtherFileSystem, walkObjects, walkSettings, walkTree, type WalkOptions } from './walk.js';

/** Selects what was modified before `beforeMs`, and at or after `afterMs`. Both are milliseconds since 1970. */
export interface AgeLimits {
  readonly beforeMs?: number | undefined;
  readonly afterMs?: number | undefined;
}

/** One file or object to be copied, in the state in which it was selected. A file has no ETag. */
export interface CopyItem extends ObjectState {
  readonly source: Location;
  /** Set to copy a version other than the latest. */
  readonly versionId?: string | undefined;
  /** Set if the item was selected by age. If the source changes before the copy, it must still pass these limits. */
  readonly ages?: AgeLimits | undefined;
  readonly target: Location;
  /** Why the item cannot be copied. The error is reported at the item's turn, and the other items are still copied. */
  readonly refusal?: Error | undefined;
  /** Set if the target is inside a directory or prefix, instead of being named by the user. */
  readonly place?: { readonly tree: TreeCopy; readonly name: string } | undefined;
  /** The version ID and modification time of the source, if the copy must keep them. */
  readonly origin?: VersionOrigin | undefined;
  /**
   * Set by a mirror, which has compared the two sides. If the target was `missing` but has appeared since, it is not
   * overwritten.
   */
  readonly finding?: 'missing' | 'equal' | 'different' | undefined;
  /** Set if the target already has the content. Runs instead of the copy, and updates only properties such as tags. */
  readonly update?: (() => Promise<void>) | undefined;
}

export interface CopyPlanOptions extends AgeLimits, WalkOptions {
  readonly isRecursive: boolean;
  /** The sources will be removed, so they are matched strictly: `live` selects `live/a`, but never `live-old`. */
  readonly isMove?: boolean;
  /**
   * Returns the `TreeCopy` that creates the target's directories and sets their attributes, for the names below
   * `source`. Without `source`, it returns the one that all single files share.
   */
  readonly openTree?: (source?: Location, omitsRoot?: boolean) => TreeCopy;
  readonly filter?: Selection | undefined;
  readonly versionId?: string | undefined;
  /** Copy the objects as they were at this time, in milliseconds since 1970. */
  readonly rewindMs?: number | undefined;
  readonly signal: AbortSignal;
}

/**
 * Yields the items of all sources, in the order given. With several sources, or recursively, the target is a folder.
 * @throws UsageError for invalid arguments; S3Error for missing sources
 */
export async function* planCopies(
  sources: readonly Location[],
  target: Location,
  options: CopyPlanOptions,
  observer?: { onItem(item: CopyItem): void; onSourceEnd(): void },
): AsyncGenerator<CopyItem> {
  const targetIsFolder = options.isRecursive || (await isFolder(target, options.signal));
  if (sources.length > 1 && !targetIsFolder) {
    throw new UsageError(
      `With multiple sources, the target must be a directory or prefix, but \`${locationName(target)}\` is not.`,
      'Add a trailing slash to the target.',
    );
  }
  const ages = agesOf(options);
  async function* plan(): AsyncGenerator<CopyItem> {
    for (const source of sources) {
      for await (const item of planSource(source, target, targetIsFolder, options)) {
        const isFilteredOut =
          source.kind === 'remote' &&
          item.source.kind === 'remote' &&
          options.filter?.selects(relativeName(source, item.source.bucket, item.source.key), item.sizeBytes ?? NaN) ===
            false;
        const selected = isFilteredOut ? undefined : selectByAge(item, ages);
        if (selected === undefined) continue;
        if (selected.refusal === undefined) selected.place?.tree.use(selected.place.name);
        // A filter or an age limit may leave objects behind under a prefix. So such a move does not move folder objects
        // (the empty objects `dir/`), just as it leaves local directories in place.
        const isPartialMove = options.isMove === true && (options.filter ?? ages) !== undefined;
        if (isPartialMove && source.kind === 'remote' && item.sizeBytes === 0 && item.source.text.endsWith('/'))
          continue;
        if (isPartialMove && options.filter?.spares?.(nameBelow(source, item.source)) === true) continue;
        observer?.onItem(selected);
        yield selected;
      }
      observer?.onSourceEnd();
    }
  }
  yield* options.isMove === true && sources.length > 1 ? await withDistinctTargets(plan()) : plan();
}

/** The name that filters are matched against, for a file or object that was found under the argument `root`. */
const nameBelow = (root: Location, entry: Location): string =>
  root.kind === 'remote' && entry.kind === 'remote'
    ? relativeName(root, entry.bucket, entry.key)
    : entry.text.slice(join(resolve(root.text), '/').length);

function selectByAge(item: CopyItem, ages: AgeLimits | undefined): CopyItem | undefined {
  // An unreadable entry has no known age, so it is kept and reported.
  if (ages === undefined || (item.refusal !== undefined && item.modifiedMs === undefined)) return item;
  if (item.modifiedMs === undefined) return { ...item, refusal: unknownAge(item) };
  return passesAge(item.modifiedMs, ages) ? { ...item, ages } : undefined;
}

/** Completes the plan before the first transfer. Throws UsageError if one source would overwrite another's copy. */
async function withDistinctTargets(plan: AsyncIterable<CopyItem>): Promise<CopyItem[]> {
  const items: CopyItem[] = [];
  const sourceOf = new Map<string, Location>();
  for await (const item of plan) {
    items.push(item);
    if (item.refusal !== undefined || (item.sizeBytes === 0 && item.target.text.endsWith('/'))) continue;
    const name = locationName(item.target);
    const other = sourceOf.get(name);
    if (other !== undefined)
      throw new UsageError(
        `\`${sourceName(other)}\` and \`${sourceName(item.source)}\` would both be moved to \`${name}\`.`,
        'Nothing was moved. Move them to different targets.',
      );
    sourceOf.set(name, item.source);
  }
  return items;
}

/** Undefined if `options` do not select by age. */
export const agesOf = ({ beforeMs, afterMs }: AgeLimits): AgeLimits | undefined =>
  (beforeMs ?? afterMs) === undefined ? undefined : { beforeMs, afterMs };

const unknownAge = ({ source }: CopyItem): UsageError =>
  new UsageError(
    `The server does not state the age of \`${locationName(source)}\`.`,
    'Omit --older-than and --newer-than.',
  );

/** True if the modification time is within the requested range. */
export function passesAge(modifiedMs: number, options: AgeLimits): boolean {
  if (options.beforeMs !== undefined && modifiedMs >= options.beforeMs) return false;
  return options.afterMs === undefined || modifiedMs >= options.afterMs;
}

const placeIn = (tree: TreeCopy | undefined, name: string): CopyItem['place'] => tree && { tree, name };

/** Where a single file or object goes. */
type Single = (source: Location) => Pick<CopyItem, 'target' | 'place'>;

/** The location with `LINK_SUFFIX` at the end of its name, which marks it as a symbolic link. */
function asLink(location: Location): Location {
  if (hasLinkSuffix(location.text)) return location;
  return location.kind === 'local'
    ? { ...location, text: location.text + LINK_SUFFIX }
    : remoteAt(location, location.bucket, location.key + LINK_SUFFIX);
}

function planSource(
  source: Location,
  target: Location,
  targetIsFolder: boolean,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  const single: Single = (from) => {
    const name = baseName(from);
    if (targetIsFolder) return { target: childLocation(target, name), place: placeIn(options.openTree?.(), name) };
    return { target: isLink(from) || isLink({ ...target, text: name }) ? asLink(target) : target };
  };
  if (source.kind === 'local') return planLocal(source, single, target, options);
  const isNamedByKey = !options.isRecursive && targetIsFolder && target.kind === 'local' && source.key !== '';
  const refusal = isNamedByKey ? refusalOf(baseName(source), 0) : undefined;
  if (refusal !== undefined) throw refusal;
  return options.isRecursive ? planPrefix(source, target, options) : planObject(source, single, options);
}

async function* planLocal(
  source: LocalLocation,
  single: Single,
  folder: Location,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  const path = resolve(source.text);
  // `data/` means the directory's contents, `data` the directory itself.
  const isContents = source.text.endsWith('/') || source.text === '.' || source.text.endsWith('/.');
  const isLinkKept = source.keepsLinks === true && !isContents;
  if (options.isMove === true && !isContents && !isLinkKept) await refuseDirectoryLink(path);
  const stats = await (isLinkKept ? lstat : stat)(path).catch((error: unknown) => {
    const isMissing = isErrno(error, 'ENOENT', 'ENOTDIR');
    throw isMissing ? new UsageError(`Requested path \`${path}\` not found`) : error;
  });
  if (!stats.isDirectory()) {
    if (!stats.isFile() && !stats.isSymbolicLink())
      throw new UsageError(`\`${path}\` is neither a file nor a directory.`);
    if (options.filter?.selects(baseName(source), stats.size) === false) return;
    const from = stats.isFile() ? { ...source, keepsLinks: false } : asLink(source);
    yield { source: from, sizeBytes: stats.size, modifiedMs: stats.mtimeMs, etag: '', ...single(from) };
    return;
  }
  if (!options.isRecursive) throw needsRecursive(source);
  const root = isContents ? path : dirname(path);
  const leading = path.slice(root.length).replace(/^\//, '');
  const { filter } = options;
  const settings = await walkSettings(source, options, [childLocation(folder, leading)]);
  const skipsDirectory = (name: string): boolean => filter?.skipsDirectory(name) === true;
  const tree = options.openTree?.({ ...source, text: root }, !isContents);
  for await (const entry of walkTree(path, options.signal, { ...settings, skipsDirectory })) {
    const name = leading === '' ? entry.name : `${leading}/${entry.name}`;
    if (entry.kind === 'folder') {
      if (agesOf(options) === undefined && filter?.selects(entry.name, 0) !== false) tree?.use(name);
      continue;
    }
    const info =
      entry.kind === 'file'
        ? { sizeBytes: entry.sizeBytes, modifiedMs: entry.modifiedMs }
        : { sizeBytes: undefined, modifiedMs: undefined, refusal: entry.reason };
    // An unreadable directory may contain selected files, so it is reported.
    if (
      info.refusal instanceof OtherFileSystem ||
      (!name.endsWith('/') && filter?.selects(entry.name, info.sizeBytes) === false)
    )
      continue;
    const from = { ...source, text: join(path, entry.name) };
    yield {
      source: from,
      ...info,
      sizeBytes: info.sizeBytes ?? 0,
      etag: '',
      target: childLocation(folder, name),
      place: placeIn(tree, name),
    };
  }
}

const needsRecursive = (source: Location): UsageError =>
  new UsageError(`To copy or move '${source.text}' the --recursive flag is required.`);

async function* planObject(source: RemoteLocation, single: Single, options: CopyPlanOptions): AsyncGenerator<CopyItem> {
  const { signal } = options;
  if (source.key === '' || source.key.endsWith('/')) throw needsRecursive(source);
  if (options.rewindMs !== undefined) {
    for await (const version of objectsAt(source, source.key, options.rewindMs, signal)) {
      if (version.key !== source.key) continue;
      if (version.unknown !== undefined) throw version.unknown;
      yield { source, ...stateOfEntry(version), versionId: version.versionId, ...single(source) };
      return;
    }
    throw new UsageError(`Object did not exist at \`${new Date(options.rewindMs).toUTCString()}\``);
  }
  const { versionId } = options;
  try {
    await refuseOtherKey(source, signal);
    yield { source, ...(await currentState({ ...source, versionId }, signal)), versionId, ...single(source) };
  } catch (error) {
    if (isS3Error(error, 'NoSuchKey') && (await hasPrefix(source, `${source.key}/`, signal)))
      throw needsRecursive(source);
    throw error;
  }
}

async function* planPrefix(
  source: RemoteLocation,
  folder: Location,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  if (options.versionId !== undefined) {
    throw new UsageError(
      'A version ID applies to a single object and cannot be used with --recursive.',
      options.rewindMs === undefined
        ? 'Use --rewind to copy a prefix as it was at a point in time.'
        : 'Omit --version-id.',
    );
  }
  if (source.bucket === '') {
    for (const bucket of await source.s3.listBuckets(options.signal)) {
      if (options.filter?.skipsDirectory(`${bucket.name}/`) === true) continue;
      yield* planKeys(remoteAt(source, bucket.name, ''), '', `${bucket.name}/`, folder, options);
    }
    return;
  }
  if (source.key === '') {
    yield* planKeys(source, '', source.text.endsWith('/') ? '' : `${source.bucket}/`, folder, options);
    return;
  }
  // As in mc, if the name is neither an object nor a folder, all keys that start with it are copied: `log` selects
  // `log-1` and `log-2`. This does not apply to a move or to --rewind.
  const isWholeFolder = !source.key.endsWith('/') && (await hasPrefix(source, `${source.key}/`, options.signal));
  const isExact =
    isWholeFolder || options.isMove || options.rewindMs !== undefined || (await isObject(source, options.signal));
  const isNamed = isExact ? namedKeys(source, true) : () => true;
  const root = source.key.slice(0, source.key.lastIndexOf('/') + 1);
  const prefix = isWholeFolder ? `${source.key}/` : source.key;
  let count = 0;
  let other: string | undefined;
  for await (const item of planKeys(source, prefix, prefix.slice(root.length), folder, options)) {
    const { key } = item.source as RemoteLocation;
    if (!isNamed(key)) {
      other ??= key;
      continue;
    }
    count += 1;
    // Skip a folder object (the empty object `dir/`) whose target would be the root of a bucket, which has no key.
    if (item.sizeBytes !== 0 || item.target.kind === 'local' || item.target.key !== '' || !key.endsWith('/'))
      yield item;
  }
  if (count === 0 && other !== undefined) throw new PrefixOnlyError(source, other);
  if (count === 0 && options.beforeMs === undefined && options.afterMs === undefined) {
    throw new UsageError(`Object does not exist: nothing is stored under \`${sourceName(source)}\``);
  }
}

/** Yields an item for each key under `prefix`. In the name of the target, `leading` replaces `prefix`. */
async function* planKeys(
  source: RemoteLocation,
  prefix: string,
  leading: string,
  folder: Location,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  const { s3, bucket } = source;
  const walk: AsyncIterable<ObjectEntry & { versionId?: string; unknown?: Error }> =
    options.rewindMs === undefined
      ? walkObjects(s3, bucket, prefix, options.signal)
      : objectsAt(source, prefix, options.rewindMs, options.signal);
  const root =
    prefix === '' && leading !== ''
      ? remoteAt(source, '', '')
      : remoteAt(source, bucket, prefix.slice(0, prefix.length - leading.length));
  const tree = options.openTree?.(root, leading !== '');
  for await (const entry of walk) {
    const name = leading + entry.key.slice(prefix.length);
    const isRoot = name === '' && entry.sizeBytes === 0 && folder.kind === 'local';
    yield {
      source: remoteAt(source, bucket, entry.key),
      ...stateOfEntry(entry),
      versionId: options.rewindMs === undefined ? undefined : entry.versionId,
      target: childLocation(folder, isRoot ? '/' : name),
      place: placeIn(tree, name),
      refusal: entry.unknown ?? (folder.kind === 'local' && !isRoot ? refusalOf(name, entry.sizeBytes) : undefined),
    };
  }
}

/**
 * Returns an error if the key is not a valid file name: it could escape the target directory or collide with another
 * key.
 */
export function refusalOf(key: string, sizeBytes: number): Error | undefined {
  const isFolder = key.endsWith('/');
  const parts = (isFolder ? key.slice(0, -1) : key).split('/');
  const [odd] = parts.filter((part) => part === '' || part === '.' || part === '..' || part.includes('\0'));
  const problem = `/${key}`.includes(`/${METADATA_DIRECTORY}/`)
    ? `${METADATA_DIRECTORY} is reserved for metadata files`
    : fileNameProblem(key);
  if (odd === undefined && problem === undefined && (!isFolder || sizeBytes === 0)) return undefined;
  const why =
    odd === undefined
      ? (problem ?? 'the key ends with a slash but the object is not empty')
      : odd === '..'
        ? 'the key contains "..", which would escape the target directory'
        : `the key has ${odd === '' ? 'an empty path element' : `the path element ${JSON.stringify(odd)}`}`;
  return new UsageError(
    `\`${key}\` cannot be used as a file name: ${why}.`,
    'Copy the object separately and specify a target name.',
  );
}
