/** Inserts and removes versions of an xl.meta without decoding their records. */
import { bufferOf } from '../msgpack/reader.js';
import { compareHeaders } from './header.js';
import { decodeVersion } from './decode-record.js';
import { isPurged, PURGE_STATUS_KEY } from './meta-sys.js';
import type { XlMeta, XlVersionEntry } from './types.js';

/**
 * With the version inserted in its place, replacing one with the same id. `inline` is its shard stream (bitrot frames
 * included), undefined where its data is in part files or it has none.
 */
export function insertVersion(meta: XlMeta, entry: XlVersionEntry, inline?: Uint8Array): XlMeta {
  return changeVersions(meta, [{ entry, inline }], []);
}

/** Returns a copy without the version and its inline data; unchanged if there is no such version. */
export function removeVersion(meta: XlMeta, versionId: string): XlMeta {
  return changeVersions(meta, [], [versionId]);
}

/** `removeVersion` for each ID, then `insertVersion` for each added version, in one pass over the others. */
export function changeVersions(
  meta: XlMeta,
  added: readonly { readonly entry: XlVersionEntry; readonly inline?: Uint8Array | undefined }[],
  removedIds: Iterable<string>,
): XlMeta {
  const gone = new Set([...removedIds, ...added.map(({ entry }) => entry.header.versionId)]);
  const oldestFirst = added.map(({ entry }) => entry).sort((a, b) => compareHeaders(b.header, a.header));
  const versions: XlVersionEntry[] = [];
  for (const other of meta.versions) {
    if (gone.has(other.header.versionId)) continue;
    while (oldestFirst.length > 0 && compareHeaders((oldestFirst.at(-1) ?? other).header, other.header) <= 0)
      versions.push(...oldestFirst.splice(-1));
    versions.push(other);
  }
  const data = new Map(meta.inline);
  for (const versionId of gone) data.delete(versionId);
  for (const { entry, inline } of added) if (inline !== undefined) data.set(entry.header.versionId, inline);
  return { versions: versions.concat(oldestFirst.reverse()), inline: data };
}

/**
 * True for a version that clients do not see: a free version, which only schedules the deletion of data on a tier, or a
 * deleted version that stays until its deletion is replicated.
 */
export function isHidden({ header, record }: XlVersionEntry): boolean {
  if (header.isFreeVersion) return true;
  // Few records have that status, so a byte search avoids decoding the rest.
  return bufferOf(record).includes(PURGE_STATUS_KEY) && isPurged(decodeVersion({ record }).metaSys);
}
