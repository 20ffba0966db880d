/** `mirror --versions`: adds the versions and delete markers that the target lacks, oldest first. It removes nothing. */
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachParallel, matchesWildcard, UsageError } from '../../../shared/base/index.js';
import {
  acceptsReplicas,
  INSPECTION_HEADERS,
  isS3Error,
  sendMarker,
  type VersionEntry,
  type VersionOrigin,
} from '../../../shared/client/index.js';
import { hasVersioning } from '../buckets/create-like.js';
import { NameFilter } from '../filter/name-filter.js';
import { historyOf } from '../objects/key-order.js';
import { copyItem } from '../transfer/copy-item.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { Unprotected } from '../transfer/errors.js';
import { childLocation, locationName, type Location, type RemoteLocation } from '../transfer/location.js';
import { addressOf } from '../transfer/real-path.js';
import type { TransferTotals } from '../transfer/totals.js';
import { TreeCopy } from '../transfer/tree-copy.js';
import {
  areAlike,
  copyIdOf,
  inBucket,
  isServer,
  listHistories,
  matchVersions,
  type BucketPair,
  type History,
} from './histories.js';
import { KnownPairs } from './known-pairs.js';
import { bucketNames, copyItemFor, versionEntry } from './listing.js';
import { LostKeys } from './lost-keys.js';
import { MirrorFilter, type Mirror } from './options.js';
import { Outcomes, type MirrorListener } from './outcomes.js';
import { requireVersioning } from '../objects/rewind.js';
import { isForAll } from './copies.js';
import { ContentComparison } from './same-content.js';
import { PropertyComparison } from './same-properties.js';

const KEY_PARALLEL = 10;
const MARKER_ATTEMPTS_MAX = 8;

interface VersionsMirror extends Mirror {
  readonly listener: MirrorListener;
  readonly outcomes: Outcomes;
}

type BucketMirror = VersionsMirror & BucketPair;

/** Failures of keys go to the listener, as do those of a server's buckets. Any other listing that fails is thrown. */
export async function mirrorVersions(mirror: Mirror, listener: MirrorListener, totals: TransferTotals): Promise<void> {
  const { source: from, target: to, options } = mirror;
  const { signal, transfer } = options;
  const run = { ...mirror, listener, outcomes: new Outcomes(totals, listener) };
  if (!isServer(from) || !isServer(to))
    return mirrorBucket({ ...run, source: inBucket(from), target: inBucket(to), path: '' });
  const filter = new NameFilter(options);
  const present = await bucketNames(to, signal);
  for (const name of await bucketNames(from, signal)) {
    const path = `${name}/`;
    if (filter.excludes(path) || filter.skipsDirectory(path)) continue;
    // A dry run has reported the new bucket as a whole.
    if (transfer.dryRun !== undefined && !present.includes(name)) continue;
    const [source, target] = [childLocation(from, name), childLocation(to, name)];
    await mirrorBucket({ ...run, source, target, path }).catch((error: unknown) => fail(run, source, error));
  }
}

/** Records the failure of one key or bucket, and throws one that affects all. */
function fail({ options, outcomes }: VersionsMirror, location: Location, error: unknown): void {
  if (options.signal.aborted || (isForAll(error) && !options.isSkippingErrors)) throw error;
  outcomes.recordUnreadable(location, error);
}

async function mirrorBucket(mirror: BucketMirror): Promise<void> {
  const { source, target, path, options, context } = mirror;
  const { signal, transfer } = options;
  if ((await addressOf(source)) === (await addressOf(target)))
    throw new UsageError('The source and the target are the same.');
  await new MirrorFilter(mirror).refuseNesting();
  const isVersioned = await hasVersioning(target.s3, target.bucket);
  const acceptsIds = await acceptsReplicas(target.s3, signal);
  const isUnversioned = acceptsIds && !isVersioned && !(await hasVersioning(source.s3, source.bucket));
  const excludedPrefixes = isUnversioned ? [] : (await requireVersioning(target, '--versions')).excludedPrefixes;
  const known = await KnownPairs.open(options.memoryDir, source, target);
  const copier = new HistoryCopier(mirror, known);
  const filter = new NameFilter(options);
  // The TreeCopy copies the folder objects of the prefix itself and of directories that a filter selects only in part.
  const tree = new TreeCopy(
    source,
    target,
    { isPreserving: true, isDryRun: transfer.dryRun !== undefined, overwrites: options.isOverwriting ? 'all' : 'none' },
    context,
  );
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
        fail(mirror, childLocation(source, name), error);
      }
    },
  );
  await tree.finish(mirror.outcomes.recordUnreadable);
  if (transfer.dryRun === undefined) known.save(false);
}

/**
 * The modification time for the copy of each version. Listings show only milliseconds, so versions with the same listed
 * time get times that are a nanosecond apart, which keeps their order in the target.
 */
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
  readonly #lostKeys: LostKeys;

  constructor(
    private readonly mirror: BucketMirror,
    known: KnownPairs,
  ) {
    // Compare strictly: a version that cannot be read must not be taken for a missing one.
    this.#content = new ContentComparison(mirror.source, mirror.target, known, mirror.context, true);
    this.#properties = new PropertyComparison(mirror, known);
    this.#lostKeys = new LostKeys(mirror.source, mirror.options.signal);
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
        if (!isFolder && this.mirror.options.transfer.dryRun === undefined)
          this.mirror.context.onLoss(
            'version ID and time',
            locationName(childLocation(this.mirror.target, name)),
            reason,
          );
      }
    }
    const latest = originals.at(-1);
    if (latest === undefined || current === undefined || current === latest || current === matches.get(latest)) return;
    // The target's current version is not the copy of the source's latest: it was written on the target, or the source
    // has removed it. That is fine if the two are alike. Otherwise --overwrite copies the latest version again, on top.
    if (history.copies.includes(current) && (await areAlike(name, latest, current, this.#content))) return;
    const loss = await this.#lostKeys.check(name);
    if (loss instanceof Error) throw loss;
    if (this.mirror.options.isOverwriting) return this.#write(name, latest);
    this.#conflict(name);
  }

  /** Copies the only version of a key with its time. It replaces another only with --overwrite. */
  async copyUnversioned({ name, originals, copies: [copy] }: History): Promise<void> {
    const [version, ...others] = originals;
    if (version === undefined || version.isDeleteMarker || others.length > 0)
      throw new UsageError('It has versions, but the target has no versioning.', 'See `mts version --help`.');
    const { isOverwriting } = this.mirror.options;
    const mayStay = !isOverwriting || copy?.modifiedAt.getTime() === version.modifiedAt.getTime();
    if (copy !== undefined && mayStay && (await areAlike(name, version, copy, this.#content)))
      return this.#update(name, version, copy);
    if (copy === undefined || isOverwriting)
      return this.#write(name, version, { versionId: '', modTime: version.modifiedAt.toISOString() });
    this.#conflict(name);
  }

  #conflict(name: string): void {
    const { outcomes, target } = this.mirror;
    outcomes.record({ kind: 'conflict', location: childLocation(target, name), reason: 'content', name });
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
    const item = { ...copyItemFor(this.mirror, versionEntry(name, version)), sizeBytes: 0 };
    if (update instanceof Error) fail(this.mirror, item.source, update);
    else if (typeof update === 'function') await this.#perform(item, update);
    else this.mirror.outcomes.record({ kind: 'equal' });
  }

  #write(name: string, version: VersionEntry, origin?: VersionOrigin): Promise<void> {
    const { options, context, outcomes } = this.mirror;
    const item = { ...copyItemFor(this.mirror, versionEntry(name, version)), origin };
    const [target, { signal }] = [inBucket(item.target), options];
    return this.#perform(item, async () => {
      if (!version.isDeleteMarker) {
        const evidence = await copyItem(
          item,
          options.transfer,
          context,
          (count) => (outcomes.totals.movedBytes += count),
        );
        return this.#content.remember(name, version.etag, evidence?.targetState ?? '');
      }
      await (origin ? addMarker(target, origin, signal) : target.s3.delete(target.bucket, target.key, { signal }));
    });
  }

  /**
   * Runs a write and counts it. It is reported only after it has succeeded, because a write that keeps the version ID
   * may be denied and then repeated without the ID, which would report the version twice.
   */
  async #perform(item: CopyItem, work: () => Promise<void>): Promise<void> {
    const { options, outcomes, listener } = this.mirror;
    const { totals } = outcomes;
    totals.plan(item.sizeBytes);
    try {
      if (options.transfer.dryRun === undefined) await work();
      else totals.movedBytes += item.sizeBytes ?? 0;
    } catch (error) {
      totals.unplan(item.sizeBytes);
      // The version is stored, but lacks its lock or encryption. Record the failure, and continue with the later
      // versions.
      if (error instanceof Unprotected) return fail(this.mirror, item.source, error);
      throw error;
    }
    outcomes.record({ kind: 'copied' });
    listener.onStart(item, totals);
  }
}

/**
 * Adds a delete marker. On MinIO the same request removes a marker that another run has just added, so every request is
 * followed by a check.
 */
async function addMarker(
  { s3, bucket, key }: RemoteLocation,
  origin: VersionOrigin,
  signal: AbortSignal,
): Promise<void> {
  const { versionId } = origin;
  const isThere = (): Promise<boolean> =>
    s3.head(bucket, key, { versionId, signal, headers: INSPECTION_HEADERS }).then(
      () => true,
      async (error: unknown) => {
        if (!isS3Error(error) || ![403, 404, 405].includes(error.status)) throw error;
        if (error.status !== 403) return error.status === 405;
        // A user who may only write has nothing but the listing.
        return (await historyOf({ s3, bucket, key }, signal)).some((each) => each.versionId === versionId);
      },
    );
  for (let count = 0; !(await isThere()); count++) {
    if (count === MARKER_ATTEMPTS_MAX)
      throw new UsageError(
        `The delete marker ${versionId} keeps disappearing from the target.`,
        'Run one mirror at a time.',
      );
    // Wait a random time, because two runs that retry in step would remove each other's marker again.
    if (count > 0) await sleep(Math.random() * 20 * 2 ** count, undefined, { signal });
    if (count === 0 || !(await isThere())) await sendMarker({ s3, bucket, protocol: 'copy', signal }, key, origin);
  }
}
