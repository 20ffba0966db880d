/**
 * Finds out when a bucket has received all versions that a peer site held when replication between the two began. It
 * lists the peer's bucket, and each round continues at the first key that was missing. It waits only for versions that
 * the peer will send.
 *
 * A resync is a job that compares every version with a replication target, and sends what the target lacks. A folder
 * object is an empty object whose key ends in `/`.
 */
import { errorMessage, isStorageError, mapInOrder, withLimit } from '../../../shared/base/index.js';
import { bucketSiteState, hasExcludedPrefix, replaces, type BucketSettings } from '../../../shared/bucket/index.js';
import type { Marker, VersionEntry } from '../../../shared/client/index.js';
import { isHidden, nsToMs, NULL_VERSION_ID, type XlVersionEntry } from '../../../shared/format/index.js';
import type { SiteContext } from '../context.js';
import type { Peer } from '../peer.js';
import { SKEW_MS, type Site, type SiteState } from '../state.js';
import { removalCommand } from '../waits.js';
import { bucketOn, changeSiteState, findBucket, isLive, remoteIdentity } from './identity.js';
import { firstPending } from './pending-versions.js';

/** Limits one round, so that a large bucket does not delay the others. */
const PAGES_PER_ROUND = 20;
/** The first page is short, because it usually begins with the version that is still missing. */
const FIRST_PAGE_KEYS = 50;
const CONCURRENT_READS = 16;
/**
 * How long after a join the first listing waits. Listing a bucket on MinIO makes MinIO replicate the listed versions,
 * and those should arrive here only after the bucket's settings and the users.
 */
const JOIN_MS = 15_000;
const FIRST_CHECK_WAIT_MS = 1000;

/**
 * Appended to the reason for a wait if this site has an earlier null version of the key. `commandsFor` then suggests a
 * repair instead of a resync, because MinIO's resync skips such a key.
 */
const REWRITTEN = ', which was written again';

interface Progress {
  /** All versions up to this key have arrived. */
  afterKey: string;
  /** Versions written after this time are not awaited: they are ordinary replication lag. */
  readonly untilMs: number;
}

/** The command that ends a wait or explains it, and the one to use if that is refused. */
function commandsFor({ self }: SiteState, peer: Peer, bucket: string, reason = ''): [string, string?] {
  const { name } = peer.site;
  if (!peer.isSettled) return [`mts admin replicate status ${name}`];
  if (peer.epoch !== undefined) return [`mts replicate status ${name}/${bucket}`];
  const repair = `mts replicate verify --repair ${name} ${self.name}`;
  // Offer the repair as a fallback. If a resync once started before a bucket had its replication rule, MinIO refuses
  // every further resync of that site.
  return reason.endsWith(REWRITTEN) ? [repair] : [`mts admin replicate resync start ${name} ${self.name}`, repair];
}

export class CatchUp {
  /**
   * The key has the peer's deployment ID, the bucket's name and creation time, and the peer's epoch number. That number
   * rises, for example, when the peer rejoins or is restored from a backup, so the listing then starts again.
   */
  readonly #progress = new Map<string, Progress>();
  /** The buckets for which a failure was logged. */
  readonly #reported = new Set<string>();

  constructor(private readonly context: SiteContext) {}

  /** Waits a short time for one check, which is all that a new, empty bucket needs. Never rejects. */
  async checkBriefly(state: SiteState, bucket: string): Promise<void> {
    await withLimit(Promise.allSettled([this.check(state, bucket)]), FIRST_CHECK_WAIT_MS);
  }

  /** Checks one bucket, or all. True if some bucket is still incomplete. */
  async check(state: SiteState, only?: string): Promise<boolean> {
    const { store, problems } = this.context;
    const names = only === undefined ? (await store.listBuckets()).map(({ name }) => name) : [only];
    if (only === undefined) {
      const existing = new Set(names);
      for (const id of problems.catchUps.keys())
        if (!existing.has(id.slice(id.indexOf('/') + 1))) problems.catchUps.delete(id);
    }
    if ((await Promise.all(state.peers.map((site) => this.#checkPeer(state, site, names)))).includes(true)) return true;
    if (only === undefined) for (const memory of [this.#progress, this.#reported, problems.catchUps]) memory.clear();
    return false;
  }

  /** True if one of the buckets still awaits versions of this peer. */
  async #checkPeer(state: SiteState, site: Site, names: readonly string[]): Promise<boolean> {
    const { store, clients, clock, signal, log, problems } = this.context;
    let peer: Peer | string | undefined;
    let isIncomplete = false;
    for (const name of names)
      try {
        const settings = await findBucket(store, name);
        if (settings === undefined || !bucketSiteState(name, settings).awaited.includes(site.deploymentID)) {
          problems.catchUps.delete(`${site.deploymentID}/${name}`);
          continue;
        }
        peer ??= await clients.connect(site).catch(errorMessage);
        if (typeof peer === 'string') {
          const reason = `the site is offline (${peer}), and must return or be removed`;
          this.#note(site, name, reason, removalCommand(state, site));
          isIncomplete = true;
          continue;
        }
        const linkedMs = settings.updatedMs.get('ReplicationConfigXML') ?? 0;
        const isJoining = !peer.isMts && settings.createdMs < state.updatedMs && clock.now() - linkedMs < JOIN_MS;
        const reason =
          isJoining || !peer.isSettled
            ? 'its existing versions have not been compared yet'
            : await this.#advance(state, peer, name, settings);
        this.#note(site, name, reason, ...commandsFor(state, peer, name, reason));
        isIncomplete ||= reason !== undefined;
      } catch (error) {
        signal.throwIfAborted();
        isIncomplete = true;
        if (isStorageError(error, 'bucket-not-found')) continue;
        const reason = errorMessage(error);
        this.#note(site, name, `the bucket cannot be listed there (${reason})`, `mts doctor ${site.name}`);
        if (this.#reported.has(name)) continue;
        this.#reported.add(name);
        log.warn(`listing the bucket ${name} on site ${site.name} failed; retrying`, { reason });
      }
    return isIncomplete;
  }

  /** Records for `status` why a bucket waits for a peer. An undefined `reason` ends the wait. */
  #note({ deploymentID }: Site, bucket: string, reason: string | undefined, command: string, fallback?: string): void {
    const { problems, clock } = this.context;
    const id = `${deploymentID}/${bucket}`;
    const remedy = `run "${command}"${fallback === undefined ? '' : `, or "${fallback}" if that is refused`}`;
    if (reason === undefined) problems.catchUps.delete(id);
    else if (problems.catchUps.get(id)?.reason !== reason)
      problems.catchUps.set(id, { sinceMs: clock.monotonicMs(), reason, remedy });
  }

  /** What is still awaited from this peer; undefined once nothing is. */
  async #advance(state: SiteState, peer: Peer, bucket: string, settings: BucketSettings): Promise<string | undefined> {
    const { deploymentID } = peer.site;
    const own = bucketSiteState(bucket, settings);
    const id = `${deploymentID}/${bucket}/${own.originMs}/${(await this.context.epochs.of(peer.site)).number}`;
    const progress = this.#progress.get(id) ?? { afterKey: '', untilMs: this.context.clock.now() + SKEW_MS };
    this.#progress.set(id, progress);
    const remote = await bucketOn(peer, bucket);
    const hasBucket = isLive(remote) && !replaces(own, remoteIdentity(remote));
    const reason = hasBucket ? await this.#firstAwaited(state, peer, { bucket, settings }, progress) : undefined;
    if (reason !== undefined) return reason;
    await changeSiteState(this.context, bucket, ({ awaited, originMs }) =>
      originMs === own.originMs ? { awaited: awaited.filter((one) => one !== deploymentID) } : {},
    );
    this.#progress.delete(id);
    return undefined;
  }

  async #firstAwaited(
    state: SiteState,
    peer: Peer,
    { bucket, settings }: { readonly bucket: string; readonly settings: BucketSettings },
    progress: Progress,
  ): Promise<string | undefined> {
    const { signal } = this.context;
    // Delete markers are not awaited: the wait exists only so that a deletion on this site cannot overlook an object
    // version that has yet to arrive.
    const isAwaited = ({ key, isDeleteMarker, modifiedAt }: VersionEntry): boolean =>
      !isDeleteMarker && modifiedAt.getTime() <= progress.untilMs && !hasExcludedPrefix(settings, key);
    const startAfter = progress.afterKey;
    let marker: Marker | undefined;
    let lastKey = startAfter;
    for (let pages = 0; pages < PAGES_PER_ROUND || progress.afterKey === startAfter; pages++) {
      const from = marker === undefined ? { maxKeys: FIRST_PAGE_KEYS, ...(startAfter && { startAfter }) } : { marker };
      const { entries, next } = await peer.client.s3.listVersions(bucket, { ...from, signal });
      const missing: VersionEntry[] = [];
      const lookups = mapInOrder(entries.filter(isAwaited), CONCURRENT_READS, async (one) =>
        (await this.#has(bucket, one)) ? [] : [one],
      );
      for await (const some of lookups) missing.push(...some);
      const pending = await firstPending(state, peer, bucket, missing);
      for (const one of entries) {
        if (one.key !== lastKey) [progress.afterKey, lastKey] = [lastKey, one.key];
        if (one !== pending) continue;
        const isRewritten = (await this.#own(bucket, one)) !== undefined;
        return `waiting for ${JSON.stringify(one.key)} (version ${one.versionId})${isRewritten ? REWRITTEN : ''}`;
      }
      if (next === undefined) return undefined;
      marker = next;
    }
    return `compared up to ${JSON.stringify(progress.afterKey)}`;
  }

  async #own(bucket: string, { key, versionId }: VersionEntry): Promise<XlVersionEntry | undefined> {
    return (await this.context.store.records.ofKey(bucket, key)).find(({ header }) => header.versionId === versionId);
  }

  /** True if this site has the version, or has deleted or replaced it. */
  async #has(bucket: string, listed: VersionEntry): Promise<boolean> {
    const { key, versionId, modifiedAt } = listed;
    const own = await this.#own(bucket, listed);
    if (own === undefined) return false;
    // Any copy of an empty folder object counts, even an older one. It has no data, and a repair does not send one that
    // differs only in its time, so the wait would never end.
    if (key.endsWith('/') && listed.sizeBytes === 0) return true;
    return versionId !== NULL_VERSION_ID || isHidden(own) || nsToMs(own.header.modTimeNs) >= modifiedAt.getTime();
  }
}
