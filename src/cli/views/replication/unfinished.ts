/** Finds the changes that would never be replicated if the given sites were removed from site replication now. */
import { plural } from '../../../shared/base/index.js';
import type { SitesStatus } from '../../../shared/client/index.js';
import { uncomparedSites } from './sites.js';

/**
 * Describes the changes that have not been delivered yet. Changes to or from an offline site are left out: the site may
 * be lost, and then waiting would not deliver them.
 *
 * @param names the sites to remove; empty for all
 */
export function unfinishedChanges(status: SitesStatus, names: readonly string[]): string[] {
  const { mts, Metrics } = status;
  const offline = uncomparedSites(status);
  const peers = mts?.peers ?? [];
  const isRemoved = (name: string): boolean => names.length === 0 || names.includes(name);
  const isLeaving = mts !== undefined && names.some((name) => !peers.some((peer) => peer.name === name));
  const cutOff = peers.filter(({ name }) => (isLeaving || isRemoved(name)) && !offline.includes(name));
  const lagOf = (name: string): number => mts?.primary?.followers.find((one) => one.name === name)?.lagChanges ?? 0;
  const settings = cutOff
    .map(({ name, pendingChanges }) => ({ name, count: pendingChanges + lagOf(name) }))
    .filter(({ count }) => count > 0)
    .map(({ name, count }) => `${name} lacks ${plural(count, 'change')} of identities or buckets`);
  const buckets = (mts?.incomplete ?? [])
    .filter(({ site, awaited }) =>
      awaited.some((name) => (isRemoved(site) || isRemoved(name)) && !offline.includes(name)),
    )
    .map(({ bucket, site }) => `bucket ${bucket} on ${site} has not received all existing versions`);
  // The server reports one queue of object changes for all peers. So count the queue only if every peer is online and
  // the removal ends this server's replication to all of them.
  const isWholeQueue = offline.length === 0 && cutOff.length === peers.length;
  const queued = isWholeQueue ? (Metrics?.queued?.curr?.count ?? 0) : 0;
  return [...settings, ...buckets, ...(queued > 0 ? [`the queue has ${plural(queued, 'change')} of objects`] : [])];
}
