/** Hard quotas of buckets, checked against the scanner's last count and what this node has changed since. */
import { quotaBytes, type BucketSettings } from '../../../shared/bucket/index.js';
import { orUndefined, Revalidated, StorageError, type Clock } from '../../../shared/base/index.js';
import { readLastCount, type LastCount } from '../scan/last-count.js';
import type { Documents } from '../documents.js';

/** How long the scanner's count is cached. */
const COUNT_AGE_MAX_MS = 10_000;

/** The usage of one bucket that has a quota. */
export interface QuotaLedger {
  /**
   * Holds `bytes` of the quota while `write` runs. Throws quota-exceeded.
   * @param creditBytes bytes that this write will free, for example by replacing a version. They are subtracted from
   * the usage when this write is checked against the quota, but not when other writes are.
   */
  reserve<T>(bytes: number, creditBytes: number, write: () => Promise<T>): Promise<T>;
  readonly added: (bytes: number) => void;
  readonly removed: (bytes: number) => void;
  partSize(uploadId: string, number: number): Promise<number>;
  partAdded(uploadId: string, number: number, bytes: number): void;
  uploadEnded(uploadId: string): void;
}

/**
 * A node has one ledger for each bucket with a quota. Its request workers, the additional processes that serve S3
 * requests, use the ledgers of the main process.
 */
export interface QuotaLedgers {
  /** Throws read-quorum. */
  open(bucket: string, quota: number, createdMs: number): Promise<QuotaLedger>;
  /** The ledger, if it has been opened. */
  find(bucket: string): QuotaLedger | undefined;
  bucketDeleted(bucket: string): void;
}

class LocalLedger implements QuotaLedger {
  #quota = 0;
  #countedAtMs: number | undefined;
  /** The last count, plus what was stored and minus what was deleted since. */
  #storedBytes = 0;
  /** The bytes of writes in progress. */
  #reservedBytes = 0;
  /** Sizes of the parts that were uploaded since the last count, by upload id and part number. */
  readonly #uploads = new Map<string, Map<number, number>>();
  #partBytes = 0;

  constructor(
    private readonly bucket: string,
    readonly createdMs: number,
  ) {}

  /** A new count replaces everything that was recorded before it. */
  refresh(quota: number, { buckets, finishedMs }: LastCount): void {
    this.#quota = quota;
    if (finishedMs === this.#countedAtMs) return;
    this.#countedAtMs = finishedMs;
    // A count from before the bucket's creation is that of a deleted bucket with the same name.
    if (finishedMs >= this.createdMs) this.reset(buckets.get(this.bucket)?.size ?? 0);
  }

  reset(storedBytes: number): void {
    this.#storedBytes = storedBytes;
    this.#uploads.clear();
    this.#partBytes = 0;
  }

  async reserve<T>(bytes: number, creditBytes: number, write: () => Promise<T>): Promise<T> {
    const { bucket } = this;
    if (this.#storedBytes + this.#partBytes + this.#reservedBytes + bytes - creditBytes > this.#quota)
      throw new StorageError(
        'quota-exceeded',
        `The write would exceed the quota of the bucket ${bucket}, which is ${this.#quota} bytes`,
        { bucket },
      );
    this.#reservedBytes += bytes;
    try {
      return await write();
    } finally {
      this.#reservedBytes -= bytes;
    }
  }

  readonly added = (bytes: number): void => {
    this.#storedBytes += bytes;
  };

  /**
   * Stops at zero: the deleted version may have been stored by another node since the last count, and never added here.
   */
  readonly removed = (bytes: number): void => {
    this.#storedBytes = Math.max(0, this.#storedBytes - bytes);
  };

  partSize(uploadId: string, number: number): Promise<number> {
    return Promise.resolve(this.#uploads.get(uploadId)?.get(number) ?? 0);
  }

  partAdded(uploadId: string, number: number, bytes: number): void {
    this.#partBytes += bytes - (this.#uploads.get(uploadId)?.get(number) ?? 0);
    this.#uploads.set(uploadId, (this.#uploads.get(uploadId) ?? new Map<number, number>()).set(number, bytes));
  }

  uploadEnded(uploadId: string): void {
    for (const bytes of this.#uploads.get(uploadId)?.values() ?? []) this.#partBytes -= bytes;
    this.#uploads.delete(uploadId);
  }
}

interface QuotasOptions {
  readonly objects: Documents;
  readonly clock: Clock;
  readonly settings: { read(bucket: string): Promise<BucketSettings> };
  /** In a request worker: the ledgers of its node. */
  readonly node?: QuotaLedgers | undefined;
}

export class Quotas implements QuotaLedgers {
  readonly #count: Revalidated<LastCount>;
  readonly #ledgers = new Map<string, LocalLedger>();

  constructor(private readonly options: QuotasOptions) {
    this.#count = new Revalidated(() => readLastCount(options.objects), options.clock, COUNT_AGE_MAX_MS);
  }

  /** Undefined for a bucket without a quota. Throws read-quorum. */
  async ledger(bucket: string, { documents, createdMs }: BucketSettings): Promise<QuotaLedger | undefined> {
    const quota = quotaBytes(documents.get('QuotaConfigJSON'));
    if (quota !== 0) return (this.options.node ?? this).open(bucket, quota, createdMs);
    this.#ledgers.delete(bucket);
    return undefined;
  }

  /**
   * Like `ledger`, but returns undefined if the scanner's count cannot be read. For operations that the quota must not
   * block, such as deletions.
   */
  async ledgerIfReadable(bucket: string, settings: BucketSettings): Promise<QuotaLedger | undefined> {
    return orUndefined(this.ledger(bucket, settings));
  }

  async open(bucket: string, quota: number, createdMs: number): Promise<QuotaLedger> {
    const count = await this.#count.get();
    const known = this.#ledgers.get(bucket);
    const ledger = known?.createdMs === createdMs ? known : new LocalLedger(bucket, createdMs);
    this.#ledgers.set(bucket, ledger);
    ledger.refresh(quota, count);
    return ledger;
  }

  find(bucket: string): QuotaLedger | undefined {
    return this.#ledgers.get(bucket);
  }

  bucketDeleted(bucket: string): void {
    this.#ledgers.get(bucket)?.reset(0);
    this.options.node?.bucketDeleted(bucket);
  }

  /** Drops the ledger if the quota was removed: it would miss the writes and deletions from then on. Never rejects. */
  async bucketChanged(bucket: string): Promise<void> {
    if (!this.#ledgers.has(bucket)) return;
    const settings = await this.options.settings.read(bucket).catch(() => undefined);
    if (settings !== undefined && quotaBytes(settings.documents.get('QuotaConfigJSON')) === 0)
      this.#ledgers.delete(bucket);
  }
}
