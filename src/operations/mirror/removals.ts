/**
 * Removing from the target what the source does not have: only after both were listed to their ends, and only what the source, asked
 * for it by name, says that it lacks. A listing that left something out removes nothing.
 */
import { lstat, rmdir, unlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { LIST_KEYS_MAX } from '../../base/index.js';
import { isS3Error } from '../../client/index.js';
import { refusalOf } from '../transfer/copy-plan.js';
import { forEachParallel } from '../transfer/parallel.js';
import { placeInside, placeName, type Place, type RemotePlace } from '../transfer/place.js';
import { listFolder } from './listing.js';

const ASK_PARALLEL = 16;

export interface RemovalListener {
  onRemove(target: Place): void;
  onRemoveFailed(target: Place, error: unknown): void;
}

/**
 * Removes `names` from the target; with `isDryRun` they are only told. Rejects, before anything more is removed, when the source turns out to be
 * empty, unreachable or to have one of them.
 */
export async function removeExtras(
  names: readonly string[],
  source: Place,
  target: Place,
  isDryRun: boolean,
  signal: AbortSignal,
  listener: RemovalListener,
): Promise<void> {
  if (names.length === 0) return;
  await refuseEmpty(source, signal);
  // From the end, so that folders come after what is in them.
  for (let end = names.length; end > 0; end -= LIST_KEYS_MAX) {
    const batch = names.slice(Math.max(0, end - LIST_KEYS_MAX), end).reverse();
    await forEachParallel(batch, ASK_PARALLEL, async (name) => {
      signal.throwIfAborted();
      if (!(await isThere(source, name, signal))) return;
      throw new Error(
        `\`${placeName(placeInside(source, name))}\` exists but was not listed, so the listing is incomplete. ` +
          'No more entries are removed.',
      );
    });
    const places = batch.map((name) => placeInside(target, name));
    if (isDryRun) places.forEach((place) => listener.onRemove(place));
    else await removePlaces(places, signal, listener);
  }
}

/** A source that is not mounted looks like this. */
async function refuseEmpty(source: Place, signal: AbortSignal): Promise<void> {
  for await (const entry of listFolder(source, signal)) if (entry.name !== '') return;
  throw new Error(
    `\`${placeName(source)}\` is empty but the target is not, so nothing is removed. Check that the source is ` +
      'mounted. To empty the target, use `mts rm`.',
  );
}

/** Asks for one name. Any answer but yes and no is thrown. */
export async function isThere(folder: Place, name: string, signal: AbortSignal): Promise<boolean> {
  if (folder.kind === 'local') {
    if (refusalOf(name, 0) !== undefined) return false;
    return lstat(join(resolve(folder.text), name)).then(
      () => true,
      (error: NodeJS.ErrnoException) => {
        if (['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes(error.code ?? '')) return false;
        throw error;
      },
    );
  }
  const { s3, bucket, key } = placeInside(folder, name) as RemotePlace;
  if (key === '') return false;
  try {
    await s3.head(bucket, key, { signal });
    return true;
  } catch (error) {
    // 405 is the answer for a delete marker.
    if (isS3Error(error) && (error.status === 404 || error.status === 405)) return false;
    throw error;
  }
}

/** Removes files, emptied folders and objects. What is already gone is fine. */
export async function removePlaces(
  places: readonly Place[],
  signal: AbortSignal,
  listener: RemovalListener,
): Promise<void> {
  const buckets = new Map<string, RemotePlace[]>();
  for (const place of places) {
    if (place.kind === 'local') await removeFile(place, listener);
    else buckets.set(place.bucket, [...(buckets.get(place.bucket) ?? []), place]);
  }
  for (const objects of buckets.values()) await removeObjects(objects, signal, listener);
}

async function removeFile(place: Place, listener: RemovalListener): Promise<void> {
  try {
    // A folder that still holds what was left out stays.
    if (place.text.endsWith('/')) await rmdir(place.text);
    else await unlink(place.text);
    listener.onRemove(place);
  } catch (error) {
    if (!['ENOENT', 'ENOTEMPTY', 'EEXIST'].includes((error as NodeJS.ErrnoException).code ?? ''))
      listener.onRemoveFailed(place, error);
  }
}

async function removeObjects(
  places: readonly RemotePlace[],
  signal: AbortSignal,
  listener: RemovalListener,
): Promise<void> {
  const { s3, bucket } = places[0] as RemotePlace;
  const byKey = new Map(places.map((place) => [place.key, place]));
  const items = places.map(({ key }) => ({ key }));
  try {
    for (const { key, error } of await s3.deleteMany(bucket, items, { signal })) {
      const place = byKey.get(key);
      if (place === undefined) continue;
      if (error === undefined || error.code === 'NoSuchKey') listener.onRemove(place);
      else listener.onRemoveFailed(place, new Error(error.message || error.code));
    }
  } catch (error) {
    signal.throwIfAborted();
    for (const place of places) listener.onRemoveFailed(place, error);
  }
}
