/**
 * Plans `cp` and `mv`: expands each source argument into individual files and objects, each with its target.
 */
import { stat } from 'node:fs/promises';
import { dirname, fileNameProblem, join, resolve } from '../../../shared/platform/index.js';
import { isErrno, UsageError } from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import type { Selection } from '../filter/name-filter.js';
import {
  baseName,
  hasPrefix,
  isFolder,
  isObject,
  namedKeys,
  prefixOnlyError,
  refuseOtherKey,
  childLocation,
  locationName,
  relativeName,
  remoteAt,
  sourceName,
  type Location,
  type RemoteLocation,
} from './location.js';
import { currentState, stateOfEntry, type ObjectState } from './source/object-state.js';
import { LinkTrail, walkObjects, walkObjectsAt, walkTree } from './walk.js';

/** Only what was modified before / after, milliseconds since 1970. */
interface AgeLimits {
  readonly beforeMs?: number | undefined;
  readonly afterMs?: number | undefined;
}

/** One file or object to be copied, in the state in which it was selected. A file has no ETag. */
export interface CopyItem extends ObjectState {
  readonly source: Location;
  /** Set to copy a version other than the latest. */
  readonly versionId?: string | undefined;
  /** Set if it was selected by age, which a later state must have too. */
  readonly ages?: AgeLimits | undefined;
  readonly target: Location;
  /** Why the item cannot be copied. Reported in order; the other items are still copied. */
  readonly refusal?: Error | undefined;
  /** Throws if the target must not be written now. */
  checkTarget?: () => void;
}

export interface CopyPlanOptions extends AgeLimits {
  readonly isRecursive: boolean;
  /** The sources will be removed, so names are matched strictly (see `namedKeys`). */
  readonly isMove?: boolean;
  readonly followsLinks?: boolean;
  readonly filter?: Selection | undefined;
  readonly versionId?: string | undefined;
  /** Objects as they were at this time, milliseconds since 1970. */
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
          options.filter?.selects(relativeName(source, item.source.bucket, item.source.key)) === false;
        const selected = isFilteredOut ? undefined : selectByAge(item, ages);
        if (selected === undefined) continue;
        observer?.onItem(selected);
        yield selected;
      }
      observer?.onSourceEnd();
    }
  }
  yield* options.isMove === true && sources.length > 1 ? await withDistinctTargets(plan()) : plan();
}

function selectByAge(item: CopyItem, ages: AgeLimits | undefined): CopyItem | undefined {
  if (ages === undefined) return item;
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

function planSource(
  source: Location,
  target: Location,
  targetIsFolder: boolean,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  const single = targetIsFolder ? childLocation(target, baseName(source)) : target;
  if (source.kind === 'local') return planLocal(source, single, target, options);
  const isNamedByKey = !options.isRecursive && targetIsFolder && target.kind === 'local' && source.key !== '';
  const refusal = isNamedByKey ? refusalOf(baseName(source), 0) : undefined;
  if (refusal !== undefined) throw refusal;
  return options.isRecursive ? planPrefix(source, target, options) : planObject(source, single, options);
}

async function* planLocal(
  source: Location,
  single: Location,
  folder: Location,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  const path = resolve(source.text);
  const stats = await stat(path).catch((error: unknown) => {
    const isMissing = isErrno(error, 'ENOENT', 'ENOTDIR');
    throw isMissing ? new UsageError(`Requested path \`${path}\` not found`) : error;
  });
  if (!stats.isDirectory()) {
    if (!stats.isFile()) throw new UsageError(`\`${path}\` is neither a file nor a directory.`);
    if (options.filter?.selects(baseName(source)) === false) return;
    yield { source, sizeBytes: stats.size, modifiedMs: stats.mtimeMs, etag: '', target: single };
    return;
  }
  if (!options.isRecursive) throw needsRecursive(source);
  // `data/` means the directory's contents, `data` the directory itself.
  const root = source.text.endsWith('/') || source.text === '.' || source.text.endsWith('/.') ? path : dirname(path);
  const leading = path.slice(root.length).replace(/^\//, '');
  const links =
    options.followsLinks === true ? await LinkTrail.open(path, [childLocation(folder, leading)]) : undefined;
  const skipsDirectory = (name: string): boolean => options.filter?.skipsDirectory(name) === true;
  for await (const entry of walkTree(path, options.signal, { skipsDirectory, links })) {
    if (entry.kind === 'folder') continue;
    // An unreadable directory may contain selected files, so it is reported.
    if (!entry.name.endsWith('/') && options.filter?.selects(entry.name) === false) continue;
    const name = leading === '' ? entry.name : `${leading}/${entry.name}`;
    const info =
      entry.kind === 'file'
        ? { sizeBytes: entry.sizeBytes, modifiedMs: entry.modifiedMs }
        : { sizeBytes: 0, modifiedMs: Date.now(), refusal: entry.reason };
    const source: Location = { kind: 'local', text: join(path, entry.name) };
    yield { source, ...info, etag: '', target: childLocation(folder, name) };
  }
}

const needsRecursive = (source: Location): UsageError =>
  new UsageError(`To copy or move '${source.text}' the --recursive flag is required.`);

async function* planObject(
  source: RemoteLocation,
  target: Location,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  const { signal } = options;
  if (source.key === '' || source.key.endsWith('/')) throw needsRecursive(source);
  if (options.rewindMs !== undefined) {
    for await (const version of walkObjectsAt(source.s3, source.bucket, source.key, options.rewindMs, signal)) {
      if (version.key !== source.key) continue;
      yield { source, ...stateOfEntry(version), versionId: version.versionId, target };
      return;
    }
    throw new UsageError(`Object did not exist at \`${new Date(options.rewindMs).toUTCString()}\``);
  }
  const { versionId } = options;
  try {
    await refuseOtherKey(source, signal);
    yield { source, ...(await currentState({ ...source, versionId }, signal)), versionId, target };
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
      'Use --rewind to copy a prefix as it was at a point in time.',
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
  // Prefer a prefix or object with exactly this name. Otherwise a copy matches all keys that start with it.
  const isWholeFolder = !source.key.endsWith('/') && (await hasPrefix(source, `${source.key}/`, options.signal));
  const isNamed =
    options.isMove || (!isWholeFolder && (await isObject(source, options.signal)))
      ? await namedKeys(source, options.signal)
      : () => true;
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
    yield item;
  }
  if (count === 0 && other !== undefined) throw prefixOnlyError(source, other);
  if (count === 0 && options.beforeMs === undefined && options.afterMs === undefined) {
    throw new UsageError(`Object does not exist: nothing is stored under \`${sourceName(source)}\``);
  }
}

/** All keys under `prefix`; `leading` stands for the prefix in the target's names. */
async function* planKeys(
  source: RemoteLocation,
  prefix: string,
  leading: string,
  folder: Location,
  options: CopyPlanOptions,
): AsyncGenerator<CopyItem> {
  const { s3, bucket } = source;
  const walk =
    options.rewindMs === undefined
      ? walkObjects(s3, bucket, prefix, options.signal)
      : walkObjectsAt(s3, bucket, prefix, options.rewindMs, options.signal);
  for await (const entry of walk) {
    const name = leading + entry.key.slice(prefix.length);
    yield {
      source: remoteAt(source, bucket, entry.key),
      ...stateOfEntry(entry),
      versionId: 'versionId' in entry && options.rewindMs !== undefined ? (entry.versionId as string) : undefined,
      target: childLocation(folder, name),
      refusal: folder.kind === 'local' ? refusalOf(name, entry.sizeBytes) : undefined,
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
  const problem = fileNameProblem(key);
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
