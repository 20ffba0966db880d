/** Finds one object on the drives by its bucket and key, for `mts rescue cat`. */
import { StorageError } from '../../../shared/base/index.js';
import { salvagedKey, type StoredVersion } from '../../../engine/store/index.js';
import { explainDamage } from './scan.js';
import type { Rescue } from './open.js';

/**
 * Finds the version to read; without a version ID, the newest readable one since the key's last deletion. Throws a
 * StorageError with the code object-not-found, version-not-found, delete-marker or read-quorum.
 */
export async function findObject(
  { sets }: Rescue,
  bucket: string,
  key: string,
  versionId: string | undefined,
): Promise<StoredVersion> {
  const found = await Promise.all(
    sets.map(async (set) => ({ set, ...(await salvagedKey(set.salvage, bucket, key, 'normal')) })),
  );
  const all = found.flatMap(({ set, path, versions }) => versions.map((salvaged) => ({ set, path, salvaged })));
  all.sort((a, b) => Number(b.salvaged.entry.header.modTimeNs - a.salvaged.entry.header.modTimeNs));
  const everywhere = all.filter(({ salvaged }) =>
    versionId === undefined ? salvaged.verdict !== 'leftover' : salvaged.version.versionId === versionId,
  );
  // The given drives may come from several deployments. Prefer the deployment that most of them belong to.
  const ofMost = everywhere.filter(({ set }) => set.foreign === undefined);
  const wanted = ofMost.length > 0 ? ofMost : everywhere;
  const readable = wanted.find(({ salvaged: { good, needed } }) => good >= needed);
  // Only an object can stand in for a lost version. Otherwise the newest version decides: deleted or lost.
  const chosen = readable?.salvaged.version.kind === 'object' ? readable : wanted[0];
  const name = `${bucket}/${key}`;
  if (chosen === undefined) {
    const code = versionId === undefined ? 'object-not-found' : 'version-not-found';
    throw new StorageError(
      code,
      `${versionId === undefined ? '' : `version ${versionId} of `}${name} was not found on any drive`,
      {
        bucket,
        key,
        versionId,
      },
    );
  }
  const { set, path, salvaged } = chosen;
  const { version, good, needed } = salvaged;
  if (version.kind === 'delete-marker')
    throw new StorageError('delete-marker', `${name} was deleted; to list its versions, use mts rescue ls --versions`, {
      bucket,
      key,
      versionId: version.versionId,
    });
  if (good < needed)
    throw new StorageError(
      'read-quorum',
      `${name} is lost: ${explainDamage(set, salvaged)}; to recover the readable ranges, use mts rescue cp --partial`,
      { bucket, key },
    );
  return { entry: salvaged.entry, version, volume: bucket, path, shards: salvaged.shards };
}
