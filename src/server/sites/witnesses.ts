/**
 * What a site must check after a restore from a backup if a peer runs MinIO. MinIO cannot detect that restore. Only an
 * mts peer can, and such a peer is called a witness.
 */
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import type { Peer } from './peer.js';
import { findSite, sitesExcept, timeMs, type Site } from './state.js';

/**
 * The sites that a MinIO peer lists and this site does not, and that may have joined since this site's backup. MinIO's
 * list has no time after a removal, so a site that was never a peer of this one counts whatever the time of the list.
 */
export async function laterSites({ recorder, epochs }: SiteContext, { isMts, state }: Peer): Promise<Site[]> {
  const own = isMts ? undefined : await recorder.state();
  if (own === undefined) return [];
  const later: Site[] = [];
  for (const site of sitesExcept(state.peers, own.sites))
    if (timeMs(state.updatedAt) > own.updatedMs || (await epochs.of(site)).number === 0) later.push(site);
  return later;
}

/**
 * Throws while a change of tags from before this process started must not go to a MinIO peer, which would apply the
 * outdated tags of a backup. The change waits until every witness has responded, and has sent what changed since.
 */
export async function requireCurrentTags({ recorder, clients, epochs }: SiteContext, id: string): Promise<void> {
  const { peers = [] } = (await recorder.state()) ?? {};
  const target = findSite(peers, id);
  if (target === undefined) return;
  for (const witness of peers) {
    const last = clients.last(witness);
    const isDone = last?.isAhead === false && last.epoch?.steps.includes('versions') !== true;
    if (isDone || (await epochs.of(witness)).held === 0) continue;
    if ((await clients.connect(target)).isMts) return;
    throw new SiteError(
      `changes from before the last start wait for site ${witness.name}, which knows whether they come from a backup; ` +
        'start that site, or remove it with "mts admin replicate remove"',
    );
  }
}
