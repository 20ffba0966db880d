/**
 * Finds out when a bucket has received the versions that a peer held when the two were linked. It lists the peer's
 * bucket, and continues at the first key that was missing.
 */
import { errorMessage, isStorageError, mapInOrder } from '../../base/index.js';
import { bucketSiteState, hasExcludedPrefix, replaces, type BucketSettings } from '../../bucket/index.js';
import type { Marker, VersionEntry } from '../../client/index.js';
import { isHidden, nsToMs, NULL_VERSION_ID } from '../../format/index.js';
import type { SiteContext } from '../context.js';
import type { Peer } from '../peer.js';
import { SKEW_MS, type SiteState } from '../state.js';
import { bucketOn, changeSiteState, findBucket, isLive, remoteIdentity } from './identity.js';

/** So that a large bucket does not delay the others. */
const PAGES_PER_ROUND = 20;
/** The first page is short, because it usually begins with the version that is still missing. */
const FIRST_PAGE_KEYS = 50;
const CONCURRENT_READS = 16;
/** A listing makes MinIO send the listed versions. It first gets this long to send the bucket's settings and its users. */
const JOIN_MS = 15_000;

interface Progress {
  /** All versions up to this key have arrived. */
  afterKey: string;
  /** Later versions are ordinary replication lag. */
  readonly untilMs: number;
}

export class CatchUp {
  /** By deployment ID, bucket name and origin. */
  readonly #progress = new Map<string, Progress>();
  /** The buckets for which a failure was logged. */
  readonly #reported = new Set<string>();

  constructor(private readonly context: SiteContext) {}

  /** Checks one bucket, or all. True if some bucket is still incomplete. */
  async check({ peers, updatedMs }: SiteState, only?: string): Promise<boolean> {
    const { store, clients, clock, signal, log } = this.context;
    const names = only === undefined ? (await store.listBuckets()).map(({ name }) => name) : [only];
    const incomplete = await Promise.all(
      peers.map(async (site) => {
        let peer: Peer | undefined;
        let isIncomplete = false;
        for (const name of names) {
          try {
            const settings = await findBucket(store, name);
            if (settings === undefined || !bucketSiteState(name, settings).awaited.includes(site.deploymentID))
              continue;
            peer ??= await clients.connect(site).catch(() => undefined);
            if (peer === undefined) return true;
            const linkedMs = settings.updatedMs.get('ReplicationConfigXML') ?? 0;
            const isJoining = !peer.isMts && settings.createdMs < updatedMs && clock.now() - linkedMs < JOIN_MS;
            if (isJoining || !(await this.#advance(peer, name, settings))) isIncomplete = true;
          } catch (error) {
            signal.throwIfAborted();
            isIncomplete = true;
            if (isStorageError(error, 'bucket-not-found') || this.#reported.has(name)) continue;
            this.#reported.add(name);
            log.warn(`listing the bucket ${name} on site ${site.name} failed; retrying`, {
              reason: errorMessage(error),
            });
          }
        }
        return isIncomplete;
      }),
    );
    if (incomplete.includes(true)) return true;
    if (only === undefined) for (const memory of [this.#progress, this.#reported]) memory.clear();
    return false;
  }

  /** True once nothing is awaited from this peer. */
  async #advance(peer: Peer, bucket: string, settings: BucketSettings): Promise<boolean> {
    const { deploymentID } = peer.site;
    const own = bucketSiteState(bucket, settings);
    const id = `${deploymentID}/${bucket}/${own.originMs}`;
    const progress = this.#progress.get(id) ?? { afterKey: '', untilMs: this.context.clock.now() + SKEW_MS };
    this.#progress.set(id, progress);
    const remote = await bucketOn(peer, bucket);
    const hasBucket = isLive(remote) && !replaces(own, remoteIdentity(remote));
    if (hasBucket && !(await this.#hasAll(peer, bucket, settings, progress))) return false;
    await changeSiteState(this.context, bucket, ({ awaited, originMs }) =>
      originMs === own.originMs ? { awaited: awaited.filter((one) => one !== deploymentID) } : {},
    );
    this.#progress.delete(id);
    return true;
  }

  async #hasAll({ client }: Peer, bucket: string, settings: BucketSettings, progress: Progress): Promise<boolean> {
    const { signal } = this.context;
    // A delete marker that is missing hides nothing that a deletion here could miss.
    const isAwaited = ({ key, isDeleteMarker, modifiedAt }: VersionEntry): boolean =>
      !isDeleteMarker && modifiedAt.getTime() <= progress.untilMs && !hasExcludedPrefix(settings, key);
    const startAfter = progress.afterKey;
    let marker: Marker | undefined;
    let lastKey = startAfter;
    for (let pages = 0; pages < PAGES_PER_ROUND || progress.afterKey === startAfter; pages++) {
      const from = marker === undefined ? { maxKeys: FIRST_PAGE_KEYS, ...(startAfter && { startAfter }) } : { marker };
      const { entries, next } = await client.s3.listVersions(bucket, { ...from, signal });
      const arrivals = mapInOrder(entries, CONCURRENT_READS, async (one) => ({
        key: one.key,
        hasArrived: !isAwaited(one) || (await this.#has(bucket, one)),
      }));
      for await (const { key, hasArrived } of arrivals) {
        if (key !== lastKey) [progress.afterKey, lastKey] = [lastKey, key];
        if (!hasArrived) return false;
      }
      if (next === undefined) return true;
      marker = next;
    }
    return false;
  }

  /** Also true for a version that was deleted or replaced here. */
  async #has(bucket: string, { key, versionId, modifiedAt }: VersionEntry): Promise<boolean> {
    const own = (await this.context.store.records.ofKey(bucket, key)).find(
      ({ header }) => header.versionId === versionId,
    );
    if (own === undefined) return false;
    return versionId !== NULL_VERSION_ID || isHidden(own) || nsToMs(own.header.modTimeNs) >= modifiedAt.getTime();
  }
}
