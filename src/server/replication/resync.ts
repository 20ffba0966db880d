/**
 * Resync: a job that compares every version with a target and sends what the target lacks. Its start and end are also
 * recorded in MinIO's `resync.bin`, so that after a switch between MinIO and mts on the same drives, an unfinished
 * resync is continued.
 */
import { createHash } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import {
  isolatedError,
  pause,
  StorageError,
  unlessStorageError,
  type Clock,
  type Random,
} from '../../shared/base/index.js';
import { replicationRules } from '../../shared/bucket/index.js';
import {
  decodeResyncBin,
  encodeResyncBin,
  msToNs,
  nsToMs,
  resyncPath,
  type ResyncRecord,
} from '../../shared/format/index.js';
import { JobError, type JobKind, type JobStatus, type Task } from '../../engine/jobs/index.js';
import { walkSet, type Store, type Documents } from '../../engine/store/index.js';
import { findTarget, noConfiguration, type ReplicationConfiguration } from './configuration.js';
import { ReplicationError } from './errors.js';
import type { KeyResult } from './send/key-sync.js';
import { TRANSFER_WAIT_MS, type Senders } from './senders.js';

const KIND = 'replication-resync';
const CONCURRENCY = 16;
const OFFLINE_PAUSE_MS = 1000;

export interface ResyncOptions {
  readonly store: Pick<Store, 'jobs' | 'bucketSettings' | 'listBuckets'>;
  /** Stores documents unencrypted, because MinIO reads `resync.bin` without decrypting it. */
  readonly documents: Documents;
  readonly clock: Clock;
  readonly random: Random;
  readonly configuration: ReplicationConfiguration;
  readonly senders: Senders;
  readonly isIsolated?: boolean | undefined;
}

export interface ResyncRequest {
  /** May be left out if the rules have one target. */
  readonly arn?: string | undefined;
  readonly id?: string | undefined;
  /** Only versions of at least this age. */
  readonly olderThanMs?: number | undefined;
}

export interface ResyncStatus extends ResyncRecord {
  readonly arn: string;
}

interface Params {
  readonly bucket: string;
  readonly arn: string;
  readonly id: string;
  readonly beforeMs: number;
  /**
   * True if the request had no `olderThanMs`. Versions dated after `beforeMs` are then included too, because an
   * existing version can have such a date if it was written by a server whose clock was ahead.
   */
  readonly isWhole?: boolean | undefined;
}

const STATES = {
  running: 'Ongoing',
  canceling: 'Canceled',
  canceled: 'Canceled',
  completed: 'Completed',
  failed: 'Failed',
} as const;

export class Resync {
  constructor(private readonly options: ResyncOptions) {
    const kind: JobKind<Params> = {
      // Wait for these jobs, because a key that they move to another pool during the resync could be missed.
      waitsFor: ['decommission', 'rebalance'],
      restartsOnResume: true,
      paramsSchema: (v) =>
        v.openFields({
          bucket: v.string(),
          arn: v.string(),
          id: v.string(),
          beforeMs: v.number(),
          isWhole: v.optional(v.boolean()),
        }),
      run: (task, { params }) => this.#run(task, params),
      finish: ({ params }, status) =>
        this.#record(params, (record) => (record?.id === params.id ? withProgress(record, status) : undefined)),
    };
    options.store.jobs.register(KIND, () => Promise.resolve(kind));
  }

  /** Throws ReplicationError. */
  async start(bucket: string, request: ResyncRequest): Promise<{ readonly arn: string; readonly id: string }> {
    const { configuration, clock, random, isIsolated } = this.options;
    if (isIsolated === true) throw isolatedError('replicate');
    const { rules, targets } = await configuration.read(bucket);
    if (rules.length === 0) throw noConfiguration(bucket);
    const arns = [...new Set(rules.map((rule) => rule.arn))];
    if (!request.arn && arns.length > 1)
      throw new ReplicationError('InvalidArgument', `The bucket ${bucket} has several targets: name one by its ARN.`);
    const { arn } = findTarget(bucket, targets, request.arn || (arns[0] ?? ''));
    if (!rules.some((rule) => rule.arn === arn && rule.isEnabled && rule.existingObjects))
      throw new ReplicationError(
        'XMinioReplicationNoExistingObjects',
        `A resync needs an enabled rule that replicates existing objects to ${arn}.`,
      );
    const nowMs = clock.now();
    const { olderThanMs = 0 } = request;
    const id = request.id || random.uuid();
    const params = { bucket, arn, id, beforeMs: nowMs - olderThanMs, isWhole: olderThanMs === 0 };
    await this.#record(params, async () => {
      await this.#startJob(params);
      const times = { startedNs: msToNs(nowMs), updatedNs: msToNs(nowMs), beforeNs: msToNs(params.beforeMs) };
      const counts = { sentCount: 0, sentBytes: 0, failedCount: 0, failedBytes: 0 };
      return { id: params.id, state: 'Ongoing', bucket, key: '', ...times, ...counts };
    });
    const reset = { resetID: params.id, resetBeforeDate: new Date(params.beforeMs).toISOString() };
    await configuration.edit(bucket, (current) => ({
      targets: current.targets.map((target) => (target.arn === arn ? { ...target, ...reset } : target)),
    }));
    return { arn, id: params.id };
  }

  /** The last resync of each target. */
  async status(bucket: string): Promise<ResyncStatus[]> {
    const statuses: ResyncStatus[] = [];
    for (const [arn, record] of await this.#records(bucket)) {
      const job = isActive(record) ? await this.#jobOf(bucket, arn, record) : undefined;
      statuses.push({ arn, ...(job === undefined ? record : withProgress(record, job)) });
    }
    return statuses;
  }

  /**
   * Sends the versions of one key that the target lacks. Resolves to undefined while the target is offline. Throws the
   * StorageError `aborted` if `signal` is aborted.
   */
  async sendKey(
    { bucket, arn, beforeMs = Number.MAX_SAFE_INTEGER }: { bucket: string; arn: string; beforeMs?: number | undefined },
    key: string,
    signal: AbortSignal,
  ): Promise<KeyResult | undefined> {
    const delivery = this.options.senders.deliver({ kind: 'resync', bucket, key, arn, beforeMs }, TRANSFER_WAIT_MS);
    return ((await untilAborted(delivery, signal))?.value ?? undefined) as KeyResult | undefined;
  }

  /** Cancels the resync to the target. Does nothing if none is running. */
  async cancel(bucket: string, arn: string): Promise<void> {
    await this.options.store.jobs.cancel(jobId({ bucket, arn })).catch((error: unknown) => {
      if (!(error instanceof JobError)) throw error;
    });
  }

  /** Continues the resyncs that MinIO left unfinished on the drives. */
  async adopt(): Promise<void> {
    const { store } = this.options;
    for (const { name: bucket } of await store.listBuckets()) {
      const rules = replicationRules(await store.bucketSettings(bucket));
      for (const [arn, record] of rules.length === 0 ? [] : await this.#records(bucket)) {
        if (!isActive(record) || !rules.some((rule) => rule.arn === arn)) continue;
        if ((await this.#jobOf(bucket, arn, record)) !== undefined) continue;
        const beforeMs = nsToMs(record.beforeNs > 0n ? record.beforeNs : record.startedNs);
        await this.#startJob({ bucket, arn, id: record.id, beforeMs }).catch((error: unknown) => {
          if (!(error instanceof ReplicationError)) throw error;
        });
      }
    }
  }

  async #startJob(params: Params): Promise<void> {
    const { bucket, arn } = params;
    try {
      await this.options.store.jobs.start({
        kind: KIND,
        id: jobId(params),
        params,
        description: `${bucket} to ${arn}`,
      });
    } catch (error) {
      if (!(error instanceof JobError) || error.code !== 'job-conflict') throw error;
      throw new ReplicationError(
        'InvalidRequest',
        `A resync of the bucket ${bucket} to ${arn} is already in progress.`,
      );
    }
  }

  async #jobOf(bucket: string, arn: string, { id }: ResyncRecord): Promise<JobStatus | undefined> {
    const { jobs } = this.options.store;
    const name = jobId({ bucket, arn });
    try {
      return ((await jobs.params(name)) as Params).id === id ? await jobs.status(name) : undefined;
    } catch (error) {
      if (error instanceof JobError) return undefined;
      throw error;
    }
  }

  #run(task: Task, params: Params): Promise<void> {
    const { bucket } = params;
    setMaxListeners(0, task.signal);
    return walkSet(task, {
      ranges: [{ bucket }],
      concurrency: CONCURRENCY,
      visit: async ({ key }) => {
        const { done, failure, remaining } = await this.#resyncKey(params, key, task.signal);
        task.done({ objects: done.count, bytes: done.bytes });
        if (failure !== undefined) task.fail({ bucket, key, reason: failure.message }, remaining?.bytes);
      },
    });
  }

  /** Waits while the target is offline. A version that fails stays queued, and ordinary replication retries it. */
  async #resyncKey(params: Params, key: string, signal: AbortSignal): Promise<KeyResult> {
    const { store } = this.options;
    const { bucket, arn } = params;
    const beforeMs = params.isWhole === true ? undefined : params.beforeMs;
    for (let failures = 0; ; await pause(OFFLINE_PAUSE_MS, signal)) {
      const result = await this.sendKey({ bucket, arn, beforeMs }, key, signal);
      // Retry a few times: the first failures of an outage come before the target is known to be offline.
      if (result !== undefined && (!result.failure || result.failure.isRejection || ++failures > 3)) return result;
      if (!replicationRules(await store.bucketSettings(bucket)).some((rule) => rule.isEnabled && rule.arn === arn))
        throw new Error(`no enabled rule of the bucket ${bucket} replicates to ${arn} any more`);
    }
  }

  readonly #codec = {
    encode: (records: Map<string, ResyncRecord>) => encodeResyncBin(records, msToNs(this.options.clock.now())),
    decode: (bytes: Uint8Array) => unlessStorageError(() => decodeResyncBin(bytes), 'metadata-corrupt'),
  };

  async #records(bucket: string): Promise<Map<string, ResyncRecord>> {
    return (await this.options.documents.load(resyncPath(bucket), this.#codec)) ?? new Map();
  }

  async #record(
    { bucket, arn }: Params,
    change: (record: ResyncRecord | undefined) => Promise<ResyncRecord> | ResyncRecord | undefined,
  ): Promise<void> {
    const edit = async (records?: Map<string, ResyncRecord>): Promise<typeof records> => {
      const record = await change(records?.get(arn));
      return record && new Map(records).set(arn, record);
    };
    const lock = { lockName: `replication-resync/${bucket}`, timeoutMs: 30_000 };
    await this.options.documents.update(resyncPath(bucket), this.#codec, edit, lock);
  }
}

const isActive = ({ state }: ResyncRecord): boolean => state === 'Ongoing' || state === 'Pending';

/** The same bucket and target always give the same ID, so that each target has at most one resync job. */
function jobId({ bucket, arn }: Pick<Params, 'bucket' | 'arn'>): string {
  return `resync-${createHash('sha256').update(`${bucket}/${arn}`).digest('hex').slice(0, 12)}`;
}

function withProgress(record: ResyncRecord, { state, done, failed, updatedMs, tasks }: JobStatus): ResyncRecord {
  return {
    ...record,
    state: STATES[state],
    updatedNs: msToNs(updatedMs),
    sentCount: done.objects,
    sentBytes: done.bytes,
    failedCount: failed.objects,
    failedBytes: failed.bytes,
    key: tasks[0]?.key ?? '',
  };
}

/** Stops waiting when the job is canceled; the transfer, which may take long, continues. Throws aborted. */
function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(new StorageError('aborted', 'The resync was stopped'));
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop));
  });
}
