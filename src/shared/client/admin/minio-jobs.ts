/** What MinIO reports of drive healing, decommission, rebalance and batch jobs, in the form of mts's jobs. */
import { estimatedTimeLeftMs } from '../../base/index.js';
import { isS3Error } from '../errors.js';
import type { JobAmount, JobDetails } from './job-types.js';
import type { ServerInfo } from './types.js';

/** Resolves to undefined for an empty response. */
export type AdminCaller = <T>(
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  query?: Readonly<Record<string, string>>,
) => Promise<T | undefined>;

interface PoolStatus {
  readonly id: number;
  readonly cmdline: string;
  readonly lastUpdate?: string;
  readonly decommissionInfo?: {
    readonly startTime?: string;
    /** Free bytes at the start, and now. */
    readonly startSize: number;
    readonly currentSize: number;
    readonly totalSize: number;
    readonly complete: boolean;
    readonly failed: boolean;
    readonly canceled: boolean;
    readonly objectsDecommissioned?: number;
    readonly objectsDecommissionedFailed?: number;
    readonly bytesDecommissioned?: number;
    readonly bytesDecommissionedFailed?: number;
  };
}

interface RebalanceStatus {
  readonly stoppedAt?: string;
  readonly pools?: readonly {
    readonly status: string;
    /** Durations are in nanoseconds. */
    readonly progress?: Readonly<Record<'versions' | 'bytes' | 'elapsed' | 'eta', number>>;
  }[];
}

type BatchCounts = Readonly<
  Partial<
    Record<
      'objects' | 'objectsFailed' | 'deleteMarkers' | 'deleteMarkersFailed' | 'bytesTransferred' | 'bytesFailed',
      number
    >
  >
>;

interface BatchMetric extends Readonly<Partial<Record<'replicate' | 'rotation' | 'expired', BatchCounts>>> {
  readonly lastUpdate?: string;
  readonly complete?: boolean;
  readonly failed?: boolean;
}

const NOTHING: JobAmount = { objects: 0, bytes: 0 };

/** Leaves out what the server does not support or the user may not see. Throws if the user may see nothing. */
export async function minioJobs(call: AdminCaller): Promise<JobDetails[]> {
  const results = await Promise.allSettled([heals, decommissions, rebalances, batchJobs].map((read) => read(call)));
  const errors = results.flatMap((result): unknown[] => (result.status === 'rejected' ? [result.reason] : []));
  const unexpected = errors.filter((error) => !isS3Error(error) || ![400, 403, 404, 426, 501].includes(error.status));
  if (unexpected.length > 0 || errors.length === results.length) throw unexpected[0] ?? errors[0];
  return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
}

export async function cancelMinioJob(call: AdminCaller, job: JobDetails): Promise<void> {
  const { id, kind, description, state, canCancel } = job;
  if (!canCancel) throw new Error(state === 'running' ? 'Drive healing cannot be canceled' : `Job ${id} is ${state}`);
  if (kind === 'decommission') await call('POST', 'pools/cancel', { pool: description });
  else if (kind === 'rebalance') await call('POST', 'rebalance/stop');
  else await call('DELETE', 'cancel-job', { id });
}

async function heals(call: AdminCaller): Promise<JobDetails[]> {
  const info = await call<ServerInfo>('GET', 'info', { metrics: 'false' });
  return (info?.servers ?? [])
    .flatMap(({ drives }) => drives ?? [])
    .flatMap(({ heal_info: heal, endpoint, pool_index: pool, set_index: set, disk_index: slot }) => {
      if (heal === undefined) return [];
      const { items_healed: healed = 0, items_skipped: skipped = 0, items_failed: failed = 0 } = heal;
      return job({
        id: `heal-${pool + 1}-${set + 1}-${slot + 1}`,
        kind: 'heal',
        description: `drive ${endpoint}`,
        state: heal.finished === true ? 'completed' : 'running',
        started: timeOf(heal.started),
        updated: timeOf(heal.last_update),
        done: { objects: healed + skipped, bytes: (heal.bytes_done ?? 0) + (heal.bytes_skipped ?? 0) },
        failed: { objects: failed, bytes: heal.bytes_failed ?? 0 },
        total: { objects: heal.objects_total_count ?? 0, bytes: heal.objects_total_size ?? 0 },
        canCancel: false,
      });
    });
}

async function decommissions(call: AdminCaller): Promise<JobDetails[]> {
  const pools = (await call<readonly PoolStatus[] | null>('GET', 'pools/list')) ?? [];
  return pools.flatMap(({ id, cmdline, lastUpdate, decommissionInfo: info }) => {
    const started = timeOf(info?.startTime);
    if (info === undefined || (started === undefined && !info.failed && !info.canceled && !info.complete)) return [];
    const usedAtStart = info.totalSize - info.startSize;
    const active = info.failed ? 'failed' : info.canceled ? 'canceled' : 'running';
    return job({
      id: `decommission-${id + 1}`,
      kind: 'decommission',
      description: cmdline,
      state: info.complete ? 'completed' : active,
      started,
      updated: timeOf(lastUpdate),
      done: { objects: info.objectsDecommissioned ?? 0, bytes: info.bytesDecommissioned ?? 0 },
      failed: { objects: info.objectsDecommissionedFailed ?? 0, bytes: info.bytesDecommissionedFailed ?? 0 },
      percent: usedAtStart > 0 ? ((info.currentSize - info.startSize) * 100) / usedAtStart : undefined,
    });
  });
}

async function rebalances(call: AdminCaller): Promise<JobDetails[]> {
  const status = await call<RebalanceStatus>('GET', 'rebalance/status');
  if (status === undefined) return [];
  const pools = status.pools ?? [];
  const any = (state: string): boolean => pools.some((pool) => pool.status === state);
  const progress = pools.flatMap((pool) => pool.progress ?? []);
  const sum = (field: 'versions' | 'bytes'): number => progress.reduce((total, one) => total + one[field], 0);
  const longest = (field: 'elapsed' | 'eta'): number => Math.max(0, ...progress.map((one) => one[field] / 1e9));
  const stopped = timeOf(status.stoppedAt);
  const ended = any('Failed') ? 'failed' : any('Stopped') || stopped !== undefined ? 'canceled' : 'completed';
  const isRunning = any('Started') && stopped === undefined;
  const nowMs = Date.now();
  return [
    job({
      id: 'rebalance',
      kind: 'rebalance',
      description: 'all pools',
      state: isRunning ? 'running' : ended,
      started: isRunning ? new Date(nowMs - longest('elapsed') * 1000).toISOString() : undefined,
      updated: isRunning ? new Date(nowMs).toISOString() : stopped,
      done: { objects: sum('versions'), bytes: sum('bytes') },
      etaSeconds: isRunning && longest('eta') > 0 ? Math.round(longest('eta')) : undefined,
    }),
  ];
}

async function batchJobs(call: AdminCaller): Promise<JobDetails[]> {
  type Listed = Readonly<Record<'id' | 'type' | 'started', string>> & { readonly user?: string };
  const listed = await call<{ readonly jobs?: readonly Listed[] | null }>('GET', 'list-jobs', { jobType: '' });
  const jobs: JobDetails[] = [];
  for (const { id, type, user, started } of listed?.jobs ?? []) {
    // A job has no report until its progress is first saved.
    const status = await call<{ readonly LastMetric?: BatchMetric }>('GET', 'status-job', { jobId: id }).catch(
      (error: unknown) => {
        if (isS3Error(error, 'XMinioAdminNoSuchJob', 'NoSuchKey')) return undefined;
        throw error;
      },
    );
    const metric = status?.LastMetric ?? {};
    const counts = metric.replicate ?? metric.rotation ?? metric.expired ?? {};
    const { objects = 0, objectsFailed = 0, deleteMarkers = 0, deleteMarkersFailed = 0 } = counts;
    jobs.push(
      job({
        id,
        kind: `batch-${type}`,
        description: '',
        state: metric.failed === true ? 'failed' : metric.complete === true ? 'completed' : 'running',
        startedBy: user,
        started: timeOf(started),
        updated: timeOf(metric.lastUpdate),
        done: { objects: objects + deleteMarkers, bytes: counts.bytesTransferred ?? 0 },
        failed: { objects: objectsFailed + deleteMarkersFailed, bytes: counts.bytesFailed ?? 0 },
      }),
    );
  }
  return jobs;
}

/**
 * Fills in the fields that can be derived from the given ones. MinIO reports no recent rate, so `rate` is the average
 * since the job started.
 */
function job(
  given: Pick<JobDetails, 'id' | 'kind' | 'description' | 'state' | 'done'> & Partial<JobDetails>,
): JobDetails {
  const { done, failed = NOTHING, total = NOTHING, started = '', updated = '' } = given;
  const state = given.state === 'completed' && failed.objects > 0 ? 'failed' : given.state;
  const isRunning = state === 'running';
  const seconds = (Date.parse(updated) - Date.parse(started)) / 1000;
  const hasRate = isRunning && seconds > 0;
  const estimate = given.percent ?? (total.bytes > 0 ? (done.bytes * 100) / total.bytes : undefined);
  const percent = estimate === undefined ? undefined : Math.min(99, Math.max(0, Math.floor(estimate)));
  const leftMs = hasRate && percent !== undefined ? estimatedTimeLeftMs(percent / 100, seconds * 1000) : undefined;
  return {
    canCancel: isRunning,
    canResume: false,
    counters: {},
    failures: [],
    tasks: [],
    ...given,
    state,
    ended: isRunning ? undefined : given.updated,
    failed,
    total,
    rate: hasRate ? { objects: done.objects / seconds, bytes: done.bytes / seconds } : NOTHING,
    percent: state === 'completed' ? 100 : percent,
    etaSeconds: given.etaSeconds ?? (leftMs === undefined ? undefined : Math.round(leftMs / 1000)),
  };
}

/** Undefined for Go's zero time. */
function timeOf(text: string | undefined): string | undefined {
  const ms = Date.parse(text ?? '');
  return ms > 0 ? new Date(ms).toISOString() : undefined;
}
