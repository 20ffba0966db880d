/** Resolves further versions of a key from the responses of one lookup, so that bulk work reads a long history once. */
import { decideVersion, hasNewerVersion, type AgreedVersion, type DriveVersions } from '../quorum.js';
import type { FoundVersion } from './read-version.js';

/**
 * What a lookup of `versionId` would have found at the time of `lookup`. See `decideIfClear` for `unclear`.
 *
 * @param lookup made with `queryAll`, and `withAllData` if the result is to be read or rewritten
 */
export function otherVersion(lookup: FoundVersion, versionId: string): FoundVersion | 'absent' | 'unclear' {
  if (versionId === lookup.version.versionId) return lookup;
  const { set, queried, metas } = lookup;
  const reports = metas.map((meta): DriveVersions => meta?.versions ?? 'unknown');
  const agreed = decideIfClear(reports, versionId);
  return typeof agreed === 'string' ? agreed : { set, ...agreed, isLatest: false, queried, metas };
}

/**
 * Decides on a version from the drives' earlier responses. Returns `unclear` if too few drives have responded, or if
 * they disagree so that the caller must look this version up separately.
 */
export function decideIfClear(
  reports: readonly DriveVersions[],
  versionId: string,
): AgreedVersion | 'absent' | 'unclear' {
  const decision = decideVersion(reports, versionId);
  if (decision.kind === 'unknown' || hasNewerVersion(reports, versionId, decision)) return 'unclear';
  if (decision.kind === 'absent') return decision.isFinal ? 'absent' : 'unclear';
  return decision.agreed;
}

/** The IDs of the versions that are not newer than the found one, on any drive that responded. Newest first. */
export function olderIdsOf({ metas, version }: FoundVersion): Set<string> {
  const older = metas
    .flatMap((meta) => meta?.versions.map(({ header }) => header) ?? [])
    .filter(
      ({ isFreeVersion, versionId, modTimeNs }) =>
        !isFreeVersion && versionId !== version.versionId && modTimeNs <= version.modTimeNs,
    )
    .sort((a, b) => Number(b.modTimeNs - a.modTimeNs));
  return new Set(older.map(({ versionId }) => versionId));
}
