/** Errors for reads of objects whose data was transitioned to a tier. */
import { StorageError } from '../../../shared/base/index.js';
import { tierAloneOf, tierOf, type ObjectVersion } from '../../../shared/format/index.js';

/** A message that names the version's tier and how to restore it; undefined if the drives have the data. */
export function describeTier(version: ObjectVersion): string | undefined {
  const tier = version.size === 0 ? undefined : tierAloneOf(version);
  return tier === undefined ? undefined : messageOf(tier);
}

/** Throws object-on-tier if the drives have only the version's metadata. */
export function requireOnDrives(version: ObjectVersion): void {
  const where = describeTier(version);
  if (where !== undefined) throw new StorageError('object-on-tier', where, { versionId: version.versionId });
}

/** The error for a tiered version whose restored copy is unreadable; undefined for a version that is not tiered. */
export function lostCopyError(version: ObjectVersion): StorageError | undefined {
  const tier = tierOf(version);
  return tier === undefined
    ? undefined
    : new StorageError('object-on-tier', messageOf(tier), { versionId: version.versionId });
}

function messageOf(tier: string): string {
  return (
    `The object's data is in tier ${tier}: read it through an mts or MinIO server on these drives, or run "mts ` +
    'ilm restore" on that server to restore it to the drives'
  );
}
