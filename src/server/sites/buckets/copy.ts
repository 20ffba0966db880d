/**
 * Makes a bucket and its settings equal to those on the primary, the site on which all changes of identities and
 * buckets are made first.
 */
import { isDeepStrictEqual } from 'node:util';
import { orUndefined } from '../../../shared/base/index.js';
import { bucketSiteState, replaces, siteStateDocuments, type BucketSettings } from '../../../shared/bucket/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import type { Held } from '../../../engine/cluster/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { Scope } from '../identities/shared.js';
import type { BucketCreation, BucketInfo } from '../messages.js';
import { RESTORED, type BucketRemoval } from '../outbox.js';
import type { Peer } from '../peer.js';
import { Forwarder } from '../primary/forward.js';
import type { View } from '../primary/standings.js';
import { idsOf, sitesExcept, timeMs, type SiteState } from '../state.js';
import {
  afterDeletion,
  documentFor,
  isBlocked,
  mustStore,
  NO_SETTINGS,
  remoteDocument,
  withoutGrants,
} from './documents.js';
import { bucketOn, changeSiteState, findBucket, isLive, lockingBucket, remoteIdentity } from './identity.js';
import { deleteIfEmpty, deleteReplicated } from './removal.js';
import { linkBucket } from './rules.js';
import { encodeSettings, forwardedSettings, settingsIn, sharedDocument } from './settings.js';

export interface BucketSource {
  readonly view: View;
  /** The site that is being copied. */
  readonly peer: Peer;
  /** What the peer owns. With `extras`, that is only the settings that MinIO cannot store, not the bucket itself. */
  readonly scope: Scope;
  /** Runs after the bucket was created here. */
  readonly created: (bucket: string) => Promise<void>;
}

/** False if a listing of the peer shows nothing to copy. */
export async function needsCopy(
  { store }: SiteContext,
  { view, peer, scope }: BucketSource,
  name: string,
  remote: BucketInfo | undefined,
): Promise<boolean> {
  const settings = await findBucket(store, name);
  if (settings === undefined || !isLive(remote))
    return scope !== 'extras' && (settings !== undefined || isLive(remote));
  if (scope === 'all' && !hasIdentity(name, settings, remote)) return true;
  if (!peer.isMts && lostItsLock(settings, remote)) return true;
  return settingsIn(view.state, scope).some((setting) => mustStore(setting, settings, remoteDocument(setting, remote)));
}

function hasIdentity(name: string, settings: BucketSettings, remote: BucketInfo): boolean {
  const { originMs, replacedMs, liveMs } = bucketSiteState(name, settings);
  return isDeepStrictEqual({ originMs, replacedMs, liveMs }, remoteIdentity(remote));
}

/**
 * True if the peer's bucket lacks Object Lock and this site's has it. That cannot be disabled, so the peer's bucket
 * must have been deleted and created again.
 */
const lostItsLock = (settings: BucketSettings, remote: BucketInfo): boolean =>
  settings.objectLockEnabled && !remote.members['objectLockConfig'];

/**
 * @param announced a deletion that an old release of mts has sent in a message, because its listing shows no deletions
 */
export function copyBucket(
  context: SiteContext,
  source: BucketSource,
  name: string,
  announced?: BucketRemoval,
): Promise<void> {
  return lockingBucket(context, name, (lock) => copyLockedBucket(context, source, name, lock, announced));
}

/** The peer is read under the bucket's lock, so that no earlier state replaces a later one. */
export async function copyLockedBucket(
  context: SiteContext,
  source: BucketSource,
  name: string,
  lock: Held,
  announced?: BucketRemoval,
): Promise<void> {
  const { store, outbox, standings } = context;
  const { view, peer, scope } = source;
  const info = await peer.client.info(peer.site, { entity: 'bucket', entityvalue: name });
  const { term, doubt } = await standings.read();
  if (term.id !== view.standing.term.id || doubt !== undefined)
    throw new SiteError('The primary has changed meanwhile');
  let remote = info.Buckets.get(name);
  if (scope !== 'extras') {
    const liveMs = isLive(remote) ? remoteIdentity(remote).liveMs : Infinity;
    const removals = info.mtsRemovals
      .concat(isLive(remote) ? [] : (announced ?? []))
      .filter(({ atMs }) => atMs < liveMs);
    const subject = { kind: 'bucket-removal', name } as const;
    const deletedMs = Math.max((await outbox.tombstone(subject))?.atMs ?? 0, ...removals.map(({ atMs }) => atMs));
    const isKept = await applyDeletion(context, source, { name, remote, removals }, lock);
    if (isKept && !isLive(remote)) remote = await restore(context, source, name);
    const isNew = isLive(remote) && (await findBucket(store, name)) === undefined;
    // The bucket was deleted, but exists again because a site had kept versions in it. Each site may have deleted
    // versions that another one still has, so queue an exchange of all versions.
    if (isLive(remote) && (isKept || (isNew && remoteIdentity(remote).originMs <= deletedMs))) {
      const detail = peer.product === 'mts' ? RESTORED : 'resync';
      await outbox.queue(view.state.peers, { kind: 'bucket', name, atMs: deletedMs, detail });
    }
    if (isLive(remote) && isNew) await create(context, source, name, remote, lock);
    // Adopt the primary's record of deletions. After a change of primary, this site's own record could delete a bucket
    // that the new primary has kept.
    await outbox.replaceTombstone(subject, removals, lock);
    if (isNew) return source.created(name).then(context.changed);
    if (isKept) context.changed();
  }
  const settings = await findBucket(store, name);
  if (settings === undefined || !isLive(remote)) return;
  await copySettings(context, source, name, remote, lock);
  if (scope === 'all') await changeSiteState(context, name, () => remoteIdentity(remote));
}

interface Listed {
  readonly name: string;
  readonly remote: BucketInfo | undefined;
  readonly removals: readonly BucketRemoval[];
}

/**
 * Applies the peer's deletion of this bucket. Returns true if the bucket stays, because it holds versions that the
 * deleting site never had.
 */
async function applyDeletion(
  context: SiteContext,
  { view, peer }: BucketSource,
  { name, remote, removals }: Listed,
  lock: Held,
): Promise<boolean> {
  const { store, log } = context;
  const settings = await findBucket(store, name);
  if (settings === undefined) return false;
  const own = bucketSiteState(name, settings);
  // A joining site ignores the recorded deletions. They concern earlier buckets of the member sites, not the bucket of
  // the same name that it brings.
  const removal = view.standing.isJoining ? undefined : removals.find(({ atMs }) => own.liveMs <= atMs);
  const isGone = !isLive(remote) || replaces(remoteIdentity(remote), own);
  if (!isGone && removal === undefined && (peer.isMts || !lostItsLock(settings, remote))) return false;
  if (!isLive(remote) && !peer.isMts) await requireMissing(peer, name);
  await context.requireCurrent(peer.site.deploymentID);
  if (removal?.isForced === true) await deleteReplicated(context, view.state, name, removal.by, lock);
  if ((await deleteIfEmpty(context, name, lock)) || (!isGone && removal === undefined)) return false;
  log.warn(
    `site ${peer.site.name} has deleted the bucket ${name}; it is kept for the versions that only this site has`,
  );
  if (isGone) await store.under(lock).updateBucket(name, afterDeletion(settings));
  return true;
}

/**
 * Confirms that the peer lacks the bucket. Its listing (`metainfo`) is no proof: MinIO also leaves out a bucket whose
 * settings it cannot read.
 */
async function requireMissing({ client, site }: Peer, name: string): Promise<void> {
  try {
    await client.s3.headBucket(name, client.signal);
  } catch (error) {
    if (isS3Error(error) && error.status === 404) return;
    throw error;
  }
  throw new SiteError(`Site ${site.name} has the bucket ${name}, but does not list it`);
}

/** The change that gives the primary a bucket of this site, with the settings that are set. */
export function creationOf(state: SiteState, bucket: string, own: BucketSettings, scope: Scope): BucketCreation {
  const { originMs, replacedMs, liveMs } = bucketSiteState(bucket, own);
  const documents = forwardedSettings(state, scope).map((setting) => [setting, sharedDocument(setting, own)] as const);
  const settings = encodeSettings(documents.filter(([setting, bytes]) => mustStore(setting, NO_SETTINGS, bytes)));
  const existing = { originMs, replacedMs, liveMs };
  return { type: 'create-bucket', bucket, objectLock: own.objectLockEnabled, existing, settings };
}

/** Creates on the primary a bucket that it has deleted, and that this site has kept. Returns the primary's listing. */
async function restore(context: SiteContext, { view, peer, scope }: BucketSource, name: string): Promise<BucketInfo> {
  const creation = creationOf(view.state, name, await context.store.bucketSettings(name), scope);
  await orUndefined(new Forwarder(context, view, peer).bucket(creation), 'bucket-exists');
  const remote = await bucketOn(peer, name);
  if (isLive(remote)) return remote;
  throw new SiteError(`Site ${peer.site.name} has not restored the bucket ${name}`);
}

/**
 * Creates the bucket together with its settings, so that no object is stored without default encryption or retention.
 */
async function create(
  context: SiteContext,
  { view, peer, scope }: BucketSource,
  name: string,
  remote: BucketInfo,
  lock: Held,
): Promise<void> {
  const { peers } = view.state;
  const identity = remoteIdentity(remote);
  // An mts primary shows whose versions it still awaits. The other peers have no versions that the primary lacks.
  const ids = remote.mts && [...remote.mts.awaited, peer.site.deploymentID];
  const empty = peers.filter(({ deploymentID }) => ids?.includes(deploymentID) === false);
  const awaited = idsOf(sitesExcept(peers, empty));
  const documents = new Map(siteStateDocuments({ ...identity, awaited }));
  for (const setting of settingsIn(view.state, scope)) {
    const bytes = remoteDocument(setting, remote);
    if (mustStore(setting, NO_SETTINGS, bytes))
      documents.set(setting.document, documentFor(setting, NO_SETTINGS, bytes));
  }
  const objectLock = documents.has('ObjectLockConfigXML');
  await context.store
    .under(lock)
    .makeBucket(name, { versioning: 'enabled', objectLock, createdMs: identity.originMs, documents });
  // Add the replication rules at once, so that objects that clients write here from now on are replicated.
  await linkBucket(context, name, empty);
}

async function copySettings(
  { store, problems }: SiteContext,
  { view, peer, scope }: BucketSource,
  name: string,
  remote: BucketInfo,
  lock: Held,
): Promise<void> {
  for (const setting of settingsIn(view.state, scope)) {
    const settings = await store.bucketSettings(name);
    let bytes = remoteDocument(setting, remote);
    if (setting.type === 'policy-config') {
      problems.skipped.delete(name);
      if (!peer.isMts && mustStore(setting, settings, bytes) && isBlocked(name, settings, bytes)) {
        const item = `the grants in the policy of bucket ${name} (its public access block allows no public policy)`;
        problems.skipped.set(name, item);
        bytes = withoutGrants(bytes);
      }
    }
    if (!mustStore(setting, settings, bytes)) continue;
    // Keep the peer's time. With a later one, an old release of mts would copy the setting back from this site.
    const updatedMs = Math.max(timeMs(String(remote.members[setting.time])), 1);
    await store
      .under(lock)
      .updateBucket(name, new Map([[setting.document, documentFor(setting, settings, bytes)]]), updatedMs);
  }
}
