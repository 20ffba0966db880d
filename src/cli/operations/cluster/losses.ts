/** Reads the server's list of lost object versions, which are those that no heal can recover. */
import type { Admin } from '../../../shared/client/index.js';
import type { LostVersion } from '../../../shared/health/index.js';

const lostName = ({ bucket, key }: LostVersion): string => `${bucket}/${key}`;

/** The versions of the object `path` and of all objects below it. An empty path selects all versions. */
export function lossesAt(path: string, versions: readonly LostVersion[]): LostVersion[] {
  const prefix = path.replace(/([^/])$/, '$1/');
  return versions.filter((version) => lostName(version) === path || lostName(version).startsWith(prefix));
}

/**
 * Reads all pages of the list, and sorts the versions by `bucket/key`. The kind `deleted` selects the entries that are
 * probably only the leftovers of an intended deletion, and `lost` selects all others. MinIO has no such list, and
 * rejects the request.
 */
export async function readLosses(admin: Admin, kind: 'lost' | 'deleted'): Promise<LostVersion[]> {
  const byId = new Map<string, LostVersion>();
  for (let page = await admin.listLosses('', kind); ; page = await admin.listLosses(page.next, kind)) {
    for (const version of page.versions) byId.set(version.id, { ...byId.get(version.id), ...version });
    if (page.next === undefined) break;
  }
  // Filter by kind here too. A server of release 0.6 can include probably deleted versions in the `lost` list, and
  // restoring those would bring deleted objects back.
  return [...byId.values()]
    .filter(({ isProbablyDeleted = false }) => isProbablyDeleted === (kind === 'deleted'))
    .sort((a, b) => (lostName(a) < lostName(b) ? -1 : 1));
}
