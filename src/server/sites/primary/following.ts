/**
 * Copies the identities and buckets of the primary, the site on which all their changes are made first. A round asks
 * the primary for changes, and applies them here. Between mts sites, a round in which nothing has changed costs one
 * small request. A term is the period of one primary, and a site's standing records its term and what it has copied.
 */
import { errorMessage, withLimit } from '../../../shared/base/index.js';
import type { CatchUp } from '../buckets/catch-up.js';
import { copyBucket, needsCopy, type BucketSource } from '../buckets/copy.js';
import { restoreAfterJoin } from '../buckets/join-record.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import { copyIdentities } from '../identities/copy.js';
import { sharedIdentities, type Scope } from '../identities/shared.js';
import { Passes } from '../passes.js';
import type { Peer } from '../peer.js';
import type { Site } from '../state.js';
import { bring } from './bring.js';
import { CopyGate } from './copy-gate.js';
import { Forwarder, scopeOf } from './forward.js';
import { peerSnapshot, type Snapshot } from './snapshots.js';
import { isFollowing, rolesOf } from './standing.js';
import type { View } from './standings.js';
import { observe } from './watch.js';

/** MinIO has no change counter, so it is read completely this often, in case one of its messages was lost. */
const MINIO_READ_MS = 30_000;
/** After an item has failed, the timer waits this long before the next attempt. */
const FAILURE_PAUSE_MS = 10_000;
/** The deletion of a large bucket continues in the background, so that it delays no revocation. */
const BUCKETS_WAIT_MS = 4000;

/**
 * The sites that a follower copies. If the primary runs MinIO, one mts site (the leader) owns the `extras` that MinIO
 * cannot store, such as SSH keys. The leader is copied separately, so that its outage delays nothing else.
 */
type Owner = 'primary' | 'leader';

/** The state of copying from one site. */
class Lane {
  readonly passes = new Passes();
  /** The first copy of a process reads everything, in case the drives were changed by another program. */
  readsAll = true;
  readAllMs = -Infinity;
  failedMs = -Infinity;
  /** The copy of the buckets, while it continues in the background. */
  buckets: Promise<void> | undefined;
}

export class Following {
  readonly #lanes = { primary: new Lane(), leader: new Lane() };
  readonly #gate: CopyGate;

  constructor(
    private readonly context: SiteContext,
    private readonly catchUp: CatchUp,
  ) {
    this.#gate = new CopyGate(context);
  }

  /** Resolves after a round that began after this call. Never rejects. */
  run({ readsAll = false } = {}): Promise<void> {
    this.#lanes.primary.readsAll ||= readsAll;
    return this.#run('primary');
  }

  /** Like `run`, for the data that the leader owns because a MinIO primary cannot store it. */
  runExtras(): Promise<void> {
    return this.#run('leader');
  }

  waitFor(round: Promise<void>, limitMs: number): Promise<void> {
    return this.#lanes.primary.passes.waitFor(round, limitMs);
  }

  /** Called by the timer. Starts a round for each site that is copied, unless its last round has just failed. */
  tick(): void {
    for (const name of ['primary', 'leader'] as const)
      if (this.context.clock.monotonicMs() - this.#lanes[name].failedMs >= FAILURE_PAUSE_MS) void this.#run(name);
  }

  async idle(): Promise<void> {
    for (const lane of Object.values(this.#lanes)) await lane.passes.idle().then(() => lane.buckets);
  }

  /** What `copyBucket` needs to copy a bucket from the peer. */
  bucketSource(view: View, peer: Peer, scope = scopeOf(peer)): BucketSource {
    const created = async (bucket: string): Promise<void> => {
      this.#lanes.leader.readsAll = true;
      await this.catchUp.checkBriefly(view.state, bucket);
    };
    return { view, peer, scope, created };
  }

  #run(name: Owner): Promise<void> {
    const { problems, log, signal } = this.context;
    const lane = this.#lanes[name];
    return lane.passes.run(() =>
      this.#round(name, lane).catch((error: unknown) => {
        if (signal.aborted) return;
        const reason = errorMessage(error);
        if (problems.copying[name] === undefined) log.warn('copying the primary site failed; retrying', { reason });
        problems.copying[name] = reason;
      }),
    );
  }

  async #round(name: Owner, lane: Lane): Promise<void> {
    const { recorder, standings, clients, outbox, problems, clock } = this.context;
    const owner = async (): Promise<(View & { readonly site: Site }) | undefined> => {
      if ((await recorder.state()) === undefined) return undefined;
      const view = await standings.view();
      const roles = rolesOf(view.state, view.standing);
      if (roles.stop !== undefined || roles[name] === view.state.self) return undefined;
      const hasExtras =
        view.standing.peers[roles.primary.deploymentID]?.product === 'minio' && isFollowing(view.standing);
      return name === 'primary' || hasExtras ? { ...view, site: roles[name] } : undefined;
    };
    const { site } = (await owner()) ?? {};
    if (site === undefined) return void (problems.copying[name] = undefined);
    const peer = await clients.connect(site).catch((error: unknown) => {
      // Read everything after an outage of MinIO, which does not repeat the messages that it could not deliver.
      lane.readsAll ||= clients.last(site)?.product !== 'mts';
      throw error;
    });
    await observe(this.context, peer);
    const view = await owner();
    if (view?.site.deploymentID !== site.deploymentID) return;
    if (!this.#isDue(lane, view, peer)) {
      if (lane.buckets === undefined) problems.copying[name] = undefined;
      if (name === 'primary' && peer.product === 'mts') problems.copiedMs = clock.monotonicMs();
      return;
    }
    await clients.removals.requireMembers(view.state, site);
    // Making this site the primary takes the same lock, so the former primary is never copied afterwards.
    await outbox.exclusively(`copy/${name}`, async () => {
      const current = await owner();
      if (current?.site.deploymentID === site.deploymentID) await this.#copy(name, lane, current, peer);
    });
    await withLimit(lane.buckets ?? Promise.resolve(), BUCKETS_WAIT_MS);
  }

  /** False if the peer shows no change that this site lacks, and this site has nothing to send there. */
  #isDue(lane: Lane, { standing }: View, { published }: Peer): boolean {
    const { term, runs, copied, held, followed, isJoining } = standing;
    if (lane.readsAll || followed < term.number) return true;
    if (lane === this.#lanes.primary && (held.length > 0 || isJoining)) return true;
    if (published === undefined) return this.context.clock.monotonicMs() - lane.readAllMs >= MINIO_READ_MS;
    return published.position?.id !== runs.at(-1)?.id || published.position?.last !== copied;
  }

  async #copy(name: Owner, lane: Lane, start: View, peer: Peer): Promise<void> {
    const { context } = this;
    const { standings, changes, problems, clock } = context;
    const scope: Scope = name === 'leader' ? 'extras' : scopeOf(peer);
    const isFollowed = start.standing.followed === start.standing.term.number;
    if (name === 'primary' && isFollowed) await this.#send(start, peer);
    // Read before the peer, so that a change that a client makes meanwhile cannot look like one that the peer has lost.
    const view = { ...start, standing: await standings.read() };
    const { term, runs, copied } = view.standing;
    if (term.id !== start.standing.term.id) return;
    const hasPosition = runs.at(-1)?.term === term.number;
    const own = sharedIdentities(await changes.directory(), changes.root);
    const readsAll = lane.readsAll || !hasPosition || peer.product !== 'mts';
    lane.readsAll = false;
    // If a complete read does not succeed, the next round must read everything again.
    const again = (): void => void (lane.readsAll ||= readsAll);
    try {
      const theirs = await peerSnapshot(context, peer, readsAll ? -1 : copied);
      if (theirs.term !== undefined && theirs.term !== term.id) throw new SiteError('It is in another term');
      if (!(await this.#gate.mayCopy(view, peer, theirs, scope))) return again();
      if (name === 'primary' && !isFollowed && (await this.#send(await standings.view(), peer))) {
        again();
        return await this.#copy(name, lane, await standings.view(), peer);
      }
      const unaware = peer.product === 'mts' ? [] : view.state.peers;
      const hasSameOrigin = scope === 'all' && peer.product === 'mts' && hasPosition && copied >= 0;
      const copy = { theirs: theirs.identities, own, scope, hasSameOrigin, unaware };
      const isComplete = await copyIdentities(context, copy);
      if (unaware.length > 0) context.changed();
      if (!isComplete || lane.buckets !== undefined) again();
      const finish = async (): Promise<void> => {
        await this.#copyBuckets(this.bucketSource(view, peer, scope), theirs);
        if (!isComplete) return;
        const last = theirs.runs?.at(-1)?.last ?? -1;
        await standings.updateInTerm(view.standing, (now) =>
          last > now.copied || (name === 'primary' && now.isJoining)
            ? { ...now, copied: Math.max(last, now.copied), isJoining: name === 'leader' && now.isJoining }
            : now,
        );
        [lane.readAllMs, lane.failedMs, problems.copying[name]] = [clock.monotonicMs(), -Infinity, undefined];
        if (name === 'primary') problems.copiedMs = clock.monotonicMs();
        // Read the leader again: the users and buckets that its data belongs to may only just have arrived.
        if (scope === 'shared') this.#lanes.leader.readsAll = true;
      };
      lane.buckets ??= finish()
        .catch((error: unknown) => {
          again();
          [lane.failedMs, problems.copying[name]] = [clock.monotonicMs(), errorMessage(error)];
        })
        .finally(() => (lane.buckets = undefined));
    } catch (error) {
      again();
      throw error;
    }
  }

  /**
   * Sends the primary the changes that a copy would overwrite here: the identities and buckets that this site brings to
   * a join, and the accounts that were disabled only here. Returns true if there were any.
   */
  async #send(view: View, peer: Peer): Promise<boolean> {
    const { context } = this;
    const { standings, changes, problems } = context;
    const { held, brings } = view.standing;
    if (held.length === 0 && brings === undefined) return false;
    await context.requireAcceptable(peer.site.deploymentID);
    const to = new Forwarder(context, view, peer);
    if (brings !== undefined) {
      if (brings.length > 0) await bring(context, to, await peerSnapshot(context, peer), brings);
      await standings.update((now) => ({ ...now, brings: undefined }));
    }
    for (const path of held)
      // Under the lock of the identities, so that the disabling is not sent after a client has enabled the account
      // again.
      await changes
        .make(async () => {
          if ((await standings.read()).held.includes(path)) await to.disable(path);
          await standings.hold(path, false);
          problems.skipped.delete(`held/${path}`);
        })
        // On failure the account stays disabled here. Continue, so that other revocations still arrive.
        .catch((error: unknown) =>
          problems.skipped.set(`held/${path}`, `the disabling in ${path} (${errorMessage(error)})`),
        );
    return true;
  }

  /** One bucket that fails blocks no other. */
  async #copyBuckets(source: BucketSource, { identities, buckets }: Snapshot): Promise<void> {
    const { context } = this;
    const isPartial = identities.paths !== undefined;
    const own = isPartial ? [] : (await context.store.listBuckets()).map(({ name }) => name);
    let failure: Error | undefined;
    if (!source.peer.isMts) await restoreAfterJoin(context, source.view.state, source.peer);
    for (const name of new Set([...buckets.keys(), ...own])) {
      context.signal.throwIfAborted();
      try {
        if (isPartial || (await needsCopy(context, source, name, buckets.get(name))))
          await copyBucket(context, source, name);
      } catch (error) {
        failure ??= new SiteError(`bucket ${name}: ${errorMessage(error)}`);
      }
    }
    if (failure !== undefined) throw failure;
  }
}
