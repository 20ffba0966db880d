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
  const { versionId } = entry.header;
  const versions = meta.versions.filter((other) => other.header.versionId !== versionId);
  const after = versions.findIndex((other) => compareHeaders(entry.header, other.header) <= 0);
  versions.splice(after === -1 ? versions.length : after, 0, entry);
  const data = new Map(meta.inline);
  data.delete(versionId);
  if (inline !== undefined) data.set(versionId, inline);
  return { versions, inline: data };
}

/** Returns a copy without the version and its inline data; unchanged if there is no such version. */
export function removeVersion(meta: XlMeta, versionId: string): XlMeta {
  const versions = meta.versions.filter((entry) => entry.header.versionId !== versionId);
  const inline = new Map(meta.inline);
  inline.delete(versionId);
  return { versions, inline };
}

/** True for a version hidden from clients: a free version, or one whose deletion is pending replication. */
export function isHidden({ header, record }: XlVersionEntry): boolean {
  if (header.isFreeVersion) return true;
  // Few records have that status, so a byte search avoids decoding the rest.
  return bufferOf(record).includes(PURGE_STATUS_KEY) && isPurged(decodeVersion({ record }).metaSys);
}
