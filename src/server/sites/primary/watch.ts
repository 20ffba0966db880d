/**
 * Learns from the other sites which software they run, and which term they are in. A term is the period in which one
 * site is the primary, on which all changes of identities and buckets are made first.
 */
import { errorMessage } from '../../../shared/base/index.js';
import type { SiteContext } from '../context.js';
import type { Peer } from '../peer.js';
import type { Site, SiteState } from '../state.js';
import { observed, type Standing } from './standing.js';

/** Stores what a peer's response shows in this site's standing, its record of the term and of the peers. */
export async function observe(
  { standings, deploymentId, log }: SiteContext,
  { site, product, published }: Peer,
): Promise<void> {
  const edit = (standing: Standing): Standing =>
    observed(standing, deploymentId, { id: site.deploymentID, product, published });
  const before = await standings.read();
  if (edit(before) === before) return;
  const { term, doubt } = await standings.update(edit);
  if (doubt !== undefined && before.doubt === undefined)
    log.error('site replication has stopped copying identities and buckets; see "mts admin replicate status"');
  else if (term.id !== before.term.id)
    log.info(`site replication is in term ${term.number}, as site ${site.name} has shown`);
}

/** The result of contacting all peers. */
export interface Survey {
  readonly online: readonly Peer[];
  /** By deployment ID: why each of the other peers counts as offline. */
  readonly offline: ReadonlyMap<string, string>;
}

/** Contacts one peer. A site that another one has removed counts as offline, so that its term does not count. */
export async function contact(context: SiteContext, state: SiteState, site: Site): Promise<Peer> {
  const { clients } = context;
  const peer = await clients.connect(site);
  const removal = clients.removals.removalOf(state, site);
  if (removal !== undefined) throw removal;
  await observe(context, peer);
  return peer;
}

export async function survey(context: SiteContext, state: SiteState): Promise<Survey> {
  const offline = new Map<string, string>();
  const contacts = state.peers.map((site) =>
    contact(context, state, site).catch((error: unknown) => void offline.set(site.deploymentID, errorMessage(error))),
  );
  return { online: (await Promise.all(contacts)).filter((peer) => peer !== undefined), offline };
}
