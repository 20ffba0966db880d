/**
 * The changes that each peer still lacks. An entry names a subject, never its content: delivery sends the subject's
 * current state, so repeated changes need one entry. It is written before the change, under the subject's lock, and
 * removed after the peer accepted it.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { Clock } from '../../shared/base/index.js';
import type { Held, Guard } from '../../engine/cluster/index.js';
import type { IdentityKind } from '../iam/index.js';
import { storedDocument } from '../../shared/encoding/index.js';
import { SETTINGS, type SettingType } from './buckets/settings.js';
import {
  asRestored,
  combinedTimes,
  isRestored,
  inTransit,
  joinTimes,
  type GrantTimes,
} from './identities/grant-times.js';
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
   * Of revoked temporary credentials: their user. Of a bucket: `resync` if the peer needs its versions again, and
   * `restored` if it is MinIO and must also send its own to all sites. Of an identity: `forwarded` if another site made
   * the change or a comparison found it, so the peer may have a later one.
   */
  readonly detail?: string | undefined;
  /** Of an identity: when it was last removed. This stays if the identity is created again. */
  readonly removedMs?: number | undefined;
  /** Of an identity: what the undelivered changes gave and revoked. Undefined if that is unknown, as after a join. */
  readonly grantTimes?: GrantTimes | undefined;
  /** Of a bucket setting: the digests of the values that it replaced. */
  readonly replaced?: readonly string[] | undefined;
  /** Of the deletion of a bucket: oldest first, because a name can be deleted several times. */
  readonly removals?: readonly BucketRemoval[] | undefined;
}

export interface BucketRemoval {
  /** It applies to a bucket whose `liveMs` is not later. */
  readonly atMs: number;
  /** The client forced it. */
  readonly isForced: boolean;
  /** The deployment ID of the site where the client deleted it; empty if that is unknown. */
  readonly by: string;
}

export const FORWARDED = 'forwarded';
export const RESTORED = 'restored';

export interface Entry extends Change {
  /** Differs for each write. */
  readonly id: string;
  readonly writtenMs: number;
}

/** True if the change stands for the removal of a user and the creation of the next one with that name. */
export const isRecreation = ({ kind, atMs, removedMs = Infinity }: Change): boolean =>
  kind === 'user' && atMs > removedMs;

/** Delivered independently, so that a slow bucket operation never delays a revocation. */
export const CATEGORIES = ['identities', 'buckets'] as const;
export type Category = (typeof CATEGORIES)[number];

/** In the order in which they depend on each other. Bucket settings follow them. */
const IDENTITY_ORDER: readonly SubjectKind[] = [
  'site',
  'policy',
  'user',
  'group',
  'attachedToUser',
  'attachedToOutsider',
  'attachedToGroup',
  'accessKey',
  'temporary',
];
const BUCKET_ORDER: readonly SubjectKind[] = ['bucket-removal', 'bucket'];

/** MinIO heals from listings that are up to a minute old, so it may send back what was just removed or disabled. */
const RECENT_MS = 2 * 60_000;
/** Temporary credentials are many, and their tombstones have to outlast only what is on its way. */
const TEMPORARY_TOMBSTONE_MS = 7 * 24 * 3_600_000;
/** Of `replaced` and `removals`. */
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
      removedMs: v.optional(v.number()),
      grantTimes: v.optional(v.recordOf(v.number())),
      replaced: v.optional(v.array(v.string())),
      removals: v.optional(v.array(v.openFields({ atMs: v.number(), isForced: v.boolean(), by: v.string() }))),
    }),
});

/** A change together with what the peer still needs of the one before it. */
function combined(before: Change | undefined, change: Change): Change {
  if (before === undefined) return change;
  const removals = [...(before.removals ?? []), ...(change.removals ?? [])]
    .filter((one, index, all) => all.findIndex(({ atMs }) => atMs === one.atMs) === index)
    .sort((a, b) => a.atMs - b.atMs);
  // A peer that missed them all has the first value or bucket.
  const shortened = <Item>(items: readonly Item[]): readonly Item[] | undefined =>
    items.length === 0 ? undefined : items.toSpliced(1, Math.max(0, items.length - HISTORY_MAX));
  const bucketDetail = before.detail === RESTORED ? RESTORED : (change.detail ?? before.detail);
  return {
    ...change,
    atMs: Math.max(change.atMs, before.atMs),
    detail: change.kind === 'bucket' ? bucketDetail : change.detail,
    removedMs: Math.max(change.removedMs ?? 0, before.removedMs ?? 0) || undefined,
    grantTimes: combinedTimes(before.grantTimes, change.grantTimes),
    replaced: shortened([...new Set([...(before.replaced ?? []), ...(change.replaced ?? [])])]),
    removals: shortened(removals),
  };
}

/** Dates an entry, and the changes in it that were not sent, after a delivery. */
function redated(entry: Entry, sent: Entry, atMs: number): Entry {
  const { grantTimes: times } = entry;
  const unsent = Object.entries(times ?? {}).filter(([key, ms]) => ms !== sent.grantTimes?.[key]);
  const grantTimes = joinTimes(times, inTransit(Object.fromEntries(unsent), atMs)) ?? times;
  return { ...entry, atMs: Math.max(entry.atMs, atMs), grantTimes };
}

function fileOf({ kind, name }: Subject): string {
  const hash = createHash('sha256').update(`${kind}/${name}`).digest('hex').slice(0, 32);
  if (IDENTITY_ORDER.includes(kind)) return `identities/${IDENTITY_ORDER.indexOf(kind)}-${hash}`;
  return `buckets/${BUCKET_ORDER.includes(kind) ? BUCKET_ORDER.indexOf(kind) : BUCKET_ORDER.length}-${hash}`;
}

const prefixOf = (peer: Site): string => `${OWN_PREFIX}outbox/${peer.deploymentID}/`;

/** Returns undefined for an entry that stays as it is. */
type Rewrite = (entry: Entry) => Entry | undefined;

export class Outbox {
  constructor(
    private readonly documents: Documents,
    private readonly clock: Pick<Clock, 'now'>,
    private readonly changeClock: Pick<Clock, 'now'>,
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
      await this.add(peers, change, lock);
      return apply(lock);
    });
  }

  /** Queues the current state of a subject. */
  queue(peers: readonly Site[], change: Change): Promise<void> {
    return this.locked(change, (lock) => this.add(peers, change, lock));
  }

  /** @param lock of the subject, as in `noteTombstone` and `discard` */
  async add(peers: readonly Site[], change: Change, lock: Held): Promise<void> {
    await Promise.all(
      peers.map(async (peer) => {
        const all = combined(await this.pending(peer, change), change);
        await this.#write(peer, { ...all, id: randomUUID(), writtenMs: this.clock.now() }, lock);
      }),
    );
  }

  pending(peer: Site, subject: Subject): Promise<Entry | undefined> {
    return this.read(prefixOf(peer) + fileOf(subject));
  }

  /** Removes an entry. Where the subject changed again meanwhile, the newer entry stays. */
  settle(peer: Site, sent: Entry, wasRevocation: boolean): Promise<void> {
    return this.locked(sent, async (lock) => {
      const entry = await this.pending(peer, sent);
      if (entry !== undefined && entry.id !== sent.id) {
        // The peer may have stamped what it received with its own time, and would then drop the newer change as older.
        if (entry.kind !== 'bucket-removal' && entry.detail !== FORWARDED)
          await this.#write(peer, redated(entry, sent, this.changeClock.now() + 1), lock);
        return;
      }
      if (wasRevocation) await this.noteTombstone({ kind: sent.kind, name: sent.name, atMs: sent.atMs }, lock);
      await this.documents.remove(prefixOf(peer) + fileOf(sent), lock);
    });
  }

  /** Records a removal, a revocation, or any change that is dated ahead of this site's clock. */
  async noteTombstone(
    { kind, name, atMs, removedMs, removals }: Change,
    lock: Held,
    { replaces = false } = {},
  ): Promise<void> {
    const before = await this.tombstone({ kind, name });
    const change = combined(replaces ? undefined : before, { kind, name, atMs, removedMs, removals });
    await this.documents.write(
      TOMBSTONES + fileOf(change),
      stored.encode({ ...change, id: '', writtenMs: this.clock.now() }),
      lock,
    );
  }

  tombstone(subject: Subject): Promise<Entry | undefined> {
    return this.read(TOMBSTONES + fileOf(subject));
  }

  /** With their paths, from the one that follows `after`. */
  async *tombstones(category: Category, after = ''): AsyncGenerator<readonly [string, Entry], void> {
    for await (const { path } of this.documents.list(`${TOMBSTONES}${category}/`)) {
      const entry = path > after ? await this.read(path) : undefined;
      if (entry !== undefined) yield [path, entry];
    }
  }

  async clearTombstones(category: Category, lock: Guard): Promise<void> {
    for await (const { path } of this.documents.list(`${TOMBSTONES}${category}/`))
      await this.documents.remove(path, lock);
  }

  /**
   * The entries that were written before `beforeMs` then no longer prevail against a later change. A recreated user counts
   * as passed on, because repeating the removal on MinIO would delete what that user has got since. So does a group,
   * whose later changes on MinIO this site has refused meanwhile.
   */
  markOutdated(peer: Site, beforeMs: number): Promise<void> {
    return this.#rewriteIdentities(peer, (entry) => {
      if (entry.writtenMs >= beforeMs || (entry.grantTimes === undefined && !isRecreation(entry))) return undefined;
      const detail = isRecreation(entry) || entry.kind === 'group' ? FORWARDED : entry.detail;
      return { ...entry, detail, grantTimes: undefined };
    });
  }

  /** The peer then keeps its revocations against the queued changes, which were made on the identities of a backup. */
  markRestored(peer: Site): Promise<void> {
    return this.#rewriteIdentities(peer, (entry) =>
      entry.grantTimes === undefined || isRestored(entry.grantTimes)
        ? undefined
        : { ...entry, grantTimes: asRestored(entry.grantTimes) },
    );
  }

  async #rewriteIdentities(peer: Site, change: Rewrite): Promise<void> {
    for await (const { path } of this.list(peer, 'identities')) await this.#rewrite(peer, path, change);
  }

  rewrite(peer: Site, subject: Subject, change: Rewrite): Promise<void> {
    return this.#rewrite(peer, prefixOf(peer) + fileOf(subject), change);
  }

  async #rewrite(peer: Site, path: string, change: Rewrite): Promise<void> {
    const listed = await this.read(path);
    if (listed === undefined || change(listed) === undefined) return;
    await this.locked(listed, async (lock) => {
      const entry = await this.read(path);
      const changed = entry && change(entry);
      if (changed !== undefined) await this.#write(peer, changed, lock);
    });
  }

  /** Drops the changes of a subject that a peer's change has made obsolete. */
  async discard(peers: readonly Site[], subject: Subject, lock: Held): Promise<void> {
    for (const peer of peers)
      if ((await this.pending(peer, subject)) !== undefined)
        await this.documents.remove(prefixOf(peer) + fileOf(subject), lock);
  }

  /**
   * Whether a local change overrides one that a peer made at `sentMs`. A change without a time (0) comes from MinIO's
   * healing, which cannot know of removals; every undelivered change and every recent removal overrides it.
   */
  async overrides(peers: readonly Site[], subject: Subject, sentMs: number): Promise<boolean> {
    const [tombstone, ...pending] = await Promise.all([
      this.tombstone(subject),
      ...peers.map((peer) => this.pending(peer, subject)),
    ]);
    // MinIO dates a new bucket by its own clock, which may be behind the deletion of the previous one.
    const isDated = sentMs > 0 && subject.kind !== 'bucket-removal';
    const applies = tombstone !== undefined && (isDated || this.clock.now() - tombstone.writtenMs < RECENT_MS);
    return [...pending, applies ? tombstone : undefined].some((entry) => entry !== undefined && entry.atMs >= sentMs);
  }

  /** In the order of delivery. */
  list(peer: Site, category?: Category): ReturnType<Documents['list']> {
    return this.documents.list(prefixOf(peer) + (category === undefined ? '' : `${category}/`));
  }

  /** Tells which subjects were pending at the time of this call, without a read for each. */
  async pendingTest(peer: Site, category: Category): Promise<(subject: Subject) => boolean> {
    const paths = new Set<string>();
    for await (const { path } of this.list(peer, category)) paths.add(path);
    return (subject) => paths.has(prefixOf(peer) + fileOf(subject));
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

  #write(peer: Site, entry: Entry, lock: Held): Promise<void> {
    return this.documents.write(prefixOf(peer) + fileOf(entry), stored.encode(entry), lock);
  }
}
