/** The tiers of a deployment. Nothing of this is loaded or asked for before somebody wants an object that is on one. */
import { StorageError, type Clock } from '../base/index.js';
import type { S3 } from '../client/index.js';
import { parseTierConfig, type PlaceOnTier, type Tier } from '../format/index.js';
import type { ByteRange, Tiers } from '../store/index.js';

export interface TierOptions {
  /** What MinIO keeps of its tiers, opened; undefined where there is nothing. */
  readonly readConfig: () => Promise<Uint8Array | undefined>;
  /** PEM, beside the usual ones: who stands behind the certificates of the others. */
  readonly authorities: readonly string[];
  readonly clock: Clock;
}

/** Another server may change the keys of a tier. */
const REREAD_MS = 60_000;

interface OpenTier {
  readonly s3: S3;
  readonly place: Tier['place'];
}

export class RemoteTiers implements Tiers {
  #known: { readonly atMs: number; readonly tiers: Promise<ReadonlyMap<string, Tier>> } | undefined;
  readonly #open = new Map<string, OpenTier>();

  constructor(private readonly options: TierOptions) {}

  async *read(
    { tier: name, object, versionId }: PlaceOnTier,
    { start, length }: ByteRange,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Uint8Array, void> {
    if (length === 0) return;
    const { s3, place } = await this.#tier(name);
    const prefix = place.Prefix.replace(/\/$/, '');
    let count = 0;
    try {
      const { body } = await s3.get(place.Bucket, prefix === '' ? object : `${prefix}/${object}`, {
        range: { first: start, last: start + length - 1 },
        ...(versionId !== '' && { versionId }),
        signal,
      });
      for await (const chunk of body as AsyncIterable<Uint8Array>) {
        count += chunk.length;
        yield chunk;
      }
    } catch (error) {
      if (signal?.aborted === true) throw new StorageError('aborted', 'The client disconnected');
      throw away(name, error);
    }
    if (count !== length)
      throw away(name, new Error(`${place.Endpoint} returned ${count} of ${length} bytes of ${object}`));
  }

  async #tier(name: string): Promise<OpenTier> {
    const tier = (await this.#tiers()).get(name);
    if (tier === undefined)
      throw new StorageError(
        'object-on-tier',
        `The object's data is in tier ${name}, which is not configured on these drives`,
      );
    const { type, place } = tier;
    if ((type !== 'S3' && type !== 'MinIO') || place.AccessKey === '')
      throw new StorageError(
        'object-on-tier',
        `The object's data is in tier ${name}, which only MinIO can read: serve these drives with MinIO and ` +
          'run "mc ilm restore" to restore it to the drives',
      );
    const identity = `${name} ${JSON.stringify(place)}`;
    const known = this.#open.get(identity);
    if (known !== undefined) return known;
    const { S3 } = await import('../client/index.js');
    const alias = {
      name,
      url: new URL(place.Endpoint).origin,
      accessKey: place.AccessKey,
      secretKey: place.SecretKey,
      api: 's3v4',
      path: 'auto',
      source: 'tier-config.bin',
    } as const;
    const s3 = new S3(alias, { authorities: this.options.authorities });
    if (place.Region !== '') s3.setRegion(place.Bucket, place.Region);
    const open = { s3, place };
    this.#open.set(identity, open);
    return open;
  }

  #tiers(): Promise<ReadonlyMap<string, Tier>> {
    const nowMs = this.options.clock.now();
    if (this.#known === undefined || Math.abs(nowMs - this.#known.atMs) > REREAD_MS) {
      const tiers = this.options
        .readConfig()
        .then((bytes) => (bytes === undefined ? new Map() : parseTierConfig(bytes)));
      this.#known = { atMs: nowMs, tiers };
      tiers.catch(() => (this.#known = undefined));
    }
    return this.#known.tiers;
  }

  close(): void {
    for (const { s3 } of this.#open.values()) s3.transport.close();
    this.#open.clear();
  }
}

/** Clients hear no address; the log has the cause. */
const away = (name: string, cause: unknown): StorageError =>
  new StorageError('tier-away', `The object's data is in tier ${name}, which is currently unavailable`, { cause });
