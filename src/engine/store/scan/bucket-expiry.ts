/**
 * Lifecycle expiration. The scan only nominates versions. Each deletion is decided again under the object's lock, from
 * the bucket's current settings and the versions that a quorum of drives holds at that moment.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  errorMessage,
  forEachParallel,
  getOrInsert,
  isStorageError,
  StorageError,
} from '../../../shared/base/index.js';
import {
  awaitsReplication,
  datedVersion,
  DAY_MS,
  dueNow,
  expiryRules,
  isJoining,
  keptUntilMs,
  midnightAfter,
  type BucketSettings,
  type DatedVersion,
  type Expiry,
} from '../../../shared/bucket/index.js';
import { decodeVersion, isHidden, nsToMs, type Version, type XlVersionEntry } from '../../../shared/format/index.js';
import type { BucketSettingsFile } from '../settings/bucket-settings.js';
import { searched, objectRef, type StoreContext } from '../context.js';
import type { SetKey } from '../list/set-keys.js';
import type { DeleteOptions, ObjectStore, VersionInfo } from '../types.js';
import { keyVersions } from '../commit/key-versions.js';
import { SEVERAL_MAX } from '../commit/several.js';
import type { BucketScan, ScanVisitor } from './hooks.js';
import { noScanTotals, type ScanTotals } from './totals.js';

/**
 * Keys are expired in rounds: the keys that are nominated while one round runs form the next. The scan pauses while
 * this many keys wait for the next round.
 */
const ROUND_KEYS = 64;

interface BucketExpiryOptions {
  readonly bucket: string;
  /** When the scan of the bucket began. */
  readonly nowMs: number;
  readonly remove: ObjectStore['delete'];
  readonly settings: Pick<BucketSettingsFile, 'read'>;
  readonly context: StoreContext;
  readonly fail: BucketScan['fail'] | undefined;
  readonly totals: ScanTotals;
}

/** The visitor that expires a bucket's objects; undefined where the bucket has no lifecycle rules. */
export function expiryIn(
  context: StoreContext,
  settings: BucketExpiryOptions['settings'],
  remove: ObjectStore['delete'],
): (
  bucket: string,
  nowMs: number,
  fail?: BucketScan['fail'],
  totals?: ScanTotals,
) => Promise<BucketExpiry | undefined> {
  return async (bucket, nowMs, fail, totals = noScanTotals()) => {
    try {
      const current = await settings.read(bucket);
      if (expiryRules(current).length === 0) return undefined;
      return new BucketExpiry(current, { context, bucket, nowMs, remove, settings, fail, totals });
    } catch (error) {
      if (!isStorageError(error)) throw error;
      const { message: reason } = error;
      context.log.warn('lifecycle expiration is skipped for a bucket whose rules cannot be read', { bucket, reason });
      fail?.({ bucket, key: '', reason });
      return undefined;
    }
  };
}

/** The rules as applied to the versions of a key. */
interface Evaluation {
  readonly versions: readonly ListedVersion[];
  readonly byId: ReadonlyMap<string, ListedVersion>;
  readonly due: ReadonlyMap<ListedVersion, Expiry<ListedVersion>>;
}

class BucketExpiry implements ScanVisitor {
  /**
   * The running round of deletions. The deletions of all its keys start together, so that each drive can receive them
   * in one message and sync them together.
   */
  #round: Promise<void> | undefined;
  readonly #waiting: (() => Promise<void>)[] = [];
  /** The settings as last read. Once a rule is removed, the rest of the scan nominates nothing for it. */
  #settings: BucketSettings;
  /**
   * Caches the evaluation of each version list that was read under a key's lock. The deletions in one transaction get
   * the same list, and so share one evaluation.
   */
  readonly #evaluations = new WeakMap<readonly XlVersionEntry[], Promise<Evaluation>>();
  #removed = 0;
  #failed = 0;
  #reason = '';

  constructor(
    settings: BucketSettings,
    private readonly options: BucketExpiryOptions,
  ) {
    this.#settings = settings;
  }

  visit({ key, versions, isSame }: SetKey): Promise<void> | undefined {
    this.options.totals.lifecycleVersions += versions.length;
    const listed = this.#listed(versions);
    const due = this.#due(key, listed);
    const isOnlyPool = searched(this.options.context).pools.length === 1;
    if (due.length === 0 && (isOnlyPool || !this.#mayBeDueAsNoncurrent(key, listed))) return undefined;
    const isWhole = isSame && isOnlyPool;
    this.#waiting.push(() => this.#expireKey(key, isWhole ? due : undefined));
    if (this.#round === undefined) this.#startRound();
    return this.#waiting.length < ROUND_KEYS ? undefined : this.#round;
  }

  #startRound(): void {
    const keys = this.#waiting.splice(0);
    this.#round =
      keys.length === 0 ? undefined : Promise.all(keys.map((expire) => expire())).then(() => this.#startRound());
  }

  /** Waits for the deletions in progress and logs the totals. */
  async end(): Promise<void> {
    while (this.#round !== undefined) await this.#round;
    const { bucket, context } = this.options;
    const { log } = context;
    if (this.#removed > 0) log.info('lifecycle rules expired objects', { bucket, versions: this.#removed });
    if (this.#failed > 0)
      log.warn('some expired versions could not be deleted; the next scan cycle retries', {
        bucket,
        versions: this.#failed,
        reason: this.#reason,
      });
  }

  #listed(versions: readonly XlVersionEntry[]): ListedVersion[] {
    return versions
      .filter((entry) => !isHidden(entry))
      .map((entry, index) => new ListedVersion(entry, index === 0, this.#settings));
  }

  #due(key: string, versions: readonly ListedVersion[]): Expiry<ListedVersion>[] {
    const { nowMs, context } = this.options;
    if (isJoining(this.#settings, nowMs)) return [];
    // Use the earlier of the scan's start and now, so that nothing expires early if the clock was set back meanwhile.
    const earliestMs = Math.min(nowMs, context.clock.now());
    return dueNow(expiryRules(this.#settings), key, versions, earliestMs, context.lifecycleDayMs);
  }

  /**
   * True if a version in this pool could be due under a rule for noncurrent versions, because another pool may have a
   * newer version. When the version became noncurrent is unknown, so the earliest possible time is assumed: the time
   * when it was written.
   */
  #mayBeDueAsNoncurrent(key: string, versions: readonly ListedVersion[]): boolean {
    const { nowMs, context } = this.options;
    const oldestMs = versions.at(-1)?.modTimeMs ?? Infinity;
    return expiryRules(this.#settings).some(
      ({ isEnabled, filter, noncurrent }) =>
        isEnabled &&
        noncurrent !== undefined &&
        key.startsWith(filter.prefix ?? '') &&
        midnightAfter(oldestMs, noncurrent.days ?? 0, context.lifecycleDayMs ?? DAY_MS) < nowMs,
    );
  }

  /** Reads the bucket's settings again, and applies its lifecycle rules to `entries`. */
  async #evaluate(key: string, entries: readonly XlVersionEntry[]): Promise<Evaluation> {
    const current = await this.options.settings.read(this.options.bucket);
    // Parse the rules before keeping the settings. Invalid rules then throw here, for this key, and not later in
    // `visit`.
    expiryRules(current);
    this.#settings = current;
    const versions = this.#listed(entries);
    return {
      versions,
      byId: new Map(versions.map((version) => [version.entry.header.versionId, version])),
      due: new Map(this.#due(key, versions).map((expiry) => [expiry.version, expiry])),
    };
  }

  /** @param nominated the due expirations if the scan saw all versions of the key; otherwise they are looked up here */
  async #expireKey(key: string, nominated: readonly Expiry<ListedVersion>[] | undefined): Promise<void> {
    const { bucket, context } = this.options;
    this.options.totals.expiring++;
    try {
      const due = nominated ?? [
        ...(await this.#evaluate(key, await keyVersions(context, objectRef(bucket, key)))).due.values(),
      ];
      // Concurrent deletions share a transaction. The latest version goes last, so that no older one becomes current.
      const older = due.filter(({ version }) => !version.isLatest);
      await forEachParallel(older, SEVERAL_MAX, (expiry) => this.#expireVersion(key, expiry));
      for (const expiry of due) if (expiry.version.isLatest) await this.#expireVersion(key, expiry);
    } catch (error) {
      // The next cycle evaluates the key again.
      if (isStorageError(error, 'precondition-failed')) return;
      this.#failed++;
      this.#reason = errorMessage(error);
      this.options.fail?.({ bucket: this.options.bucket, key, reason: this.#reason });
    } finally {
      this.options.totals.expiring--;
    }
  }

  async #expireVersion(key: string, expiry: Expiry<ListedVersion>): Promise<void> {
    const { bucket, remove } = this.options;
    const { versionId } = expiry.version.entry.header;
    const precondition: DeleteOptions['precondition'] = async (current, versions) => {
      if (
        current === undefined ||
        !expiry.version.is(current) ||
        !(await this.#isStillDue(key, expiry, current, await versions()))
      )
        throw new StorageError('precondition-failed', `${bucket}/${key} is no longer due to expire`);
    };
    try {
      await remove(bucket, key, expiry.takes === 'object' ? { precondition } : { versionId, precondition });
      this.#removed++;
      this.options.totals[expiry.takes === 'object' ? 'expiredObjects' : 'expiredVersions']++;
    } catch (error) {
      // A locked version is no failure. It stays due, and a later scan deletes it once its object lock has ended.
      if (!isStorageError(error, 'object-locked')) throw error;
    }
  }

  /** The caller holds the object's lock. `target` is the version that the deletion would affect. */
  async #isStillDue(
    key: string,
    nominated: Expiry<ListedVersion>,
    target: VersionInfo,
    entries: readonly XlVersionEntry[],
  ): Promise<boolean> {
    const { versions, byId, due } = await getOrInsert(this.#evaluations, entries, () => this.#evaluate(key, entries));
    // Take `isLatest` from the versions of all pools, because `target.isLatest` is true for the newest one in each
    // pool.
    const current = byId.get(target.versionId);
    if (current?.is(target) !== true || current.isLatest !== nominated.version.isLatest) return false;
    const expiry = current.useRecord(target)
      ? this.#due(key, versions).find(({ version }) => version === current)
      : due.get(current);
    if (expiry === undefined || (expiry.takes === 'object') !== (nominated.takes === 'object')) return false;
    // Permanently deleting the latest version while an older one remains would make that one current again.
    return expiry.takes === 'object' || !current.isLatest || versions.length === 1;
  }
}

/** A version as a scan sees it. Its record is decoded only once it is old enough for a rule. */
class ListedVersion implements DatedVersion {
  readonly modTimeMs: number;
  readonly isDeleteMarker: boolean;
  #decoded: Version | undefined;
  #dated: DatedVersion | undefined;

  constructor(
    readonly entry: XlVersionEntry,
    readonly isLatest: boolean,
    private readonly settings: BucketSettings,
  ) {
    this.modTimeMs = nsToMs(entry.header.modTimeNs);
    this.isDeleteMarker = entry.header.type === 'delete-marker';
  }

  is({ versionId, modTimeNs }: VersionInfo): boolean {
    const { header } = this.entry;
    return versionId === header.versionId && modTimeNs === header.modTimeNs;
  }

  /**
   * Takes the tags and the replication state from `version`, the record that a read of this version returns. Returns
   * true if its metadata differs from the record that was used so far.
   */
  useRecord(version: Version): boolean {
    const metadataOf = (one: Version): unknown[] => [one.metaSys, one.kind === 'object' && one.metaUser];
    if (isDeepStrictEqual(metadataOf(this.#version), metadataOf(version))) return false;
    [this.#decoded, this.#dated] = [version, undefined];
    return true;
  }

  get size(): number {
    return (this.#dated ??= datedVersion(this.#version)).size;
  }

  get tags(): ReadonlyMap<string, string> {
    return (this.#dated ??= datedVersion(this.#version)).tags;
  }

  get keptUntilMs(): number {
    return keptUntilMs(this.#version);
  }

  get awaitsReplication(): boolean {
    return this.settings.documents.has('ReplicationConfigXML') && awaitsReplication(this.#version, this.settings);
  }

  get #version(): Version {
    return (this.#decoded ??= decodeVersion(this.entry));
  }
}
