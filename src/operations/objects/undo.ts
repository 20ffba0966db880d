/** Reverts the latest uploads and deletions by removing the versions that they created. */
import { list, type Listed } from './list.js';
import { namedKeys, type RemotePlace } from '../transfer/place.js';

export interface UndoOptions {
  /** Number of changes to revert per object, newest first. */
  readonly count: number;
  readonly isRecursive: boolean;
  /** Only objects whose last change was this. */
  readonly action: 'PUT' | 'DELETE' | undefined;
  readonly isDryRun: boolean;
  readonly signal: AbortSignal;
}

export interface UndoResult {
  readonly version: Listed;
  /** Why the version could not be deleted. */
  readonly error: { readonly code: string; readonly message: string } | undefined;
}

export async function* undo(place: RemotePlace, options: UndoOptions): AsyncGenerator<UndoResult> {
  const { count, isRecursive, action, isDryRun, signal } = options;
  const isMeant = isRecursive ? await namedKeys(place, signal, true) : (key: string) => key === place.key;
  for await (const versions of byKey(list(place, { isRecursive: true, withVersions: true, signal }))) {
    if (!isMeant(versions[0]?.key ?? '')) {
      // The key itself comes first.
      if (isRecursive) continue;
      return;
    }
    const last = versions[0]?.isDeleteMarker === true ? 'DELETE' : 'PUT';
    if (action !== undefined && action !== last) continue;
    const made = versions.slice(0, count);
    const items = made.map(({ key, versionId }) => ({ key, versionId }));
    const outcomes = isDryRun ? [] : await place.s3.deleteMany(place.bucket, items, { signal });
    for (const version of made)
      yield { version, error: outcomes.find(({ versionId }) => versionId === version.versionId)?.error };
  }
}

/** The versions of each key, newest first. */
async function* byKey(versions: AsyncIterable<Listed>): AsyncGenerator<readonly Listed[]> {
  let ofKey: Listed[] = [];
  for await (const version of versions) {
    if (ofKey[0] !== undefined && ofKey[0].key !== version.key) {
      yield ofKey;
      ofKey = [];
    }
    ofKey.push(version);
  }
  if (ofKey.length > 0) yield ofKey;
}
