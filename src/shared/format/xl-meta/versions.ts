/** Inserts and removes versions of an xl.meta without decoding their records. */
import { bufferOf } from '../msgpack/reader.js';
import { compareHeaders } from './header.js';
import { decodeVersion } from './decode-record.js';
import { isPurged, PURGE_STATUS_KEY } from './meta-sys.js';
import type { XlMeta, XlVersionEntry } from './types.js';

/**
 * Returns a copy with the version inserted in sort order, replacing any version with the same ID. `inline` is the shard
 * to store inside xl.meta, including its bitrot hashes; undefined if the version has part files or no data.
 */
export function insertVersion(meta: XlMeta, entry: XlVersionEntry, inline?: Uint8Array): XlMeta {
  return changeVersions(meta, [{ entry, inline }], []);
}

/** Returns a copy without the version and its inline data; unchanged if there is no such version. */
export function removeVersion(meta: XlMeta, versionId: string): XlMeta {
  return changeVersions(meta, [], [versionId]);
}

/** `removeVersion` for each ID, then `insertVersion` for each added version, in one pass over `meta.versions`. */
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
  // Few versions have a purge status (a deletion that awaits replication), so search the bytes before decoding.
  return bufferOf(record).includes(PURGE_STATUS_KEY) && isPurged(decodeVersion({ record }).metaSys);
}
