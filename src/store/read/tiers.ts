/** What is said of objects whose data MinIO moved to a tier, wherever somebody wants to read it. */
import { StorageError } from '../../base/index.js';
import { tierAloneOf, tierOf, type ObjectVersion } from '../../format/index.js';

/** Where the data of a version is, and how it comes back to the drives; undefined where they have it. */
export function whereOnTier(version: ObjectVersion): string | undefined {
  const tier = version.size === 0 ? undefined : tierAloneOf(version);
  return tier === undefined ? undefined : sentenceOf(tier);
}

/** Throws object-on-tier where the drives have nothing of a version but its record. */
export function requireOnDrives(version: ObjectVersion): void {
  const where = whereOnTier(version);
  if (where !== undefined) throw new StorageError('object-on-tier', where, { versionId: version.versionId });
}

/** The error of a version that the drives do not give, where they had a restored copy of it; undefined for any other. */
export function lostCopyError(version: ObjectVersion): StorageError | undefined {
  const tier = tierOf(version);
  return tier === undefined
    ? undefined
    : new StorageError('object-on-tier', sentenceOf(tier), { versionId: version.versionId });
}

function sentenceOf(tier: string): string {
  return (
    `The object's data is in tier ${tier}: read it through an mts or MinIO server on these drives, or run "mts ` +
    'ilm restore" on that server to restore it to the drives'
  );
}
