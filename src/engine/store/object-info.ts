/** Versions as the store returns them. */
import { StorageError } from '../../shared/base/index.js';
import { purgeStatus, replicationStatus, sentTimeNs } from '../../shared/bucket/index.js';
import { isPurged } from '../../shared/format/index.js';
import type { FoundVersion } from './read/read-version.js';
import type { ObjectRef } from './context.js';
import type { ObjectInfo, VersionInfo } from './types.js';

export function versionInfo(ref: ObjectRef, found: FoundVersion): VersionInfo {
  const { version, isLatest } = found;
  return { key: ref.key, isLatest, ...version, ...(!isLatest && { replacedNs: replacedNs(found) }) };
}

function replacedNs({ version, metas }: FoundVersion): bigint {
  const versions = metas.find((meta) => meta !== undefined)?.versions.filter(({ header }) => !header.isFreeVersion);
  const index = versions?.findIndex(({ header }) => header.versionId === version.versionId) ?? 0;
  return versions?.[index - 1]?.header.modTimeNs ?? version.modTimeNs;
}

/**
 * The found version as an object. Throws delete-marker if it is a delete marker, or if a client has deleted it and it
 * is kept only until that deletion is replicated.
 */
export function objectInfo(ref: ObjectRef, found: FoundVersion): ObjectInfo {
  const info = versionInfo(ref, found);
  if (info.kind === 'object' && !isPurged(info.metaSys)) return info;
  const { bucket, key } = ref;
  const reason = info.kind === 'object' ? 'is pending delete replication' : 'is a delete marker';
  throw new StorageError('delete-marker', `${bucket}/${key} is deleted: version ${info.versionId} ${reason}`, {
    bucket,
    key,
    versionId: info.versionId,
    modTimeNs: (isPurged(info.metaSys) ? sentTimeNs(info) : undefined) ?? info.modTimeNs,
    replication: {
      ofDeletion: purgeStatus(info),
      ofMarker: info.kind === 'object' ? undefined : replicationStatus(info),
    },
  });
}
