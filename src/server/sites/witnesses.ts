/**
 * Holds back old changes of tags until it is known that this site's drives are not from a backup. MinIO would apply the
 * outdated tags of a backup, and only an mts peer can detect a restore. So changes of tags from before this process
 * started wait until every mts peer has responded.
 */
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import type { Peer } from './peer.js';
import { findSite, sitesExcept, timeMs, type Site, type SiteState } from './state.js';

/** A peer that has not responded yet, or that is still sending what has changed since a backup. Sends no request. */
async function awaitedWitness({ clients, epochs }: SiteContext, { peers }: SiteState): Promise<Site | undefined> {
  for (const site of peers) {
    const last = clients.last(site);
    const isDone = last?.isAhead === false && last.epoch?.steps.includes('versions') !== true;
    if (!isDone && (await epochs.of(site)).held > 0) return site;
  }
  return undefined;
}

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
 * Throws while a change of tags from before the start must not go to this peer. MinIO cannot tell that it is outdated.
 */
export async function requireCurrentTags(context: SiteContext, deploymentId: string): Promise<void> {
  const state = await context.recorder.state();
  const site = findSite(state?.peers, deploymentId);
  if (state === undefined || site === undefined) return;
  const witness = await awaitedWitness(context, state);
  if (witness !== undefined && !(await context.clients.connect(site)).isMts)
    throw new SiteError(
      `changes from before the last start wait for site ${witness.name}, which knows whether they come from a backup; ` +
        'start that site, or remove it with "mts admin replicate remove"',
    );
}
