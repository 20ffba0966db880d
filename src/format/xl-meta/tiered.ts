/**
 * Versions whose data MinIO moved to a tier: another server, which it calls by a name that is known to it alone. The record stays on the
 * drives. When it goes, a *free version* takes its place, which has MinIO's scanner delete the data from the tier.
 */
import { isStorageError } from '../../base/index.js';
import type { ObjectVersion } from '../model.js';
import { decodeVersion } from './decode-record.js';
import { encodeVersion } from './encode-record.js';
import { FREE_VERSION_KEY, findName, isTransitioned, usesDataDir } from './meta-sys.js';
import type { XlMeta, XlVersionEntry } from './types.js';

const TIER_KEY = 'x-minio-internal-transition-tier';
const OBJECT_KEY = 'x-minio-internal-transitioned-object';
const OBJECT_VERSION_KEY = 'x-minio-internal-transitioned-versionid';

type Metadata = Pick<ObjectVersion, 'metaUser' | 'metaSys'>;

/** The tier that has the data of a version; undefined where it never left the drives. They may have a copy that was restored for a while. */
export function tierOf({ metaSys }: Pick<Metadata, 'metaSys'>): string | undefined {
  return isTransitioned(metaSys) ? textOf(metaSys, TIER_KEY) : undefined;
}

/** As tierOf, where the drives have no copy either: only the record is theirs. */
export function tierAloneOf({ metaUser, metaSys }: Metadata): string | undefined {
  return usesDataDir(metaUser, metaSys) ? undefined : textOf(metaSys, TIER_KEY);
}

/** What the data of a version is called where it is. */
export interface PlaceOnTier {
  readonly tier: string;
  readonly object: string;
  /** Empty where the other server keeps no versions. */
  readonly versionId: string;
}

export const placeOnTier = ({ metaSys }: Pick<Metadata, 'metaSys'>): PlaceOnTier => ({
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

/** A version that is read from a restored copy, as if it had never been on a tier: what is made of it elsewhere has nothing there. */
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
 * What is to take the place of a version that goes away, under the id that is given; undefined where it leaves nothing on a tier, or where
 * `next` still names what it leaves.
 */
export function freeVersionOf(gone: XlVersionEntry, versionId: string, next: XlMeta): XlVersionEntry | undefined {
  const left = gone.header.isFreeVersion ? undefined : tieredObject(gone);
  if (left === undefined || next.versions.some((entry) => tieredObject(entry) === left)) return undefined;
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

/** Without free versions that would have the data of another version deleted. */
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

/** What a version, or a free one, has on a tier, by a name that nothing else has; undefined where it has nothing there. */
export function tieredObject(entry: XlVersionEntry): string | undefined {
  // Most records never were on a tier, which is told without decoding them.
  if (entry.header.type === 'legacy' || !bufferOf(entry.record).includes(OBJECT_KEY)) return undefined;
  const metaSys = metaSysOf(entry);
  if (metaSys === undefined || (!entry.header.isFreeVersion && !isTransitioned(metaSys))) return undefined;
  return [TIER_KEY, OBJECT_KEY, OBJECT_VERSION_KEY].map((name) => textOf(metaSys, name)).join('\n');
}

/** Undefined where the record cannot be read: it must not keep others from being changed. */
function metaSysOf(entry: XlVersionEntry): ReadonlyMap<string, Uint8Array> | undefined {
  try {
    return decodeVersion(entry).metaSys;
  } catch (error) {
    if (isStorageError(error, 'metadata-corrupt')) return undefined;
    throw error;
  }
}

function textOf(metaSys: ReadonlyMap<string, Uint8Array>, name: string): string {
  return bufferOf(findName(metaSys, name) ?? new Uint8Array()).toString();
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
