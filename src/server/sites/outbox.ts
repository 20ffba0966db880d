/**
 * The durable queue of what each peer site has yet to get from this one: temporary credentials and the policies of
 * their logins, changes of the list of sites, and the versions of a restored bucket (one that was deleted, and created
 * again because a site had kept versions in it). Only release 0.6 queued other changes.
 *
 * An entry names a subject, such as one access key, and never its content, so repeated changes need one entry. It is
 * written under the subject's lock, and removed after the peer has accepted it. A tombstone is the record that a bucket
 * was deleted, or that temporary credentials were revoked.
 */
import { createHash, randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../shared/base/index.js';
import type { Held, Guard } from '../../engine/cluster/index.js';
import type { IdentityKind } from '../iam/index.js';
import { storedDocument } from '../../shared/encoding/index.js';
import { SETTINGS, type SettingType } from './buckets/settings.js';
import { SHARED_KINDS } from './identities/shared.js';
import { DELETIONS_KEPT_MS, OWN_PREFIX, siteLock, type Site } from './state.js';
import type { Documents } from '../../engine/store/index.js';

export type SubjectKind = IdentityKind | SettingType | 'site' | 'bucket' | 'bucket-removal';

export interface Subject {
  readonly kind: SubjectKind;
  readonly name: string;
}

export interface Change extends Subject {
  readonly atMs: number;
  /**
   * For temporary credentials: their user. For a bucket: `resync` if the peer needs its versions again, and `restored`
   * if the peer must also send its own.
   */
  readonly detail?: string | undefined;
  /** For the deletion of a bucket: each deletion, oldest first, because a name can be deleted several times. */
  readonly removals?: readonly BucketRemoval[] | undefined;
}

export interface BucketRemoval {
  /** The time of the deletion. It applies only to a bucket that existed by then (`liveMs`). */
  readonly atMs: number;
  /** True if the client forced the deletion. */
  readonly isForced: boolean;
  /** The deployment ID of the site where the client deleted it; empty if that is unknown. */
  readonly by: string;
}

export const RESTORED = 'restored';

export interface Entry extends Change {
  /** Differs for each write. */
  readonly id: string;
  readonly writtenMs: number;
}

/** Delivered independently, so that a slow bucket operation never delays a revocation. */
export const CATEGORIES = ['identities', 'buckets'] as const;
export type Category = (typeof CATEGORIES)[number];

/** In the order of delivery. A kind's index is part of the stored file names, so the order must not change. */
const IDENTITY_ORDER: readonly SubjectKind[] = ['site', ...SHARED_KINDS, 'temporary'];
const BUCKET_ORDER: readonly SubjectKind[] = ['bucket-removal', 'bucket'];

/**
 * How long a revocation of temporary credentials is remembered. They are numerous, and the record must outlast only the
 * messages that are still on their way.
 */
const TEMPORARY_TOMBSTONE_MS = 7 * 24 * 3_600_000;
/** The most entries in `removals`. */
const HISTORY_MAX = 16;
const TOMBSTONES = `${OWN_PREFIX}removed/`;

const stored = storedDocument<Entry>({
  name: 'site replication record',
  version: 1,
  schema: (v) =>
    v.openFields({
      kind: v.oneOf([...IDENTITY_ORDER, ...BUCKET_ORDER, ...SETTINGS.map(({ type }) => type)]),
      name: v.string(),
      atMs: v.number(),
      id: v.string(),
      writtenMs: v.number(),
      detail: v.optional(v.string()),
      removals: v.optional(v.array(v.openFields({ atMs: v.number(), isForced: v.boolean(), by: v.string() }))),
    }),
});

/**
 * Merges a change with the queued one for the same subject, keeping the earlier bucket deletions and a pending restore.
 */
function combined(before: Change | undefined, change: Change): Change {
  if (before === undefined) return change;
  const removals = [...(before.removals ?? []), ...(change.removals ?? [])]
    .filter((one, index, all) => all.findIndex(({ atMs }) => atMs === one.atMs) === index)
    .sort((a, b) => a.atMs - b.atMs);
  // Always keep the oldest deletion: a peer that missed them all still has the first bucket of that name.
  const shortened = removals.toSpliced(1, Math.max(0, removals.length - HISTORY_MAX));
  return {
    ...change,
    atMs: Math.max(change.atMs, before.atMs),
    detail: change.kind === 'bucket' && before.detail === RESTORED ? RESTORED : change.detail,
    removals: shortened.length === 0 ? undefined : shortened,
  };
}

function fileOf({ kind, name }: Subject): string {
  const hash = createHash('sha256').update(`${kind}/${name}`).digest('hex').slice(0, 32);
  if (IDENTITY_ORDER.includes(kind)) return `identities/${IDENTITY_ORDER.indexOf(kind)}-${hash}`;
  return `buckets/${BUCKET_ORDER.includes(kind) ? BUCKET_ORDER.indexOf(kind) : BUCKET_ORDER.length}-${hash}`;
}

const prefixOf = (peer: Site): string => `${OWN_PREFIX}outbox/${peer.deploymentID}/`;

export class Outbox {
  constructor(
    private readonly documents: Documents,
    private readonly clock: Pick<Clock, 'now'>,
  ) {}

  /** Runs work while no other process of the deployment holds the named lock. */
  exclusively<T>(name: string, work: (lock: Held) => Promise<T>, timeoutMs?: number): Promise<T> {
    const lock = siteLock(name, timeoutMs);
    return this.documents.locked(lock.lockName, work, lock.timeoutMs);
  }

  locked<T>(subject: Subject, work: (lock: Held) => Promise<T>): Promise<T> {
    return this.exclusively(fileOf(subject), work);
  }

  /** Records a change for these peers and then makes it. */
  record<T>(peers: readonly Site[], change: Change, outer: Guard, apply: (lock: Held) => Promise<T>): Promise<T> {
    return this.locked(change, async (own) => {
      const lock = own.under(outer);
      await this.#add(peers, change, lock);
      return apply(lock);
    });
  }

  /** Queues the current state of a subject. */
  queue(peers: readonly Site[], change: Change): Promise<void> {
    if (peers.length === 0) return Promise.resolve();
    return this.locked(change, (lock) => this.#add(peers, change, lock));
  }

  async #add(peers: readonly Site[], change: Change, lock: Held): Promise<void> {
    const add = async (peer: Site): Promise<void> =>
      this.#write(prefixOf(peer), combined(await this.pending(peer, change), change), randomUUID(), lock);
    await Promise.all(peers.map(add));
  }

  pending(peer: Site, subject: Subject): Promise<Entry | undefined> {
    return this.read(prefixOf(peer) + fileOf(subject));
  }

  /** Removes a delivered entry. If the subject has changed again meanwhile, the newer entry stays. */
  settle(peer: Site, sent: Entry): Promise<void> {
    return this.locked(sent, async (lock) => {
      if ((await this.pending(peer, sent))?.id === sent.id)
        await this.documents.remove(prefixOf(peer) + fileOf(sent), lock);
    });
  }

  /** Records the deletion of a bucket, or the revocation of temporary credentials. @param lock of the subject */
  async noteTombstone({ kind, name, atMs, removals }: Change, lock: Held): Promise<void> {
    const all = combined(await this.tombstone({ kind, name }), { kind, name, atMs, removals });
    await this.#write(TOMBSTONES, all, '', lock);
  }

  /**
   * Replaces this site's record of a bucket's deletions with that of the primary site, from which it copies its
   * buckets.
   */
  async replaceTombstone(subject: Subject, removals: readonly BucketRemoval[], lock: Held): Promise<void> {
    const [before, last] = [await this.tombstone(subject), removals.at(-1)];
    if (isDeepStrictEqual(before?.removals, last && removals) && before?.atMs === last?.atMs) return;
    if (last === undefined) await this.documents.remove(TOMBSTONES + fileOf(subject), lock);
    else await this.#write(TOMBSTONES, { ...subject, atMs: last.atMs, removals }, '', lock);
  }

  tombstone(subject: Subject): Promise<Entry | undefined> {
    return this.read(TOMBSTONES + fileOf(subject));
  }

  async clearTombstones(lock: Guard): Promise<void> {
    for await (const { path } of this.documents.list(TOMBSTONES)) await this.documents.remove(path, lock);
  }

  /** In the order of delivery. */
  list(peer: Site, category?: Category): ReturnType<Documents['list']> {
    return this.documents.list(prefixOf(peer) + (category === undefined ? '' : `${category}/`));
  }

  /** The age is that of the entry that has waited longest since its subject last changed. */
  async backlog(peer: Site): Promise<{ readonly pendingChanges: number; readonly oldestAgeSeconds: number }> {
    const nowMs = this.clock.now();
    let [pendingChanges, oldestMs] = [0, nowMs];
    for await (const { changedMs } of this.list(peer))
      [pendingChanges, oldestMs] = [pendingChanges + 1, Math.min(oldestMs, changedMs)];
    return { pendingChanges, oldestAgeSeconds: Math.floor((nowMs - oldestMs) / 1000) };
  }

  read(path: string): Promise<Entry | undefined> {
    return this.documents.load(path, stored);
  }

  async clear(peer: Site, lock: Held): Promise<void> {
    for await (const { path } of this.list(peer)) await this.documents.remove(path, lock);
  }

  async pruneTombstones(): Promise<void> {
    const temporary = `${TOMBSTONES}identities/${IDENTITY_ORDER.indexOf('temporary')}-`;
    for await (const { path, tag, changedMs } of this.documents.list(TOMBSTONES))
      if (this.clock.now() - changedMs > (path.startsWith(temporary) ? TEMPORARY_TOMBSTONE_MS : DELETIONS_KEPT_MS))
        await this.exclusively(path.slice(TOMBSTONES.length), async (lock) => {
          // A new removal may have renewed the tombstone since the listing.
          if (String((await this.documents.find(path))?.modTimeNs) === tag) await this.documents.remove(path, lock);
        });
  }

  #write(prefix: string, change: Change, id: string, lock: Held): Promise<void> {
    const bytes = stored.encode({ ...change, id, writtenMs: this.clock.now() });
    return this.documents.write(prefix + fileOf(change), bytes, lock);
  }
}
