/**
 * Decides whether the objects on a drive without format.json were written by a given erasure set. Objects do not name
 * their deployment, but each write gets a data directory with a random name, which all drives of its set record.
 * Replicas and copies keep version IDs and times but get a new data directory. So if the drive and the set have a
 * version with the same directory name, that proves that the set wrote it.
 */
import { errorMessage, isStorageError, orUndefined, unlessStorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import {
  decodeVersion,
  encodeObjectPath,
  entryDataDir,
  parseXlMetaIndex,
  SYSTEM_VOLUME,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { setChooser } from '../placement.js';
import type { PoolFormat } from './pool-format.js';

/** One or more formatted drives of the erasure set, whose objects are compared with those of the unformatted drive. */
export interface Witness {
  /** Each drive's copy of an object's metadata. Throws if the drives cannot be asked. */
  readonly copiesOf: (volume: string, path: string) => Promise<readonly Uint8Array[]>;
  /** Set if the witness is one drive whose objects can be listed, and not only looked up by name. */
  readonly drive?: Drive;
}

/** The erasure set that a drive is about to join. */
export interface JoinedSet {
  readonly size: number;
  readonly witnesses: readonly Witness[];
  /** The set's other drives that are being formatted now. Given only if no drive is known to hold the set's objects. */
  readonly companions?: readonly Drive[];
  /** The format of the set's pool, and the set's index in it. Undefined for a new pool, which has no format yet. */
  readonly place?: { readonly format: Omit<PoolFormat, 'isSingle'>; readonly setIndex: number };
}

export type Provenance =
  | { readonly kind: 'own' | 'empty' }
  /** `failure` says why no witness could be asked. */
  | { readonly kind: 'unmatched'; readonly object: string; readonly failure: string | undefined }
  | { readonly kind: 'unreadable'; readonly directory: string };

interface Sampled {
  readonly volume: string;
  readonly key: string;
  readonly meta: Uint8Array;
}

/**
 * How many objects are sampled from a drive: `total` is divided among the buckets, but the share of each bucket is at
 * least `bucketMin` and at most `bucketMax`.
 */
const SAMPLE = { total: 2000, bucketMin: 4, bucketMax: 200 };
const CONFIG_PREFIX = 'config/';
/** Users, settings and bucket metadata rarely change, so they still match if all objects on the drive are outdated. */
const SYSTEM_PREFIXES = [CONFIG_PREFIX, 'buckets/'];
/**
 * If all sampled keys hash to the set being joined, that also counts as evidence that the set wrote them, provided that
 * the probability of this for a drive of another deployment is at most `COINCIDENCE_MAX`.
 */
const COINCIDENCE_MAX = 2 ** -16;

export const witnessOf = (drive: Drive): Witness => ({
  drive,
  copiesOf: async (volume, path) => {
    const reading = drive.readXlMeta(volume, path, { inline: false });
    const meta = await orUndefined(
      reading,
      'file-not-found',
      'volume-not-found',
      'file-name-invalid',
      'metadata-corrupt',
    );
    return meta === undefined ? [] : [meta];
  },
});

/** Propagates the errors of `drive`. A witness that fails is ignored. */
export async function provenanceOf(drive: Drive, set: JoinedSet): Promise<Provenance> {
  const buckets = (await drive.listVolumes()).map(({ name }) => name);
  if (buckets.length === 0) return { kind: 'empty' };
  const witnesses = new Witnesses(set.witnesses);
  const sample: Sampled[] = [];
  const denied: string[] = [];
  for await (const object of sampleOf(drive, buckets, denied)) {
    if ((await witnesses.copiesLike(object)) > 0) return { kind: 'own' };
    sample.push(object);
  }
  const objects = sample.filter(({ volume }) => volume !== SYSTEM_VOLUME);
  const [first] = objects;
  if (first === undefined)
    return denied[0] === undefined ? { kind: 'empty' } : { kind: 'unreadable', directory: denied[0] };
  // Use only the keys whose set is chosen by their hash: objects, users and settings. Some other system documents are
  // stored in every set.
  const placed = sample.filter(({ volume, key }) => volume !== SYSTEM_VOLUME || key.startsWith(CONFIG_PREFIX));
  const chance = placementChance(placed, set);
  const isOwn =
    (chance !== undefined && (chance <= COINCIDENCE_MAX || (await isRestorable(sample, set)))) ||
    (await holdsVersionOf(drive, buckets, set.witnesses));
  return isOwn
    ? { kind: 'own' }
    : { kind: 'unmatched', object: `${first.volume}/${first.key}`, failure: witnesses.failure };
}

/** Queries several witnesses in parallel. A witness that has failed is not queried again. */
class Witnesses {
  readonly #working: Set<Witness>;
  #failure: string | undefined;

  constructor(witnesses: readonly Witness[]) {
    this.#working = new Set(witnesses);
  }

  /** The last error, once all witnesses have failed. */
  get failure(): string | undefined {
    return this.#working.size > 0 ? undefined : this.#failure;
  }

  /** The number of witness drives whose copy of the object has a write in common with the sampled copy. */
  async copiesLike({ volume, key, meta }: Sampled): Promise<number> {
    const writes = new Set(writesIn(meta));
    if (writes.size === 0) return 0;
    const copies = await Promise.all(
      [...this.#working].map((witness) =>
        witness.copiesOf(volume, encodeObjectPath(key)).catch((error: unknown) => {
          this.#working.delete(witness);
          this.#failure = errorMessage(error);
          return [];
        }),
      ),
    );
    return copies.flat().filter((copy) => writesIn(copy).some((write) => writes.has(write))).length;
  }
}

/**
 * Yields the first system documents, then the first objects of each bucket. Buckets that cannot be read for lack of
 * permission are added to `denied`.
 */
async function* sampleOf(drive: Drive, buckets: readonly string[], denied: string[] = []): AsyncGenerator<Sampled> {
  const share = Math.min(SAMPLE.bucketMax, Math.max(SAMPLE.bucketMin, Math.ceil(SAMPLE.total / buckets.length)));
  const ranges = [
    ...SYSTEM_PREFIXES.map((prefix) => ({ volume: SYSTEM_VOLUME, prefix, expected: SAMPLE.bucketMax })),
    ...buckets.map((volume) => ({ volume, prefix: '', expected: share })),
  ];
  for (const { volume, prefix, expected } of ranges)
    try {
      let left = expected;
      for await (const batch of drive.walk(volume, {
        prefix,
        from: '',
        recursive: true,
        detail: 'records',
        expected,
      })) {
        for (const { key, meta = new Uint8Array(0) } of batch.slice(0, left)) yield { volume, key, meta };
        if ((left -= batch.length) <= 0) break;
      }
    } catch (error) {
      if (isStorageError(error, 'file-access-denied')) denied.push(volume);
      else if (!isStorageError(error, 'volume-not-found')) throw error;
    }
}

/**
 * Samples the witnesses' objects and looks for them on `drive`. This finds a match on a large, outdated drive whose own
 * first keys have all been deleted from the set since.
 */
async function holdsVersionOf(
  drive: Drive,
  buckets: readonly string[],
  witnesses: readonly Witness[],
): Promise<boolean> {
  const candidate = new Witnesses([witnessOf(drive)]);
  const search = async (other: Drive): Promise<boolean> => {
    for await (const object of sampleOf(other, buckets)) if ((await candidate.copiesLike(object)) > 0) return true;
    return false;
  };
  const found = await Promise.all(witnesses.map(async ({ drive: other }) => other && orUndefined(search(other))));
  return found.includes(true);
}

/**
 * The probability that another deployment would also have hashed all of these keys to this set. Undefined if this
 * deployment hashes one of the keys to another set.
 */
function placementChance(objects: readonly Sampled[], { place }: JoinedSet): number | undefined {
  if (place === undefined) return 1;
  const { algorithm, deploymentId, sets } = place.format;
  const setIndexOf = setChooser(algorithm, deploymentId, sets.length);
  const paths = [...new Set(objects.map(({ key }) => encodeObjectPath(key)))];
  if (paths.some((path) => setIndexOf(path) !== place.setIndex)) return undefined;
  // CRCMOD does not use the deployment ID, so any deployment with as many sets places the keys the same way.
  return algorithm === 'CRCMOD' ? 1 : sets.length ** -paths.length;
}

/**
 * True if the drive and its companions together have enough shards to read one of the objects. They then belong to one
 * erasure set, and healing can complete their objects.
 */
async function isRestorable(objects: readonly Sampled[], { size, companions }: JoinedSet): Promise<boolean> {
  if (companions === undefined) return false;
  const others = new Witnesses(companions.map(witnessOf));
  for (const object of objects) {
    const needed = versionsIn(object.meta).flatMap((entry) => {
      const version = unlessStorageError(() => decodeVersion(entry));
      return version?.kind === 'object' && version.erasure.distribution.length === size
        ? version.erasure.dataShards
        : [];
    });
    if (needed[0] !== undefined && 1 + (await others.copiesLike(object)) >= needed[0]) return true;
  }
  return false;
}

const versionsIn = (meta: Uint8Array): readonly XlVersionEntry[] =>
  unlessStorageError(() => parseXlMetaIndex(meta).versions) ?? [];

/**
 * Identifies the writes in an xl.meta. Delete markers are left out: they have no data directory, so a replica on
 * another site would match too.
 */
function writesIn(meta: Uint8Array): string[] {
  return versionsIn(meta).flatMap((entry) => {
    const dataDir = unlessStorageError(() => entryDataDir(entry));
    return dataDir === undefined ? [] : `${entry.header.versionId} ${entry.header.modTimeNs} ${dataDir}`;
  });
}
