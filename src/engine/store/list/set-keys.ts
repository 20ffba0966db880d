/**
 * Lists every key on any drive of an erasure set, in order, and reports for each whether all drives have the same
 * versions. Client listings (set-listing.ts) query half of the drives and hide keys that have no quorum, but healing
 * must see those keys too.
 */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import { halfOf, type ErasureSet } from '../../cluster/index.js';
import type { Drive, WalkOptions } from '../../drive/index.js';
import type { XlVersionEntry } from '../../../shared/format/index.js';
import { WalkCursor, parseOrUndefined, sameHeaders, smallestKey } from './set-listing.js';

export interface SetKey {
  readonly key: string;
  /** The versions in the key's first readable xl.meta, newest first; empty if no listed drive has a readable one. */
  readonly versions: readonly XlVersionEntry[];
  /** True if all listed drives have these versions. */
  readonly isSame: boolean;
}

export interface SetKeysOptions {
  readonly prefix: string;
  /** The first key is this or greater. */
  readonly from: string;
  /** The drives to list; by default all that are online. */
  readonly drives?: readonly Drive[] | undefined;
  /**
   * The walk throws read-quorum once fewer drives than this are left. The default is half of the set: every committed
   * key is on at least one drive of any half.
   */
  readonly drivesMin?: number;
  /** A drive whose failure ends the walk with its error. */
  readonly required?: Drive | undefined;
  /** Returns the extra walk options that make a drive also measure the disk space of the keys that it lists. */
  readonly measuring?: ((drive: Drive) => Pick<WalkOptions, 'measureAfter' | 'onMeasured'>) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A drive that fails is dropped from the rest of the walk. Throws read-quorum, aborted. */
export async function* keysOfSet(
  set: ErasureSet,
  volume: string,
  options: SetKeysOptions,
): AsyncGenerator<SetKey, void> {
  const { prefix, from, drivesMin = halfOf(set.size), signal } = options;
  const drives = options.drives ?? set.drives.filter((drive): drive is Drive => drive?.state === 'online');
  const walk = { prefix, from, recursive: true, ...(signal && { signal }) };
  let cursors = drives.map(
    (drive) => new WalkCursor(drive, 'records', volume, { ...walk, ...options.measuring?.(drive) }),
  );
  let lacking = 0;
  try {
    for (;;) {
      if (cursors.length + lacking < drivesMin)
        throw new StorageError(
          'read-quorum',
          `only ${cursors.length + lacking} of the ${set.size} drives in set ${set.setIndex + 1} can be listed`,
        );
      if (cursors.some((cursor) => cursor.needsFill)) {
        const fills = await Promise.allSettled(cursors.map((cursor) => cursor.fill()));
        if (signal?.aborted === true) throw new StorageError('aborted', 'The heal was stopped');
        cursors = cursors.filter(({ drive }, i) => {
          const fill = fills[i];
          if (fill?.status !== 'rejected') return true;
          // The drive is online but lacks the whole volume, so every key differs.
          if (isStorageError(fill.reason, 'volume-not-found')) lacking++;
          else if (drive === options.required) throw fill.reason;
          return false;
        });
        continue;
      }
      const key = smallestKey(cursors);
      if (key === undefined) return;
      yield take(cursors, key, lacking);
    }
  } finally {
    await Promise.allSettled(cursors.map((cursor) => cursor.close()));
  }
}

function take(cursors: readonly WalkCursor[], key: string, lacking: number): SetKey {
  let versions: readonly XlVersionEntry[] | undefined;
  let isSame = lacking === 0;
  for (const cursor of cursors) {
    const { entry } = cursor;
    if (entry?.key !== key) {
      isSame = false;
      continue;
    }
    cursor.advance();
    const own = entry.meta === undefined || entry.meta.length === 0 ? undefined : parseOrUndefined(entry.meta);
    if (own === undefined) isSame = false;
    else if (versions === undefined) versions = own;
    else if (!sameHeaders(versions, Buffer.concat(own.map(({ headerBytes }) => headerBytes)))) isSame = false;
  }
  return { key, versions: versions ?? [], isSame };
}
