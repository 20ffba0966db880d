/** The progress of a batch job in MinIO's JSON, and its delivery to the job's `notify` endpoint. */
import { errorMessage } from '../../shared/base/index.js';
import type { JobStatus } from '../../engine/jobs/index.js';
import { openAgent } from '../../shared/net/index.js';
import type { Definition } from './definition/definition.js';
import { BATCH_TYPES, type BatchTools, type BatchType } from './types.js';

const SECTIONS = { replicate: 'replicate', keyrotate: 'rotation', expire: 'expired' } as const;
const NOTIFY_MS = 10_000;

/** Undefined for a job of another kind. */
export function batchTypeOf({ kind }: JobStatus): BatchType | undefined {
  return BATCH_TYPES.find((type) => kind === `batch-${type}`);
}

function headOf(status: JobStatus): object {
  const { id, state, startedMs, updatedMs, endedMs, counters } = status;
  return {
    jobID: id,
    jobType: batchTypeOf(status),
    startTime: new Date(startedMs).toISOString(),
    lastUpdate: new Date(endedMs ?? updatedMs).toISOString(),
    retryAttempts: counters['retries'] ?? 0,
    complete: state === 'completed',
    failed: state === 'failed' || state === 'canceled',
  };
}

interface Counts {
  readonly lastBucket: string;
  readonly lastObject: string;
  readonly objects: number;
  readonly objectsFailed: number;
}

/** The counts that all types of job report. */
export function countsOf(status: JobStatus): Counts {
  const { done, failed, counters, tasks } = status;
  const { deleteMarkers = 0, deleteMarkersFailed = 0 } = counters;
  const last = tasks.findLast(({ key }) => key !== '');
  const type = batchTypeOf(status);
  return {
    lastBucket: last?.bucket ?? '',
    lastObject: last?.key ?? '',
    objects: done.objects - deleteMarkers,
    objectsFailed: failed.objects - deleteMarkersFailed,
    ...(type !== 'keyrotate' && { deleteMarkers, deleteMarkersFailed }),
    ...(type === 'replicate' && { bytesTransferred: done.bytes, bytesFailed: failed.bytes }),
  };
}

export function jobMetric(status: JobStatus): object {
  return { ...headOf(status), [SECTIONS[batchTypeOf(status) ?? 'replicate']]: countsOf(status) };
}

/** A delivery that fails is logged, and does not change the job's outcome. Never rejects. */
export async function notify(
  { authorities, isIsolated, log }: BatchTools,
  { notify: target }: Definition,
  status: JobStatus,
): Promise<void> {
  if (target === undefined || isIsolated === true) return;
  const { origin, pathname, search } = new URL(target.endpoint);
  const agent = await openAgent({ authorities });
  try {
    const { statusCode, body } = await agent.request({
      origin,
      path: pathname + search,
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        ...(target.token !== undefined && { authorization: target.token }),
      },
      body: JSON.stringify({ ...headOf(status), ...countsOf(status) }),
      signal: AbortSignal.timeout(NOTIFY_MS),
    });
    await body.dump();
    if (statusCode >= 300) throw new Error(`it responded with HTTP ${statusCode}`);
  } catch (error) {
    log.warn(`the report of job ${status.id} was not delivered`, {
      endpoint: origin,
      reason: errorMessage(error),
    });
  } finally {
    await agent.destroy();
  }
}
