/** Reverts the latest uploads and deletions by removing the versions that they created. */
import { groupByKey } from '../../../shared/base/index.js';
import type { Selection } from '../filter/name-filter.js';
import { list, type Listed } from './list.js';
import { namedKeys, relativeName, type RemoteLocation } from '../transfer/location.js';

export interface UndoOptions {
  /** Number of changes to revert per object, newest first. */
  readonly count: number;
  readonly isRecursive: boolean;
  /** If set, only objects whose latest change was of this kind are reverted. */
  readonly action: 'PUT' | 'DELETE' | undefined;
  readonly isDryRun: boolean;
  /**
   * Called before versions that hold data (not delete markers) are removed from an object, also in a dry run. `areAll`
   * is true if the object has no other version with data. If the promise rejects, nothing more is removed.
   */
  readonly confirmUpload?: ((uploads: readonly Listed[], areAll: boolean) => Promise<void>) | undefined;
  readonly filter?: Selection | undefined;
  readonly signal: AbortSignal;
}

export interface UndoResult {
  readonly version: Listed;
  /** Why the version could not be deleted. */
  readonly error: { readonly code: string; readonly message: string } | undefined;
}

export async function* undo(location: RemoteLocation, options: UndoOptions): AsyncGenerator<UndoResult> {
  const { count, isRecursive, action, isDryRun, signal } = options;
  const isMeant = namedKeys(location, isRecursive);
  for await (const versions of groupByKey(list(location, { isRecursive: true, withVersions: true, signal }))) {
    const [latest] = versions;
    if (latest === undefined || !isMeant(latest.key)) {
      // Without --recursive, only the exact key is wanted. It is listed before all longer keys that start with it, so
      // stop at the first other key.
      if (isRecursive) continue;
      return;
    }
    const name = relativeName(location, location.bucket, latest.key);
    if (options.filter?.selects(name) === false) continue;
    if (!isOrderCertain(versions, count)) {
      const message = 'The listing does not show which versions are the newest. Remove one with `mts rm --version-id`';
      yield { version: latest, error: { code: 'AmbiguousOrder', message } };
      continue;
    }
    const last = latest.isDeleteMarker === true ? 'DELETE' : 'PUT';
    if ((action !== undefined && action !== last) || options.filter?.spares?.(name) === true) continue;
    const made = versions.slice(0, count);
    const uploads = made.filter(isUpload);
    if (uploads.length > 0) await options.confirmUpload?.(uploads, !versions.slice(count).some(isUpload));
    const items = made.map(({ key, versionId }) => ({ key, versionId }));
    const outcomes = isDryRun ? [] : await location.s3.deleteMany(location.bucket, items, { signal });
    for (const version of made)
      yield { version, error: outcomes.find(({ versionId }) => versionId === version.versionId)?.error };
  }
}

const isUpload = ({ isDeleteMarker }: Listed): boolean => isDeleteMarker !== true;

/**
 * True if the first `count` versions are certainly the newest. If a version with data and a delete marker have the same
 * time, a listing does not show which of them is newer, unless one is flagged as the latest.
 */
function isOrderCertain(versions: readonly Listed[], count: number): boolean {
  const [removed, kept] = [versions.slice(0, count), versions.slice(count)];
  const timeOf = ({ modifiedAt }: Listed): number => modifiedAt?.getTime() ?? NaN;
  const isOlder = (older: Listed, newer: Listed): boolean =>
    timeOf(older) < timeOf(newer) || (timeOf(older) === timeOf(newer) && older.isDeleteMarker === newer.isDeleteMarker);
  return (
    removed[0]?.isLatest === true &&
    kept.every((older) => older.isLatest !== true && removed.slice(1).every((newer) => isOlder(older, newer)))
  );
}
