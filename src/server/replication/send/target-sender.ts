/**
 * Sends one bucket's changes to one target: schedules keys, retries them, and follows the target's health.
 *
 * The backlog is the set of changes that a replication target has not received yet. A tick is a run of this sender's
 * timer.
 */
import { setMaxListeners } from 'node:events';
import { errorMessage, isOverload, scheduleByTimers, type Log } from '../../../shared/base/index.js';
import { RateLimit, type S3 } from '../../../shared/client/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import { LoadMeter, type LoadSample } from '../load-meter.js';
import { pendingVersions, totalOf } from '../pending.js';
import type { Amount, TargetStatus } from '../status.js';
import { checkVersioning, isLive } from '../target-checks.js';
import { targetName, targetUrl, type RemoteTarget } from '../targets.js';
import { scanBacklog } from './backlog-scan.js';
import { Backlog, type Entry, type PendingWork } from './backlog.js';
import { KeySync, type KeyResult, type KeySyncOptions } from './key-sync.js';
import { TagChecks } from './tag-checks.js';
import { TargetHealth } from './target-health.js';
import { TransferCounts } from './transfer-counts.js';

/** The most keys that are sent concurrently. */
const CONCURRENCY = 32;
/**
 * Once the node has this many transfers, each target gets only one at a time, so that memory use does not multiply with
 * the number of buckets.
 */
const NODE_CONCURRENCY = 128;
const TICK_MS = 500;
const CHECK_TIMEOUT_MS = 5000;
/**
 * The health check timeout for a target that answers its liveness probe. A busy target queues a request for 10 s by
 * default before refusing it.
 */
const QUEUED_CHECK_TIMEOUT_MS = 30_000;
/** The interval between health checks while the target is offline, or while transfers fail or stall. */
const CHECK_SOON_MS = 1000;
const CHECK_IDLE_MS = 60_000;
/** A status request triggers a health check if the last one is older than this. */
const CHECK_FOR_STATUS_MS = 5000;
const NEW_BUCKET_MS = 3000;
const EARLY_RETRY_MS = 3000;
const SCAN_RETRY_MS = 5000;
const PARKED_SCAN_MS = 300_000;

export interface TargetSenderOptions extends Pick<
  KeySyncOptions,
  'store' | 'kms' | 'clock' | 'bucket' | 'onOutcome' | 'onPending' | 'requireCurrent'
> {
  readonly log: Log;
  readonly node: string;
  readonly load: LoadMeter;
}

export interface Connection {
  readonly target: RemoteTarget;
  readonly s3: S3;
}

export class TargetSender {
  readonly #backlog = new Backlog();
  readonly #tagChecks = new TagChecks();
  readonly #health: TargetHealth;
  readonly #ticks: PeriodicTask;
  readonly #startedMs: number;
  readonly #running = new Set<Promise<void>>();
  #connection: Connection;
  #limit: RateLimit | undefined;
  /** Aborts the transfers in progress. */
  #transfers = newController();
  #isClosed = false;
  #progressMs = 0;
  #isSuspect = false;
  /** Attempts that may fail before the next tick, so that a failing target is not flooded. */
  #failuresLeft = CONCURRENCY;
  #earlyRetryMs = 0;
  #scan: AbortController | undefined;
  #needsScan = true;
  #isCounting = true;
  #scanNotBeforeMs = 0;
  #parkedScanMs = 0;
  #lastError: TargetStatus['lastError'];
  #loggedMs = -Infinity;
  readonly #counts: TransferCounts;
  readonly #load: LoadMeter;
  /**
   * When the first health check is due. It is delayed for a site replication peer, because the peer creates a new
   * bucket just after this site does, and an earlier check would fail.
   */
  readonly #firstCheckMs: number;

  constructor(
    private readonly options: TargetSenderOptions,
    connection: Connection,
  ) {
    this.#startedMs = options.clock.now();
    this.#health = new TargetHealth(options.clock);
    this.#counts = new TransferCounts(options.clock);
    this.#load = new LoadMeter(options.clock, options.load);
    this.#firstCheckMs = options.clock.monotonicMs() + (connection.target.deploymentID ? NEW_BUCKET_MS : 0);
    this.#connection = connection;
    this.reconnect(connection);
    const onFailure = (cause: unknown): void => options.log.error('replication failed unexpectedly', { cause });
    this.#ticks = new PeriodicTask(scheduleByTimers, TICK_MS, (signal) => this.#tick(signal), onFailure);
    this.#ticks.start();
  }

  get target(): RemoteTarget {
    return this.#connection.target;
  }

  /** Applies the target's current settings. */
  reconnect(connection: Connection): void {
    const isChanged = JSON.stringify(connection.target) !== JSON.stringify(this.target);
    const { bandwidthlimit = 0 } = connection.target;
    if (bandwidthlimit !== this.#limit?.bytesPerSecond)
      this.#limit = bandwidthlimit > 0 ? new RateLimit(bandwidthlimit) : undefined;
    if (!isChanged) return;
    this.#connection = connection;
    this.#isSuspect = true;
    this.#retryAll();
  }

  /**
   * Queues a change. In synchronous mode, resolves only when the change has been sent, has failed, or the target is
   * offline.
   */
  async add(key: string, amount: Amount): Promise<void> {
    const pending = { ...amount, sinceMs: this.options.clock.now() };
    if (this.target.replicationSync === true && this.#isSending) {
      await this.#attempted(this.#backlog.force(key, pending, true));
      return;
    }
    this.#backlog.add(key, pending);
    this.#pump();
  }

  /** Queues a pending key that the scanner found. If the queue is full, a listing of the bucket finds the key later. */
  offer(key: string, pending: PendingWork): void {
    if (!this.#backlog.offer(key, pending) && this.#scan === undefined) this.#needsScan = true;
    this.#pump();
  }

  /** Compares a key's older versions with the target and sends what it lacks. Undefined while the target is offline. */
  async resync(key: string, beforeMs: number): Promise<KeyResult | undefined> {
    if (!this.#isSending) return undefined;
    const entry = this.#backlog.force(key);
    entry.resyncBeforeMs = beforeMs;
    entry.mayBeSent = true;
    return this.#attempted(entry);
  }

  /** Lists the bucket again, because changes may have been missed. */
  rescan(): void {
    this.#needsScan = true;
    this.#isCounting = true;
    this.#scan?.abort();
    this.#startScan();
  }

  failedKeys(): ReturnType<Backlog['failedKeys']> {
    return this.#backlog.failedKeys();
  }

  /** Measures the load, and records it. */
  sample(): LoadSample {
    const { count, bytes } = this.#backlog.totals().all;
    return this.#load.record([{ count, bytes, ...this.#counts.rates() }]);
  }

  status(): TargetStatus {
    const { bucket, node, clock } = this.options;
    const { arn, targetbucket, deploymentID, bandwidthlimit = 0 } = this.target;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#health.checkedMs > CHECK_FOR_STATUS_MS) this.#isSuspect = true;
    const { all, failing } = this.#backlog.totals();
    this.#load.record([{ count: all.count, bytes: all.bytes, ...this.#counts.rates() }]);
    const oldestAgeSeconds = all.count === 0 ? 0 : Math.max(0, clock.now() - all.sinceMs) / 1000;
    return {
      bucket,
      arn,
      endpoint: targetUrl(this.target),
      targetBucket: targetbucket,
      isSite: Boolean(deploymentID),
      node,
      ...this.#health.report(),
      backlog: { count: all.count, bytes: all.bytes, oldestAgeSeconds },
      failing: { count: failing.count, bytes: failing.bytes },
      scanning: this.#isCounting,
      ...(this.#lastError && { lastError: this.#lastError }),
      ...this.#counts.report(),
      activeTransfers: this.#backlog.activeCount,
      bandwidth: { limit: bandwidthlimit, ...this.#load.report().bytesPerSecond },
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#transfers.abort();
    this.#scan?.abort();
    this.#backlog.dismissWaiters();
    await this.#ticks.close();
    await Promise.all(this.#running);
  }

  get #isSending(): boolean {
    return this.#health.isOnline && !this.#isClosed;
  }

  get #hasFreeTransfer(): boolean {
    return this.#backlog.activeCount < (this.#load.nodeTransfers < NODE_CONCURRENCY ? CONCURRENCY : 1);
  }

  #attempted(entry: Entry): Promise<KeyResult | undefined> {
    return new Promise((resolve) => {
      (entry.waiters ??= []).push(resolve);
      this.#pump();
    });
  }

  #pump(): void {
    while (this.#isSending && this.#failuresLeft > 0 && this.#hasFreeTransfer) {
      const entry = this.#backlog.take();
      if (entry === undefined) return;
      if (this.#backlog.activeCount === 1) this.#progressMs = this.options.clock.monotonicMs();
      this.#track(this.#send(entry));
    }
  }

  #track(work: Promise<void>): void {
    const tracked = work.finally(() => this.#running.delete(tracked));
    this.#running.add(tracked);
  }

  async #send(entry: Entry): Promise<void> {
    const { clock } = this.options;
    const { target, s3 } = this.#connection;
    const { signal } = this.#transfers;
    const startedMs = clock.monotonicMs();
    const destination = {
      s3,
      bucket: target.targetbucket,
      protocol: target.plainS3 === true ? 'plain' : 'replica',
      storageClass: target.storageclass,
      signal,
      isThrottled: this.#limit !== undefined,
      onBytes: (bytes: number) => {
        // Bytes sent in the first CHECK_SOON_MS do not count as progress: they fill local socket buffers even if the
        // target drops all packets.
        if (clock.monotonicMs() - startedMs > CHECK_SOON_MS) this.#progressMs = clock.monotonicMs();
        this.#counts.sent(bytes, entry.bytes);
        return this.#limit?.take(bytes, signal);
      },
    } as const;
    const options: KeySyncOptions = {
      ...this.options,
      arn: target.arn,
      destination,
      startedMs: this.#startedMs,
      counts: this.#counts,
      onTagsReplaced: (replaced) => this.#tagChecks.add(replaced, clock.monotonicMs()),
    };
    this.#load.countTransfer(1);
    const result = await new KeySync(options, entry).run();
    this.#load.countTransfer(-1);
    this.#backlog.finish(entry, result, clock.monotonicMs());
    if (result.failure === undefined) {
      this.#progressMs = clock.monotonicMs();
      this.#failuresLeft = CONCURRENCY;
      // The target has accepted a key that failed repeatedly, so retry the other failed keys now.
      if (entry.failures > 2) this.#retryAll();
    } else if (result.failure.isPostponed === true) {
      this.#failuresLeft--;
      this.#isSuspect = true;
      this.#setError(result.failure.message);
    } else if (!signal.aborted) this.#noteFailure(entry, result);
    entry.notify(signal.aborted || result.failure?.isPostponed === true ? undefined : result);
    this.#pump();
  }

  #noteFailure(entry: Entry, { failure, remaining }: KeyResult): void {
    const { log, clock, bucket } = this.options;
    const nowMs = clock.monotonicMs();
    this.#counts.failed((remaining ?? entry).bytes, failure?.isDenied === true);
    this.#isSuspect = true;
    if (failure?.isRejection !== true) this.#failuresLeft--;
    this.#setError(failure?.message ?? '', entry.key);
    if (nowMs - this.#loggedMs < CHECK_IDLE_MS) return;
    this.#loggedMs = nowMs;
    const fields = { bucket, key: entry.key, target: targetName(this.target), reason: this.#lastError?.message };
    log.warn('an object could not be replicated; it will be retried', fields);
  }

  #setError(text: string, key?: string): void {
    // The target's error message could echo the credentials, so they are masked.
    const { secretKey, sessionToken } = this.target.credentials;
    const message = [secretKey, sessionToken].reduce<string>(
      (safe, one) => (one ? safe.replaceAll(one, '***') : safe),
      text,
    );
    this.#lastError = {
      message,
      time: new Date(this.options.clock.now()).toISOString(),
      ...(key !== undefined && { key }),
    };
  }

  #retryAll(): void {
    this.#backlog.release(Infinity);
    this.#parkedScanMs = 0;
  }

  async #tick(signal: AbortSignal): Promise<void> {
    const nowMs = this.options.clock.monotonicMs();
    this.#failuresLeft = CONCURRENCY;
    this.#backlog.release(nowMs);
    for (const replaced of this.#isSending ? this.#tagChecks.takeDue(nowMs) : [])
      (this.#backlog.force(replaced.key).tagChecks ??= []).push(replaced);
    if (nowMs >= this.#earlyRetryMs) {
      this.#earlyRetryMs = nowMs + EARLY_RETRY_MS;
      this.#backlog.releaseOne();
    }
    this.#startScan();
    this.#pump();
    const isStalled = this.#backlog.activeCount > 0 && nowMs - this.#progressMs > CHECK_SOON_MS;
    const idleMs = (this.target.healthCheckDuration ?? 0) / 1e6 || CHECK_IDLE_MS;
    const intervalMs = this.#isSuspect || isStalled || !this.#health.isOnline ? 0 : idleMs;
    const checkMs = Math.max(this.#health.checkedMs + Math.max(intervalMs, CHECK_SOON_MS), this.#firstCheckMs);
    if (nowMs >= checkMs) await this.#check(signal);
    // Correct the estimated backlog from the drives during an outage; otherwise the attempts to send correct it. A key
    // that cannot be read keeps its estimate.
    if (!this.#health.isOnline) await this.#backlog.recount((key) => this.#pendingOf(key)).catch(() => undefined);
  }

  async #pendingOf(key: string): Promise<PendingWork> {
    const { store, bucket } = this.options;
    const versions = await store.records.ofKey(bucket, key);
    return totalOf(pendingVersions(await store.bucketSettings(bucket), { key, versions }, this.target.arn));
  }

  async #check(stopped: AbortSignal): Promise<void> {
    const { clock, log, bucket } = this.options;
    const { s3, target } = this.#connection;
    const startedMs = clock.monotonicMs();
    const fields = { bucket, target: targetName(target) };
    this.#isSuspect = false;
    this.#health.checkedMs = startedMs;
    const deadline = new AbortController();
    let limitMs = CHECK_TIMEOUT_MS;
    const abort = (): void => deadline.abort(new Error(`no response within ${limitMs / 1000} s`));
    let timer = setTimeout(abort, limitMs);
    const extendIfLive = async (): Promise<void> => {
      if (!(await isLive(s3, target, deadline.signal)) || deadline.signal.aborted) return;
      clearTimeout(timer);
      timer = setTimeout(abort, (limitMs = QUEUED_CHECK_TIMEOUT_MS));
    };
    const probeTimer = setTimeout(() => void extendIfLive(), CHECK_SOON_MS);
    stopped.addEventListener('abort', abort);
    try {
      await checkVersioning(s3, target, deadline.signal);
      if (!this.#health.succeeded(clock.monotonicMs() - startedMs)) return;
      log.info('a replication target is online again', fields);
      this.#retryAll();
      this.#pump();
    } catch (error) {
      // A check that times out while transfers advance means a saturated link, not an outage.
      if (stopped.aborted || (deadline.signal.aborted && this.#progressMs > startedMs + CHECK_SOON_MS)) return;
      this.#setError(errorMessage(error));
      if (isOverload(error) || !this.#health.failed()) return;
      log.warn('a replication target is offline; changes are kept until it returns', {
        ...fields,
        reason: errorMessage(error),
      });
      this.#transfers.abort();
      this.#transfers = newController();
      this.#backlog.dismissWaiters();
    } finally {
      clearTimeout(timer);
      clearTimeout(probeTimer);
      deadline.abort();
      stopped.removeEventListener('abort', abort);
    }
  }

  #startScan(): void {
    const backlog = this.#backlog;
    const { clock } = this.options;
    const nowMs = clock.monotonicMs();
    const hasOverflow = backlog.hasDropped || (backlog.parked.count > 0 && nowMs >= this.#parkedScanMs);
    const isDue = this.#needsScan || (hasOverflow && this.#health.isOnline && backlog.isHalfDrained);
    if (!isDue || this.#scan !== undefined || this.#isClosed || nowMs < this.#scanNotBeforeMs) return;
    this.#needsScan = false;
    this.#parkedScanMs = nowMs + PARKED_SCAN_MS;
    this.#scan = new AbortController();
    this.#track(this.#runScan(this.#scan.signal));
  }

  async #runScan(signal: AbortSignal): Promise<void> {
    const { store, bucket, clock } = this.options;
    const onCounted = (): void => void (this.#isCounting = this.#needsScan);
    try {
      const { arn } = this.target;
      await scanBacklog({
        store,
        bucket,
        arn,
        backlog: this.#backlog,
        signal,
        onQueued: () => this.#pump(),
        onCounted,
      });
    } catch (error) {
      this.#needsScan = true;
      if (signal.aborted) return;
      this.#scanNotBeforeMs = clock.monotonicMs() + SCAN_RETRY_MS;
      this.#setError(`The bucket could not be listed: ${errorMessage(error)}`);
    } finally {
      this.#scan = undefined;
    }
  }
}

function newController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}
