/** Lists every key on any of the drives, in order, with each drive's metadata, in one merged pass. */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { encodeObjectPath, parseXlMeta } from '../../../shared/format/index.js';
import type { MetaResponse } from '../repair/object-state.js';
import { WalkCursor, smallestKey } from '../list/set-listing.js';
import { outcomeOf } from '../outcomes.js';

export interface HeldKey {
  readonly key: string;
  /** The object's directory in the volume. */
  readonly path: string;
  /** In the order of the drives. */
  readonly responses: readonly MetaResponse[];
}

export interface HeldKeysOptions {
  readonly prefix: string;
  readonly signal?: AbortSignal | undefined;
  /** Called once for a drive whose listing fails. The drive is still queried for the keys that other drives have. */
  readonly onFailure?: (driveIndex: number, error: unknown) => void;
}

const ABSENT: MetaResponse = { kind: 'absent', isProof: true };

/** Throws an `aborted` StorageError when `signal` is aborted. */
export async function* heldKeys(
  drives: readonly Drive[],
  volume: string,
  { prefix, signal, onFailure }: HeldKeysOptions,
): AsyncGenerator<HeldKey, void> {
  const cursors = drives.map((drive) => new WalkCursor(drive, 'whole', volume, { prefix, from: '', recursive: true }));
  const broken = new Set<number>();
  try {
    for (;;) {
      if (signal?.aborted === true) throw new StorageError('aborted', 'The scan was stopped');
      const hungry = cursors.filter((cursor) => cursor.needsFill);
      if (hungry.length > 0) {
        const fills = await Promise.all(hungry.map((cursor) => outcomeOf(cursor.fill())));
        for (const [i, fill] of fills.entries()) {
          const cursor = hungry[i];
          if (fill.ok || cursor === undefined) continue;
          await cursor.close().catch(() => undefined);
          const index = cursors.indexOf(cursor);
          if (isStorageError(fill.error, 'volume-not-found')) continue;
          if (!(fill.error instanceof StorageError)) throw fill.error;
          broken.add(index);
          onFailure?.(index, fill.error);
        }
      }
      const key = smallestKey(cursors);
      if (key === undefined) return;
      const path = encodeObjectPath(key);
      const responses = cursors.map((cursor) => responseOf(cursor, key));
      await Promise.all(
        [...broken].map(async (index) => (responses[index] = await queryDirectly(drives[index], volume, path))),
      );
      yield { key, path, responses };
    }
  } finally {
    await Promise.allSettled(cursors.map((cursor) => cursor.close()));
  }
}

function responseOf(cursor: WalkCursor, key: string): MetaResponse {
  const { entry } = cursor;
  if (entry?.key !== key) return ABSENT;
  cursor.advance();
  return entry.meta === undefined || entry.meta.length === 0
    ? { kind: 'corrupt', reason: 'xl.meta cannot be read' }
    : parsed(entry.meta);
}

function parsed(bytes: Uint8Array): MetaResponse {
  try {
    return { kind: 'meta', meta: parseXlMeta(bytes) };
  } catch (error) {
    if (isStorageError(error, 'metadata-corrupt')) return { kind: 'corrupt', reason: error.message };
    throw error;
  }
}

/** Reads an object's metadata from one drive by path. */
export async function queryDirectly(drive: Drive | undefined, volume: string, path: string): Promise<MetaResponse> {
  if (drive === undefined) return { kind: 'offline', reason: 'the drive is missing' };
  const outcome = await outcomeOf(drive.readXlMeta(volume, path, { inline: true }));
  if (outcome.ok) return parsed(outcome.value);
  const { error } = outcome;
  if (isStorageError(error, 'file-not-found', 'volume-not-found')) return ABSENT;
  if (!(error instanceof StorageError)) throw error;
  return { kind: isStorageError(error, 'drive-not-found') ? 'offline' : 'unknown', reason: error.message };
}
