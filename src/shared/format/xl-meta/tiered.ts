/**
 * Versions whose data was transitioned to a tier, a remote server. Their records (their metadata in xl.meta) stay on
 * the drives. When such a version is deleted, a hidden *free version* replaces its record, and makes the scanner delete
 * the data from the tier.
 */
import { unlessStorageError } from '../../base/index.js';
import type { ObjectVersion } from '../model.js';
import { bufferOf } from '../msgpack/reader.js';
import { decodeVersion } from './decode-record.js';
import { encodeVersion } from './encode-record.js';
import { FREE_VERSION_KEY, findName, isTransitioned, usesDataDir } from './meta-sys.js';
import type { XlMeta, XlVersionEntry } from './types.js';
import { changeVersions } from './versions.js';

const TIER_KEY = 'x-minio-internal-transition-tier';
const OBJECT_KEY = 'x-minio-internal-transitioned-object';
const OBJECT_VERSION_KEY = 'x-minio-internal-transitioned-versionid';

type Metadata = Pick<ObjectVersion, 'metaUser' | 'metaSys'>;

/** The tier that holds a version's data, even if the drives have a restored copy; undefined if not transitioned. */
export function tierOf({ metaSys }: Pick<Metadata, 'metaSys'>): string | undefined {
  return isTransitioned(metaSys) ? textOf(metaSys, TIER_KEY) : undefined;
}

/** Like tierOf, but only if the drives hold just the record and no restored copy. */
export function tierAloneOf({ metaUser, metaSys }: Metadata): string | undefined {
  return usesDataDir(metaUser, metaSys) ? undefined : textOf(metaSys, TIER_KEY);
}

/** The location of a version's data on a tier. */
export interface TierLocation {
  readonly tier: string;
  readonly object: string;
  /** Empty if the remote bucket is unversioned. */
  readonly versionId: string;
}

export const tierLocation = ({ metaSys }: Pick<Metadata, 'metaSys'>): TierLocation => ({
  tier: textOf(metaSys, TIER_KEY),
  object: textOf(metaSys, OBJECT_KEY),
  versionId: textOf(metaSys, OBJECT_VERSION_KEY),
});

/** True if two versions refer to the same object on a tier. */
export function sharesTierData(a: Pick<Metadata, 'metaSys'>, b: Pick<Metadata, 'metaSys'>): boolean {
  if (tierOf(a) === undefined || tierOf(b) === undefined) return false;
  return [TIER_KEY, OBJECT_KEY, OBJECT_VERSION_KEY].every(
    (name) => textOf(a.metaSys, name) === textOf(b.metaSys, name),
  );
}

/**
 * Turns a version that has a restored copy on the drives into an ordinary version, by removing its tier and restore
 * metadata. Use it if the result must not refer to the tier: for a permanent restore, or for a copy that is stored
 * elsewhere. Any other version is returned unchanged.
 */
export function withoutTier<T extends ObjectVersion>(version: T): T {
  const tier = tierOf(version);
  if (tier === undefined || tierAloneOf(version) !== undefined) return version;
  const { metaSys, metaUser } = version;
  return {
    ...version,
    metaSys: new Map([...metaSys].filter(([name]) => !name.toLowerCase().startsWith('x-minio-internal-transition'))),
    metaUser: new Map(
      [...metaUser].filter(([name, value]) => {
        const lower = name.toLowerCase();
        return !lower.startsWith('x-amz-restore') && (lower !== 'x-amz-storage-class' || value !== tier);
      }),
    ),
  };
}

/**
 * Adds a free version to `next` for each deleted version in `gone` that has data on a tier, unless a version in `next`
 * still refers to that data.
 * @param idOf returns the ID for the new free version, or undefined if the data on the tier must not be deleted
 */
export function withFreeVersions(
  next: XlMeta,
  gone: readonly XlVersionEntry[],
  idOf: (gone: XlVersionEntry) => string | undefined,
): XlMeta {
  let named: Set<string | undefined> | undefined;
  const free = gone.flatMap((entry) => {
    const [versionId, left] = [idOf(entry), entry.header.isFreeVersion ? undefined : tieredObject(entry)];
    if (versionId === undefined || left === undefined) return [];
    named ??= new Set(next.versions.map(tieredObject));
    if (named.has(left)) return [];
    named.add(left);
    return { entry: freeVersionOf(entry, versionId) };
  });
  return free.length === 0 ? next : changeVersions(next, free, []);
}

function freeVersionOf(gone: XlVersionEntry, versionId: string): XlVersionEntry {
  const { metaSys, modTimeNs } = decodeVersion(gone);
  const kept = [...metaSys].filter(([name]) => [TIER_KEY, OBJECT_KEY, OBJECT_VERSION_KEY].includes(name.toLowerCase()));
  return encodeVersion(
    {
      kind: 'delete-marker',
      versionId,
      modTimeNs,
      metaSys: new Map([[FREE_VERSION_KEY, new Uint8Array()], ...kept]),
      isFree: true,
    },
    { shardIndex: 1 },
  );
}

/**
 * Removes a free version if an ordinary version still refers to the same data on the tier, so that the scanner does not
 * delete that data.
 */
export function withoutContradiction(meta: XlMeta): XlMeta {
  if (!meta.versions.some(({ header }) => header.isFreeVersion)) return meta;
  const named = new Set(
    meta.versions.flatMap((entry) => (entry.header.isFreeVersion ? [] : (tieredObject(entry) ?? []))),
  );
  const versions = meta.versions.filter(
    (entry) => !entry.header.isFreeVersion || !named.has(tieredObject(entry) ?? ''),
  );
  return { ...meta, versions };
}

/** A unique name for the tiered data of a version or free version; undefined if it has none. */
export function tieredObject(entry: XlVersionEntry): string | undefined {
  // Fast path that avoids decoding: most records were never on a tier.
  if (entry.header.type === 'legacy' || !bufferOf(entry.record).includes(OBJECT_KEY)) return undefined;
  const metaSys = metaSysOf(entry);
  if (metaSys === undefined || (!entry.header.isFreeVersion && !isTransitioned(metaSys))) return undefined;
  return [TIER_KEY, OBJECT_KEY, OBJECT_VERSION_KEY].map((name) => textOf(metaSys, name)).join('\n');
}

/** Undefined if the record is unreadable, which must not block changes to other versions. */
function metaSysOf(entry: XlVersionEntry): ReadonlyMap<string, Uint8Array> | undefined {
  return unlessStorageError(() => decodeVersion(entry).metaSys, 'metadata-corrupt');
}

function textOf(metaSys: ReadonlyMap<string, Uint8Array>, name: string): string {
  return bufferOf(findName(metaSys, name) ?? new Uint8Array()).toString();
}
