/** Compares version records across drives. */
import { groupBy } from '../../shared/base/index.js';
import { compareHeaders, entryIdentity, type XlVersionEntry } from '../../shared/format/index.js';

/**
 * Two drives hold the same version if these fields agree, as in MinIO. Signatures may still differ if an old release
 * wrote them or a drive missed a metadata update.
 */
export function identityOf({ header }: XlVersionEntry): string {
  return `${header.versionId} ${header.type} ${header.modTimeNs} ${header.dataShards} ${header.parityShards}`;
}

/**
 * True if two drives hold the same state of a version. The header of a legacy version differs between drives, because
 * its signature covers per-drive fields, so such versions are compared by time and `entryIdentity`.
 */
export function sameHeader(a: XlVersionEntry, b: XlVersionEntry): boolean {
  return (
    sameBytes(a.headerBytes, b.headerBytes) ||
    (a.header.type === 'legacy' &&
      b.header.type === 'legacy' &&
      a.header.modTimeNs === b.header.modTimeNs &&
      sameBytes(entryIdentity(a), entryIdentity(b)))
  );
}

/** True if two drives list the same version headers in the same order. */
export function sameVersions(a: readonly XlVersionEntry[], b: readonly XlVersionEntry[]): boolean {
  return a.length === b.length && a.every((entry, i) => b[i] !== undefined && sameHeader(entry, b[i]));
}

/** Up to this many versions, a search costs less than an index. */
const SEARCHED_MAX = 16;
const indexes = new WeakMap<readonly XlVersionEntry[], ReadonlyMap<string, readonly XlVersionEntry[]>>();

/**
 * A drive's entries with this ID: none or one, unless its file is faulty. Long histories are indexed, so that looking
 * up all of their IDs does not take quadratic time.
 */
export function entriesWithId(versions: readonly XlVersionEntry[], versionId: string): readonly XlVersionEntry[] {
  if (versions.length <= SEARCHED_MAX) return versions.filter(({ header }) => header.versionId === versionId);
  let index = indexes.get(versions);
  if (index === undefined) indexes.set(versions, (index = groupBy(versions, ({ header }) => header.versionId)));
  return index.get(versionId) ?? [];
}

/**
 * A key's versions in several pools, newest first. If two pools have the same version ID, the copy with the later
 * modification time is returned, as for a read. If the times are equal, the earlier pool's copy is returned.
 */
export function mergedVersions(byPool: readonly (readonly XlVersionEntry[])[]): XlVersionEntry[] {
  const byId = new Map<string, XlVersionEntry>();
  for (const entry of byPool.flat()) {
    const known = byId.get(entry.header.versionId);
    if (known === undefined || entry.header.modTimeNs > known.header.modTimeNs) byId.set(entry.header.versionId, entry);
  }
  return [...byId.values()].sort((a, b) => compareHeaders(a.header, b.header));
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
