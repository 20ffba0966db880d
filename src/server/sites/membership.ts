/**
 * Adding, changing and removing sites. The sites that replicate with each other form a group, and each stores the list
 * of its members. Adding a site is a join. The primary is the site on which all changes of identities and buckets are
 * made first.
 */
import { errorMessage } from '../../shared/base/index.js';
import { isS3Error, requireJoinable, siteRemovalRefusal } from '../../shared/client/index.js';
import { SITE_REPLICATION_PATH } from '../../shared/format/index.js';
import { importAccessKey, newSecretKey, SITE_ACCESS_KEY, updateAccessKey, type Requester } from '../iam/index.js';
import type { SchemaOutput } from '../../shared/encoding/index.js';
import { eachBucket } from './buckets/identity.js';
import { protectMarkerRules, recordBeforeJoin } from './buckets/join-record.js';
import { linkBucket, replaceBandwidth } from './buckets/rules.js';
import type { SiteContext } from './context.js';
import { RemovedSite, SiteError } from './errors.js';
import type { editSchema, joinSchema, NewSite, removeSchema } from './messages.js';
import type { Peer } from './peer.js';
import { ownSubjects } from './primary/bring.js';
import {
  encodeState,
  findSite,
  idsOf,
  sitesExcept,
  sortedSites,
  stateOf,
  timeMs,
  wireSites,
  wireTime,
} from './state.js';
import type { Site, SiteState } from './state.js';
import type { Held } from '../../engine/cluster/index.js';

/** The context of work under the lock of the list of sites. */
export type Membership = SiteContext & { readonly lock: Held };

export interface PreparedJoin {
  /** All sites, with the credentials of their administrators. */
  readonly candidates: readonly Candidate[];
  readonly replicatesExpiry: boolean;
  /** The deployment ID of the site whose state the others take over. */
  readonly first: string;
}

type Removal = SchemaOutput<typeof removeSchema>;
type Candidate = NewSite & { readonly endpoint: string; readonly deploymentID: string; readonly hasBuckets: boolean };

/** Has the new sites join, then tells the members. Undoes the join if a site refuses. */
export async function addSites(context: Membership, who: Requester, prepared: PreparedJoin): Promise<void> {
  const { recorder, clients, deploymentId, clock } = context;
  const { candidates } = prepared;
  const before = await recorder.state();
  const added = candidates.filter(({ deploymentID: id }) => id !== deploymentId && !findSite(before?.sites, id));
  const sites = candidates.map(({ name, endpoint, deploymentID }): Site => ({
    sync: '',
    defaultbandwidth: { bandwidthLimitPerBucket: 0, set: false, updatedAt: wireTime(0) },
    ...findSite(before?.sites, deploymentID),
    endpoint,
    name,
    deploymentID,
    'replicate-ilm-expiry': prepared.replicatesExpiry,
  }));
  if (sites.some((site) => site['replicate-ilm-expiry']))
    for (const site of added.filter(({ hasBuckets }) => hasBuckets))
      await clients.using(site, (client) => protectMarkerRules(context, client));
  const wasMember = before === undefined && (await hasSiteKey(context));
  const secretKey =
    before === undefined ? await createSiteKey(context, who, newSecretKey()) : await recorder.secretKey();
  const updatedMs = Math.max(clock.now(), (before?.updatedMs ?? 0) + 1);
  const join = {
    svcAcctAccessKey: SITE_ACCESS_KEY,
    svcAcctSecretKey: secretKey,
    peers: wireSites(sites),
    mts: true,
    mtsAligned: true,
    mtsFirst: before === undefined ? prepared.first : '',
  };
  const joined: Candidate[] = [];
  try {
    for (const site of [...added, ...candidates.filter((one) => findSite(before?.peers, one.deploymentID))]) {
      await clients.using(site, async (client) => {
        // Delete the service account of an earlier membership first, because MinIO would keep its old secret key.
        const query = { accessKey: SITE_ACCESS_KEY };
        if (added.includes(site))
          await client.call('DELETE', 'delete-service-account', { query }).catch(ignoreNotFound);
        await client.putSealed('peer/join', { ...join, svcAcctParent: site.accessKey, updatedAt: wireTime(updatedMs) });
      });
      joined.push(site);
    }
  } catch (error) {
    const undo = { requestingDepID: deploymentId, sites: added.map(({ name }) => name), all: false };
    await Promise.allSettled(joined.map((site) => clients.using(site, (client) => client.put('peer/remove', undo))));
    if (before === undefined) await disableSiteKey(context);
    throw error;
  }
  if (before === undefined) await enterGroup(context, prepared.first);
  await saveSites(context, before, sites, updatedMs, { wasMember });
}

function ignoreNotFound(error: unknown): void {
  if (!isS3Error(error) || error.status !== 404) throw error;
}

/** True if this site has ever been in a group, because it keeps the group's service account after leaving. */
async function hasSiteKey({ changes }: SiteContext): Promise<boolean> {
  return (await changes.directory()).accessKeys.has(SITE_ACCESS_KEY);
}

/** The shared service account has the permissions of the user who set up replication on this site. */
async function createSiteKey({ changes }: SiteContext, who: Requester, secretKey: string): Promise<string> {
  await changes.make((draft) => {
    if (who.session !== undefined || !(who.isRoot || draft.directory.users.has(who.user)))
      throw new SiteError('Site replication needs the unrestricted credentials of the root user or of a built-in user');
    return importAccessKey(draft, { accessKey: SITE_ACCESS_KEY, secretKey, user: who.user, groups: [], claims: {} });
  });
  return secretKey;
}

/**
 * The shared account is disabled, not deleted, so that temporary credentials that it signed stay valid until they
 * expire.
 */
async function disableSiteKey({ changes }: SiteContext): Promise<void> {
  await changes.make((draft) => updateAccessKey(draft, SITE_ACCESS_KEY, { isEnabled: false }));
}

/** Handles another site's request to join its group, or to add sites to this site's group. */
export async function joinSites(
  context: Membership,
  who: Requester,
  join: SchemaOutput<typeof joinSchema>,
  admit: (sites: readonly Site[], lock: Held) => Promise<void>,
): Promise<void> {
  const { recorder, deploymentId } = context;
  const before = await recorder.state();
  if (stateOf(join.peers, deploymentId, 0) === undefined)
    throw new SiteError(`The sites must include this deployment (${deploymentId}) and at least one other`);
  if (join.svcAcctAccessKey !== SITE_ACCESS_KEY) throw new SiteError(`The service account must be ${SITE_ACCESS_KEY}`);
  if (before === undefined) {
    if (join.svcAcctParent !== who.accessKey)
      throw new SiteError('The parent of the service account must be the user who signs the request');
  } else if (join.svcAcctSecretKey !== (await recorder.secretKey())) {
    throw new SiteError('This site already replicates with other sites; send the request to one of them');
  }
  await recordBeforeJoin(context, join, context.lock);
  const wasMember = before === undefined && (await hasSiteKey(context));
  if (before === undefined) {
    if (!join.mtsAligned) await admit(join.peers, context.lock);
    await createSiteKey(context, who, join.svcAcctSecretKey);
    await enterGroup(context, join.mtsFirst);
  }
  await saveSites(context, before, withOwnSettings(join.peers, before), timeMs(join.updatedAt), { wasMember });
}

/**
 * Resets this site's state for a new group. Unless it is the group's first site, it is marked as joining, with the
 * identities and buckets that it must add to the primary.
 */
async function enterGroup(context: SiteContext, first: string): Promise<void> {
  const { standings, deploymentId } = context;
  const { brings = await ownSubjects(context) } = await standings.read();
  await standings.reset(first === deploymentId ? {} : { isJoining: true, brings });
}

/** Replaces this site's list of sites with the peer's if that is newer. Used after a restore from a backup. */
export function adoptSites(context: SiteContext, { state: { peers, updatedAt } }: Peer): Promise<void> {
  return context.outbox.exclusively('membership', async (lock) => {
    const before = await context.recorder.state();
    if (before === undefined || timeMs(updatedAt) <= before.updatedMs) return;
    const sites = withOwnSettings(peers, before);
    await saveSites({ ...context, lock }, before, sites, timeMs(updatedAt), { isAdopted: true });
  });
}

/** Keeps each peer's synchronous mode and bandwidth limit from `before`, because every site sets those for itself. */
function withOwnSettings(sites: readonly Site[], before: SiteState | undefined): Site[] {
  return sites.map((site) => {
    const { sync, defaultbandwidth } = findSite(before?.sites, site.deploymentID) ?? site;
    return { ...site, sync, defaultbandwidth };
  });
}

/**
 * Stores the list of sites, and begins a new epoch (the record of what a peer has yet to get) for each affected peer.
 * With fewer than two sites, or without this one, site replication ends here.
 * @param options `wasMember`: this site was in a group before. `isAdopted`: a restored site takes a peer's list.
 */
export async function saveSites(
  context: Membership,
  before: SiteState | undefined,
  sites: readonly Site[],
  updatedMs: number,
  { wasMember = false, isAdopted = false } = {},
): Promise<void> {
  const { documents, outbox, standings, epochs, deploymentId, lock } = context;
  const after = stateOf(sortedSites(sites), deploymentId, Math.max(updatedMs, (before?.updatedMs ?? 0) + 1));
  const [added, removed] = [sitesExcept(after?.peers, before?.peers), sitesExcept(before?.peers, after?.peers)];
  // If MinIO or an earlier release recorded no time for a peer's join, use the time of the last membership change.
  for (const site of after?.peers ?? [])
    if (before !== undefined && !added.includes(site) && (await epochs.of(site)).joinedMs === undefined)
      await epochs.update(site, () => ({ joinedMs: before.updatedMs }));
  for (const site of added) {
    await outbox.clear(site, lock);
    // Deletions from before the join are not sent to a new peer. If this site has had peers before, all its versions
    // are compared with the new peer's, whatever their replication status says.
    const { number, held } = await epochs.of(site);
    const hasReturned = number > 0 && before !== undefined && !isAdopted;
    await epochs.begin(site, wasMember || number + held > 0 ? ['versions'] : [], {
      confirmed: 0,
      parting: undefined,
      joinedMs: updatedMs,
      ...(hasReturned && { returnedMs: updatedMs }),
    });
  }
  const changed = [...added, ...removed];
  if (after !== undefined && changed.length > 0)
    await standings.update((now) => ({
      ...now,
      newcomers: now.newcomers.concat(now.term.source !== '' || now.isJoining || isAdopted ? [] : idsOf(added)),
      peers: Object.fromEntries(Object.entries(now.peers).filter(([id]) => !findSite(changed, id))),
    }));
  // Compare all versions with the remaining peers: a removed site may have sent a version to only some of them.
  if (removed.length > 0) for (const site of after?.peers ?? []) await epochs.begin(site, ['versions']);
  if (added.length > 0 && !isAdopted) context.clients.removals.forget();
  if (after === undefined) {
    await documents.remove(SITE_REPLICATION_PATH, lock);
    await disableSiteKey(context);
    await standings.reset();
  } else await documents.write(SITE_REPLICATION_PATH, encodeState(after, SITE_ACCESS_KEY), lock);
  // A new peer gets its rules once it has the buckets.
  if (added.length === 0) await eachBucket(context, (bucket) => linkBucket(context, bucket));
  for (const site of removed) {
    await outbox.clear(site, lock);
    const parting = findSite(sites, deploymentId) ? 'stayed' : findSite(sites, site.deploymentID) && 'left';
    await epochs.begin(site, [], { steps: [], parting });
  }
}

/**
 * Changes the endpoint, the synchronous mode or the bandwidth of one site, or the replication of expiration rules.
 * Returns a description of each change.
 */
export async function editSite(
  context: Membership,
  state: SiteState,
  edit: SchemaOutput<typeof editSchema>,
  expiry: boolean | undefined,
): Promise<string[]> {
  const { clients, recorder, outbox, clock } = context;
  const before = findSite(state.sites, edit.deploymentID);
  const { sync, defaultbandwidth: bandwidth } = edit;
  const endpoint = edit.endpoint && new URL(edit.endpoint).origin;
  const changes = [
    endpoint !== '' && `endpoint ${endpoint}`,
    sync !== '' && `sync state ${sync}`,
    bandwidth.set && `default bandwidth ${bandwidth.bandwidthLimitPerBucket}`,
  ].flatMap((change) => (change === false ? [] : [`${change} for peer ${before?.name}`]));
  if (before === undefined && (changes.length > 0 || expiry === undefined))
    throw new SiteError(`No site has the deployment ID ${JSON.stringify(edit.deploymentID)}`);
  if (before === state.self && (sync !== '' || bandwidth.set))
    throw new SiteError('The mode and the bandwidth are set for a peer; specify the deployment ID of another site');
  if (expiry !== undefined) changes.push(`replicate-ilm-expiry: ${expiry}`);
  if (changes.length === 0) throw new SiteError('Nothing to change: specify an endpoint, a mode or a bandwidth');
  if (endpoint !== '' && before !== undefined) {
    const access = { name: before.name, endpoint, accessKey: SITE_ACCESS_KEY, secretKey: await recorder.secretKey() };
    await clients.using(access, (client) => client.info(before, {}));
  }
  if (expiry === true)
    for (const { client } of await clients.others(state.peers, state.self)) {
      await requireJoinable(client.s3, { replicatesExpiry: true }).catch((error: unknown) => {
        throw new SiteError(errorMessage(error));
      });
      await protectMarkerRules(context, client);
    }
  const nowMs = clock.now();
  const after = before && {
    ...before,
    endpoint: endpoint || before.endpoint,
    sync: sync || before.sync,
    defaultbandwidth: bandwidth.set ? { ...bandwidth, updatedAt: wireTime(nowMs) } : before.defaultbandwidth,
  };
  const sites = state.sites.map((site) => withExpiry(site === before && after ? after : site, expiry));
  if (before && after && bandwidth.set)
    await eachBucket(context, (bucket) => replaceBandwidth(context, bucket, before, after));
  await saveSites(context, state, sites, nowMs);
  if (endpoint !== '' || expiry !== undefined)
    await outbox.queue(state.peers, { kind: 'site', name: (before ?? state.self).deploymentID, atMs: nowMs });
  return changes;
}

export const withExpiry = (site: Site, expiry: boolean | undefined): Site =>
  expiry === undefined ? site : { ...site, 'replicate-ilm-expiry': expiry };

function removedSites({ sites }: SiteState, { all, sites: names }: Removal): readonly Site[] {
  const unknown = names.find((name) => !sites.some((site) => site.name === name));
  if (unknown !== undefined)
    throw new SiteError(
      `No site is named ${JSON.stringify(unknown)}. The sites are: ${sites.map(({ name }) => name).join(', ')}`,
      'XMinioSiteReplicationConfigMissingError',
    );
  if (!all && names.length === 0) throw new SiteError('Specify the sites to remove, or all');
  return sites.filter(({ name }) => all || names.includes(name));
}

/** The sites that a peer's notification removes here. A peer that was removed itself cannot remove a member. */
export function notifiedRemovals(context: SiteContext, state: SiteState, removal: Removal): readonly Site[] {
  const { removals } = context.clients;
  const sender = findSite(state.peers, removal.requestingDepID);
  if (sender === undefined && removal.requestingDepID !== '')
    throw new SiteError('The requesting site is not a peer of this one');
  const named = removedSites(state, removal);
  const senderRemoval = sender && removals.removalOf(state, sender);
  const removed = named.filter(
    (site) => senderRemoval === undefined || site === sender || removals.removalOf(state, site, sender) !== undefined,
  );
  if (senderRemoval !== undefined && removed.length === 0)
    throw new SiteError(`Another site has removed the requesting site. ${senderRemoval.message}`);
  refuseForgottenRemoval(context, state, removed);
  return removed;
}

/**
 * Refuses to remove the only peer whose list shows that another site was removed. Without that peer, the removed site
 * would exchange changes with the others again.
 */
function refuseForgottenRemoval({ clients }: SiteContext, state: SiteState, removed: readonly Site[]): void {
  const kept = state.sites.filter((site) => !removed.includes(site));
  if (kept.length < 2 || !kept.includes(state.self)) return;
  for (const site of kept) {
    const missed = clients.removals.removalOf(state, site);
    const remover = removed.find(({ name }) => name === missed?.remover);
    // If the two sites have removed each other, allow the removal: it is how the administrator chooses between them.
    const isForgotten = remover !== undefined && clients.removals.removalOf(state, remover, remover) === undefined;
    if (missed !== undefined && (site === state.self || isForgotten)) throw missed;
  }
}

/** Refuses to remove an offline site while a remaining one is offline too, and would keep accepting its changes. */
async function refuseUnenforcedRemoval(
  context: SiteContext,
  state: SiteState,
  removed: readonly Site[],
): Promise<void> {
  const [{ clients }, { peers }] = [context, state];
  const isRemoved = (site: Site): boolean => removed.includes(site);
  if (peers.every(isRemoved) || !peers.some(isRemoved)) return;
  const responses = await Promise.allSettled(peers.map((site) => clients.connect(site)));
  const offline = peers.filter((_, index) => responses[index]?.status === 'rejected');
  refuseForgottenRemoval(context, state, removed);
  const names = (sites: readonly Site[]): string[] => sites.map(({ name }) => name);
  const refusal = siteRemovalRefusal(names(removed), names(offline));
  if (refusal !== undefined) throw new SiteError(refusal);
}

/**
 * Removes the sites here even if the others do not respond. Returns the sites that were not notified, and why.
 */
export async function removeSites(
  context: Membership,
  state: SiteState,
  removal: Removal,
): Promise<{ readonly site: Site; readonly isRemoved: boolean; readonly reason: string }[]> {
  const { clients, outbox, clock, deploymentId } = context;
  const removed = removedSites(state, removal);
  await refuseUnenforcedRemoval(context, state, removed);
  const kept = state.sites.filter((site) => !removed.includes(site));
  const check = async (site: Site): Promise<Peer> => {
    const peer = await clients.connect(site);
    await context.requireAcceptable(site.deploymentID).catch((error: unknown) => {
      // A peer that has missed its own removal still has to learn of it.
      if (!(error instanceof RemovedSite && error.site === site.name)) throw error;
    });
    return peer;
  };
  // Check all peers before notifying any: once this site has announced its own removal, the checks would fail.
  const checks = state.peers.map((site) => ({ site, checked: check(site) }));
  await Promise.allSettled(checks.map(({ checked }) => checked));
  const results = await Promise.all(
    checks.map(async ({ site, checked }) => {
      try {
        const { client, isMts, state: listed } = await checked;
        const sites = removal.sites.filter((name) => listed.peers.some((one) => one.name === name));
        // If only one site is left, tell MinIO to remove all, or it would remain a group of one.
        const all = removal.all || (kept.length < 2 && !isMts);
        if (all || sites.length > 0) await client.put('peer/remove', { sites, all, requestingDepID: deploymentId });
        return [];
      } catch (error) {
        return [{ site, isRemoved: removed.includes(site), reason: errorMessage(error) }];
      }
    }),
  );
  const atMs = clock.now();
  await saveSites(context, state, kept, atMs);
  const failures = results.flat();
  const unaware = failures.flatMap(({ site, isRemoved }) => (isRemoved || !kept.includes(state.self) ? [] : [site]));
  for (const { deploymentID: name } of removed) await outbox.queue(unaware, { kind: 'site', name, atMs });
  return failures;
}
