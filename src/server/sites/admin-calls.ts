/**
 * The calls of `admin replicate`. Several of them need the primary, the site on which all changes of identities and
 * buckets are made first. The other mts sites, its followers, copy it.
 */
import { errorMessage, pause, withTimeout } from '../../shared/base/index.js';
import { SITE_ACCESS_KEY, type Requester } from '../iam/index.js';
import { linkOnMinio } from './buckets/minio-calls.js';
import { linkBuckets } from './buckets/rules.js';
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import { idpSettings } from './idp-settings.js';
import { addSites, editSite, removeSites, type PreparedJoin } from './membership.js';
import { editSchema, readMessage, removeSchema, type Body, type Hint } from './messages.js';
import { metainfo, type InfoQuery } from './metainfo.js';
import type { PrimarySite } from './primary/primary-site.js';
import type { PromotionOptions } from './primary/promotion.js';
import { rolesOf } from './primary/standing.js';
import { cancelResync, resyncProgress, startResync } from './resync.js';
import type { SiteService } from './service.js';
import { findSite, type Site } from './state.js';
import { siteStatus } from './status.js';

/** How long `add` waits for the first synchronization, which continues afterwards. */
const FIRST_SYNC_WAIT_MS = 45_000;
const POLL_MS = 200;

export class AdminCalls {
  constructor(private readonly service: SiteService) {}

  async info(): Promise<object> {
    const state = await this.service.context.recorder.state();
    if (state === undefined) return { enabled: false };
    return { enabled: true, name: state.self.name, sites: state.sites, serviceAccountAccessKey: SITE_ACCESS_KEY };
  }

  async status(query: InfoQuery): Promise<object> {
    const { context, delivery, primary } = this.service;
    const state = await context.recorder.state();
    if (state === undefined) return { Enabled: false };
    const [ofPrimary, status] = await Promise.all([
      primary.status({ hasLists: true }),
      siteStatus(context, state, delivery, query),
    ]);
    return { ...status, mts: { primary: ofPrimary, ...status.mts } };
  }

  async metainfo(query: InfoQuery): Promise<object> {
    return metainfo(this.service.context, await this.service.context.recorder.state(), query);
  }

  idpSettings(): object {
    return idpSettings(this.service.context);
  }

  /**
   * @param prepare runs under the lock of the list of sites. It checks the sites, and removes from the joining ones
   * whatever would delete or overwrite the data of the others.
   */
  async add(who: Requester, prepare: () => Promise<PreparedJoin>): Promise<object> {
    await this.service.senders.refuseCopy();
    if ((await this.service.context.recorder.state()) !== undefined) await this.service.primary.changes.reachPrimary();
    await this.service.changeMembership(async (context) => addSites(context, who, await prepare()));
    const syncing = completeJoin(this.service.context, this.service.primary);
    const late = (): Error => new Error('It takes longer than this request waits, and continues in the background');
    const problems = await withTimeout(syncing, FIRST_SYNC_WAIT_MS + 10_000, late).catch((error: unknown) => [
      errorMessage(error),
    ]);
    this.service.wakeCatchUp();
    return {
      success: true,
      status: 'Requested sites were configured for replication successfully.',
      ...(problems.length > 0 && { initialSyncErrorMessage: problems.join('\n') }),
    };
  }

  /** @param expiry whether expiration rules replicate from now on; undefined leaves that as it is */
  async edit(body: Body, expiry: boolean | undefined): Promise<object> {
    const edit = readMessage(editSchema, body);
    await this.service.senders.refuseCopy();
    // Only a change of `expiry` needs the primary. The endpoint of a primary that has moved must be changeable without
    // it.
    if (expiry !== undefined) await this.service.primary.changes.reachPrimary();
    const changes = await this.service.changeMembership(async (context) =>
      editSite(context, await this.service.state(), edit, expiry),
    );
    await this.service.deliver();
    this.service.healing.wake();
    return { success: true, status: ['The site replication configuration was updated:', ...changes].join('\n- ') };
  }

  async remove(body: Body): Promise<object> {
    const removal = readMessage(removeSchema, body);
    await this.#prepareRemoval(removal.all ? undefined : removal.sites);
    const failures = await this.service.changeMembership(async (context) =>
      removeSites(context, await this.service.state(), removal),
    );
    await this.service.deliver();
    if ((await this.service.context.recorder.state()) !== undefined) await this.service.primary.settle();
    const details = failures.map(({ site, reason }) => `Site ${site.name} was not notified: ${reason}`);
    return {
      // mc compares these texts.
      status: failures.every(({ isRemoved }) => isRemoved)
        ? 'Requested site(s) were removed from cluster replication successfully.'
        : 'Some site(s) could not be removed from cluster replication configuration.',
      ...(details.length > 0 && { errorDetail: details.join('\n') }),
    };
  }

  /**
   * Brings the sites up to date before a removal. If the primary is being removed, the others copy it first, because
   * they choose a new one automatically only if they are equal. The primary must be reachable only when it and this
   * site both stay.
   * @param names the sites to remove; undefined for all
   */
  async #prepareRemoval(names: readonly string[] | undefined): Promise<void> {
    const { state, standing } = await this.service.context.standings.view();
    const roles = rolesOf(state, standing);
    if (roles.stop !== undefined) return;
    if (names === undefined || names.includes(roles.primary.name) || names.includes(state.self.name))
      await Promise.all([this.service.primary.readAll(), this.service.primary.notify()]);
    else
      await this.service.primary.changes.reachPrimary().catch((error: unknown) => {
        // Continue without the primary if it and a named site have removed each other: this removal is how the
        // administrator decides between the two.
        const { removals } = this.service.context.clients;
        const isRemoved = (except?: Site): boolean => removals.removalOf(state, roles.primary, except) !== undefined;
        if (!isRemoved() || state.peers.filter(({ name }) => names.includes(name)).every(isRemoved)) throw error;
      });
  }

  async promote(options: PromotionOptions): Promise<object> {
    await this.service.state();
    await this.service.senders.refuseCopy();
    const plan = await this.service.primary.promotion.promote(options);
    if (!options.isDryRun) await Promise.all([this.service.primary.catchUp(), this.service.primary.notify()]);
    return { status: 'success', plan };
  }

  /** Deletes this site's list of the changes that it lost when another site was made the primary by force. */
  async clearSaved(): Promise<object> {
    await this.service.state();
    return { success: true, status: `Saved changes cleared: ${await this.service.context.standings.clearSaved()}` };
  }

  async resync(operation: string, body: Body): Promise<object> {
    const peer = await this.service.peer(readMessage(editSchema, body).deploymentID);
    if (operation === 'start') return startResync(this.service.context, peer);
    if (operation === 'cancel') return cancelResync(this.service.context, peer);
    throw new SiteError('The operation must be "start" or "cancel"');
  }

  async resyncProgress(deploymentId: string): Promise<object | undefined> {
    const peer = findSite((await this.service.context.recorder.state())?.peers, deploymentId);
    return peer && resyncProgress(this.service.context, peer);
  }
}

/**
 * Waits until all mts sites have copied the primary, and then gives their buckets replication rules. Returns what is
 * still unfinished after FIRST_SYNC_WAIT_MS.
 */
async function completeJoin(context: SiteContext, primary: PrimarySite): Promise<string[]> {
  const { clients, standings, problems, clock, signal } = context;
  for (const deadlineMs = clock.monotonicMs() + FIRST_SYNC_WAIT_MS; ; await pause(POLL_MS, signal)) {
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
