/** Pending bucket settings: validated against each other as they are added, then written once for each bucket. */
import { checkObjectLock, settingsOf, withDocuments, type BucketSettings } from '../../shared/bucket/index.js';
import type { ObjectStore } from '../../engine/store/index.js';

type Settings = Pick<ObjectStore, 'bucketSettings' | 'updateBucket'>;

export class DraftedBuckets implements Settings {
  readonly #changes = new Map<string, BucketSettings['documents']>();

  /** @param missing buckets that do not exist yet; `write` creates them */
  constructor(
    private readonly store: Settings & Pick<ObjectStore, 'makeBucket'>,
    private readonly missing: ReadonlySet<string>,
  ) {}

  async bucketSettings(bucket: string): Promise<BucketSettings> {
    const settings = this.missing.has(bucket) ? settingsOf(undefined) : await this.store.bucketSettings(bucket);
    const changed = this.#changes.get(bucket);
    return changed === undefined ? settings : withDocuments(settings, changed);
  }

  /** Throws like the store's `updateBucket`, but writes nothing yet. */
  async updateBucket(bucket: string, documents: BucketSettings['documents']): Promise<void> {
    checkObjectLock(bucket, await this.bucketSettings(bucket), documents);
    this.#changes.set(bucket, new Map([...(this.#changes.get(bucket) ?? []), ...documents]));
  }

  async write(bucket: string): Promise<void> {
    if (this.missing.has(bucket)) await this.store.makeBucket(bucket, {});
    const changed = this.#changes.get(bucket);
    if (changed !== undefined) await this.store.updateBucket(bucket, changed);
  }
}
