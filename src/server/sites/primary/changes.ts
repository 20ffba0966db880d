/**
 * Routes the changes of identities and buckets that clients make on this site. One site, the primary, gets each change
 * first; the other sites, its followers, copy it.
 *
 * The leader is the mts site that numbers (counts) the changes. It is the primary, unless that runs MinIO: then it owns
 * only the extras, which are the data that MinIO cannot store, such as SSH keys. A term is the period of one leader.
 */
import { errorMessage, isStorageError, StorageError, withTimeout } from '../../../shared/base/index.js';
import type { BucketSettings } from '../../../shared/bucket/index.js';
import type { Held } from '../../../engine/cluster/index.js';
import { acceptBucket } from '../buckets/accept.js';
import { copyBucket, copyLockedBucket } from '../buckets/copy.js';
import { findBucket, lockingBucket } from '../buckets/identity.js';
import { deleteEverywhere, requireCaughtUp, requireEmpty } from '../buckets/removal.js';
import {
  canonicalSetting,
  encodeSettings,
  forwardedSettings,
  isInScope,
  settingsIn,
  sharedDocument,
} from '../buckets/settings.js';
import type { SiteContext } from '../context.js';
import { acceptIdentity } from '../identities/accept.js';
import { accountIn, contentOf, subjectAt, withStatus } from '../identities/shared.js';
import type { BucketChange, BucketDeletion, ChangeRequest } from '../messages.js';
import type { BucketRequest, IdentityWrite, SharedWriter } from '../recorder.js';
import type { Following } from './following.js';
import { Forwarder, scopeOf } from './forward.js';
import { joiningProblem, noPrimary, offlineProblem } from './refusal.js';
import { bucketSubject, contains, isFollowing, rolesOf } from './standing.js';
import { requireRoles } from './standings.js';
import { contact } from './watch.js';

/** A primary that has not responded by then is unavailable. */
const CONTACT_MS = 5000;
/** How often a change is tried if concurrent changes on other sites keep making its starting state outdated. */
const ATTEMPTS = 8;
/**
 * Errors that depend on this site's state. A site that lags behind the primary must not return them, because a client
 * takes most of them for "already revoked".
 */
const STATE_ERRORS = [
  'user-not-found',
  'group-not-found',
  'policy-not-found',
  'access-key-not-found',
  'policy-unchanged',
] as const;

interface Tools {
  readonly following: Following;
  /** Resolves once this process has tried to reach its peers, of which one may have been promoted meanwhile. */
  readonly contacted: () => Promise<void>;
  /** Gives sites without a primary a short time to find one. */
  readonly settle: () => Promise<void>;
  /** Has the other sites copy a change, and waits a short time for those that are online. */
  readonly notify: () => Promise<void>;
}

/**
 * Ends an attempt that needs the primary. The primary is then contacted without holding the lock of the identities, so
 * that disabling a user never waits for it.
 */
class NeedsPrimary extends Error {}

function isDisabling({ path, before, after }: IdentityWrite): boolean {
  const subject = subjectAt(path);
  if (subject === undefined || before === undefined || accountIn(after)?.isEnabled !== false) return false;
  return contentOf(subject.kind, withStatus(before, false), 'all') === contentOf(subject.kind, after, 'all');
}

export class ClientChanges {
  constructor(
    private readonly context: SiteContext,
    private readonly tools: Tools,
  ) {}

  /** Connects to the primary, or throws primary-unavailable. Returns undefined if this site is the primary. */
  async reachPrimary(): Promise<Forwarder | undefined> {
    const { context, tools } = this;
    const { standings, problems } = context;
    await tools.contacted();
    let view = await standings.view();
    if (rolesOf(view.state, view.standing).stop !== undefined) view = await tools.settle().then(() => standings.view());
    const { primary } = requireRoles(view);
    if (primary === view.state.self) return undefined;
    const reaching = contact(context, view.state, primary).then(async (peer) => {
      await context.requireAcceptable(primary.deploymentID);
      return peer;
    });
    const silent = (): Error => new Error(`no response within ${CONTACT_MS / 1000} s`);
    const peer = await withTimeout(reaching, CONTACT_MS, silent).catch(errorMessage);
    if (typeof peer === 'string') throw noPrimary(offlineProblem(view.state, view.standing, primary, peer));
    // Copy the primary first. MinIO can only be read as a whole, so for it, that is done only if this site may be far
    // behind.
    const { followed, term, held } = view.standing;
    if (peer.product === 'mts' || followed < term.number || held.length > 0 || problems.copying.primary !== undefined)
      await tools.following.run();
    const now = await standings.view();
    if (requireRoles(now).primary.deploymentID !== primary.deploymentID) return this.reachPrimary();
    if (!isFollowing(now.standing)) throw noPrimary(joiningProblem(now.state, primary, problems.copying.primary));
    return new Forwarder(context, now, peer);
  }

  /**
   * Runs a change of identities. A follower repeats it on the primary's current state if it has started from an
   * outdated one.
   */
  async identities<T>(attempt: (write: SharedWriter) => Promise<T>): Promise<T> {
    const { following, contacted, notify } = this.tools;
    let forwarder: Forwarder | undefined;
    let [isChanged, isHeld, hasRead] = [false, false, false];
    const write: SharedWriter = async (change) => {
      const outcome = await this.#writeIdentity(change, forwarder);
      isChanged = true;
      isHeld ||= outcome === 'held';
    };
    await contacted();
    try {
      for (let attempts = 1; ; attempts++)
        try {
          return await attempt(write);
        } catch (error) {
          const isOutdated =
            isStorageError(error, 'precondition-failed') ||
            (!hasRead && isStorageError(error, ...STATE_ERRORS) && !(await this.#isPrimary()));
          hasRead ||= isOutdated;
          if (!isOutdated && !(error instanceof NeedsPrimary)) throw error;
          if (attempts === ATTEMPTS)
            throw new StorageError('timed-out', 'Other sites keep changing the same identity on the primary; retry');
          forwarder = await this.reachPrimary();
          if (isOutdated && forwarder?.primary.product !== 'mts') await following.run({ readsAll: true });
        }
    } finally {
      if (isHeld) await following.waitFor(following.run(), CONTACT_MS);
      else if (isChanged && forwarder?.primary.product === 'mts') void following.run();
      if (isChanged) await notify();
    }
  }

  async #isPrimary(): Promise<boolean> {
    const { state, standing } = await this.context.standings.view();
    return rolesOf(state, standing).primary === state.self;
  }

  /** Returns `held` if an account was disabled here only. It then stays disabled until the primary has the change. */
  async #writeIdentity(change: IdentityWrite, forwarder: Forwarder | undefined): Promise<'held' | undefined> {
    const { standings } = this.context;
    const { path, before, after, apply } = change;
    const subject = subjectAt(path);
    if (subject === undefined || (await this.#isPrimary())) return void (await standings.count(path, apply));
    if (isDisabling(change)) {
      await standings.hold(path, true);
      await apply();
      return 'held';
    }
    if (forwarder?.view.standing.term.id !== (await standings.read()).term.id) throw new NeedsPrimary();
    await forwarder.identity({ ...subject, before, after });
    if (accountIn(after)?.isEnabled !== false) await standings.hold(path, false);
    const changesExtras = contentOf(subject.kind, before, 'extras') !== contentOf(subject.kind, after, 'extras');
    await (changesExtras && forwarder.ownsExtras ? standings.count(path, apply) : apply());
    return undefined;
  }

  async bucket(request: BucketRequest): Promise<void> {
    const { store, deploymentId: by } = this.context;
    const { bucket } = request;
    if (request.type === 'update-bucket') await this.#update(bucket, new Map(request.documents));
    else if (request.type === 'delete-bucket') await this.#delete({ ...request, by });
    else {
      if ((await findBucket(store, bucket)) !== undefined)
        throw new StorageError('bucket-exists', `The bucket ${bucket} already exists`, { bucket });
      const change: BucketChange = { type: 'create-bucket', bucket, objectLock: request.objectLock, settings: {} };
      await this.#make(await this.reachPrimary(), change, new Map(request.documents));
    }
    await this.tools.notify();
  }

  /** @param local the documents that are stored only here, or here in another form */
  async #make(to: Forwarder | undefined, change: BucketChange, local: BucketSettings['documents']): Promise<void> {
    const { context } = this;
    const { store, standings } = context;
    const { bucket } = change;
    if (to === undefined) return acceptBucket(context, (await standings.view()).state, change, local);
    const hasExtras = settingsIn(to.view.state, 'extras').some(({ document }) => local.has(document));
    const storeLocal = async (): Promise<void> => {
      const write = (lock: Held): Promise<void> => store.under(lock).updateBucket(bucket, local);
      if (hasExtras) await standings.count(bucketSubject(bucket), write);
      else if (local.size > 0) await lockingBucket(context, bucket, write);
    };
    await to.bucket(change);
    // Store locally before copying the primary, so that the copy corrects expiration rules that another site has
    // changed.
    if (change.type === 'bucket-settings') await storeLocal();
    await this.#copy(to, () => copyBucket(context, this.tools.following.bucketSource(to.view, to.primary), bucket));
    if (change.type === 'create-bucket') await storeLocal();
  }

  /** A change succeeds only once this site shows it. */
  async #copy({ view, primary }: Forwarder, work: () => Promise<void>): Promise<void> {
    await work().catch((error: unknown) => {
      if (isStorageError(error)) throw error;
      const failure = `it has the change, but this site could not copy it: ${errorMessage(error)}`;
      throw noPrimary(offlineProblem(view.state, view.standing, primary.site, failure));
    });
  }

  async #update(bucket: string, documents: BucketSettings['documents']): Promise<void> {
    const { store, standings } = this.context;
    const [{ state }, before] = [await standings.view(), await store.bucketSettings(bucket)];
    const after = {
      ...before,
      documents: new Map([...new Map([...before.documents, ...documents])].filter(([, bytes]) => bytes.length > 0)),
    };
    // Transitions name the tiers of one site, so a change of only those needs no primary.
    const changed = settingsIn(state, 'all').filter(
      (setting) =>
        documents.has(setting.document) &&
        (setting.type !== 'lc-config' ||
          canonicalSetting(setting, sharedDocument(setting, before)) !==
            canonicalSetting(setting, sharedDocument(setting, after))),
    );
    if (changed.length === 0)
      return lockingBucket(this.context, bucket, (lock) => store.under(lock).updateBucket(bucket, documents));
    const to = await this.reachPrimary();
    const scope = to === undefined ? 'all' : scopeOf(to.primary);
    const sent = forwardedSettings(state, scope).filter(({ type }) => changed.some((one) => one.type === type));
    const settings = encodeSettings(sent.map((setting) => [setting, sharedDocument(setting, after)]));
    // These settings come back when this site copies their owner, so it does not store them itself.
    const copied = sent.filter(
      (setting) => setting.type !== 'lc-config' && (isInScope(setting, scope) || to?.ownsExtras === false),
    );
    const local = [...documents].filter(
      ([name]) => to === undefined || !copied.some(({ document }) => document === name),
    );
    await this.#make(to, { type: 'bucket-settings', bucket, settings }, new Map(local));
    if (sent.some((setting) => !isInScope(setting, scope))) await this.tools.following.runExtras();
  }

  async #delete(change: BucketDeletion): Promise<void> {
    const { context } = this;
    const { bucket, isForced } = change;
    await context.store.bucketSettings(bucket);
    const to = await this.reachPrimary();
    if (to === undefined) return this.#make(to, change, new Map());
    const source = this.tools.following.bucketSource(to.view, to.primary);
    if (isForced && to.primary.product === 'mts')
      return lockingBucket(context, bucket, async (lock) => {
        await to.bucket(change);
        await context.store.under(lock).deleteBucket(bucket, { force: true });
        await this.#copy(to, () => copyLockedBucket(context, source, bucket, lock));
      });
    // MinIO keeps no record from which the other sites could learn that the deletion was forced. So delete each version
    // as a client would, which replicates, and then delete the empty bucket.
    if (isForced) await lockingBucket(context, bucket, (lock) => deleteEverywhere(context, bucket, lock));
    else await requireCaughtUp(context, to.view.state, bucket);
    await requireEmpty(context, bucket);
    await this.#make(to, change, new Map());
  }

  /**
   * Applies a change that another site has forwarded. A refusal is part of the response, so that its client gets the
   * same error.
   */
  async accept({ term, position, change }: ChangeRequest): Promise<object> {
    const { context, tools } = this;
    const { standings } = context;
    await tools.contacted();
    try {
      const { state, standing } = await standings.view();
      const { leader, primary } = requireRoles({ state, standing });
      const isExtra = primary !== state.self;
      const isOwned = leader === state.self && (!isExtra || ['identity', 'bucket-settings'].includes(change.type));
      if (!isOwned || term !== standing.term.id || (position !== undefined && !contains(standing.runs, position)))
        throw noPrimary(offlineProblem(state, standing, leader, 'the sites have yet to agree on their history'));
      // Copy the MinIO primary first, because the user or bucket may have just been created there.
      if (isExtra) await tools.following.run({ readsAll: true });
      await ('path' in change
        ? acceptIdentity(context, change, isExtra ? 'extras' : 'all')
        : acceptBucket(context, state, change));
      return { runs: (await standings.read()).runs };
    } catch (error) {
      if (!isStorageError(error)) throw error;
      return { runs: [], refusal: { code: error.code, message: error.message } };
    }
  }
}
