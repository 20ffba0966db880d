/** `mirror --versions`: adds the versions and delete markers that the target lacks, oldest first. It removes nothing. */
import { forEachParallel, matchesWildcard, UsageError } from '../../../shared/base/index.js';
import {
  acceptsReplicas,
  INSPECTION_HEADERS,
  isS3Error,
  sendMarker,
  type VersionEntry,
  type VersionOrigin,
} from '../../../shared/client/index.js';
import { NameFilter } from '../filter/name-filter.js';
import type { TransferContext } from '../transfer/context.js';
import { copyItem } from '../transfer/copy-item.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { childLocation, locationName, type Location, type RemoteLocation } from '../transfer/location.js';
import { addressOf } from '../transfer/real-path.js';
import type { TransferTotals } from '../transfer/totals.js';
import { TreeCopy } from '../transfer/tree-copy.js';
import {
  areAlike,
  bucketNames,
  copyIdOf,
  inBucket,
  isServer,
  listHistories,
  matchVersions,
  type BucketPair,
  type History,
} from './histories.js';
import { KnownPairs } from './known-pairs.js';
import { requireVersioning, versionEntry } from './listing.js';
import { copyItemFor, refuseNesting } from './plan.js';
import { isForAll, type MirrorListener, type MirrorRunOptions } from './run.js';
import { ContentComparison } from './same-content.js';
import { PropertyComparison } from './same-properties.js';
import { hasVersioning } from './buckets.js';

const KEY_PARALLEL = 10;

/** Failures of keys go to the listener, as do those of a server's buckets. Any other listing that fails is thrown. */
export async function mirrorVersions(
  from: Location,
  to: Location,
  options: MirrorRunOptions,
  context: TransferContext,
  listener: MirrorListener,
  totals: TransferTotals,
): Promise<void> {
  const { signal, transfer } = options;
  if (!isServer(from) || !isServer(to))
    return mirrorBucket({ source: inBucket(from), target: inBucket(to), path: '' }, options, context, listener, totals);
  const filter = new NameFilter(options);
  const present = await bucketNames(to, signal);
  for (const name of await bucketNames(from, signal)) {
    const path = `${name}/`;
    if (filter.excludes(path) || filter.skipsDirectory(path)) continue;
    // A dry run has reported the new bucket as a whole.
    if (transfer.dryRun !== undefined && !present.includes(name)) continue;
    const [source, target] = [inBucket(childLocation(from, name)), inBucket(childLocation(to, name))];
    try {
      await mirrorBucket({ source, target, path }, options, context, listener, totals);
    } catch (error) {
      if (signal.aborted || (isForAll(error) && !options.isSkippingErrors)) throw error;
      totals.failedCount += 1;
      listener.onObstacle(source, error as Error);
    }
  }
}

async function mirrorBucket(
  { source, target, path }: BucketPair,
  options: MirrorRunOptions,
  context: TransferContext,
  listener: MirrorListener,
  totals: TransferTotals,
): Promise<void> {
  const { signal, transfer } = options;
  if ((await addressOf(source)) === (await addressOf(target)))
    throw new UsageError('The source and the target are the same.');
  await refuseNesting(source, target, options);
  const isVersioned = await hasVersioning(target.s3, target.bucket);
  const acceptsIds = await acceptsReplicas(target.s3, signal);
  const isUnversioned = acceptsIds && !isVersioned && !(await hasVersioning(source.s3, source.bucket));
  const excludedPrefixes = isUnversioned ? [] : (await requireVersioning(target, '--versions')).excludedPrefixes;
  const known = await KnownPairs.open(options.memoryDir, source, target);
  const copier = new HistoryCopier(source, target, options, context, listener, totals, known);
  const filter = new NameFilter(options);
  // It copies the folder objects of the prefix itself and of the directories that a filter selects only in part.
  const tree = new TreeCopy(
    source,
    target,
    { isPreserving: true, isDryRun: transfer.dryRun !== undefined, overwrites: options.isOverwriting ? 'all' : 'none' },
    context,
  );
  const onFailed = (location: Location, error: unknown): void => {
    totals.failedCount += 1;
    listener.onObstacle(location, error as Error);
  };
  await forEachParallel(
    listHistories(source, target, signal),
    transfer.itemParallel || KEY_PARALLEL,
    async (history) => {
      const { name, originals } = history;
      if (originals.length === 0 || !filter.selects(path + name)) return;
      try {
        if (excludedPrefixes.some((prefix) => matchesWildcard(`${prefix}*`, target.key + name)))
          throw new UsageError('The target excludes it from versioning, so its versions would overwrite each other.');
        await (isUnversioned ? copier.copyUnversioned(history) : copier.copy(history, acceptsIds));
        tree.use(name);
      } catch (error) {
        if (signal.aborted || (isForAll(error) && !options.isSkippingErrors)) throw error;
        onFailed(childLocation(source, name), error);
      }
    },
  );
  await tree.finish(onFailed);
  if (transfer.dryRun === undefined) await known.save(false);
}

/** The times of the copies. Those that a listing shows as equal are a nanosecond apart, which keeps their order. */
function timesOf(versions: readonly VersionEntry[]): string[] {
  let [lastMs, ns] = [0, 0];
  return versions.map(({ modifiedAt }) => {
    [lastMs, ns] = modifiedAt.getTime() > lastMs ? [modifiedAt.getTime(), 0] : [lastMs, ns + 1];
    return new Date(lastMs).toISOString().replace('Z', `${String(ns).padStart(6, '0')}Z`);
  });
}

class HistoryCopier {
  readonly #content: ContentComparison;
  readonly #properties: PropertyComparison;

  constructor(
    private readonly source: RemoteLocation,
    private readonly target: RemoteLocation,
    private readonly options: MirrorRunOptions,
    private readonly context: TransferContext,
    private readonly listener: MirrorListener,
    private readonly totals: TransferTotals,
    known: KnownPairs,
  ) {
    // A version that cannot be compared must not be taken for a missing one.
    this.#content = new ContentComparison(source, target, known, context, true);
    this.#properties = new PropertyComparison(
      source,
      target,
      { ...options.transfer, isOverwriting: options.isOverwriting },
      known,
      context,
    );
  }

  /** Stops at the first failure, so that no version arrives before an older one. */
  async copy(history: History, acceptsIds: boolean): Promise<void> {
    const { name, originals } = history;
    const isFolder = name.endsWith('/');
    let keepsIds = acceptsIds && !isFolder;
    let matches = await matchVersions(history, keepsIds ? undefined : this.#content);
    let current = history.copies.at(-1);
    const times = timesOf(originals);
    const added: VersionEntry[] = [];
    for (const [index, version] of originals.entries()) {
      if (keepsIds && !matches.has(version)) {
        const origin = { versionId: copyIdOf(version, history), modTime: times[index] ?? '' };
        try {
          await this.#write(name, version, origin);
          added.push({ ...version, versionId: origin.versionId });
          if (current === undefined || current.modifiedAt <= version.modifiedAt) current = version;
          continue;
        } catch (error) {
          if (!isS3Error(error, 'AccessDenied')) throw error;
          keepsIds = false;
          matches = await matchVersions({ ...history, copies: [...history.copies, ...added] }, this.#content);
        }
      }
      const copy = matches.get(version);
      if (copy !== undefined) await this.#update(name, version, copy);
      else {
        await this.#write(name, (current = version));
        const reason = acceptsIds
          ? 'that requires s3:ReplicateObject and s3:ReplicateDelete'
          : 'only MinIO and mts accept them';
        if (!isFolder && this.options.transfer.dryRun === undefined)
          this.context.onLoss('version ID and time', locationName(childLocation(this.target, name)), reason);
      }
    }
    const latest = originals.at(-1);
    if (latest === undefined || current === undefined || current === latest || current === matches.get(latest)) return;
    // The target has a later version of its own, or one that the source has removed.
    if (history.copies.includes(current) && (await areAlike(name, latest, current, this.#content))) return;
    if (this.options.isOverwriting) return this.#write(name, latest);
    this.totals.conflictCount += 1;
    this.listener.onConflict(childLocation(this.target, name), 'content');
  }

  /** Copies the only version of a key with its time. It replaces another only with --overwrite. */
  async copyUnversioned({ name, originals, copies: [copy] }: History): Promise<void> {
    const [version, ...others] = originals;
    if (version === undefined || version.isDeleteMarker || others.length > 0)
      throw new UsageError('It has versions, but the target has no versioning.', 'See `mts version --help`.');
    const { isOverwriting } = this.options;
    const mayStay = !isOverwriting || copy?.modifiedAt.getTime() === version.modifiedAt.getTime();
    if (copy !== undefined && mayStay && (await areAlike(name, version, copy, this.#content)))
      return this.#update(name, version, copy);
    if (copy === undefined || isOverwriting)
      return this.#write(name, version, { versionId: '', modTime: version.modifiedAt.toISOString() });
    this.totals.conflictCount += 1;
    this.listener.onConflict(childLocation(this.target, name), 'content');
  }

  #itemOf(name: string, version: VersionEntry): CopyItem {
    return copyItemFor(this.source, this.target, versionEntry(name, version));
  }

  async #update(name: string, version: VersionEntry, copy: VersionEntry): Promise<void> {
    if (version.isDeleteMarker !== copy.isDeleteMarker || version.sizeBytes !== copy.sizeBytes)
      throw new UsageError(
        `The target has other content as version ${copy.versionId}.`,
        'Check it, and remove it with `mts rm --version-id`.',
      );
    const update = version.isDeleteMarker
      ? undefined
      : await this.#properties.updateFor(versionEntry(name, version), versionEntry(name, copy));
    if (typeof update === 'function') await this.#perform({ ...this.#itemOf(name, version), sizeBytes: 0 }, update);
    else this.totals.skippedCount += 1;
  }

  #write(name: string, version: VersionEntry, origin?: VersionOrigin): Promise<void> {
    const { options, context, totals } = this;
    const item = { ...this.#itemOf(name, version), origin };
    const [{ s3, bucket, key }, { signal }] = [inBucket(item.target), options];
    return this.#perform(item, async () => {
      if (!version.isDeleteMarker) {
        const evidence = await copyItem(item, options.transfer, context, (count) => (totals.movedBytes += count));
        return this.#content.remember(name, version.etag, evidence?.targetState ?? '');
      }
      if (origin === undefined) return void (await s3.delete(bucket, key, { signal }));
      // Another run may have added the marker since the listing.
      const isThere = await s3
        .head(bucket, key, { versionId: origin.versionId, signal, headers: INSPECTION_HEADERS })
        .then(
          () => true,
          (error: unknown) => {
            // A user who may only write gets 403, and has nothing but the listing to rely on.
            if (!isS3Error(error) || ![403, 404, 405].includes(error.status)) throw error;
            return error.status === 405;
          },
        );
      if (!isThere) await sendMarker({ s3, bucket, protocol: 'copy', signal }, key, origin);
    });
  }

  /** A version is reported once it is stored, because an attempt with its ID may be denied. */
  async #perform(item: CopyItem, work: () => Promise<void>): Promise<void> {
    const { totals } = this;
    totals.plan(item.sizeBytes);
    try {
      if (this.options.transfer.dryRun === undefined) await work();
      else totals.movedBytes += item.sizeBytes ?? 0;
    } catch (error) {
      totals.unplan(item.sizeBytes);
      throw error;
    }
    totals.settle('done');
    this.listener.onStart(item, totals);
  }
}
