/**
 * The interface of the store. It throws only StorageErrors with object-level codes, never those of a single drive.
 *
 * "Lock" has two meanings here. A callback that runs "under the lock" runs while no one else can write the key. A
 * version's lock (`VersionLock`, object-locked) is its S3 retention and legal hold.
 */
import type { FeedProgress } from '../../shared/base/index.js';
import type { BucketSettings, ReplicaUpdate, VersionLock, Versioning } from '../../shared/bucket/index.js';
import type { DigestName, RangeOwner } from '../../shared/hash/index.js';
import type {
  BriefObject,
  DeleteMarker,
  ObjectVersion,
  PartMeta,
  TierLocation,
  XlVersionEntry,
} from '../../shared/format/index.js';

export interface BucketInfo {
  readonly name: string;
  /** Milliseconds since 1970; year 1 (a negative number) if no metadata records the time. */
  readonly createdMs: number;
}

/** One version as clients see it. */
export type VersionInfo = (ObjectVersion | DeleteMarker) & {
  readonly key: string;
  readonly isLatest: boolean;
  /** Versions of this key, delete markers included; known in listings only. */
  readonly versionCount?: number;
  /** The modification time of the next newer version. Set for a noncurrent version that was requested by ID. */
  readonly replacedNs?: bigint;
};
export type ObjectInfo = Extract<VersionInfo, { kind: 'object' }>;

export interface ByteRange {
  readonly start: number;
  /** Bytes, from start. */
  readonly length: number;
}

/**
 * The bytes to store, and the digests to compute while streaming them. They are the client's bytes, unless the server
 * encrypts or compresses them.
 */
export interface Body {
  /** Exact length, or undefined if the client did not declare it. Fewer or more bytes fail with size-mismatch. */
  readonly size: number | undefined;
  /** The size that the client sends, if the stored bytes differ. Quotas count it. */
  readonly clientSize?: number | undefined;
  readonly stream: AsyncIterable<Uint8Array>;
  /** Digests of the bytes to compute (the MD5 for the etag is one of them). */
  readonly digests: readonly DigestName[];
  /** For a body of signed chunks: the chunks' ranges, which a digest thread hashes along with the digests. */
  readonly ranges?: RangeOwner | undefined;
  /**
   * If the server encrypts or compresses the stream: returns the progress of reading the client's original bytes;
   * undefined until the reading has begun.
   */
  readonly input?: () => FeedProgress | undefined;
}

/** A complete body that is stored only for the duration of its request. */
export interface SpooledBody {
  /** Reads from the start, and ends any earlier read. The buffers stay valid. */
  read(): AsyncIterable<Uint8Array>;
  /** Removes the body. Never rejects. */
  discard(): Promise<void>;
}

/**
 * The result of `finalize`, which is called after the last byte and before anything becomes visible. If `finalize`
 * throws, the write is aborted.
 */
export interface BodyMetadata {
  /** The etag to store (hex MD5). */
  readonly etag: string;
  /** The size that the client sent, if the stored bytes differ. */
  readonly clientSize?: number;
  /** Further internal metadata, e.g. the checksum record. */
  readonly metaSys?: ReadonlyMap<string, Uint8Array>;
  readonly metaUser?: ReadonlyMap<string, string>;
  /** Checksum of a part, kept in part.N.meta: name (`CRC32C`) -> base64. */
  readonly partChecksums?: ReadonlyMap<string, string>;
  /** Seek index of compressed data. */
  readonly index?: Uint8Array;
}
export type FinalizeBody = (digests: ReadonlyMap<DigestName, Uint8Array>, size: number) => BodyMetadata;

/** The attributes that a version keeps from its source. */
export interface Origin {
  /** `null` for the null version. */
  readonly versionId?: string;
  /** May be older than existing versions. */
  readonly modTimeNs?: bigint;
  /** True if a replication source sends the version: the bucket's default retention does not apply. */
  readonly isReplica?: boolean;
}

/** The store looks up the bucket's versioning itself, for puts and for deletes. */
export interface PutOptions {
  readonly origin?: Origin;
  /** The bytes count towards the bucket's quota, but may exceed it. */
  readonly ignoresQuota?: boolean;
  readonly metaUser: ReadonlyMap<string, string>;
  readonly metaSys?: ReadonlyMap<string, Uint8Array>;
  readonly storageClass?: string;
  /** The requested lock. Without a retention, the bucket's default applies. Locks are never in `metaUser`. */
  readonly lock?: VersionLock;
  readonly finalize: FinalizeBody;
  /**
   * Called under the write lock with the latest version (undefined: none, or a delete marker). Throws
   * precondition-failed to refuse.
   */
  readonly precondition?: (current: ObjectInfo | undefined) => void | Promise<void>;
  readonly signal?: AbortSignal;
}

type MetadataChange = Pick<ObjectVersion, 'metaUser' | 'metaSys'> & { readonly modTimeNs?: bigint };

export interface OpenOptions {
  readonly versionId?: string;
  readonly signal?: AbortSignal;
  /** True if the whole object will be read from the start: its first bytes are then prefetched. */
  readonly readsAll?: boolean;
}

/** Held for writing while the tier configuration changes, and for reading while a transition commits. */
export const TIER_CONFIG_LOCK = 'mts/tier-config';

/** The remote servers that hold the data of transitioned objects. */
export interface Tiers {
  /** A range of the stored bytes. Throws object-on-tier for a tier that cannot be used, tier-away and tier-data-lost. */
  read(location: TierLocation, range: ByteRange, signal: AbortSignal | undefined): AsyncIterable<Uint8Array>;
  /** The current tiers by name, each with the reason why it cannot be used, if there is one. */
  configured(): Promise<ReadonlyMap<string, string | undefined>>;
  /** Throws object-on-tier for a tier that cannot be used. */
  target(name: string): Promise<TierTarget>;
}

export interface TierObject extends Omit<TierLocation, 'tier'> {
  /**
   * Set if the upload of this object may have been interrupted: its size. For a large object, `remove` then also aborts
   * unfinished multipart uploads.
   */
  readonly uploadSize?: number | undefined;
}

export interface TierUpload {
  readonly object: string;
  /** The object's key on this server, kept as metadata of the remote object. */
  readonly key: string;
  /** Further headers with metadata. */
  readonly metadata?: Readonly<Record<string, string>>;
  readonly size: number;
  readonly stream: AsyncIterable<Uint8Array>;
}

/** One tier. Its methods throw tier-away and aborted. */
export interface TierTarget {
  /** Resolves to the remote version ID, or an empty one, when the tier has verified and stored the bytes. */
  write(upload: TierUpload, signal: AbortSignal): Promise<string>;
  /** An object that does not exist counts as deleted. */
  remove(object: TierObject, signal: AbortSignal): Promise<void>;
  ping(signal: AbortSignal): Promise<void>;
  /** Writes, reads and deletes a small object. */
  probe(signal: AbortSignal): Promise<void>;
  /** False once the tier has been removed from the configuration. */
  isConfigured(): Promise<boolean>;
}

export interface RestoreOptions {
  readonly versionId?: string | undefined;
  readonly days: number;
  /** Called when the request is durable, before the copy begins. */
  readonly onAccepted?: (info: ObjectInfo) => Promise<void> | undefined;
}

export interface RestoreResult {
  /** The state before the request. `local`: not on a tier. With `local` and `ongoing`, nothing was changed. */
  readonly before: 'local' | 'remote' | 'ongoing' | 'restored';
}

export interface OpenedObject {
  readonly info: ObjectInfo;
  /**
   * The bytes of a range, verified against their bitrot hashes. Each buffer is valid until the next is requested.
   * Stopping early (return) releases everything. Throws object-on-tier and tier-away for tiered data.
   */
  read(range?: ByteRange): AsyncIterable<Uint8Array>;
  /** Releases what `read` would have used; harmless after a read. */
  close(): void;
}

export interface DeleteOptions {
  readonly versionId?: string;
  /** True if the caller may bypass governance retention. */
  readonly mayBypass?: boolean;
  /** The deletion is not replicated: it came from another server, or from a lifecycle rule. */
  readonly isLocal?: boolean;
  /** With `isLocal`: the deletion came from another server, and other sites may still need it. */
  readonly isReplicated?: boolean;
  /**
   * With `versionId`: the deleted version is kept in the quarantine, a directory from which an operator can restore it.
   * This text is stored there as the reason.
   */
  readonly quarantineReason?: string | undefined;
  /** The deletion of a version is replicated even if the version is not here. */
  readonly replicatesIfAbsent?: boolean;
  /**
   * With `marker`: the new marker replaces a delete marker that a local lifecycle rule has put on top of the same
   * version.
   */
  readonly replacesExpiryMarker?: boolean;
  /** Called if nothing changed, because the version is missing, or the key is missing or hidden by a marker. */
  readonly onAbsent?: () => void;
  /**
   * Writes a delete marker that came from another server, whatever the bucket's versioning. The marker's ID is
   * `marker.versionId`; do not set the `versionId` option as well.
   */
  readonly marker?: Origin & { readonly metaSys?: ReadonlyMap<string, Uint8Array> };
  /**
   * Called under the object's lock with the version whose ID is `versionId` or `marker.versionId`, or with the latest
   * version if neither is given. `versions` reads all versions of the key, and returns the same array to all deletions
   * that share a transaction.
   */
  readonly precondition?: (
    current: VersionInfo | undefined,
    versions: () => Promise<readonly XlVersionEntry[]>,
  ) => void | Promise<void>;
}

export interface SetLockOptions extends Pick<DeleteOptions, 'versionId' | 'mayBypass'> {
  /** Called under the object's lock; throws to refuse. */
  readonly precondition?: (current: ObjectInfo) => Promise<void>;
}

export interface ReplicaUpdateOptions {
  readonly versionId: string;
  /** Whether a retention in governance mode may be shortened or removed. */
  readonly mayBypass?: boolean;
  /** Called under the object's lock; throws to refuse. */
  readonly precondition?: (current: ObjectInfo) => void;
}

export interface DeleteResult {
  /** True if a delete marker was written or removed. */
  readonly isDeleteMarker: boolean;
  /** The ID of the marker that was written, or of the version that was removed. */
  readonly versionId?: string;
  /** There was nothing to delete, and nothing was done. */
  readonly wasMissing?: true;
}

/**
 * A reservation of bucket quota for one upload. The reserved bytes count towards the quota until they are released. The
 * upload's `put` must therefore set `ignoresQuota`, or its bytes would be checked against the quota twice.
 */
export interface PutAdmission {
  /**
   * Raises the reservation to `size`. Throws as `put` does, if it is known that an object of this size cannot be stored
   * now.
   */
  grow(size: number, receivedBytes: number): Promise<void>;
  release(): Promise<void>;
}

export interface ListOptions {
  readonly prefix: string;
  readonly delimiter: string;
  /** Exclusive: the first entry is greater. */
  readonly after: string;
  readonly limit: number;
}
/**
 * Callbacks that receive objects as they are listed, if the store supports it, so that they need not be retained. The
 * remaining objects are returned in `objects`.
 */
export interface ObjectSinks {
  readonly onObject?: (object: ObjectInfo) => void;
  /**
   * For a caller that needs only the fields of `BriefObject`. It is called instead of `onObject` for each object that
   * those fields describe.
   */
  readonly onBrief?: (key: string, object: BriefObject) => void;
}
export interface ObjectListing {
  readonly objects: readonly ObjectInfo[];
  readonly prefixes: readonly string[];
  readonly isTruncated: boolean;
  /** Last entry (key or prefix) returned: `after` of the next page. */
  readonly next?: string;
}
export interface VersionListing {
  readonly versions: readonly VersionInfo[];
  readonly prefixes: readonly string[];
  readonly isTruncated: boolean;
  readonly nextKey?: string;
  readonly nextVersionId?: string;
}

export interface UploadInfo {
  readonly key: string;
  readonly uploadId: string;
  readonly initiatedMs: number;
  /** Set only for the upload of a replica, whose version ID is known from the start. */
  readonly versionId?: string;
  readonly metaUser: ReadonlyMap<string, string>;
  readonly metaSys: ReadonlyMap<string, Uint8Array>;
  /** True for an upload from a MinIO release before 2021: its parts are rewritten on completion. */
  readonly isOld?: boolean;
}
export type PartInfo = Pick<PartMeta, 'number' | 'etag' | 'size' | 'actualSize' | 'modTimeNs' | 'checksums'>;
export interface UploadListing {
  readonly uploads: readonly UploadInfo[];
  readonly prefixes: readonly string[];
  readonly isTruncated: boolean;
  readonly nextKey?: string;
  readonly nextUploadId?: string;
}
export interface CompletePart {
  readonly number: number;
  readonly etag: string;
  readonly checksums?: ReadonlyMap<string, string>;
}

export interface BucketCapacity {
  /** The quota, or the usable capacity of the deployment. */
  readonly totalBytes: number;
  /** As of the last scan cycle. */
  readonly usedBytes: number;
  /** Never more than the drives have free, whatever the quota allows. */
  readonly availableBytes: number;
}

export interface LostKeys {
  readonly keys: readonly string[];
  readonly next?: string | undefined;
}

export interface ObjectStore {
  makeBucket(
    bucket: string,
    /** `createdMs` is the original creation time of a bucket that was first created on another site. */
    options: {
      readonly versioning?: Versioning;
      readonly objectLock?: boolean;
      readonly createdMs?: number;
      /** Further settings that the bucket has from the start. */
      readonly documents?: BucketSettings['documents'];
    },
  ): Promise<void>;
  listBuckets(): Promise<BucketInfo[]>;
  /** Cheaper than `listBuckets`, which reads the settings of each bucket for its creation time. */
  bucketNames(): Promise<string[]>;
  capacity(bucket: string): Promise<BucketCapacity>;
  /** Throws bucket-not-found. */
  bucketSettings(bucket: string): Promise<BucketSettings>;
  /**
   * Replaces documents of `.metadata.bin` (an empty one unsets it). Throws bucket-locked if object lock forbids it.
   * @param updatedMs the time of a change that another site made
   */
  updateBucket(bucket: string, documents: BucketSettings['documents'], updatedMs?: number): Promise<void>;
  /** Throws bucket-not-empty, and bucket-locked for a forced delete of a bucket with object lock. */
  deleteBucket(bucket: string, options: { readonly force: boolean }): Promise<void>;

  put(bucket: string, key: string, body: Body, options: PutOptions): Promise<ObjectInfo>;
  /** For a `put` of unknown size whose client must learn of a refusal before the body ends. Throws as `put` does. */
  admitPut(bucket: string, key: string): Promise<PutAdmission>;
  /** Receives a whole body without creating an object. The key selects the erasure set. Throws as `put` does. */
  spool(bucket: string, key: string, body: Pick<Body, 'size' | 'stream'>, signal?: AbortSignal): Promise<SpooledBody>;
  /** Throws object-not-found, version-not-found, or delete-marker (with versionId and mod time in its details). */
  stat(bucket: string, key: string, options: { readonly versionId?: string }): Promise<ObjectInfo>;
  open(bucket: string, key: string, options: OpenOptions): Promise<OpenedObject>;
  /** Replaces a version's metadata without touching its data (a copy onto itself, tags). Its lock stays. */
  updateMetadata(
    bucket: string,
    key: string,
    options: { readonly versionId?: string },
    change: (current: ObjectInfo) => MetadataChange | Promise<MetadataChange>,
  ): Promise<ObjectInfo>;
  /**
   * Replaces a version's retention or legal hold, whichever is given; undefined removes a retention. Throws as `stat`
   * does, lock-unavailable, retention-past, and object-locked if the current lock forbids the change.
   */
  setLock(bucket: string, key: string, options: SetLockOptions, lock: VersionLock): Promise<ObjectInfo>;
  /**
   * Applies a metadata-only change from a replication source in place: the version keeps its id, time and data.
   * Throws as `stat` does, lock-unavailable and object-locked.
   */
  updateReplica(bucket: string, key: string, options: ReplicaUpdateOptions, update: ReplicaUpdate): Promise<ObjectInfo>;
  /** A delete marker can hide locked versions; deleting a locked version throws object-locked. */
  delete(bucket: string, key: string, options: DeleteOptions): Promise<DeleteResult>;

  /** Requests a temporary copy of a version that is on a tier. It is made in the background. Throws as `stat` does. */
  requestRestore(bucket: string, key: string, options: RestoreOptions): Promise<RestoreResult>;
  readonly configuredTiers: Tiers['configured'];

  list(bucket: string, options: ListOptions & ObjectSinks): Promise<ObjectListing>;
  listVersions(bucket: string, options: ListOptions & { readonly afterVersionId?: string }): Promise<VersionListing>;
  /**
   * One page of the keys with this prefix whose current version is on the list of lost versions. `after` is empty, or
   * `next` of the previous page. A page that has a `next` may be empty. Throws read-quorum.
   */
  lostKeys(bucket: string, prefix: string, after: string): Promise<LostKeys>;
  /**
   * True if too few drives have the key's newest version, and it is not known to be deleted or acknowledged. This also
   * finds a loss that is not on the list yet. `readVersionId` is the version that a read of the key has returned, if any.
   */
  mayBeLost(bucket: string, key: string, readVersionId?: string): Promise<boolean>;

  createUpload(
    bucket: string,
    key: string,
    options: Pick<PutOptions, 'metaUser' | 'metaSys' | 'storageClass' | 'lock' | 'origin' | 'ignoresQuota'>,
  ): Promise<UploadInfo>;
  uploadInfo(bucket: string, key: string, uploadId: string): Promise<UploadInfo>;
  putPart(
    bucket: string,
    key: string,
    uploadId: string,
    partNumber: number,
    body: Body,
    options: Pick<PutOptions, 'finalize' | 'signal' | 'ignoresQuota'>,
  ): Promise<PartInfo>;
  /**
   * The parts in order. With `page`, only parts with a number above `after` are returned, and the listing may stop once
   * it has more than `limit` of them. A result longer than `limit` tells the caller that the page is truncated.
   */
  listParts(
    bucket: string,
    key: string,
    uploadId: string,
    page?: { readonly after: number; readonly limit: number },
  ): Promise<{ readonly upload: UploadInfo; readonly parts: readonly PartInfo[] }>;
  listUploads(bucket: string, options: ListOptions & { readonly afterUploadId?: string }): Promise<UploadListing>;
  completeUpload(
    bucket: string,
    key: string,
    uploadId: string,
    parts: readonly CompletePart[],
    options: {
      readonly precondition?: PutOptions['precondition'];
      readonly origin?: Pick<Origin, 'modTimeNs'>;
      /** Returns a mapping from a part's stored ETag to the one its client knows. By default they are equal. */
      readonly etags?: (upload: UploadInfo) => Promise<(kept: string) => string>;
      /** Given the chosen parts, in order: the final etag and metadata (checksum record). */
      readonly finalize: (parts: readonly PartInfo[], upload: UploadInfo) => BodyMetadata | Promise<BodyMetadata>;
    },
  ): Promise<ObjectInfo>;
  /** The current version, if this upload created it. Throws upload-not-found. */
  completedUpload(bucket: string, key: string, uploadId: string): Promise<ObjectInfo>;
  abortUpload(bucket: string, key: string, uploadId: string): Promise<void>;
}

/** The changes that a caller can tie to a cluster lock that it holds. */
export type GuardedChanges = Pick<ObjectStore, 'makeBucket' | 'updateBucket' | 'deleteBucket' | 'put' | 'delete'>;
