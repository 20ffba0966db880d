/**
 * Records in a version's metadata that a change must be replicated, in the commit that makes the change, and reports
 * the change to `onRecorded` afterwards. A target is a server that the bucket replicates to; a site is a peer in site
 * replication.
 */
import type { Clock } from '../../../shared/base/index.js';
import {
  afterCreation,
  afterDeletion,
  afterMarking,
  afterReplicaUpdate,
  afterSiteDeletion,
  afterUpdate,
  awaitsDeletion,
  isPendingFor,
  isReplica,
  notForwarded,
  replicationRules,
  siteArns,
  tagsOf,
  type BucketSettings,
} from '../../../shared/bucket/index.js';
import {
  isPurged,
  msToNs,
  nsToMs,
  type DeleteMarker,
  type ObjectVersion,
  type Version,
} from '../../../shared/format/index.js';
import type { DeleteOptions } from '../types.js';

/** A committed change that concerns replication. */
export interface RecordedChange {
  readonly bucket: string;
  readonly key: string;
  /** For each target that lacks the change: how much its backlog has grown. */
  readonly targets: readonly { readonly arn: string; readonly count: number; readonly bytes: number }[];
  /** The size of the version, if it is a replica from another server. */
  readonly receivedBytes?: number;
  /** The version that a client has permanently deleted, on this site or on another. */
  readonly deleted?: { readonly versionId: string; readonly modifiedMs: number };
}

export interface RecorderOptions {
  readonly settings: { read(bucket: string): Promise<BucketSettings> };
  readonly clock: Clock;
  /**
   * Called after the operation. The client's request waits for this callback, but holds no lock meanwhile. Never
   * rejects.
   */
  readonly onRecorded: ((change: RecordedChange) => Promise<void>) | undefined;
}

/**
 * For one operation on one key. The methods that return a record are called under the object's lock, and apply the
 * bucket's current replication rules.
 */
export class ChangeRecorder {
  #change: RecordedChange | undefined;
  #deleted: RecordedChange['deleted'];

  constructor(
    private readonly options: RecorderOptions,
    private readonly bucket: string,
    private readonly key: string,
  ) {}

  /** Reports the change also if the operation fails, because a failed commit may still become visible. */
  async reporting<T>(operation: Promise<T>): Promise<T> {
    try {
      const result = await operation;
      if (this.#deleted !== undefined)
        this.#change = { bucket: this.bucket, key: this.key, targets: [], ...this.#change, deleted: this.#deleted };
      return result;
    } finally {
      if (this.#change !== undefined) await this.options.onRecorded?.(this.#change);
    }
  }

  async recordsDeletions(): Promise<boolean> {
    const settings = await this.options.settings.read(this.bucket);
    return replicationRules(settings).length > 0;
  }

  async created(version: ObjectVersion): Promise<ObjectVersion> {
    if (isReplica(version))
      this.#change = { bucket: this.bucket, key: this.key, targets: [], receivedBytes: version.size };
    const settings = await this.#settings();
    if (settings === undefined) return version;
    return this.#track(settings, undefined, afterCreation(settings, this.key, version, this.#nowNs));
  }

  /** @param latest reads the version that the marker hides; only rules with tags need it */
  async marked(marker: DeleteMarker, latest: () => Promise<Version | undefined>): Promise<DeleteMarker> {
    const settings = await this.#settings();
    if (settings === undefined) return marker;
    const hasTags = replicationRules(settings).some(({ tags, deleteMarkers }) => deleteMarkers && tags.length > 0);
    const hidden = hasTags ? await latest() : undefined;
    const location = { key: this.key, tags: hidden === undefined ? '' : tagsOf(hidden) };
    return this.#track(settings, undefined, afterMarking(settings, location, marker, this.#nowNs));
  }

  /** Like `marked`, for a delete marker that must not be replicated. */
  async markedLocally(marker: DeleteMarker): Promise<DeleteMarker> {
    const settings = await this.#settings();
    return settings === undefined ? marker : notForwarded(settings, this.key, marker);
  }

  async updated(before: ObjectVersion, after: ObjectVersion): Promise<ObjectVersion> {
    const settings = await this.#settings();
    if (settings === undefined) return after;
    const marked = afterUpdate(settings, this.key, { before, after }, this.#nowNs);
    return marked === after ? after : this.#track(settings, before, marked);
  }

  /** Like `updated`, for a change that a replication source has sent. */
  async received(before: ObjectVersion, after: ObjectVersion): Promise<ObjectVersion> {
    const marked = afterReplicaUpdate(before, after);
    const settings = marked === after ? undefined : await this.#settings();
    return settings === undefined ? after : this.#track(settings, before, marked);
  }

  /**
   * What happens to a deleted version. It is removed, or replaced by a tombstone (a hidden record that stays until the
   * deletion is replicated), or kept because it is a tombstone already.
   */
  async deleted(
    version: Version,
    { isLocal, isReplicated }: Pick<DeleteOptions, 'isLocal' | 'isReplicated'>,
  ): Promise<DeleteMarker | 'remove' | 'keep'> {
    const settings = await this.options.settings.read(this.bucket);
    if (isPurged(version.metaSys)) return awaitsDeletion(settings, version) ? 'keep' : 'remove';
    if (isLocal === true && isReplicated !== true) return 'remove';
    if (siteArns(settings).length > 0)
      this.#deleted = { versionId: version.versionId, modifiedMs: nsToMs(version.modTimeNs || this.#nowNs) };
    if (replicationRules(settings).length === 0) return 'remove';
    const tombstone =
      isLocal === true
        ? afterSiteDeletion(settings, version, this.#nowNs)
        : afterDeletion(settings, this.key, version, this.#nowNs);
    return tombstone === undefined ? 'remove' : this.#track(settings, version, tombstone);
  }

  /**
   * For the deletion of a version that this server lacks but a target may have: the tombstone to write; undefined if no
   * rule replicates its deletion.
   */
  async deletedAbsent(versionId: string): Promise<DeleteMarker | undefined> {
    const unknown = { kind: 'delete-marker', versionId, modTimeNs: 0n, metaSys: new Map(), isFree: false } as const;
    const outcome = await this.deleted(unknown, {});
    return typeof outcome === 'object' ? outcome : undefined;
  }

  /** Call this if the operation turned out to change nothing, so that no change is reported. */
  discard(): void {
    this.#change = undefined;
  }

  get #nowNs(): bigint {
    return msToNs(this.options.clock.now());
  }

  /** Undefined for a bucket without replication rules. */
  async #settings(): Promise<BucketSettings | undefined> {
    const settings = await this.options.settings.read(this.bucket);
    return replicationRules(settings).length === 0 ? undefined : settings;
  }

  #track<V extends Version>(settings: BucketSettings, before: Version | undefined, after: V): V {
    const sizeOf = (version: Version): number => (version.kind === 'object' ? version.size : 0);
    const targets = [...new Set(replicationRules(settings).map(({ arn }) => arn))]
      .filter((arn) => isPendingFor(after, arn))
      .map((arn) =>
        before !== undefined && isPendingFor(before, arn)
          ? { arn, count: 0, bytes: sizeOf(after) - sizeOf(before) }
          : { arn, count: 1, bytes: sizeOf(after) },
      );
    if (targets.length > 0) this.#change = { bucket: this.bucket, key: this.key, targets };
    return after;
  }
}
