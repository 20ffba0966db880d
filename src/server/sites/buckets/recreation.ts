/**
 * MinIO does not repeat the deletion of a bucket that it has created again, and shows only the new creation time. So that
 * creation counts as a change that removes this site's former settings. The bucket and its versions stay.
 */
import { errorMessage, withLimit } from '../../../shared/base/index.js';
import { bucketSiteState } from '../../../shared/bucket/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { BucketInfo } from '../messages.js';
import type { Peer } from '../peer.js';
import { settingItem, skippingRefusal } from '../refusals.js';
import { timeMs, type SiteState } from '../state.js';
import { remoteDocument, remoteTimeMs, type ComparedBucket } from './compare.js';
import { bucketOn, changeSiteState, findBucket, isLive, remoteIdentity } from './identity.js';
import { grantsOrDeletes, withoutGrants } from './precedence.js';
import { applySetting } from './receive.js';
import { NOT_INHERITED } from './removal.js';
import { hasSiteRule } from './rules.js';
import { canonicalSetting, sharedDocument, sharedSettings, type Setting } from './settings.js';

/** While MinIO waits for this site, a change of its list of sites blocks its response to the check. */
const CHECK_MS = 5000;

interface ListedBucket {
  readonly name: string;
  readonly remote: BucketInfo;
}

const isSet = (setting: Setting, bytes: Uint8Array | undefined): boolean => canonicalSetting(setting, bytes) !== '';

/** Must run before this site sends the settings of a bucket to a peer, or lets the peer replicate into it. */
export async function removeFormerSettings(
  context: SiteContext,
  state: SiteState,
  peer: Peer,
  { name, remote }: ListedBucket,
): Promise<void> {
  if (peer.isMts) return;
  const compared = { peer, name, remote, settings: await context.store.bucketSettings(name) };
  if (!isCreatedLater(compared)) return;
  const isRecreated =
    (await isCreatedSinceJoin(context, state, compared)) &&
    !(await isCreatedOnBoth(context, state, compared)) &&
    !(await wasSentByPeer(context, state, compared));
  for (const setting of isRecreated ? NOT_INHERITED : []) await removeFormerSetting(context, state, setting, compared);
  const own = bucketSiteState(name, compared.settings);
  await changeSiteState(context, name, ({ originMs, minioCreatedMs = 0 }) =>
    originMs === own.originMs ? { minioCreatedMs: Math.max(minioCreatedMs, remoteIdentity(remote).originMs) } : {},
  );
}

async function removeFormerSetting(
  context: SiteContext,
  state: SiteState,
  setting: Setting,
  compared: ComparedBucket,
): Promise<void> {
  const { peer, name, settings, remote } = compared;
  const [changedMs, createdMs] = [settings.updatedMs.get(setting.document) ?? 0, latestCreationMs(compared)];
  const isShared = sharedSettings(state, false).some(({ type }) => type === setting.type);
  const [before, theirs] = [sharedDocument(setting, settings), isShared ? remoteDocument(setting, remote) : undefined];
  const isLater = changedMs > createdMs;
  // A later edit that MinIO has not seen can carry over the former grants or rules. What it revokes stays revoked.
  if (isLater && !(grantsOrDeletes(setting, theirs, before) && (await isUndelivered(context, setting, compared))))
    return;
  const adopted = isLater ? undefined : theirs;
  const bytes = adopted ?? (setting.type === 'policy-config' ? withoutGrants(before) : undefined);
  const item = settingItem(setting.type, name);
  if (isSet(setting, before) && canonicalSetting(setting, before) !== canonicalSetting(setting, bytes))
    context.log.warn(`${item.label} is dropped, because site ${peer.site.name} has created that bucket again`, {
      dropped: Buffer.from(before ?? []).toString(),
    });
  // An unchanged setting is dated too, so that a third site cannot supply the former value.
  const sentMs = Math.max(changedMs + 1, createdMs + 1, adopted ? remoteTimeMs(peer, setting, remote) : 0);
  const source = { ...remoteIdentity(remote), from: peer.site.deploymentID };
  await skippingRefusal(context, [peer.site], item, () =>
    applySetting(context, state, name, { setting, bytes, sentMs, source }),
  );
}

/** The settings here can be dated by either clock. */
function latestCreationMs({ peer, remote }: ComparedBucket): number {
  const { originMs } = remoteIdentity(remote);
  return Math.max(originMs, peer.clock.latest(originMs));
}

async function isUndelivered(
  { outbox, deploymentId }: SiteContext,
  { type }: Setting,
  { peer, name, remote }: ComparedBucket,
): Promise<boolean> {
  return !hasSiteRule(remote, deploymentId) || (await outbox.pending(peer.site, { kind: type, name })) !== undefined;
}

/** True if MinIO's bucket was created after this site's, and this site has not applied that yet. */
function isCreatedLater({ peer, name, settings, remote }: ComparedBucket): boolean {
  const { originMs, liveMs, minioCreatedMs = 0 } = bucketSiteState(name, settings);
  const { originMs: createdMs } = remoteIdentity(remote);
  const latestMs = Math.max(createdMs, peer.clock.toOwn(peer.clock.latest(createdMs)));
  if ([originMs, liveMs].includes(createdMs) || createdMs <= minioCreatedMs || latestMs <= liveMs) return false;
  // MinIO dates the initial settings like their bucket. They keep that time if it changes the time of an existing bucket.
  const shown = ['policyTimestamp', 'versioningTimestamp'].map((time) => timeMs(String(remote.members[time])));
  return shown.every((ms) => ms === 0 || ms >= createdMs);
}

async function isCreatedSinceJoin(
  { epochs, deploymentId }: SiteContext,
  state: SiteState,
  { peer, remote }: ComparedBucket,
): Promise<boolean> {
  const joinedMs = (await epochs.of(peer.site)).joinedMs ?? state.updatedMs;
  // Early releases of MinIO did not date a join, and gave a bucket another creation time on each site.
  return joinedMs > 0
    ? peer.clock.latest(remoteIdentity(remote).originMs) > joinedMs
    : !hasSiteRule(remote, deploymentId);
}

/** True if MinIO never had this site's bucket, nor any of its settings. A third site could have sent them. */
async function isCreatedOnBoth(
  { outbox }: SiteContext,
  state: SiteState,
  { peer: { site }, name, settings }: ComparedBucket,
): Promise<boolean> {
  const creation = state.peers.length === 1 ? await outbox.pending(site, { kind: 'bucket', name }) : undefined;
  if (creation === undefined || creation.detail !== undefined) return false;
  for (const setting of sharedSettings(state, false)) {
    const isInherited = !NOT_INHERITED.some(({ type }) => type === setting.type);
    if (isInherited || !isSet(setting, sharedDocument(setting, settings))) continue;
    if ((await outbox.pending(site, { kind: setting.type, name })) === undefined) return false;
  }
  return true;
}

/** True if another mts site has sent this site's bucket to MinIO with that creation time, as it does after a deletion. */
async function wasSentByPeer(
  { clients }: SiteContext,
  { peers }: SiteState,
  { peer, name, settings, remote }: ComparedBucket,
): Promise<boolean> {
  const others = (await clients.others(peers, peer.site)).filter(({ isMts }) => isMts);
  return (await Promise.all(others.map((other) => bucketOn(other, name)))).some(
    (one) =>
      one?.mts?.originMs === bucketSiteState(name, settings).originMs &&
      timeMs(one.bucketTimestamp) === remoteIdentity(remote).originMs,
  );
}

/**
 * The same for a request of MinIO, which does not name its site. Throws if no MinIO peer responds. One response is enough:
 * a MinIO site either has the new bucket, or supplies the former settings itself.
 */
export async function checkForRecreation(context: SiteContext, name: string): Promise<void> {
  const { store, clients, recorder } = context;
  const state = await recorder.state();
  if (state === undefined) return;
  const sites = state.peers.filter((site) => clients.last(site)?.isMts !== true);
  const settings = sites.length === 0 ? undefined : await findBucket(store, name);
  if (settings === undefined || !NOT_INHERITED.some((one) => isSet(one, sharedDocument(one, settings)))) return;
  const checks = sites.map(async (site) => {
    try {
      const peer = clients.last(site) ?? (await clients.connect(site));
      if (peer.isMts) throw new SiteError('It runs mts');
      const remote = await bucketOn(peer, name);
      if (isLive(remote)) await removeFormerSettings(context, state, peer, { name, remote });
    } catch (error) {
      throw new SiteError(`The bucket ${name} cannot be compared with site ${site.name}: ${errorMessage(error)}`);
    }
  });
  let isDone = false;
  const first = Promise.any(checks)
    // If all fail, a peer that may run MinIO supplies the error.
    .catch(() => checks[sites.findIndex((site) => clients.last(site)?.isMts !== true)])
    .then(() => (isDone = true));
  await withLimit(first, CHECK_MS);
  if (!isDone) throw new SiteError(`The bucket ${name} was not compared with MinIO within ${CHECK_MS / 1000} s`);
}
