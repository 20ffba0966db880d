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
import { withoutGrants } from './precedence.js';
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
  const { originMs: createdMs } = remoteIdentity(remote);
  // The settings here can be dated by either clock.
  const untilMs = Math.max(createdMs, peer.clock.latest(createdMs));
  const changedMs = ({ document }: Setting): number => compared.settings.updatedMs.get(document) ?? 0;
  // Afterwards all of these settings are dated later, so each creation is applied once.
  const isEarlier = (setting: Setting): boolean => changedMs(setting) <= untilMs;
  if (!NOT_INHERITED.some(isEarlier) || !(await isCreatedLater(context, state, compared, untilMs))) return;
  if ((await isCreatedOnBoth(context, state, compared)) || (await wasSentByPeer(context, state, compared))) {
    const own = bucketSiteState(name, compared.settings);
    return changeSiteState(context, name, ({ originMs, liveMs }) =>
      originMs === own.originMs ? { liveMs: Math.max(liveMs, createdMs) } : {},
    );
  }
  const source = { ...remoteIdentity(remote), from: peer.site.deploymentID };
  const isLinked = hasSiteRule(remote, context.deploymentId);
  for (const setting of NOT_INHERITED) {
    // A later edit on a site that is not linked with the new bucket has carried over the former grants or rules.
    if (!isEarlier(setting) && (isLinked || !['policy-config', 'lc-config'].includes(setting.type))) continue;
    const isShared = sharedSettings(state, false).some(({ type }) => type === setting.type);
    const before = sharedDocument(setting, compared.settings);
    const theirs = isShared ? remoteDocument(setting, remote) : undefined;
    const bytes = theirs ?? (setting.type === 'policy-config' ? withoutGrants(before) : undefined);
    const item = settingItem(setting.type, name);
    if (isSet(setting, before) && canonicalSetting(setting, before) !== canonicalSetting(setting, bytes))
      context.log.warn(`${item.label} is dropped, because site ${peer.site.name} has created that bucket since`, {
        dropped: Buffer.from(before ?? []).toString(),
      });
    // An unchanged setting is dated too, so that a third site cannot supply the former value.
    const sentMs = Math.max(
      untilMs + 1,
      changedMs(setting) + 1,
      theirs === undefined ? 0 : remoteTimeMs(peer, setting, remote),
    );
    await skippingRefusal(context, [peer.site], item, () =>
      applySetting(context, state, name, { setting, bytes, sentMs, source }),
    );
  }
}

/** True if MinIO's bucket was created after this site's, while the two were peers. */
async function isCreatedLater(
  { epochs, deploymentId }: SiteContext,
  state: SiteState,
  { peer, name, settings, remote }: ComparedBucket,
  untilMs: number,
): Promise<boolean> {
  const [own, { originMs: createdMs }] = [bucketSiteState(name, settings), remoteIdentity(remote)];
  if (createdMs === own.originMs || createdMs === own.liveMs || untilMs <= own.liveMs) return false;
  // MinIO dates the initial settings like their bucket. They keep that time if it changes the time of an existing bucket.
  const shown = ['policyTimestamp', 'versioningTimestamp'].map((time) => timeMs(String(remote.members[time])));
  if (shown.some((ms) => ms > 0 && ms < createdMs)) return false;
  const joinedMs = (await epochs.of(peer.site)).joinedMs ?? state.updatedMs;
  // Early releases of MinIO did not date a join, and gave a bucket another creation time on each site.
  return joinedMs > 0 ? peer.clock.latest(createdMs) > joinedMs : !hasSiteRule(remote, deploymentId);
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
