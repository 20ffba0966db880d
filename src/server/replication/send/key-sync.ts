/**
 * Sends what a replication target lacks of one key, oldest version first, and records each outcome in the version's
 * metadata (its record). No lock is held while anything is sent; a version that changed meanwhile stays pending.
 *
 * A plain S3 target is a service other than MinIO and mts. A peer site is a target under site replication. A resync is
 * a job that compares every version with a target, and sends what the target lacks. "Here" is this deployment.
 */
import {
  errorMessage,
  isRejectionStatus,
  isStorageError,
  StorageError,
  type Clock,
} from '../../../shared/base/index.js';
import {
  afterDeletion,
  afterLastTransfer,
  afterTagRemoval,
  afterTransfer,
  afterUpdate,
  awaitsDeletion,
  bucketIdentityHeaders,
  changeTimeNs,
  decidingRules,
  isExistingFor,
  isExpiryMarker,
  isPendingFor,
  isReplica,
  isUnchanged,
  purgeStatusOf,
  remoteVersionOf,
  replicationRules,
  siteArns,
  siteOfArn,
  statusOf,
  tagsOf,
  unsentChanges,
  withoutFormerTargets,
  withPurgeStatus,
  withRemoteVersion,
  withStatus,
  type BucketSettings,
} from '../../../shared/bucket/index.js';
import { isS3Error, TransferRefusal, type Destination } from '../../../shared/client/index.js';
import type { Kms } from '../../../engine/content/index.js';
import {
  decodeVersion,
  isPurged,
  msToNs,
  nsToMs,
  type ObjectVersion,
  type Version,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { exportVersion, type Store } from '../../../engine/store/index.js';
import { pendingVersions, sizeOf, type PendingVersion } from '../pending.js';
import type { Amount } from '../status.js';
import { isMts } from '../transfer/inspect.js';
import { openOutgoing, type OutgoingObject } from '../transfer/outgoing.js';
import { repeatRevertedTags, type MinioUpdate, type ReplacedTags } from '../transfer/send-metadata-minio.js';
import { syncPlainCopy } from './plain-sync.js';
import type { TransferCounts } from './transfer-counts.js';
import { syncReplica, type SyncOutcome } from './version-sync.js';

/** If a change has waited this long, a client may have made a later change on the target meanwhile. */
const LATE_MS = 2000;
/**
 * Sent versions are marked as replicated in batches, because each transaction rewrites the key's whole history. A batch
 * is written before the next transfer once its first version has waited UNRECORDED_MS_MAX, or if the next version has
 * at least LONG_TRANSFER_BYTES.
 */
const UNRECORDED_MS_MAX = 2000;
const LONG_TRANSFER_BYTES = 16 * 1024 * 1024;

export interface KeyFailure {
  readonly message: string;
  /**
   * True if the target refused this version, or this server cannot read or send it. Other versions and keys are not
   * affected.
   */
  readonly isRejection: boolean;
  /** The target refused the credentials, or they lack a permission. */
  readonly isDenied?: boolean;
  /** True if nothing was sent, because this server may not send to the target at the moment. */
  readonly isPostponed?: boolean;
}

export interface KeyResult {
  readonly done: Amount;
  /** Undefined where the key's versions could not be read. */
  readonly remaining: (Amount & { readonly sinceMs: number }) | undefined;
  readonly failure: KeyFailure | undefined;
}

export interface VersionOutcome {
  readonly bucket: string;
  readonly key: string;
  readonly version: Version;
  readonly etag: string | undefined;
  readonly isFailed: boolean;
}

export interface KeySyncOptions extends Pick<MinioUpdate, 'onTagsReplaced'> {
  readonly store: Pick<Store, 'records' | 'bucketSettings' | 'open'>;
  readonly kms: Kms | undefined;
  readonly clock: Clock;
  readonly bucket: string;
  readonly arn: string;
  readonly destination: Destination;
  /** When this process began to replicate to the target. Older versions may have been sent by another process. */
  readonly startedMs: number;
  readonly counts: Pick<TransferCounts, 'uploaded' | 'replicated'>;
  /** Called when a version has been replicated, and when a version fails for the first time. Never rejects. */
  readonly onOutcome: (outcome: VersionOutcome) => Promise<void>;
  /** Called when the key has become pending for another target, `arn`, so that it is queued for that target. */
  readonly onPending: (arn: string, key: string) => void;
  /**
   * Throws while this site may not send to the peer site.
   * @param isNew this process has accepted the change
   * @param hasOldTags a change of tags from before this process started is still to be sent
   */
  readonly requireCurrent: (deploymentId: string, isNew: boolean, hasOldTags: boolean) => Promise<void>;
}

export interface KeyRequest {
  readonly key: string;
  readonly mayBeSent: boolean;
  readonly resyncBeforeMs: number | undefined;
  readonly tagChecks?: readonly ReplacedTags[] | undefined;
}

/** A version that the target now has. */
interface Sent {
  readonly work: PendingVersion;
  readonly outcome: SyncOutcome;
  readonly etag: string | undefined;
  /** When the transfer ended, by the monotonic clock. */
  readonly atMs: number;
}

/** The result of recording a sent version. */
interface Success {
  readonly next: Version | 'remove' | undefined;
  /** False if the target still lacks something of the version. */
  readonly isComplete: boolean;
  /** The ARNs of the targets that need the key again. */
  readonly needed: readonly string[];
}

export class KeySync {
  readonly #done = { count: 0, bytes: 0 };
  readonly #remaining = { count: 0, bytes: 0, sinceMs: Infinity };
  #failure: KeyFailure | undefined;
  /** For a plain S3 target, which assigns its own version IDs: the IDs of its copies of this key's versions. */
  readonly #claimed = new Set<string>();
  #hasAppended = false;
  /** True if the previous version had to be sent, because the target lacked it. */
  #wasSent = false;
  readonly #unrecorded: Sent[] = [];

  constructor(
    private readonly options: KeySyncOptions,
    private readonly request: KeyRequest,
  ) {}

  /** Never rejects. */
  async run(): Promise<KeyResult> {
    const { store, bucket } = this.options;
    try {
      const settings = await store.bucketSettings(bucket);
      await this.#sendAll(settings, await store.records.ofKey(bucket, this.request.key));
      return { done: this.#done, remaining: this.#remaining, failure: this.#failure };
    } catch (error) {
      return { done: this.#done, remaining: undefined, failure: failureOf(error) };
    } finally {
      for (const replaced of this.request.tagChecks ?? []) await this.#checkTags(replaced);
    }
  }

  /**
   * Checks whether a MinIO target has reverted a change of tags, and repeats the change if so. It never runs
   * concurrently with the key's transfers, so it cannot overwrite a later change. Never rejects.
   */
  async #checkTags(replaced: ReplacedTags): Promise<void> {
    const { store, bucket, destination, onTagsReplaced } = this.options;
    const reload = async (): Promise<ObjectVersion | undefined> => {
      const versions = await store.records.ofKey(bucket, replaced.key);
      const entry = versions.find(({ header }) => header.versionId === replaced.versionId);
      const version = entry && decodeVersion(entry);
      return version?.kind === 'object' && !isPurged(version.metaSys) ? version : undefined;
    };
    const needsAnotherCheck = await repeatRevertedTags(destination, replaced, reload).catch(
      (error: unknown) => !isS3Error(error) || error.status >= 500,
    );
    if (needsAnotherCheck) onTagsReplaced(replaced);
  }

  get #isPlain(): boolean {
    return this.options.destination.protocol === 'plain';
  }

  async #sendAll(settings: BucketSettings, versions: readonly XlVersionEntry[]): Promise<void> {
    const { arn, clock, startedMs } = this.options;
    const { key, resyncBeforeMs } = this.request;
    const pending = new Map(
      pendingVersions(settings, { key, versions }, arn).map((one) => [one.version.versionId, one]),
    );
    const needsAll = this.#isPlain || resyncBeforeMs !== undefined;
    const all = needsAll
      ? versions.map((entry) => decodeVersion(entry)).reverse()
      : [...pending.values()].map((one) => one.version);
    if (this.#isPlain) for (const version of all) this.#claimed.add(remoteVersionOf(version, arn) ?? '');
    const site = siteOfArn(settings, arn);
    // Only changes that this process accepted count as new. Others must wait until this site has the peer's deletions:
    // after a restore from a backup, versions are pending here that were sent and deleted long ago.
    const isNew = all.every((version) => this.#isFirstAttempt(version));
    const hasOldTags = [...pending.values()].some(
      ({ version }) => unsentChanges(version).includes('tags') && nsToMs(changeTimeNs(version, 'tags')) < startedMs,
    );
    const postpone = (reason: unknown): void => {
      this.#failure = { message: errorMessage(reason), isRejection: false, isPostponed: true };
    };
    // This can still run for a moment after the target's rule was removed. It must not send then, because only the rule
    // shows whether the target is a peer site, for which `requireCurrent` must be checked.
    if (!replicationRules(settings).some((rule) => rule.arn === arn)) postpone('The target has no replication rule');
    else if (site !== undefined && all.length > 0)
      await this.options.requireCurrent(site, isNew, hasOldTags).catch(postpone);
    let isStopped = this.#failure !== undefined;
    for (const version of all) {
      // A resync does not send a lifecycle rule's delete marker to a peer site that already had the preceding version,
      // because that site applies its own lifecycle rules to it.
      const isLocal = site !== undefined && isExpiryMarker(version) && !this.#wasSent;
      const isResynced =
        !isLocal && nsToMs(version.modTimeNs) <= (resyncBeforeMs ?? 0) && isExistingFor(settings, key, version, arn);
      const isExtra = isResynced || this.#isSuperseded(version);
      const work = pending.get(version.versionId) ?? (isExtra ? { version, sinceMs: clock.now() } : undefined);
      if (work === undefined) continue;
      if (this.#isRecordDue(work)) await this.#recordSent(settings);
      const failure: KeyFailure | undefined = isStopped ? undefined : await this.#sendOne(settings, work);
      if (isStopped) this.#keep(work);
      this.#failure ??= failure;
      // MinIO and mts order replicas by their time, so later versions may be sent after a rejected one. A plain S3
      // target orders versions by arrival, so the later ones must wait.
      const holdsOrder = this.#isPlain && remoteVersionOf(version, arn) === undefined;
      isStopped ||= failure !== undefined && (!failure.isRejection || holdsOrder);
    }
    await this.#recordSent(settings);
  }

  /**
   * True if the sent versions must be recorded before `next` is sent. For a plain S3 target that is always so: if a
   * crash lost the ID that the target assigned, the version would be copied a second time.
   */
  #isRecordDue(next: PendingVersion): boolean {
    const [oldest] = this.#unrecorded;
    if (oldest === undefined) return false;
    const { clock, destination } = this.options;
    const mayTakeLong = destination.isThrottled === true || sizeOf(next.version) >= LONG_TRANSFER_BYTES;
    return this.#isPlain || mayTakeLong || clock.monotonicMs() - oldest.atMs >= UNRECORDED_MS_MAX;
  }

  #isFirstAttempt(version: Version): boolean {
    const { arn, startedMs } = this.options;
    return !this.request.mayBeSent && statusOf(version, arn) === 'PENDING' && nsToMs(version.modTimeNs) > startedMs;
  }

  #isSuperseded(version: Version): boolean {
    return this.#hasAppended && !isPurged(version.metaSys) && remoteVersionOf(version, this.options.arn) !== undefined;
  }

  #keep({ version, sinceMs }: PendingVersion): void {
    this.#remaining.count++;
    this.#remaining.bytes += sizeOf(version);
    this.#remaining.sinceMs = Math.min(this.#remaining.sinceMs, sinceMs);
  }

  async #sendOne(settings: BucketSettings, work: PendingVersion): Promise<KeyFailure | undefined> {
    const { store, kms, bucket, arn, destination, onOutcome, clock, counts } = this.options;
    const { key } = this.request;
    const { version } = work;
    let object: OutgoingObject | undefined;
    let outcome: SyncOutcome;
    const startedMs = clock.monotonicMs();
    try {
      if (version.kind === 'object' && !isPurged(version.metaSys))
        object = await openOutgoing(exportVersion(store, bucket, { ...version, key, isLatest: false }), kms);
      outcome = await this.#send(settings, version, object);
      this.#wasSent = outcome.wasSent;
      if (object !== undefined && outcome.wasSent) counts.uploaded(object.size, clock.monotonicMs() - startedMs);
    } catch (error) {
      // The version was deleted or replaced while it was read, and that change has queued the key again.
      if (isStorageError(error, 'object-not-found', 'version-not-found', 'delete-marker', 'precondition-failed'))
        return undefined;
      await this.#recordSent(settings);
      this.#keep(work);
      const status = isPurged(version.metaSys) ? purgeStatusOf(version, arn) : statusOf(version, arn);
      if (status !== 'FAILED' && !destination.signal.aborted) {
        await this.#record(version, (current) => this.#withStatus(current, 'FAILED'));
        await onOutcome({ bucket, key, version, etag: object?.etag, isFailed: true });
      }
      return failureOf(error);
    }
    this.#unrecorded.push({ work, outcome, etag: object?.etag, atMs: clock.monotonicMs() });
    return undefined;
  }

  /** Throws if a record could not be stored, after the others have been reported. */
  async #recordSent(settings: BucketSettings): Promise<void> {
    const { store, bucket, arn, counts, onOutcome, onPending } = this.options;
    const { key } = this.request;
    const all = this.#unrecorded.splice(0);
    const changed = all.filter(
      ({ work: { version }, outcome }) =>
        outcome.wasSent || isPendingFor(version, arn) || statusOf(version, arn) !== 'COMPLETED',
    );
    const successes = new Map<Sent, Success>();
    let failure: PromiseRejectedResult | undefined;
    if (changed.length > 0) {
      // Read again, because a rule may have been added during the transfers.
      const arns = replicationRules(await store.bucketSettings(bucket)).map((rule) => rule.arn);
      const updates = changed.map((sent) =>
        store.records.update(bucket, key, sent.work.version.versionId, (found) => {
          const success = this.#successOf(settings, arns, sent, found);
          successes.set(sent, success);
          return success.next;
        }),
      );
      const results = await Promise.allSettled(updates);
      for (const [index, sent] of changed.entries()) {
        const result = results[index];
        if (result?.status !== 'rejected') continue;
        successes.set(sent, { next: undefined, isComplete: false, needed: [] });
        failure ??= result;
      }
    }
    for (const one of new Set([...successes.values()].flatMap(({ needed }) => needed)))
      if (one !== arn) onPending(one, key);
    for (const sent of all) {
      const { version } = sent.work;
      if (successes.get(sent)?.isComplete === false) {
        this.#keep(sent.work);
        continue;
      }
      this.#done.count++;
      this.#done.bytes += sizeOf(version);
      if (!sent.outcome.wasSent && !isPendingFor(version, arn)) continue;
      counts.replicated({ count: 1, bytes: sizeOf(version) });
      await onOutcome({ bucket, key, version, etag: sent.etag, isFailed: false });
    }
    if (failure !== undefined) throw failure.reason;
  }

  async #send(settings: BucketSettings, version: Version, object: OutgoingObject | undefined): Promise<SyncOutcome> {
    const { bucket, arn, destination, startedMs } = this.options;
    const { key } = this.request;
    const [rule] = decidingRules(settings, key, tagsOf(version), (one) => one.arn === arn);
    const sites = siteArns(settings);
    const isSite = sites.includes(arn);
    const headers = isSite ? bucketIdentityHeaders(bucket, settings) : {};
    const task = {
      destination: { ...destination, headers, storageClass: rule?.storageClass || destination.storageClass },
      clock: this.options.clock,
      isSite,
      isDeletedElsewhere: isSite && sites.some((one) => one !== arn && purgeStatusOf(version, one) === 'COMPLETED'),
      arn,
      key,
      version,
      object,
      confirm: () => this.#confirm(version),
      isLate: (changedNs: bigint) =>
        statusOf(version, arn) === 'FAILED' ||
        nsToMs(changedNs) <= Math.max(startedMs, this.options.clock.now() - LATE_MS),
      // Only a peer site's changes of tags and locks are taken over here. Ordinary bucket replication never changes its
      // source.
      adopt: async (sent: ObjectVersion, metaUser: ObjectVersion['metaUser']) => {
        const nowNs = msToNs(this.options.clock.now());
        if (isSite)
          await this.#adopt(settings, sent, (before) =>
            afterUpdate(settings, key, { before, after: { ...before, metaUser } }, nowNs),
          );
      },
      adoptTagRemoval: () => this.#adopt(settings, version, (before) => afterTagRemoval(settings, key, before)),
      onTagsReplaced: this.options.onTagsReplaced,
      isFirstAttempt: this.#isFirstAttempt(version),
    };
    if (!this.#isPlain) return syncReplica(task);
    const outcome = await syncPlainCopy(task, {
      claimed: this.#claimed,
      isSuperseded: this.#hasAppended,
      mayDelete: rule?.deletes === true,
    });
    this.#hasAppended ||= outcome.wasSent;
    this.#claimed.add(outcome.versionId ?? '');
    return outcome;
  }

  /**
   * Applies a change that was found on a peer site to the version here. It is stored like a client's change, so that it
   * is replicated to the other sites too.
   */
  async #adopt(settings: BucketSettings, sent: Version, change: (before: ObjectVersion) => Version): Promise<void> {
    const { onPending } = this.options;
    const { key } = this.request;
    await this.#record(sent, (before) => (before.kind === 'object' ? change(before) : before));
    for (const arn of new Set(replicationRules(settings).map((rule) => rule.arn)))
      if (arn !== this.options.arn) onPending(arn, key);
  }

  async #confirm({ versionId, modTimeNs }: Version): Promise<Version> {
    const version = await this.options.store.records.find(this.options.bucket, this.request.key, versionId);
    if (version?.modTimeNs !== modTimeNs)
      throw new StorageError('version-not-found', `The version ${versionId} was deleted`);
    return version;
  }

  /**
   * Decides how the record of a sent version changes.
   * @param arns the target ARNs of the bucket's current rules
   * @param found the version's current record, read under the key's lock; undefined if it no longer exists
   */
  #successOf(
    settings: BucketSettings,
    arns: readonly string[],
    { work: { version: sent }, outcome }: Sent,
    found: Version | undefined,
  ): Success {
    const { arn, clock, destination } = this.options;
    const repeated = outcome.mayHaveSpread === true ? siteArns(settings).filter((one) => one !== arn) : [];
    if (found === undefined) {
      // The version was deleted here while it was sent. If that deletion reached the target before the copy, the copy
      // would survive there, so the deletion is recorded again.
      const mayBeOvertaken = outcome.wasSent && !this.#isPlain && (isPendingFor(sent, arn) || isReplica(sent));
      const next = mayBeOvertaken ? afterDeletion(settings, this.request.key, sent, msToNs(clock.now())) : undefined;
      return { next, isComplete: next === undefined, needed: repeated };
    }
    const remoteId = this.#isPlain ? outcome.versionId : undefined;
    const transfer = {
      sent,
      arn,
      isMinio: !this.#isPlain && !isMts(destination),
      isSite: siteArns(settings).includes(arn),
      keepsOtherTags: outcome.keepsOtherTags === true,
    };
    const current = remoteId === undefined ? afterTransfer(found, transfer) : withRemoteVersion(found, arn, remoteId);
    if (!isUnchanged(sent, current))
      return { next: current === found ? undefined : current, isComplete: false, needed: repeated };
    const completed = this.#withStatus(withoutFormerTargets(current, arns), 'COMPLETED');
    let next = afterLastTransfer(sent, completed);
    const checked = next === completed ? [] : arns.filter((one) => isPendingFor(next, one));
    for (const one of repeated) next = withPurgeStatus(next, one, 'PENDING', msToNs(clock.now()));
    return {
      next: isPurged(next.metaSys) && !awaitsDeletion(settings, next) ? 'remove' : next,
      isComplete: !checked.includes(arn),
      needed: [...repeated, ...checked],
    };
  }

  /** Changes the record unless the version has changed since it was read. */
  #record(sent: Version, change: (current: Version) => Version): Promise<void> {
    const { store, bucket } = this.options;
    return store.records.update(bucket, this.request.key, sent.versionId, (current) =>
      current !== undefined && isUnchanged(sent, current) ? change(current) : undefined,
    );
  }

  #withStatus(version: Version, status: 'COMPLETED' | 'FAILED'): Version {
    const { arn, clock } = this.options;
    const nowNs = msToNs(clock.now());
    if (isPurged(version.metaSys)) return withPurgeStatus(version, arn, status, nowNs);
    return withStatus(version, arn, status, isReplica(version) ? undefined : nowNs);
  }
}

function failureOf(error: unknown): KeyFailure {
  if (isS3Error(error)) {
    const isRejection = isRejectionStatus(error.status, error.code);
    const remedy = error.code === 'XMinioAdminBucketQuotaExceeded' ? '; raise the quota with "mts quota set"' : '';
    return {
      message: `${error.code}: ${error.message.slice(0, 300)}${remedy}`,
      isRejection,
      isDenied: error.status === 403,
    };
  }
  const isUnreadable = isStorageError(
    error,
    'kms-key-missing',
    'kms-key-unknown',
    'content-corrupt',
    'content-unknown',
    'tier-data-lost',
    'object-on-tier',
  );
  return { message: errorMessage(error), isRejection: error instanceof TransferRefusal || isUnreadable };
}
