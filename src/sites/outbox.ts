/**
 * The changes that each peer still lacks. An entry names a subject, never its content: delivery sends the subject's
 * current state, so repeated changes need one entry. It is written before the change, under the subject's lock, and
 * removed after the peer accepted it.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { Clock } from '../base/index.js';
import type { Locker } from '../cluster/index.js';
import { SYSTEM_VOLUME } from '../format/index.js';
import type { IdentityKind } from '../iam/index.js';
import type { SettingType } from './buckets/settings.js';
import { OWN_PREFIX, type Site, type SiteDocuments } from './state.js';

export type SubjectKind = IdentityKind | SettingType | 'site' | 'bucket' | 'bucket-removal';

export interface Subject {
  readonly kind: SubjectKind;
  readonly name: string;
}

export interface Change extends Subject {
  readonly atMs: number;
  /**
   * Of revoked temporary credentials: their user. Of a bucket: `resync` if the peer needs its versions again. Of the
   * deletion of a bucket: `forwarded` if another site made it.
   */
  readonly detail?: string | undefined;
}

export interface Entry extends Change {
  /** Differs for each write. */
  readonly id: string;
  readonly writtenMs: number;
}

/** Delivered independently, so that a slow bucket operation never delays a revocation. */
export const LANES = ['identities', 'buckets'] as const;
export type Lane = (typeof LANES)[number];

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

const LOCK_TIMEOUT_MS = 30_000;
/** MinIO heals from listings that are up to a minute old, so it may send back what was just removed or disabled. */
const TOMBSTONE_MS = 2 * 60_000;
const TOMBSTONES = `${OWN_PREFIX}removed/`;

function fileOf({ kind, name }: Subject): string {
  const hash = createHash('sha256').update(`${kind}/${name}`).digest('hex').slice(0, 32);
  if (IDENTITY_ORDER.includes(kind)) return `identities/${IDENTITY_ORDER.indexOf(kind)}-${hash}`;
  return `buckets/${BUCKET_ORDER.includes(kind) ? BUCKET_ORDER.indexOf(kind) : BUCKET_ORDER.length}-${hash}`;
}

const prefixOf = (peer: Site): string => `${OWN_PREFIX}outbox/${peer.deploymentID}/`;

export class Outbox {
  constructor(
    private readonly documents: SiteDocuments,
    private readonly locker: Locker,
    private readonly clock: Pick<Clock, 'now'>,
  ) {}

  /** Runs work while no other process of the deployment holds the named lock. */
  async exclusively<T>(name: string, work: () => Promise<T>, timeoutMs = LOCK_TIMEOUT_MS): Promise<T> {
    const lock = await this.locker.acquire([`${SYSTEM_VOLUME}/${OWN_PREFIX}locks/${name}`], 'write', { timeoutMs });
    try {
      return await work();
    } finally {
      lock.release();
    }
  }

  locked<T>(subject: Subject, work: () => Promise<T>): Promise<T> {
    return this.exclusively(fileOf(subject), work);
  }

  /** Records a change for these peers and then makes it. */
  record<T>(peers: readonly Site[], change: Change, apply: () => Promise<T>): Promise<T> {
    return this.locked(change, async () => {
      await this.add(peers, change);
      return apply();
    });
  }

  /** Queues the current state of a subject. */
  queue(peers: readonly Site[], change: Change): Promise<void> {
    return this.locked(change, () => this.add(peers, change));
  }

  /** The caller holds the subject's lock. */
  async add(peers: readonly Site[], change: Change): Promise<void> {
    await Promise.all(
      peers.map(async (peer) => {
        const before = await this.pending(peer, change);
        const atMs = Math.max(change.atMs, before?.atMs ?? 0);
        await this.#write(peer, { ...change, atMs, id: randomUUID(), writtenMs: this.clock.now() });
      }),
    );
  }

  pending(peer: Site, subject: Subject): Promise<Entry | undefined> {
    return this.read(prefixOf(peer) + fileOf(subject));
  }

  /** Removes an entry. Where the subject changed again meanwhile, the newer entry stays. */
  settle(peer: Site, sent: Entry, wasRevocation: boolean): Promise<void> {
    return this.locked(sent, async () => {
      const entry = await this.pending(peer, sent);
      if (entry !== undefined && entry.id !== sent.id) {
        // The peer may have stamped what it received with its own time, and would then drop the newer change as older.
        await this.#write(peer, { ...entry, atMs: Math.max(entry.atMs, this.clock.now() + 1) });
        return;
      }
      if (wasRevocation) await this.noteRemoval(sent);
      await this.documents.remove(prefixOf(peer) + fileOf(sent));
    });
  }

  noteRemoval({ kind, name, atMs }: Change): Promise<void> {
    const tombstone: Entry = { kind, name, atMs, id: '', writtenMs: this.clock.now() };
    return this.documents.writePlain(TOMBSTONES + fileOf(tombstone), Buffer.from(JSON.stringify(tombstone)));
  }

  /**
   * Whether a local change overrides one that a peer made at `sentMs`. A change without a time (0) comes from MinIO's
   * healing, which cannot know of removals; every undelivered change and every recent removal overrides it.
   */
  async overrides(peers: readonly Site[], subject: Subject, sentMs: number): Promise<boolean> {
    const [tombstone, ...pending] = await Promise.all([
      this.read(TOMBSTONES + fileOf(subject)),
      ...peers.map((peer) => this.pending(peer, subject)),
    ]);
    const isRecent = tombstone !== undefined && this.clock.now() - tombstone.writtenMs < TOMBSTONE_MS;
    return [...pending, isRecent ? tombstone : undefined].some((entry) => entry !== undefined && entry.atMs >= sentMs);
  }

  /** In the order of delivery. */
  list(peer: Site, lane?: Lane): ReturnType<SiteDocuments['list']> {
    return this.documents.list(prefixOf(peer) + (lane === undefined ? '' : `${lane}/`));
  }

  /** Tells which subjects were pending at the time of this call, without a read for each. */
  async pendingTest(peer: Site, lane: Lane): Promise<(subject: Subject) => boolean> {
    const paths = new Set<string>();
    for await (const { path } of this.list(peer, lane)) paths.add(path);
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

  async read(path: string): Promise<Entry | undefined> {
    const bytes = await this.documents.read(path);
    return bytes && (JSON.parse(Buffer.from(bytes).toString()) as Entry);
  }

  async clear(peer: Site): Promise<void> {
    for await (const { path } of this.list(peer)) await this.documents.remove(path);
  }

  async pruneTombstones(): Promise<void> {
    for await (const { path, changedMs } of this.documents.list(TOMBSTONES))
      if (this.clock.now() - changedMs > 2 * TOMBSTONE_MS) await this.documents.remove(path);
  }

  #write(peer: Site, entry: Entry): Promise<void> {
    return this.documents.writePlain(prefixOf(peer) + fileOf(entry), Buffer.from(JSON.stringify(entry)));
  }
}
