/** One site in memory with the bucket `b`, and a peer that answers as a test says and records what it is sent. */
import { Readable } from 'node:stream';
import { vi } from 'vitest';

import { silentLog, StorageError } from '../../../../src/shared/base/index.js';
import {
  bucketSiteState,
  replicationDocument,
  siteStateDocuments,
  type BucketSettings,
  type BucketSiteState,
} from '../../../../src/shared/bucket/index.js';
import { Changes, Identities } from '../../../../src/server/iam/index.js';
import type { BucketReplication } from '../../../../src/server/replication/index.js';
import { ChangeClock } from '../../../../src/server/sites/change-clock.js';
import type { SiteContext } from '../../../../src/server/sites/context.js';
import { Epochs } from '../../../../src/server/sites/epochs.js';
import { KnownIdentities } from '../../../../src/server/sites/identities/known.js';
import { readMessage, siteInfoSchema } from '../../../../src/server/sites/messages.js';
import type { Entry, Subject } from '../../../../src/server/sites/outbox.js';
import { PeerClock } from '../../../../src/server/sites/peer-clock.js';
import type { Peer } from '../../../../src/server/sites/peer.js';
import { Problems } from '../../../../src/server/sites/problems.js';
import type { Site, SiteState } from '../../../../src/server/sites/state.js';
import type { Held } from '../../../../src/engine/cluster/index.js';
import { heldLock } from '../../../support/doubles/held-lock.js';
import { memoryDocuments } from '../../../support/doubles/memory-documents.js';

export const NOW_MS = 1_000_000;
export const SECRET = 'the-secret-of-the-sites';
/** `old`: an earlier release of mts. */
export type Kind = 'mts' | 'old' | 'minio';
export type Message = Record<string, unknown>;

export const siteOf = (id: string, more: Partial<Site> = {}): Site => ({
  name: id,
  deploymentID: id,
  endpoint: `https://${id}.invalid`,
  sync: '',
  defaultbandwidth: { bandwidthLimitPerBucket: 0, set: false, updatedAt: '' },
  'replicate-ilm-expiry': true,
  ...more,
});

const idOf = ({ kind, name }: Subject): string => `${kind}/${name}`;
const done = <T>(value?: T): Promise<T> => Promise.resolve(value as T);

function documentsIn(files: Map<string, Uint8Array>) {
  const write = (path: string, bytes: Uint8Array): Promise<void> => done(void files.set(path, bytes));
  return {
    async *list(folder: string) {
      for (const [path, bytes] of await done([...files]))
        if (path.startsWith(folder)) yield { path, tag: Buffer.from(bytes).toString() };
    },
    read: (path: string) => done(files.get(path)),
    write,
    remove: (path: string) => done(void files.delete(path)),
  };
}

export class Scripted {
  nowMs = NOW_MS;
  readonly state: SiteState;
  readonly peer: Peer;
  readonly context: SiteContext;
  /** The response of the peer's `metainfo`. */
  info: Message = {};
  /** By `PEER KIND/NAME`. */
  readonly entries = new Map<string, Partial<Entry>>();
  readonly tombstones = new Map<string, Partial<Entry>>();
  readonly identityFiles = new Map<string, Uint8Array>();
  readonly files = new Map<string, Uint8Array>();
  readonly log = { ...silentLog, warn: vi.fn(), info: vi.fn() };
  bucket: BucketSettings | undefined;
  replication: BucketReplication = { rules: [], targets: [] };

  readonly client = {
    info: vi.fn((_site?: Site, _query?: Message) => done(readMessage(siteInfoSchema, JSON.stringify(this.info)))),
    put: vi.fn((_path: string, _message: Message) => done<void>()),
    call: vi.fn(() => done('{}')),
    ask: vi.fn(() => done('{"firstPending":0}')),
    probe: vi.fn(() => done(JSON.stringify({ mts: this.peer.isMts }))),
    bucketOperation: vi.fn((_bucket: string, _operation: string, _query?: Record<string, string>) => done<void>()),
    s3: {
      alias: { name: 'p' },
      identify: () => done(this.peer.isMts ? 'mts' : 'minio'),
      listBuckets: () => done([{ name: 'b' }]),
      listVersions: vi.fn((_bucket: string, _options: Message) => done<Message>({ entries: [] })),
      head: vi.fn((_bucket: string, _key: string) => done<Message>({ headers: {} })),
      request: vi.fn((_request: Message) => done({ body: Readable.from([]) })),
    },
  };

  readonly store = {
    bucketSettings: () => (this.bucket ? done(this.bucket) : Promise.reject(new StorageError('bucket-not-found', ''))),
    listBuckets: () => done(this.bucket ? [{ name: 'b' }] : []),
    makeBucket: (
      _: string,
      { createdMs, documents, objectLock }: Pick<BucketSettings, 'createdMs' | 'documents'> & { objectLock: boolean },
    ) =>
      done(
        void (this.bucket = {
          versioning: 'enabled',
          objectLockEnabled: objectLock,
          createdMs,
          documents,
          updatedMs: new Map(),
        } as unknown as BucketSettings),
      ),
    updateBucket: vi.fn((_: string, documents: BucketSettings['documents'], atMs?: number) =>
      done(this.#update(documents, atMs)),
    ),
    deleteBucket: vi.fn(() => done((this.bucket = undefined))),
    delete: vi.fn((_bucket: string, _key: string, _options: Message) => done()),
    listVersions: vi.fn(() => done({ versions: [] as Message[] })),
    records: {
      list: vi.fn(() => done<Message>({ keys: [] })),
      ofKey: vi.fn((_bucket: string, _key: string) => done<unknown[]>([])),
    },
  };

  readonly resync = { start: vi.fn(() => done()), status: vi.fn(() => done<Message[]>([])) };
  readonly epoch = { number: 1, steps: [] as string[] };
  readonly connect = vi.fn(() => done(this.peer));
  readonly overrides = vi.fn(() => done(false));

  /** The first of `peerIds` is the peer. */
  constructor(kind: Kind = 'mts', peerIds = ['p']) {
    const [self, peers] = [siteOf('self'), peerIds.map((id) => siteOf(id))];
    this.state = { self, peers, sites: [self, ...peers], updatedMs: 0 };
    const traits = { isMts: kind !== 'minio', takesTombstones: kind === 'mts', epoch: kind === 'mts' ? {} : undefined };
    this.peer = {
      site: peers[0],
      client: this.client,
      clock: new PeerClock(),
      isSettled: true,
      ...traits,
    } as unknown as Peer;
    const clock = { now: () => this.nowMs, monotonicMs: () => this.nowMs };
    const run = <T>(_: unknown, work: (lock: Held) => Promise<T>): Promise<T> => work(heldLock());
    const add = (to: readonly Site[], entry: Entry): Promise<void> =>
      done(to.forEach(({ name }) => this.entries.set(`${name} ${idOf(entry)}`, entry)));
    const pending = ({ name }: Site, subject: Subject): unknown => this.entries.get(`${name} ${idOf(subject)}`);
    const outbox = {
      locked: run,
      exclusively: run,
      add,
      queue: add,
      overrides: this.overrides,
      rewrite: (site: Site, subject: Subject, change: (entry: unknown) => Entry | undefined) => {
        const changed = pending(site, subject) && change(pending(site, subject));
        return changed ? add([site], changed as Entry) : done();
      },
      pending: (site: Site, subject: Subject) => done(pending(site, subject)),
      pendingTest: (site: Site) => done((subject: Subject) => pending(site, subject) !== undefined),
      discard: (to: readonly Site[], subject: Subject) =>
        done(to.forEach(({ name }) => this.entries.delete(`${name} ${idOf(subject)}`))),
      tombstone: (subject: Subject) => done(this.tombstones.get(idOf(subject))),
      noteTombstone: (entry: Entry, _lock: Held, options = {}) =>
        done(void this.tombstones.set(idOf(entry), { ...entry, ...options })),
    };
    const [documents, identityDocuments] = [
      memoryDocuments(this.files, { nowMs: NOW_MS }),
      documentsIn(this.identityFiles),
    ];
    const identities = new Identities(identityDocuments, silentLog);
    const refresh = async (): Promise<void> => void (await identities.refresh());
    const edit = (_: string, change: (current: BucketReplication) => Partial<BucketReplication>): Promise<void> => {
      this.replication = { ...this.replication, ...change(this.replication) };
      return done(
        this.#update(new Map([['ReplicationConfigXML', Buffer.from(replicationDocument(this.replication.rules))]])),
      );
    };
    const minios = kind === 'minio' ? peers.slice(0, 1) : [];
    const { signal } = new AbortController();
    this.context = {
      ...{
        deploymentId: 'self',
        region: () => '',
        store: Object.assign(this.store, { under: () => this.store }),
        log: this.log,
        clock,
        changeClock: new ChangeClock(clock, new Epochs(documents)),
        outbox,
        documents,
        identityDocuments,
        retiredSecrets: { of: () => Promise.resolve({ accounts: [], unknown: [] }) },
        signal,
      },
      changes: new Changes({
        identities,
        documents: identityDocuments,
        root: 'root',
        clock,
        refresh,
        exclusively: (work) => work(heldLock()),
        announce: () => done(),
      }),
      known: new KnownIdentities(documents, AbortSignal.abort(), silentLog),
      problems: new Problems(clock as never),
      recorder: { state: () => done(this.state), secretKey: () => done(SECRET) },
      replication: {
        resync: this.resync,
        configuration: {
          read: () => done(this.replication),
          edit,
          editUnder: (_: Held, ...call: Parameters<typeof edit>) => edit(...call),
        },
      },
      epochs: { of: () => done(this.epoch) },
      sources: () => ({ ldap: { groupsOf: () => done(['cn=looked-up']) } }),
      clients: {
        connect: this.connect,
        using: (_: Site, work: (client: unknown) => Promise<void>) => work(this.client),
        minioTime: (_: unknown, ms: number) => done(ms),
        others: () => done([]),
        last: () => this.peer,
        knownMinios: () => minios,
        timed: () => (this.peer.takesGrantTimes ? [this.peer.site] : []),
        soleMinio: () => minios[0],
        possibleMinios: () => minios,
        hasSeveralMinios: () => minios.length > 1,
      },
      rootSecret: 'secret-of-root',
    } as unknown as SiteContext;
  }

  /** Creates the bucket, at 100 ms unless `state` says otherwise. */
  withBucket(state: Partial<BucketSiteState> = {}): this {
    const all = {
      originMs: 100,
      replacedMs: 0,
      liveMs: state.originMs ?? 100,
      awaited: [],
      isPartlyLinked: false,
      ...state,
    };
    void this.store.makeBucket('b', { createdMs: all.originMs, documents: siteStateDocuments(all), objectLock: false });
    return this;
  }

  get siteState(): BucketSiteState | undefined {
    return this.bucket && bucketSiteState('b', this.bucket);
  }

  /** `PEER KIND/NAME@TIME` of each outbox entry, with its detail. */
  get queued(): string {
    return [...this.entries].map(([id, { atMs, detail }]) => `${id}@${atMs}${detail ? ` ${detail}` : ''}`).join(', ');
  }

  #update(documents: BucketSettings['documents'], atMs = this.nowMs): void {
    const before = this.bucket!;
    this.bucket = {
      ...before,
      documents: new Map([...new Map([...before.documents, ...documents])].filter(([, bytes]) => bytes.length > 0)),
      updatedMs: new Map([...before.updatedMs, ...[...documents.keys()].map((name) => [name, atMs] as const)]),
    };
  }
}

export const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => '',
    (error: Error) => error.message || error.name,
  );
