/** Selects the object versions that a command's target argument and flags refer to. */
import type { Selection } from '../filter/name-filter.js';
import { list } from '../objects/list.js';
import { namedKeys, relativeName, type RemoteLocation } from '../transfer/location.js';

export interface VersionSelection {
  readonly isRecursive: boolean;
  readonly withVersions: boolean;
  readonly versionId: string | undefined;
  readonly rewindTo: Date | undefined;
  /** Requires `isRecursive`. */
  readonly filter?: Selection | undefined;
  readonly signal: AbortSignal;
}

export interface NamedVersion {
  readonly key: string;
  /** Undefined for the latest. */
  readonly versionId: string | undefined;
}

/** Yields the selected versions. Delete markers in a listing are skipped, because they cannot be locked. */
export async function* selectedVersions(
  location: RemoteLocation,
  wanted: VersionSelection,
): AsyncGenerator<NamedVersion> {
  const { isRecursive, withVersions, versionId, rewindTo, signal } = wanted;
  if (versionId !== undefined || (!isRecursive && !withVersions && rewindTo === undefined)) {
    yield { key: location.key, versionId };
    return;
  }
  const isNamed = namedKeys(location, isRecursive);
  for await (const entry of list(location, { isRecursive: true, withVersions, rewindTo, signal })) {
    // Without --recursive, only the exact key is wanted. It is listed before all longer keys that start with it, so
    // stop at the first other key.
    if (!isRecursive && !isNamed(entry.key)) return;
    const name = relativeName(location, location.bucket, entry.key);
    if (wanted.filter?.selects(name) === false || wanted.filter?.spares?.(name) === true) continue;
    if (entry.isDeleteMarker !== true && isNamed(entry.key)) yield { key: entry.key, versionId: entry.versionId };
  }
}
