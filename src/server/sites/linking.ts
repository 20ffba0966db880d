/**
 * Gives each bucket its replication rules for all peer sites: after a site was added, and whenever a rule is missing.
 *
 * The primary is the site on which all changes of identities and buckets are made first; the other sites copy them from
 * it.
 */
import { errorMessage, pause } from '../../shared/base/index.js';
import { eachBucket } from './buckets/identity.js';
import { linkOnMinio } from './buckets/minio-calls.js';
import { linkBucket, siteArn } from './buckets/rules.js';
import type { SiteContext } from './context.js';
import type { Hint } from './messages.js';
import type { PrimarySite } from './primary/primary-site.js';
import type { SiteState } from './state.js';

const POLL_MS = 200;

/** @param checksAll also corrects the rules that exist */
export function linkBuckets(context: SiteContext, { peers }: SiteState, checksAll: boolean): Promise<void> {
  return eachBucket(context, async (bucket) => {
    context.signal.throwIfAborted();
    const settings = await context.store.bucketSettings(bucket);
    if (checksAll || peers.some((site) => siteArn(settings, site) === undefined)) await linkBucket(context, bucket);
  });
}

/**
 * Waits until all mts sites have copied the primary, and then gives their buckets replication rules. Returns what is
 * still unfinished after `limitMs`.
 */
export async function completeJoin(context: SiteContext, primary: PrimarySite, limitMs: number): Promise<string[]> {
  const { clients, standings, problems, clock, signal } = context;
  for (const deadlineMs = clock.monotonicMs() + limitMs; ; await pause(POLL_MS, signal)) {
    signal.throwIfAborted();
    await primary.catchUp();
    await primary.notify();
    const { problem, followers } = await primary.status({ hasLists: false });
    const unfinished = followers.flatMap(({ name, online, lagChanges, error }) =>
      online && !lagChanges && error === undefined
        ? []
        : `Site ${name}: ${error ?? 'it has not copied the primary yet'}`,
    );
    if (problem !== undefined) unfinished.unshift(problems.copying.term ?? problem.reason);
    if (unfinished.length === 0) break;
    if (clock.monotonicMs() > deadlineMs) return unfinished;
  }
  const { state, standing } = await standings.view();
  await linkBuckets(context, state, false);
  const links = state.peers.map(async (site) => {
    try {
      const peer = await clients.connect(site);
      const hint: Hint = { term: standing.term.number, links: true };
      await (peer.product === 'mts' ? peer.client.put('peer/hint', hint) : linkOnMinio(context, state, peer));
      return [];
    } catch (error) {
      return [`Site ${site.name}: ${errorMessage(error)}`];
    }
  });
  return (await Promise.all(links)).flat();
}
