/**
 * Intercepts this site's own changes of identities and buckets. It runs in every process that serves requests.
 *
 * The primary is the site on which all changes of identities and buckets are made first; the other sites, its
 * followers, copy them from it. The outbox is this site's durable queue of the changes that each peer has yet to
 * receive. A request worker is a process that serves requests for a node's main process.
 */
import { StorageError, type Clock } from '../../shared/base/index.js';
import type { BucketDocumentName } from '../../shared/format/index.js';
import { SITE_REPLICATION_PATH } from '../../shared/format/index.js';
import type { Guard, Held } from '../../engine/cluster/index.js';
import type { ObjectStore, Documents, Store } from '../../engine/store/index.js';
import { accountOf, identityAt, parseDocument, sessionPolicyOf, SITE_ACCESS_KEY } from '../iam/index.js';
import type { Document, IamDocuments, Identities } from '../iam/index.js';
import { SETTINGS } from './buckets/settings.js';
import { isLoginRecord } from './identities/shared.js';
import { Outbox } from './outbox.js';
import { decodeState, type SiteState } from './state.js';

type BucketDocuments = readonly (readonly [BucketDocumentName, Uint8Array])[];

/** A client's change of a bucket, in a form that a request worker can pass to its node. */
export type BucketRequest = { readonly bucket: string } & (
  | { readonly type: 'create-bucket'; readonly objectLock: boolean; readonly documents: BucketDocuments }
  | { readonly type: 'update-bucket'; readonly documents: BucketDocuments }
  | { readonly type: 'delete-bucket'; readonly isForced: boolean }
);

/** One write of an identity that the primary owns. A document is undefined where the identity does not exist. */
export interface IdentityWrite {
  readonly path: string;
  readonly before: Document | undefined;
  readonly after: Document | undefined;
  /** Stores the write on this site. */
  readonly apply: (lock?: Held) => Promise<void>;
}

export type SharedWriter = (write: IdentityWrite) => Promise<void>;

/** The services of a node's main process. */
export interface SiteCalls {
  /** Starts the delivery of the outbox, and waits a short time for the peers that are online. Never rejects. */
  deliver(): Promise<void>;
  changeBucket(request: BucketRequest): Promise<void>;
  /** Absent in a request worker, which writes only temporary credentials. */
  changeIdentities?<T>(attempt: (write: SharedWriter) => Promise<T>): Promise<T>;
}

interface RecorderOptions {
  readonly documents: Documents;
  readonly clock: Clock;
  readonly deploymentId: string;
  /** The root user's access key. Its service accounts and temporary credentials stay on this site. */
  readonly root: string;
  readonly identities: () => Identities;
  readonly sites: () => SiteCalls;
}

type BucketChanges = Pick<ObjectStore, 'makeBucket' | 'updateBucket' | 'deleteBucket'>;

const refuseDuringJoin: SharedWriter = () =>
  Promise.reject(new StorageError('primary-unavailable', 'This site is joining other sites; retry'));

export class SiteRecorder {
  readonly outbox: Outbox;

  constructor(private readonly options: RecorderOptions) {
    this.outbox = new Outbox(options.documents, options.clock);
  }

  /** Undefined unless this site has peers. A deployment that never joined reads nothing from its drives for this. */
  async state(): Promise<SiteState | undefined> {
    const { documents, deploymentId } = this.options;
    if (!this.hasEverJoined) return undefined;
    const decoded = decodeState(await documents.read(SITE_REPLICATION_PATH), deploymentId);
    return typeof decoded === 'string' ? undefined : decoded;
  }

  /** True if this deployment has ever had peers, and while that is unknown because the identities are loading. */
  get hasEverJoined(): boolean {
    return !this.options.identities().lacks(SITE_ACCESS_KEY);
  }

  /** The secret key of the service account that all sites share. */
  async secretKey(): Promise<string> {
    const account = (await this.options.identities().whole()).accessKeys.get(SITE_ACCESS_KEY);
    if (account !== undefined) return account.secretKey;
    throw new StorageError('access-key-not-found', `The service account ${SITE_ACCESS_KEY} does not exist`);
  }

  /**
   * Wraps the documents so that clients' changes are replicated. Copying from the primary uses the unwrapped documents.
   */
  identityDocuments(documents: IamDocuments): IamDocuments {
    const { sites } = this.options;
    let hasQueued = false;
    const through = (writeShared: SharedWriter): IamDocuments => {
      const change = async (path: string, bytes: Uint8Array | undefined, outer: Guard): Promise<void> => {
        if (await this.#change(documents, writeShared, { path, bytes, outer })) hasQueued = true;
      };
      return { ...documents, write: change, remove: (path, lock) => change(path, undefined, lock) };
    };
    return {
      ...through(refuseDuringJoin),
      routed: async (attempt) => {
        const calls = sites();
        if (calls.changeIdentities === undefined || (await this.state()) === undefined)
          return attempt(through(refuseDuringJoin));
        // Write one document at a time. The primary numbers its changes one by one, and on a follower any write can
        // abort the attempt, which is then repeated.
        return calls.changeIdentities((write) => attempt({ ...through(write), isSerial: true }));
      },
      settled: async () => {
        if (hasQueued) await sites().deliver();
      },
    };
  }

  /** Makes one write: on this site only, through the primary, or with an entry in the outbox. True in the last case. */
  async #change(
    documents: IamDocuments,
    writeShared: SharedWriter,
    { path, bytes, outer }: { readonly path: string; readonly bytes: Uint8Array | undefined; readonly outer: Guard },
  ): Promise<boolean> {
    const { root, clock } = this.options;
    const store = (lock: Guard): Promise<void> =>
      bytes === undefined ? documents.remove(path, lock) : documents.write(path, bytes, lock);
    const [state, subject] = [await this.state(), identityAt(path)];
    if (state === undefined || subject === undefined) return store(outer).then(() => false);
    const { kind, name } = subject;
    const [before, after] = [await documents.read(path), bytes].map((some) => some && parseDocument(some));
    const accounts = [before, after].flatMap((document) => (document && accountOf(document, name)) ?? []);
    if (kind === 'accessKey' && name === SITE_ACCESS_KEY) await this.#requireUsableSiteKey(after);
    const hasExpired = kind === 'temporary' && accounts.every(({ expiresMs = Infinity }) => expiresMs <= clock.now());
    const isOfRoot = accounts.length > 0 && accounts.every(({ parent }) => parent === root);
    if (isOfRoot || hasExpired || (kind === 'accessKey' && name === SITE_ACCESS_KEY))
      return store(outer).then(() => false);
    if (kind !== 'temporary' && !isLoginRecord(path)) {
      await writeShared({ path, before, after, apply: (lock) => store(lock?.under(outer) ?? outer) });
      return false;
    }
    const change = { kind, name, atMs: clock.now(), detail: accounts[0]?.parent };
    await this.outbox.record(state.peers, change, outer, async (lock) => {
      if (kind === 'temporary' && bytes === undefined) await this.outbox.noteTombstone(change, lock);
      await store(lock);
    });
    return true;
  }

  /**
   * Refuses a policy or an expiration on the sites' shared key, which would eventually stop revocations from arriving.
   */
  async #requireUsableSiteKey(document: Document | undefined): Promise<void> {
    const account = document && accountOf(document, SITE_ACCESS_KEY);
    const isSame = account?.secretKey === (await this.secretKey()) && account.isEnabled;
    if (isSame && account.expiresMs === undefined && sessionPolicyOf(account.sessionToken) === undefined) return;
    throw new StorageError(
      'identity-refused',
      `Site replication uses the service account ${SITE_ACCESS_KEY}; remove this site with "mts admin replicate remove" first`,
    );
  }

  /**
   * Wraps the store so that clients' bucket changes are replicated. Copying from the primary uses the unwrapped store.
   */
  store(store: Store): Store {
    const route = async (request: BucketRequest, alone: () => Promise<void>): Promise<void> =>
      (await this.state()) === undefined ? alone() : this.options.sites().changeBucket(request);
    const changes: BucketChanges = {
      makeBucket: (bucket, options) => {
        const [objectLock, documents] = [options.objectLock === true, [...(options.documents ?? [])]];
        return route({ type: 'create-bucket', bucket, objectLock, documents }, () => store.makeBucket(bucket, options));
      },
      updateBucket: (bucket, documents) => {
        const alone = (): Promise<void> => store.updateBucket(bucket, documents);
        const isShared = SETTINGS.some(({ document }) => documents.has(document));
        return isShared ? route({ type: 'update-bucket', bucket, documents: [...documents] }, alone) : alone();
      },
      deleteBucket: (bucket, options) =>
        route({ type: 'delete-bucket', bucket, isForced: options.force }, () => store.deleteBucket(bucket, options)),
    };
    return { ...store, ...changes };
  }
}
