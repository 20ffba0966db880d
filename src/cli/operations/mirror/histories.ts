/** Pairs the versions of each key in two buckets, for `mirror --versions` and `diff --versions`. Nothing is stored for it. */
import { errorMessage, mapInOrder, UsageError } from '../../../shared/base/index.js';
import { ConnectionError, derivedVersionId, type VersionEntry } from '../../../shared/client/index.js';
import { historiesInOrder } from '../objects/key-order.js';
import type { TransferContext } from '../transfer/context.js';
import { childLocation, locationName, type Location, type RemoteLocation } from '../transfer/location.js';
import { checkLockVisible } from '../transfer/to-object.js';
import { differenceOf, type CompareOptions, type Difference } from './differences.js';
import { KnownPairs } from './known-pairs.js';
import { BARE, bucketNames, openObject, versionEntry, type MirrorEntry } from './listing.js';
import { ContentComparison } from './same-content.js';
import { describeFully, differingMetadata, missingProtection } from './same-properties.js';
import { mergeByName } from './side-by-side.js';

const COMPARE_PARALLEL = 8;
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

/** The versions and delete markers of one name on both sides, oldest first. */
export interface History {
  readonly name: string;
  readonly originals: readonly VersionEntry[];
  readonly copies: readonly VersionEntry[];
}

export interface BucketPair {
  readonly source: RemoteLocation;
  readonly target: RemoteLocation;
  /** Precedes each name in filters and results: `BUCKET/` if the command names two servers, and otherwise empty. */
  readonly path: string;
}

export const isServer = (location: Location): location is RemoteLocation & { readonly bucket: '' } =>
  location.kind === 'remote' && location.bucket === '';

/** Throws UsageError. */
export function inBucket(location: Location): RemoteLocation {
  if (location.kind === 'remote' && location.bucket !== '') return location;
  throw new UsageError(
    `--versions requires two aliases, or a bucket or prefix on both sides, but \`${location.text}\` names no bucket.`,
  );
}

export async function* listHistories(
  source: RemoteLocation,
  target: RemoteLocation,
  signal: AbortSignal,
): AsyncGenerator<History> {
  async function* list({
    s3,
    bucket,
    key: prefix,
  }: RemoteLocation): AsyncGenerator<{ name: string; versions: VersionEntry[] }> {
    for await (const all of historiesInOrder({ s3, bucket, prefix, signal })) {
      const [latest] = all;
      const name = latest.key.slice(prefix.length);
      // MinIO and mts keep no history of a folder object.
      const versions = latest.key.endsWith('/') ? [latest].filter((each) => !each.isDeleteMarker) : all.toReversed();
      if (name !== '') yield { name, versions };
    }
  }
  for await (const [name, from, to] of mergeByName(list(source), list(target)))
    yield { name, originals: from?.versions ?? [], copies: to?.versions ?? [] };
}

/** The ID of a version's copy on MinIO and mts. They accept only UUIDs, and a null version must not replace another. */
export function copyIdOf(version: VersionEntry, { name, copies }: History): string {
  const { versionId, modifiedAt, isDeleteMarker, sizeBytes, etag } = version;
  if (UUID.test(versionId)) return versionId;
  if (versionId !== 'null') return derivedVersionId(name, versionId);
  const derived = derivedVersionId(name, modifiedAt.getTime(), isDeleteMarker ? '' : etag);
  const taken = copies.find((each) => each.versionId === derived) ?? copies.find((each) => each.versionId === 'null');
  const isSame =
    taken?.versionId === 'null' &&
    taken.modifiedAt.getTime() === modifiedAt.getTime() &&
    taken.sizeBytes === sizeBytes &&
    taken.isDeleteMarker === isDeleteMarker;
  return isSame || (taken === undefined && !isDeleteMarker) ? 'null' : derived;
}

export async function areAlike(
  name: string,
  a: VersionEntry,
  b: VersionEntry,
  content: ContentComparison,
): Promise<boolean> {
  if (a.isDeleteMarker || b.isDeleteMarker) return a.isDeleteMarker === b.isDeleteMarker;
  return content.areEqual(versionEntry(name, a), versionEntry(name, b));
}

/**
 * Finds the copy of each version by its ID. For a target that assigns its own IDs, `content` is given, and versions are
 * matched by content and order, up to the first without a copy. The target may have more versions in between.
 */
export async function matchVersions(
  history: History,
  content?: ContentComparison,
): Promise<Map<VersionEntry, VersionEntry>> {
  const { name, originals, copies } = history;
  const positions = new Map(copies.map(({ versionId }, at) => [versionId, at]));
  const byId = originals.map((each) => positions.get(copyIdOf(each, history)));
  const claimed = new Set(byId);
  const matches = new Map<VersionEntry, VersionEntry>();
  let next = 0;
  for (const [index, original] of originals.entries()) {
    let at = byId[index];
    for (; content !== undefined && at === undefined && next < copies.length; next++)
      if (!claimed.has(next) && (await areAlike(name, original, copies[next] as VersionEntry, content))) at = next;
    if (at === undefined) continue;
    matches.set(original, copies[at] as VersionEntry);
    next = Math.max(next, at + 1);
  }
  return matches;
}

/** Like `compareFolders`, for every version with its metadata, tags and lock, and for their order. */
export async function* compareVersions(
  first: Location,
  second: Location,
  memoryDir: string,
  context: TransferContext,
  onUnreadable: (error: Error) => void,
  options: CompareOptions,
): AsyncGenerator<Difference, void> {
  const compare = (a: Location, b: Location, path: string): AsyncGenerator<Difference, void> =>
    compareBucket({ source: inBucket(a), target: inBucket(b), path }, memoryDir, context, onUnreadable, options);
  if (!isServer(first) || !isServer(second)) return yield* compare(first, second, '');
  const [here, there] = [await bucketNames(first, context.signal), await bucketNames(second, context.signal)];
  for (const bucket of [...new Set([...here, ...there])].sort()) {
    const path = `${bucket}/`;
    const named = (entry: MirrorEntry | undefined): MirrorEntry | undefined =>
      entry && { ...entry, name: path + entry.name };
    if (options.filter?.skipsDirectory(path) === true) continue;
    const [a, b] = [here, there].map((names) => (names.includes(bucket) ? { ...BARE, name: path } : undefined));
    if (a === undefined || b === undefined) yield differenceOf(a, b);
    else
      for await (const found of compare(childLocation(first, path), childLocation(second, path), path))
        yield { ...found, first: named(found.first), second: named(found.second) };
  }
}

async function* compareBucket(
  { source: first, target: second, path }: BucketPair,
  memoryDir: string,
  context: TransferContext,
  onUnreadable: (error: Error) => void,
  { filter, isDownloading = false }: CompareOptions,
): AsyncGenerator<Difference, void> {
  const known = await KnownPairs.open(isDownloading ? undefined : memoryDir, first, second);
  const content = new ContentComparison(first, second, known, context, true);
  const areEqual = async (a: MirrorEntry, b: MirrorEntry): Promise<boolean> => {
    if (!(await content[isDownloading ? 'haveSameBytes' : 'areEqual'](a, b))) return false;
    const [original, copy] = [openObject(first, a, context), openObject(second, b, context)];
    const hidden = await checkLockVisible(original, locationName(childLocation(second, b.name)), context);
    if (hidden !== undefined) throw hidden;
    const fields = differingMetadata(...(await Promise.all([describeFully(original), describeFully(copy)])));
    return fields.length === 0 && (await missingProtection(original, copy)) === undefined;
  };
  const compare = async (history: History): Promise<Difference[]> => {
    const { name, originals, copies } = history;
    if (filter?.selects(path + name) === false) return [];
    const matches = await matchVersions(history, content);
    const matched = new Set(matches.values());
    const inOrder = copies.filter((each) => matched.has(each)).values();
    const differences: Difference[] = [];
    for (const original of originals) {
      const copy = matches.get(original);
      const [a, b] = [versionEntry(name, original), copy && versionEntry(name, copy)];
      const isInPlace =
        copy !== undefined && inOrder.next().value === copy && copy.isDeleteMarker === original.isDeleteMarker;
      if (b === undefined || !isInPlace || !(original.isDeleteMarker || (await areEqual(a, b))))
        differences.push(differenceOf(a, b));
    }
    for (const copy of copies)
      if (!matched.has(copy)) differences.push(differenceOf(undefined, versionEntry(name, copy)));
    return differences;
  };
  const histories = listHistories(first, second, context.signal);
  const compared = mapInOrder(histories, COMPARE_PARALLEL, (history) =>
    compare(history).catch((error: unknown) => {
      if (context.signal.aborted || error instanceof ConnectionError) throw error;
      onUnreadable(new Error(`\`${path}${history.name}\` cannot be read: ${errorMessage(error)}`));
      return [];
    }),
  );
  for await (const differences of compared) yield* differences;
  known.save(false);
}
