/**
 * A bucket's settings: one system object, `.minio.sys/buckets/<bucket>/.metadata.bin`, kept in memory once read.
 */
import {
  NEW_VERSIONING_DOCUMENTS,
  OBJECT_LOCK_DOCUMENT,
  checkObjectLock,
  settingsOf,
  type BucketSettings,
  type Versioning,
} from '../../../shared/bucket/index.js';
import { CACHE_AGE_MAX_MS, isStorageError, Revalidated, StorageError, type Clock } from '../../../shared/base/index.js';
import {
  ZERO_TIME_NS,
  decodeBucketMetadata,
  encodeBucketMetadata,
  msToNs,
  type BucketDocument,
  type BucketDocumentName,
  type BucketMetadata,
} from '../../../shared/format/index.js';
import type { Held } from '../../cluster/index.js';
import { withOldFiles } from './old-bucket-files.js';
import type { Documents } from '../documents.js';

/** Maximum number of buckets with cached settings; the others are reloaded on demand. */
const CACHED_MAX = 10_000;
const CACHED_BYTES_MAX = 64 * 1024 * 1024;

const NO_LOCK: BucketSettings['documents'] = new Map([['ObjectLockConfigXML', new Uint8Array()]]);

interface BucketSettingsOptions {
  readonly objects: Documents;
  readonly clock: Clock;
  /** If other servers share the drives: resolves when the reachable ones have invalidated their cache of the bucket. */
  readonly announce?: ((bucket: string) => Promise<void>) | undefined;
}

/** A bucket's metadata (undefined if it has no settings object) and the parsed settings. */
interface Loaded {
  readonly metadata: BucketMetadata | undefined;
  readonly settings: BucketSettings;
}

interface CacheEntry {
  readonly loaded: Revalidated<Loaded>;
  /** Size of the documents; 0 while they are being read. */
  bytes: number;
}

export class BucketSettingsFile {
  /** By bucket. */
  readonly #cache = new Map<string, CacheEntry>();
  #cachedBytes = 0;

  constructor(private readonly options: BucketSettingsOptions) {}

  create(
    bucket: string,
    options: {
      readonly createdMs: number;
      readonly versioning?: Versioning;
      readonly objectLock?: boolean;
      readonly documents?: BucketSettings['documents'];
    },
    lock: Held,
  ): Promise<void> {
    const documents = new Map<BucketDocumentName, BucketDocument>();
    const set = (name: BucketDocumentName, xml: string | Uint8Array): void => {
      documents.set(name, { bytes: Buffer.from(xml), updatedNs: msToNs(options.createdMs) });
    };
    if (options.objectLock === true) set('ObjectLockConfigXML', OBJECT_LOCK_DOCUMENT);
    const versioning = options.objectLock === true ? 'enabled' : options.versioning;
    if (versioning !== undefined && versioning !== 'unversioned')
      set('VersioningConfigXML', NEW_VERSIONING_DOCUMENTS[versioning]);
    for (const [name, bytes] of options.documents ?? []) set(name, bytes);
    const createdNs = msToNs(options.createdMs);
    return this.#write(bucket, { name: bucket, createdNs, isLockEnabled: false, documents }, lock);
  }

  /**
   * Replaces all of the bucket's settings with the given ones. Throws bucket-locked if the bucket has object lock and
   * `documents` has no object lock configuration.
   */
  async restore(
    bucket: string,
    { createdMs, documents }: Pick<BucketSettings, 'createdMs' | 'documents'>,
    lock: Held,
  ): Promise<void> {
    const createdNs = msToNs(createdMs);
    const kept = [...documents].map(([name, bytes]) => [name, { bytes, updatedNs: createdNs }] as const);
    const { settings } = await this.#loaded(bucket);
    if (!documents.has('ObjectLockConfigXML')) checkObjectLock(bucket, settings, NO_LOCK);
    await this.#write(bucket, { name: bucket, createdNs, isLockEnabled: false, documents: new Map(kept) }, lock);
  }

  async read(bucket: string): Promise<BucketSettings> {
    return (await this.#loaded(bucket)).settings;
  }

  /** True if the bucket has a settings object, like every bucket created since 2020. Throws read-quorum. */
  async exists(bucket: string): Promise<boolean> {
    this.invalidate(bucket);
    return (await this.#loaded(bucket)).metadata !== undefined;
  }

  /** Invalidates a deleted bucket's settings, here and on the other servers. */
  async remove(bucket: string): Promise<void> {
    this.invalidate(bucket);
    await this.options.announce?.(bucket);
  }

  /** Invalidates a bucket's cached settings. */
  invalidate(bucket: string): void {
    this.#cachedBytes -= this.#cache.get(bucket)?.bytes ?? 0;
    this.#cache.delete(bucket);
  }

  /**
   * Replaces the given documents and keeps the others. An empty document unsets its setting. Throws bucket-locked if
   * the change breaks the rules of object lock, for example by suspending versioning.
   */
  async update(bucket: string, documents: BucketSettings['documents'], lock: Held, updatedMs?: number): Promise<void> {
    if (this.options.announce !== undefined) this.invalidate(bucket);
    const { metadata, settings } = await this.#loaded(bucket);
    checkObjectLock(bucket, settings, documents);
    const before = metadata ?? {
      name: bucket,
      createdNs: ZERO_TIME_NS,
      isLockEnabled: false,
      documents: new Map(),
    };
    const merged = new Map<BucketDocumentName, BucketDocument>(before.documents);
    const updatedNs = msToNs(updatedMs ?? this.options.clock.now());
    for (const [name, bytes] of documents) merged.set(name, { bytes, updatedNs });
    await this.#write(bucket, { ...before, documents: merged }, lock);
  }

  async #write(bucket: string, metadata: BucketMetadata, lock: Held): Promise<void> {
    this.invalidate(bucket);
    await this.options.objects.write(pathOf(bucket), encodeBucketMetadata(metadata), lock);
    if (this.options.announce !== undefined) {
      // Do not cache the written settings: if this process was suspended after the write, another server may have
      // replaced them meanwhile.
      this.invalidate(bucket);
      return this.options.announce(bucket);
    }
    const written = loaded(metadata);
    const cached = this.#addToCache(bucket);
    cached.loaded.set(written);
    this.#count(bucket, cached, written);
  }

  #loaded(bucket: string): Promise<Loaded> {
    return (this.#cache.get(bucket) ?? this.#addToCache(bucket)).loaded.get();
  }

  async #load(bucket: string): Promise<Loaded> {
    const { objects } = this.options;
    try {
      const bytes = await objects.read(pathOf(bucket));
      const own = bytes === undefined ? undefined : decodeBucketMetadata(bytes);
      return loaded(await withOldFiles(bucket, own, (path) => objects.find(path)));
    } catch (error) {
      // Report the error for the bucket: the client did not request the settings object.
      if (isStorageError(error, 'read-quorum'))
        throw new StorageError('read-quorum', `The settings of the bucket ${bucket} cannot be read: ${error.message}`, {
          bucket,
          cause: error,
        });
      throw error;
    }
  }

  #addToCache(bucket: string): CacheEntry {
    this.invalidate(bucket);
    for (const oldest of this.#cache.keys()) {
      if (this.#cache.size < CACHED_MAX && this.#cachedBytes <= CACHED_BYTES_MAX) break;
      this.invalidate(oldest);
    }
    const { clock, announce } = this.options;
    const read = async (): Promise<Loaded> => {
      const result = await this.#load(bucket);
      this.#count(bucket, cached, result);
      return result;
    };
    const cached: CacheEntry = {
      loaded: new Revalidated(read, clock, announce ? CACHE_AGE_MAX_MS : Infinity),
      bytes: 0,
    };
    this.#cache.set(bucket, cached);
    return cached;
  }

  #count(bucket: string, cached: CacheEntry, { settings }: Loaded): void {
    if (this.#cache.get(bucket) !== cached) return;
    const bytes = [...settings.documents.values()].reduce((sum, document) => sum + document.length, 0);
    this.#cachedBytes += bytes - cached.bytes;
    cached.bytes = bytes;
  }
}

function loaded(metadata: BucketMetadata | undefined): Loaded {
  return { metadata, settings: settingsOf(metadata) };
}

function pathOf(bucket: string): string {
  return `buckets/${bucket}/.metadata.bin`;
}
