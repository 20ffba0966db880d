/**
 * Calls to another site.
 *
 * `metainfo` is the admin call in which a site lists its buckets and identities for its peers. A checkpoint is a number
 * that one site has a peer store; a site that has lost one was restored from a backup.
 */
import { errorMessage, isolatedError, type Clock } from '../../shared/base/index.js';
import { SENDER_HEADER } from '../../shared/bucket/index.js';
import { loadPolicyWrites, readBytes, S3 } from '../../shared/client/index.js';
import { SITE_ACCESS_KEY } from '../iam/index.js';
import { payloadKeysOf } from '../../shared/encoding/index.js';
import { isBehind, type Epoch, type Epochs } from './epochs.js';
import { OutdatedSite, REMOVED_BY_PEER, SiteError } from './errors.js';
import { readMessage, siteInfoSchema, siteListSchema, type SiteInfo } from './messages.js';
import { MissedRemovals } from './missed-removals.js';
import type { Product, Published } from './primary/standing.js';
import type { SiteRecorder } from './recorder.js';
import { findSite, sitesExcept, type Site } from './state.js';

const CALL_TIMEOUT_MS = 30_000;
/** A site that does not respond to a trivial call within this time is offline. */
export const PROBE_TIMEOUT_MS = 10_000;
const RESPONSE_BYTES_MAX = 128 * 1024 * 1024;

type Query = Readonly<Record<string, string>>;

interface CallOptions {
  readonly query?: Query;
  readonly body?: Uint8Array;
  readonly timeoutMs?: number;
  /** 1 for a call that must not be repeated. */
  readonly attempts?: number;
}

interface Access {
  readonly name: string;
  readonly endpoint: string;
  readonly accessKey: string;
  readonly secretKey: string;
}

interface ClientOptions {
  readonly deploymentId: string;
  readonly recorder: Pick<SiteRecorder, 'secretKey' | 'state'>;
  readonly clock: Clock;
  readonly authorities: readonly string[];
  readonly isIsolated?: boolean | undefined;
  readonly replication: { readonly sender: string };
}

export class PeerClient {
  readonly s3: S3;
  /** MinIO can deadlock if its list of sites changes during a `metainfo`, so these calls take turns. */
  #change: Promise<unknown> = Promise.resolve();
  readonly #reads = new Set<Promise<unknown>>();
  #isMinio = false;

  constructor(
    { name, endpoint, accessKey, secretKey }: Access,
    { authorities, isIsolated, replication }: ClientOptions,
    readonly signal: AbortSignal,
  ) {
    if (isIsolated === true) throw isolatedError('contact other sites');
    const url = new URL(endpoint).origin;
    this.s3 = new S3(
      { name, url, accessKey, secretKey, api: 's3v4', path: 'on', source: 'site' },
      { authorities, idleTimeoutMs: CALL_TIMEOUT_MS, headers: { [SENDER_HEADER]: replication.sender } },
    );
  }

  /** @param path below `/minio/admin/v3/`. Throws S3Error and ConnectionError. */
  async call(method: 'GET' | 'PUT' | 'DELETE', path: string, options: CallOptions = {}): Promise<Buffer> {
    const { query, body, timeoutMs = CALL_TIMEOUT_MS, attempts = 2 } = options;
    const deadline = new AbortController();
    const stop = (): void => deadline.abort();
    const timer = setTimeout(stop, timeoutMs);
    this.signal.throwIfAborted();
    this.signal.addEventListener('abort', stop);
    try {
      const plainPath = `/minio/admin/v3/${path}`;
      const request = { method, plainPath, query: { ...query, 'api-version': '1' }, body, attempts };
      const isSlow = timeoutMs > CALL_TIMEOUT_MS;
      const response = await this.s3.stream({ ...request, isSlow, signal: deadline.signal });
      const bytes = await readBytes(response.body, RESPONSE_BYTES_MAX);
      if (bytes === undefined) throw new SiteError(`The response exceeds ${RESPONSE_BYTES_MAX} bytes`);
      return bytes;
    } catch (error) {
      if (!deadline.signal.aborted) throw error;
      throw new SiteError(`No response within ${timeoutMs / 1000} s`, 'XMinioSiteReplicationPeerResp');
    } finally {
      clearTimeout(timer);
      this.signal.removeEventListener('abort', stop);
    }
  }

  /** @param path below `site-replication/` */
  async put(path: string, message: unknown): Promise<void> {
    if (!this.#isMinio || !['peer/edit', 'peer/remove'].includes(path)) return void (await this.ask(path, message));
    const change = Promise.allSettled([this.#change, ...this.#reads]).then(() => this.ask(path, message));
    this.#change = change.catch(() => undefined);
    await change;
  }

  /** Like `put`, but returns the response. */
  ask(path: string, message: unknown): Promise<Buffer> {
    return this.call('PUT', `site-replication/${path}`, { body: Buffer.from(JSON.stringify(message)) });
  }

  async putSealed(path: string, message: unknown): Promise<void> {
    const body = await payloadKeysOf(this.s3.alias).seal(Buffer.from(JSON.stringify(message)));
    await this.call('PUT', `site-replication/${path}`, { body });
  }

  /**
   * Requests `metainfo`, and throws unless the server is still the member `site`. The empty listing of a server that
   * has left must not be taken for deletions.
   */
  async info(site: Site, query: Query, timeoutMs = CALL_TIMEOUT_MS): Promise<SiteInfo> {
    const read = this.#change.then(() => this.call('GET', 'site-replication/metainfo', { query, timeoutMs }));
    this.#reads.add(read);
    const info = readMessage(siteInfoSchema, await read.finally(() => this.#reads.delete(read)));
    this.#isMinio = !info.mts;
    if (info.DeploymentID === site.deploymentID) return info;
    throw new SiteError(
      info.DeploymentID === ''
        ? 'Site replication is not enabled there; remove the site here with "mts admin replicate remove", then add it again'
        : `Its endpoint belongs to deployment ${info.DeploymentID}, not ${site.deploymentID}`,
    );
  }
}

/** A site that responds, and that lists this one as its peer. */
export interface Peer {
  readonly site: Site;
  readonly client: PeerClient;
  readonly isMts: boolean;
  readonly product: Product;
  /**
   * Which site the peer takes for the primary, and how many of that site's changes it has copied. Undefined unless the
   * peer runs this release.
   */
  readonly published: Published | undefined;
  /** The peer's list of the member sites. */
  readonly state: SiteInfo['State'];
  /** The checkpoints that the peer holds for this site, which reveal a restore from a backup. MinIO has none. */
  readonly epoch: Pick<Epoch, 'held' | 'confirmed' | 'steps'> | undefined;
  /** True if the peer has made deletions that this site has yet to receive, after a restore from a backup or a join. */
  readonly isAhead: boolean;
  /** True if each of the two sites has the other's deletions, so a version that only one holds may be copied. */
  readonly isSettled: boolean;
}

export const peerAmong = (peers: readonly Peer[], site: Site | undefined): Peer | undefined =>
  peers.find((peer) => peer.site.deploymentID === site?.deploymentID);

/**
 * A policy in the form that the peer stores with the same meaning. Throws policy-invalid if there is none.
 * @param bucket undefined for the policy of an identity
 */
export async function policyFor({ isMts, client }: Peer, document: unknown, bucket?: string): Promise<unknown> {
  return isMts ? document : (await loadPolicyWrites()).policyForMinio(client.s3, document, bucket);
}

async function readState(site: Site, client: PeerClient): Promise<Pick<Peer, 'state'> & { info: SiteInfo }> {
  const info = await client.info(site, { 'peer-state': 'true' }, PROBE_TIMEOUT_MS);
  const { State } = info;
  if (info.mts || State.peers.length > 0) return { info, state: State };
  // Until November 2023, MinIO listed its sites only in another call.
  const { sites } = readMessage(siteListSchema, await client.call('GET', 'site-replication/info'));
  return { info, state: { ...State, peers: sites } };
}

/** One client for each peer, signed with the shared service account. */
export class PeerClients {
  readonly #clients = new Map<string, PeerClient>();
  /** By deployment ID: the last connection to each peer. */
  readonly #connected = new Map<string, Peer>();
  #minioCalls = 0;
  readonly removals: MissedRemovals;

  constructor(
    private readonly options: ClientOptions,
    private readonly epochs: Epochs,
    private readonly signal: AbortSignal,
  ) {
    const isMts = async (site: Site): Promise<boolean> => this.last(site)?.isMts ?? (await epochs.of(site)).held > 0;
    const joinedMs = async (site: Site): Promise<number | undefined> => (await epochs.of(site)).joinedMs;
    this.removals = new MissedRemovals({ connect: (site) => this.connect(site), isMts, joinedMs }, options.clock);
  }

  /** The caller closes it. */
  open(access: Access): PeerClient {
    return new PeerClient(access, this.options, this.signal);
  }

  /** Runs work with a client that is closed afterwards. */
  async using<T>(access: Access, work: (client: PeerClient) => Promise<T>): Promise<T> {
    const client = this.open(access);
    try {
      return await work(client);
    } catch (error) {
      const code = error instanceof SiteError ? error.code : 'XMinioSiteReplicationPeerResp';
      throw new SiteError(`Site ${access.name} (${access.endpoint}): ${errorMessage(error)}`, code);
    } finally {
      client.s3.transport.close();
    }
  }

  async of(site: Site): Promise<PeerClient> {
    const secretKey = await this.options.recorder.secretKey();
    const known = this.#clients.get(site.deploymentID);
    if (known?.s3.alias.url === new URL(site.endpoint).origin && known.s3.alias.secretKey === secretKey) return known;
    known?.s3.transport.close();
    const client = this.open({ ...site, accessKey: SITE_ACCESS_KEY, secretKey });
    this.#clients.set(site.deploymentID, client);
    return client;
  }

  /** Checks who responds at the site's endpoint before anything is sent there. */
  async connect(site: Site): Promise<Peer> {
    const { recorder, deploymentId: ownId } = this.options;
    const client = await this.of(site);
    // Read this site's record before asking the peer. Checkpoints keep advancing, so a record read afterwards could
    // name a newer checkpoint than the peer's response does, and the peer would seem to have been restored from a
    // backup.
    const own = await this.epochs.of(site);
    const { info, state } = await this.removals.observe(site, await recorder.state(), () => readState(site, client));
    const { mtsEpochs, mts: isMts, mtsStanding: published } = info;
    const self = findSite(state.peers, ownId);
    if (self === undefined) throw new SiteError(REMOVED_BY_PEER);
    const epoch = mtsEpochs.get(ownId);
    if ((own.returnedMs ?? 0) > (epoch?.joinedMs ?? Infinity)) throw new OutdatedSite(site.name);
    if (epoch?.returnedMs !== undefined) {
      const joinedMs = own.joinedMs ?? (await recorder.state())?.updatedMs ?? 0;
      if (epoch.returnedMs > joinedMs) throw new OutdatedSite(self.name);
    }
    // Learn from the peer when other sites rejoined, because this site may not have been a member at the time.
    for (const [deploymentID, { returnedMs = 0 }] of mtsEpochs) {
      if (returnedMs === 0 || deploymentID === ownId) continue;
      const known = await this.epochs.of({ deploymentID });
      if (returnedMs > (known.returnedMs ?? 0)) await this.epochs.update({ deploymentID }, () => ({ returnedMs }));
    }
    const isAhead =
      epoch !== undefined && isBehind(own.held, epoch) && isBehind((await this.epochs.of(site)).held, epoch);
    const isSettled = !isAhead && !isBehind(epoch?.held ?? Infinity, own);
    const product = published !== undefined ? 'mts' : isMts ? 'old' : 'minio';
    const peer: Peer = { site, client, isMts, product, published, state, epoch, isAhead, isSettled };
    this.#connected.set(site.deploymentID, peer);
    return peer;
  }

  /** The peers that respond, optionally except one. A peer that another one has removed counts as offline. */
  async others(peers: readonly Site[], except?: Site): Promise<Peer[]> {
    const results = await Promise.allSettled(sitesExcept(peers, except && [except]).map((site) => this.connect(site)));
    const state = await this.options.recorder.state();
    return results
      .flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
      .filter(({ site }) => state === undefined || this.removals.removalOf(state, site) === undefined);
  }

  /** The result of the last successful `connect`, however long ago. */
  last({ deploymentID }: Site): Peer | undefined {
    return this.#connected.get(deploymentID);
  }

  hasMinio(peers: readonly Site[]): boolean {
    return peers.some(({ deploymentID }) => this.#connected.get(deploymentID)?.isMts === false);
  }

  /**
   * True during a call to MinIO, which sends a change back to all its peers before it responds. Handling that message
   * must not wait for locks that the call holds.
   */
  get isCallingMinio(): boolean {
    return this.#minioCalls > 0;
  }

  callingMinio(work: () => Promise<void>): Promise<void> {
    this.#minioCalls++;
    return work().finally(() => this.#minioCalls--);
  }

  close(): void {
    for (const client of this.#clients.values()) client.s3.transport.close();
  }
}
