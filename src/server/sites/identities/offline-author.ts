/**
 * A site relies on the author of a change to merge it with what MinIO has done during an outage. While an mts site is
 * offline, it may be that author, so this site enforces the restrictions that are still in transit.
 */
import type { Directory } from '../../iam/index.js';
import type { SiteContext } from '../context.js';
import { FORWARDED, type Entry } from '../outbox.js';
import type { Site, SiteState } from '../state.js';
import { hasDeny, isRestricting, isRevocation, namedInTransit, type GrantTimes } from './grant-times.js';
import { isCredential } from './precedence.js';

/** The removal of a member or policy is a restriction unless adding it is one. */
function restrictionsOf(directory: Directory, { kind, name, grantTimes = {} }: Entry): GrantTimes {
  const restricts = ([key]: readonly [string, number]): boolean => {
    const item = key.slice(1);
    const isItem = !item.startsWith(',');
    return (
      isRevocation(key) !== (isItem && (kind === 'group' ? isRestricting(directory, name) : hasDeny(directory, item)))
    );
  };
  const named = Object.entries(namedInTransit(grantTimes));
  return Object.fromEntries(named.filter((one) => restricts(one) && !(one[0] in grantTimes)));
}

/**
 * Accounts need no such step (`relayed-accounts.ts`).
 * @param seen by path, the tags of the entries that need not be read again
 */
export async function enforceForOfflineAuthor(
  { clients, outbox, changes }: SiteContext,
  { peers }: SiteState,
  minio: Site,
  seen: Map<string, string>,
): Promise<void> {
  const minios = clients.knownMinios(peers);
  const authors = peers.filter((peer) => !minios.includes(peer));
  if (!minios.includes(minio) || (await clients.others(authors)).length === authors.length) return;
  const directory = await changes.directory();
  const enforced = (entry: Entry): Entry | undefined => {
    const times = entry.detail === FORWARDED && !isCredential(entry.kind) ? restrictionsOf(directory, entry) : {};
    return Object.keys(times).length > 0 ? { ...entry, grantTimes: { ...entry.grantTimes, ...times } } : undefined;
  };
  for await (const { path, tag } of outbox.list(minio, 'identities')) {
    const listed = seen.get(path) === tag ? undefined : await outbox.read(path);
    if (listed !== undefined) await outbox.rewrite(minio, listed, enforced);
    seen.set(path, tag);
  }
}
