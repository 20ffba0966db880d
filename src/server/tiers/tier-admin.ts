/** Adds, changes, checks and removes tiers. Methods throw TierError, and what the store throws. */
import { httpOrigin, shortened } from '../../shared/base/index.js';
import { isBucketName } from '../../shared/bucket/index.js';
import type { Tier, TierRemote } from '../../shared/format/index.js';
import { TIER_CONFIG_LOCK } from '../../engine/store/index.js';
import { TierError } from './errors.js';
import { locationOf, prefixesInBucket } from './location.js';
import { TIERS, TIERS_PATH, unsupportedReason, type RemoteTiers } from './remote-tiers.js';
import type { TierBucket } from './tier-bucket.js';

const TIERS_MAX = 1000;
const NAME = /^[A-Z0-9][A-Z0-9_.-]{0,63}$/;
/** The storage classes of objects on the local drives. A tier's name is used as a storage class, so it must differ. */
const RESERVED_NAMES = ['STANDARD', 'REDUCED_REDUNDANCY'];
/** Objects of these classes cannot be read with GetObject. */
const ARCHIVE_CLASSES = ['GLACIER', 'DEEP_ARCHIVE'];
const PREFIX_BYTES_MAX = 512;
const REQUEST_MS = 20_000;
/** Serializes the checks of tiers, because all checks of one location write the same probe object. */
const PROBE_LOCK = `${TIER_CONFIG_LOCK}.probe`;

export class TierAdmin {
  constructor(private readonly tiers: RemoteTiers) {}

  list(): Promise<ReadonlyMap<string, Tier>> {
    return this.tiers.current();
  }

  /** @param force accept a remote prefix that already has objects, or that another tier uses */
  async add(name: string, tier: Tier, force: boolean): Promise<void> {
    checkName(name);
    checkRemote(tier.remote);
    const requireNew = (tiers: ReadonlyMap<string, Tier>): void => {
      if (tiers.has(name)) throw new TierError('exists', `The tier ${name} already exists.`);
      if (tiers.size >= TIERS_MAX) throw new TierError('config-invalid', `At most ${TIERS_MAX} tiers are supported.`);
      const [other] = [...tiers].find(([, known]) => locationOf(known) === locationOf(tier)) ?? [];
      if (other !== undefined && !force)
        throw new TierError(
          'in-use',
          `The tier ${other} already uses ${locationOf(tier)}. Choose another prefix, or use --force to share it.`,
        );
    };
    const before = await this.list();
    requireNew(before);
    if (!force && !(await this.#isEmpty(name, tier, before)))
      throw new TierError(
        'in-use',
        `${locationOf(tier)} already contains objects. Choose an unused prefix, or use --force to share it.`,
      );
    await this.#probe(name, tier);
    await this.#change((tiers) => {
      requireNew(tiers);
      tiers.set(name, tier);
    });
  }

  async setKeys(name: string, keys: Pick<TierRemote, 'AccessKey' | 'SecretKey'>): Promise<void> {
    const withKeys = (tiers: ReadonlyMap<string, Tier>): Tier => {
      const { type, remote } = existing(tiers, name);
      return supported(name, { type, remote: { ...remote, ...keys } });
    };
    checkKeys(keys);
    await this.#probe(name, withKeys(await this.list()));
    await this.#change((tiers) => void tiers.set(name, withKeys(tiers)));
  }

  async check(name: string): Promise<void> {
    await this.#probe(name, await this.usable(name));
  }

  /** The tiers whose bucket cannot be listed within `timeoutMs`. Unlike `check`, it writes nothing. */
  async unavailable(timeoutMs: number): Promise<{ name: string; reason: string; timedOut: boolean }[]> {
    const limitMs = Math.min(timeoutMs, REQUEST_MS);
    const results = [...(await this.list())].map(async ([name, tier]) => {
      let deadline: AbortSignal | undefined;
      try {
        const list = (bucket: TierBucket, signal: AbortSignal): Promise<boolean> => bucket.isEmpty((deadline = signal));
        await this.#request(name, supported(name, tier), list, limitMs);
        return [];
      } catch (error) {
        if (!(error instanceof TierError)) throw error;
        return [{ name, reason: error.message, timedOut: deadline?.aborted === true }];
      }
    });
    return (await Promise.all(results)).flat();
  }

  async usable(name: string): Promise<Tier> {
    return supported(name, existing(await this.list(), name));
  }

  /** @param force remove it even if it holds data, which becomes unreadable */
  async remove(name: string, force: boolean): Promise<void> {
    // `#change` holds the lock on the tier configuration, which a lifecycle transition also needs to commit. So no
    // transition can complete between the check that the tier is empty and the tier's removal.
    await this.#change(async (tiers) => {
      const tier = existing(tiers, name);
      if (!force && !(await this.#isEmpty(name, supported(name, tier), tiers)))
        throw new TierError(
          'not-empty',
          `The tier ${name} is not empty: ${locationOf(tier)} contains objects. Bring them back to the drives with ` +
            '"mts ilm tier recall" first.',
        );
      tiers.delete(name);
    });
  }

  #isEmpty(name: string, tier: Tier, tiers: ReadonlyMap<string, Tier>): Promise<boolean> {
    return this.#request(name, tier, (bucket, signal) => bucket.isEmpty(signal, prefixesInBucket(tiers, tier)));
  }

  async #change(edit: (tiers: Map<string, Tier>) => void | Promise<void>): Promise<void> {
    const edited = async (stored: ReadonlyMap<string, Tier> | undefined): Promise<ReadonlyMap<string, Tier>> => {
      const tiers = new Map(stored);
      await edit(tiers);
      return tiers;
    };
    await this.tiers.documents.update(TIERS_PATH, TIERS, edited, { lockName: TIER_CONFIG_LOCK });
    await this.tiers.current();
  }

  #probe(name: string, tier: Tier): Promise<void> {
    return this.tiers.documents.locked(`${PROBE_LOCK}.${encodeURIComponent(locationOf(tier))}`, () =>
      this.#request(name, tier, (bucket, signal) => bucket.probe(signal)),
    );
  }

  async #request<T>(
    name: string,
    tier: Tier,
    request: (bucket: TierBucket, signal: AbortSignal) => Promise<T>,
    timeoutMs = REQUEST_MS,
  ): Promise<T> {
    const { TierBucket: Bucket } = await import('./tier-bucket.js');
    const bucket = new Bucket(name, tier, this.tiers.options);
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      return await request(bucket, signal);
    } catch (error) {
      const { code, status, message } = error as Error & { code?: string; status?: number };
      const reason = signal.aborted ? `no response within ${timeoutMs / 1000} s` : message;
      const text = `The tier ${name} cannot use ${locationOf(tier)}: ${reason}`;
      if (code === 'NoSuchBucket') throw new TierError('bucket-not-found', text);
      throw new TierError(status === 403 ? 'credentials-invalid' : 'config-invalid', text);
    } finally {
      bucket.close();
    }
  }
}

function existing(tiers: ReadonlyMap<string, Tier>, name: string): Tier {
  const tier = tiers.get(name);
  if (tier === undefined) throw new TierError('not-found', `The tier ${shortened(name)} does not exist.`);
  return tier;
}

function supported(name: string, tier: Tier): Tier {
  const reason = unsupportedReason(tier);
  if (reason !== undefined) throw new TierError('type-unsupported', `Only MinIO can use the tier ${name}: ${reason}.`);
  return tier;
}

function checkName(name: string): void {
  if (!NAME.test(name))
    throw new TierError(
      'name-invalid',
      'A tier name must be in uppercase: up to 64 letters, digits, "_", "-" and ".", such as WARM-1.',
    );
  if (RESERVED_NAMES.includes(name))
    throw new TierError('name-reserved', `${name} is a storage class of the drives and cannot name a tier.`);
}

function checkKeys({ AccessKey, SecretKey }: Pick<TierRemote, 'AccessKey' | 'SecretKey'>): void {
  if (AccessKey === '' || SecretKey === '')
    throw new TierError('credentials-missing', 'A tier requires both an access key and a secret key.');
}

function checkRemote(remote: TierRemote): void {
  const invalid = (message: string): TierError => new TierError('config-invalid', message);
  checkKeys(remote);
  // The error does not quote the endpoint, which may contain a password.
  if (httpOrigin(remote.Endpoint) === undefined)
    throw invalid('The endpoint must be http://HOST[:PORT] or https://HOST[:PORT], without credentials or a path.');
  if (!isBucketName(remote.Bucket)) throw invalid(`"${shortened(remote.Bucket)}" is not a valid bucket name.`);
  const segments = remote.Prefix === '' ? [] : remote.Prefix.replace(/\/$/, '').split('/');
  if (Buffer.byteLength(remote.Prefix) > PREFIX_BYTES_MAX || segments.some((one) => /^\.{0,2}$/.test(one)))
    throw invalid(`The prefix must be at most ${PREFIX_BYTES_MAX} bytes, without empty, "." or ".." segments.`);
  if (!/^[\w-]{0,64}$/.test(remote.Region)) throw invalid(`"${shortened(remote.Region)}" is not a valid region.`);
  if (!/^\w{0,64}$/.test(remote.StorageClass) || ARCHIVE_CLASSES.includes(remote.StorageClass))
    throw invalid(
      `The storage class ${shortened(remote.StorageClass)} is not supported: objects must be readable without a restore.`,
    );
}
