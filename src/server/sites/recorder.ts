/** Records this site's own changes of identities and buckets in the outbox. It runs in every process that serves requests. */
import { StorageError, type Clock } from '../../shared/base/index.js';
import { bucketSiteState, isCatchingUp, siteStateDocuments, type BucketSettings } from '../../shared/bucket/index.js';
import { unshared, type Guard } from '../../engine/cluster/index.js';
import { SITE_REPLICATION_PATH } from '../../shared/format/index.js';
import { accountOf, groupOf, identityAt, parseDocument, sessionPolicyOf, SITE_ACCESS_KEY } from '../iam/index.js';
import type { Document, IamDocuments, Identities } from '../iam/index.js';
import type { ObjectStore, Documents, Store } from '../../engine/store/index.js';
import { settingDigest } from './buckets/precedence.js';
import { SETTINGS, sharedDocument } from './buckets/settings.js';
import { ChangeClock } from './change-clock.js';
import { Epochs } from './epochs.js';
import { joinTimes, timesOfEdit } from './identities/grant-times.js';
import {
  creationTimeMs,
  documentTimeMs,
  isCredential,
  withCreationTime,
  withDocumentTime,
} from './identities/precedence.js';
import { Outbox } from './outbox.js';
import { decodeState, replicatesExpiry, type SiteState } from './state.js';

interface RecorderOptions {
  readonly documents: Documents;
  readonly clock: Clock;
  readonly deploymentId: string;
  /** The root user's access key. Its service accounts and temporary credentials stay on this site. */
  readonly root: string;
  readonly identities: () => Identities;
  /** Gives a new bucket its rules, starts delivery, and waits a short time for the peers that are online. Never rejects. */
  readonly deliver: (newBucket?: string) => Promise<void>;
}

type BucketChanges = Pick<ObjectStore, 'makeBucket' | 'updateBucket' | 'deleteBucket'>;

export class SiteRecorder {
  readonly outbox: Outbox;
  readonly changeClock: ChangeClock;

  constructor(private readonly options: RecorderOptions) {
    this.changeClock = new ChangeClock(options.clock, new Epochs(options.documents));
    this.outbox = new Outbox(options.documents, options.clock, this.changeClock);
  }

  /** Undefined unless this site has peers. A deployment that never joined reads nothing from its drives for this. */
  async state(): Promise<SiteState | undefined> {
    const { documents, deploymentId } = this.options;
    if (!this.hasEverJoined) return undefined;
    const decoded = decodeState(await documents.read(SITE_REPLICATION_PATH), deploymentId);
    const state = typeof decoded === 'string' ? undefined : decoded;
    await this.changeClock.follow(state);
    return state;
  }

  /** Also true while the identities are loading. */
  get hasEverJoined(): boolean {
    return !this.options.identities().lacks(SITE_ACCESS_KEY);
  }

  /** The secret key of the service account that all sites share. */
  async secretKey(): Promise<string> {
    const account = (await this.options.identities().whole()).accessKeys.get(SITE_ACCESS_KEY);
    if (account !== undefined) return account.secretKey;
    throw new StorageError('access-key-not-found', `The service account ${SITE_ACCESS_KEY} does not exist`);
  }

  identityDocuments(documents: IamDocuments): IamDocuments {
    let hasRecorded = false;
    const change = async (path: string, bytes: Uint8Array | undefined, outer: Guard): Promise<void> => {
      const apply = (lock = outer): Promise<void> =>
        bytes === undefined ? documents.remove(path, lock) : documents.write(path, bytes, lock);
      const [state, subject] = [await this.state(), identityAt(path)];
      if (subject === undefined) return apply();
      // A former member still records its revocations, because it may join again.
      const isShared = subject.name !== SITE_ACCESS_KEY && subject.kind !== 'temporary';
      if (state === undefined && !(isShared && this.hasEverJoined)) return apply();
      if (subject.kind === 'accessKey' && subject.name === SITE_ACCESS_KEY && bytes === undefined) throw siteKeyInUse();
      const [before, after] = [await documents.read(path), bytes].map((some) => some && parseDocument(some));
      const document = after ?? before;
      if (document === undefined) return apply();
      const account = accountOf(document, subject.name);
      const [ownMs, { leadMs }] = [this.options.clock.now(), this.changeClock];
      if (subject.kind === 'accessKey' && subject.name === SITE_ACCESS_KEY) {
        if (account?.secretKey !== (await this.secretKey()) || !account.isEnabled) throw siteKeyInUse();
        // With a policy or an expiration, the key would sooner or later stop revocations from arriving.
        if (account.expiresMs !== undefined || sessionPolicyOf(account.sessionToken) !== undefined)
          throw siteKeyInUse();
        return apply();
      }
      const hasExpired = subject.kind === 'temporary' && (account?.expiresMs ?? Infinity) <= ownMs;
      if (account?.parent === this.options.root || hasExpired) return apply();
      // The previous version may come from a site whose clock is ahead.
      const tombstone = subject.kind === 'temporary' ? undefined : await this.outbox.tombstone(subject);
      const leftMs = subject.kind === 'group' ? await this.#lastRemovalOfAdded(before, after) : 0;
      const nowMs = ownMs + leadMs;
      const lastMs = tombstone?.atMs ?? 0;
      const followingMs = this.changeClock.after(before ? documentTimeMs(before) : lastMs);
      const atMs = Math.max(nowMs, followingMs, lastMs + 1, leftMs + 1);
      const isRemoval = bytes === undefined && subject.kind !== 'temporary';
      const detail = subject.kind === 'temporary' ? account?.parent : undefined;
      const grantTimes = joinTimes(await timesOfEdit({ ...subject, before, after }, atMs)) ?? {};
      const recorded = { ...subject, atMs, detail, removedMs: isRemoval ? atMs : undefined, grantTimes };
      let dated = after && leadMs > 0 ? withDocumentTime(subject.kind, after, nowMs) : after;
      if (dated && isCredential(subject.kind)) dated = withCreationTime(dated, before ? creationTimeMs(before) : atMs);
      hasRecorded ||= state !== undefined;
      return this.outbox.record(state?.peers ?? [], recorded, outer, async (lock) => {
        await (dated === after ? apply(lock) : documents.write(path, Buffer.from(JSON.stringify(dated)), lock));
        if (isRemoval || atMs > nowMs) await this.outbox.noteTombstone(recorded, lock);
      });
    };
    return {
      ...documents,
      write: change,
      remove: (path, lock) => change(path, undefined, lock),
      settled: async () => {
        if (hasRecorded) await this.options.deliver();
      },
    };
  }

  /** Removing a user also changes its groups, but a peer's removal arrives without their times. */
  async #lastRemovalOfAdded(before: Document = {}, after: Document = {}): Promise<number> {
    const members = new Set(groupOf(before).members);
    let lastMs = 0;
    for (const name of groupOf(after).members)
      if (!members.has(name))
        lastMs = Math.max(lastMs, (await this.outbox.tombstone({ kind: 'user', name }))?.removedMs ?? 0);
    return lastMs;
  }

  /** The store for requests of clients. Changes from peers go to the store itself, so that they are not sent on. */
  store(store: Store): Store {
    const changes: BucketChanges = {
      makeBucket: (bucket, options) => this.#makeBucket(store, bucket, options),
      updateBucket: (bucket, documents) => this.#updateBucket(store, bucket, documents),
      deleteBucket: (bucket, options) => this.#deleteBucket(store, bucket, options),
    };
    return { ...store, ...changes };
  }

  async #makeBucket(store: Store, name: string, options: Parameters<ObjectStore['makeBucket']>[1]): Promise<void> {
    const state = await this.state();
    const removal = { kind: 'bucket-removal', name } as const;
    if (state === undefined) {
      // The deletion of its predecessor, which a faster clock may have dated, must not cover it after a join.
      const { atMs = 0 } = (this.hasEverJoined && (await this.outbox.tombstone(removal))) || {};
      return store.makeBucket(name, atMs < this.options.clock.now() ? options : { ...options, createdMs: atMs + 1 });
    }
    // Recorded afterwards: a refused creation must not make an existing bucket look new, and healing finds a missed one.
    await this.outbox.locked(removal, async (lock) => {
      const replacedMs = (await this.outbox.tombstone(removal))?.atMs ?? 0;
      const atMs = Math.max(this.options.clock.now(), replacedMs + 1);
      const identity = { originMs: atMs, replacedMs, liveMs: atMs, awaited: [], isPartlyLinked: true };
      const documents = new Map([
        ...(options.documents ?? []),
        ...(replacedMs > 0 ? siteStateDocuments(identity) : []),
      ]);
      await store.under(lock).makeBucket(name, { ...options, documents, versioning: 'enabled', createdMs: atMs });
      await this.outbox.queue(state.peers, { kind: 'bucket', name, atMs });
    });
    await this.options.deliver(name);
  }

  async #updateBucket(store: Store, name: string, documents: BucketSettings['documents']): Promise<void> {
    const state = await this.state();
    const changed = SETTINGS.filter(
      ({ document, type }) =>
        documents.has(document) && (type !== 'lc-config' || state === undefined || replicatesExpiry(state)),
    );
    if (!this.hasEverJoined || changed.length === 0) return store.updateBucket(name, documents);
    const settings = await store.bucketSettings(name);
    // The previous value, or the bucket itself, may come from a site whose clock is ahead.
    const before = changed.map(({ document }) => settings.updatedMs.get(document) ?? 0);
    const nowMs = this.changeClock.nowInBucket(bucketSiteState(name, settings).originMs);
    const atMs = Math.max(nowMs, this.changeClock.after(Math.max(...before), nowMs));
    let apply = (lock: Guard): Promise<void> => store.under(lock).updateBucket(name, documents, atMs);
    for (const setting of changed) {
      const replaced = [settingDigest(setting, sharedDocument(setting, settings))];
      const inner = apply;
      apply = (outer) =>
        this.outbox.record(state?.peers ?? [], { kind: setting.type, name, atMs, replaced }, outer, inner);
    }
    await apply(unshared('each setting adds its own lock'));
    if (state !== undefined) await this.options.deliver();
  }

  async #deleteBucket(store: Store, name: string, options: { readonly force: boolean }): Promise<void> {
    const { clock, deploymentId } = this.options;
    const state = await this.state();
    if (state === undefined) return store.deleteBucket(name, options);
    const subject = { kind: 'bucket-removal', name } as const;
    // Recorded afterwards: after a crash in between, the peers restore the bucket, which loses nothing.
    await this.outbox.locked(subject, async (lock) => {
      const settings = await store.bucketSettings(name);
      const { liveMs, awaited } = bucketSiteState(name, settings);
      if (!options.force && isCatchingUp(settings)) throw stillCatchingUp(name, state, awaited);
      const atMs = Math.max(clock.now(), liveMs);
      await store.under(lock).deleteBucket(name, options);
      const change = { ...subject, atMs, removals: [{ atMs, isForced: options.force, by: deploymentId }] };
      await this.outbox.add(state.peers, change, lock);
      await this.outbox.noteTombstone(change, lock);
    });
    await this.options.deliver();
  }
}

function stillCatchingUp(bucket: string, { peers }: SiteState, awaited: readonly string[]): StorageError {
  const names = peers.flatMap(({ deploymentID, name }) => (awaited.includes(deploymentID) ? [name] : []));
  return new StorageError(
    'bucket-not-empty',
    `The bucket ${bucket} may hold objects on site ${names.join(' and ')} that have not been replicated here yet. ` +
      'See "mts admin replicate status"',
    { bucket },
  );
}

const siteKeyInUse = (): StorageError =>
  new StorageError(
    'identity-refused',
    `Site replication uses the service account ${SITE_ACCESS_KEY}; remove this site with "mts admin replicate remove" first`,
  );
