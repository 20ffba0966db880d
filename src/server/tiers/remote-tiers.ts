/**
 * Gives the object store (`Store`) access to the deployment's remote tiers. The tier configuration and the S3 client
 * are loaded on first use.
 */
import { isStorageError, StorageError, type Clock } from '../../shared/base/index.js';
import type { Kms } from '../../engine/content/index.js';
import { encodeTierConfig, parseTierConfig, type TierLocation, type Tier } from '../../shared/format/index.js';
import { Documents, type ByteRange, type Tiers, type TierTarget, type Store } from '../../engine/store/index.js';
import { TierReadCounter } from './read-counts.js';
import type { TierBucket } from './tier-bucket.js';

export interface TierOptions {
  /**
   * Returns the store that holds the tier configuration. This is a function because the store is opened after
   * `RemoteTiers` is constructed.
   */
  readonly storeOf: () => Store;
  readonly kms: Kms | undefined;
  /** Additional CA certificates, PEM. */
  readonly authorities: readonly string[];
  /** The server was started with `--isolated`. It may read from tiers, but refuses to write or delete there. */
  readonly isIsolated?: boolean | undefined;
  readonly clock: Clock;
}

export const TIERS_PATH = 'config/tier-config.bin';
export const TIERS = { encode: encodeTierConfig, decode: parseTierConfig };
/**
 * How long the configuration is cached, since other processes can change it. It is also read again when a tier is
 * unknown or rejects its credentials.
 */
const CACHE_MS = 60_000;
/** The HTTP statuses with which S3 services refuse a deletion because of object lock or a policy. */
const REFUSAL_STATUSES = [400, 403, 405, 409];

/** Why this server cannot use a tier that MinIO configured; undefined if it can. */
export function unsupportedReason({ type, remote }: Tier): string | undefined {
  if (type !== 'S3' && type !== 'MinIO')
    return `${type === 'GCS' ? 'Google Cloud' : type || 'unknown'} tiers are not supported, only S3-compatible ones`;
  return remote.AccessKey === '' ? 'tiers with an AWS role are not supported, only those with access keys' : undefined;
}

export class RemoteTiers implements Tiers {
  #known: { readonly atMs: number; readonly tiers: Promise<ReadonlyMap<string, Tier>> } | undefined;
  readonly reads = new TierReadCounter();
  readonly #open = new Map<string, TierBucket>();

  constructor(readonly options: TierOptions) {}

  get documents(): Documents {
    return new Documents(this.options.storeOf(), { kms: this.options.kms }, 'object');
  }

  /** The configuration as it is on the drives now. */
  current(): Promise<ReadonlyMap<string, Tier>> {
    const tiers = this.documents.load(TIERS_PATH, TIERS).then((stored) => stored ?? new Map<string, Tier>());
    this.#known = { atMs: this.options.clock.monotonicMs(), tiers };
    tiers.catch(() => (this.#known = undefined));
    return tiers;
  }

  #cached(): Promise<ReadonlyMap<string, Tier>> {
    const known = this.#known;
    return known !== undefined && this.options.clock.monotonicMs() - known.atMs < CACHE_MS
      ? known.tiers
      : this.current();
  }

  async configured(): Promise<ReadonlyMap<string, string | undefined>> {
    return new Map([...(await this.current())].map(([name, tier]) => [name, unsupportedReason(tier)]));
  }

  async *read(
    remote: TierLocation,
    range: ByteRange,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Uint8Array, void> {
    if (range.length === 0) return;
    const { clock } = this.options;
    const startedMs = clock.monotonicMs();
    let count = 0;
    try {
      const body = await this.#withCurrentKeys(remote.tier, (bucket) => bucket.read(remote, range, signal));
      for await (const chunk of body) {
        count += chunk.length;
        if (count > range.length) break;
        // Count the read before the last chunk is yielded, because the caller may not resume this generator.
        if (count === range.length) this.reads.succeeded(remote.tier, clock.monotonicMs() - startedMs);
        yield chunk;
      }
      // A broken connection would have thrown, so the response was complete and the tier's object is too short.
      if (count < range.length)
        throw new StorageError('tier-data-lost', `The object's data in tier ${remote.tier} is truncated`);
      if (count > range.length) throw new Error(`it returned more than the requested range of ${remote.object}`);
    } catch (error) {
      if (signal?.aborted !== true) this.reads.failed(remote.tier);
      throw failure(remote.tier, error, signal);
    }
  }

  async target(name: string): Promise<TierTarget> {
    const tier = await this.#usable(name);
    const bucket = await this.#bucket(name, tier);
    const guarded = <T>(request: Promise<T>, signal: AbortSignal): Promise<T> =>
      request.catch((error: unknown) => {
        this.#known = undefined;
        throw failure(name, error, signal);
      });
    return {
      write: (upload, signal) => guarded(bucket.write(upload, signal), signal),
      remove: (object, signal) =>
        guarded(
          bucket.remove(object, signal).catch((error: unknown) => ifRefused(name, bucket, error, signal)),
          signal,
        ),
      ping: async (signal) => void (await guarded(bucket.isEmpty(signal), signal)),
      probe: (signal) => guarded(bucket.probe(signal), signal),
      isConfigured: async () => {
        const now = (await this.current()).get(name)?.remote;
        return (['Endpoint', 'Bucket', 'Prefix'] as const).every((member) => now?.[member] === tier.remote[member]);
      },
    };
  }

  async #withCurrentKeys<T>(name: string, request: (bucket: TierBucket) => Promise<T>): Promise<T> {
    const bucket = await this.#bucket(name, await this.#usable(name));
    try {
      return await request(bucket);
    } catch (error) {
      if ((error as { status?: number }).status !== 403) throw error;
      this.#known = undefined;
      const renewed = await this.#bucket(name, await this.#usable(name));
      if (renewed === bucket) throw error;
      return request(renewed);
    }
  }

  async #usable(name: string): Promise<Tier> {
    const cached = (await this.#cached()).get(name);
    if (cached !== undefined && unsupportedReason(cached) === undefined) return cached;
    const tier = (await this.current()).get(name);
    if (tier === undefined)
      throw new StorageError('object-on-tier', `The tier ${name} is not configured on these drives`);
    const reason = unsupportedReason(tier);
    if (reason === undefined) return tier;
    throw new StorageError(
      'object-on-tier',
      `Only MinIO can use the tier ${name}: ${reason}. To read its objects, serve these drives with MinIO and run ` +
        '"mc ilm restore"',
    );
  }

  async #bucket(name: string, tier: Tier): Promise<TierBucket> {
    const { TierBucket: Bucket } = await import('./tier-bucket.js');
    const identity = `${name} ${JSON.stringify(tier.remote)}`;
    const bucket = this.#open.get(identity) ?? new Bucket(name, tier, this.options);
    this.#open.set(identity, bucket);
    return bucket;
  }

  close(): void {
    for (const bucket of this.#open.values()) bucket.close();
    this.#open.clear();
  }
}

/**
 * Reports a refused deletion as object-locked if the tier can still be listed. The tier then does not count as offline,
 * so its other deletions continue.
 */
async function ifRefused(name: string, bucket: TierBucket, cause: unknown, signal: AbortSignal): Promise<never> {
  const { status = 0, message } = cause as Error & { status?: number };
  if (!REFUSAL_STATUSES.includes(status)) throw cause;
  await bucket.isEmpty(signal);
  throw new StorageError('object-locked', `The tier ${name} refused to delete an object: ${message}`, { cause });
}

/**
 * Converts the error of a request to a tier into a StorageError. The message omits the tier's address, because clients
 * see it. The original error is kept as `cause`, for the log.
 */
function failure(name: string, cause: unknown, signal: AbortSignal | undefined): StorageError {
  if (signal?.aborted === true) return new StorageError('aborted', `The request to tier ${name} was canceled`);
  // Pass a StorageError on unchanged. It was raised by this server, for example while reading the local drives for an
  // upload, and the S3 client may have wrapped it.
  for (const error of [cause, (cause as Error).cause]) if (isStorageError(error)) return error;
  const isMissing = ['NoSuchKey', 'NoSuchVersion', 'InvalidRange'].includes(String((cause as { code?: unknown }).code));
  return isMissing
    ? new StorageError('tier-data-lost', `The object's data is missing from tier ${name}`, { cause })
    : new StorageError('tier-away', `The tier ${name} is currently unavailable`, { cause });
}
