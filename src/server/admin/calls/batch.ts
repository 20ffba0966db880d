/** Batch jobs, with MinIO's routes and JSON. */
import { pause } from '../../../shared/base/index.js';
import { BATCH_TYPES, BatchError, loadBatch } from '../../batch/index.js';
import type { JobStatus } from '../../../engine/jobs/index.js';
import { delegationOf, S3Error, type Delegation } from '../../s3/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { AdminError, describeError, invalidArgument } from '../errors.js';
import { readPlainBytes, requiredParameter } from '../sealed.js';

/** A dry run sends a blank line after this many keys, so that the connection does not time out. */
const KEEP_ALIVE_KEYS = 1000;
const SLOW_READER_MS = 50;

async function withDefinition<T>(
  request: AdminRequest,
  use: (yaml: Uint8Array, by: Delegation) => Promise<T>,
): Promise<T> {
  // Refuse all query parameters. If one such as `dry-run` were ignored, a job could delete data although the client
  // expected a test.
  const [[name] = []] = request.query.pairs;
  if (name !== undefined) throw invalidArgument('This call takes no query parameters.');
  try {
    return await use(await readPlainBytes(request), delegationOf(request.message, request.who));
  } catch (error) {
    if (!(error instanceof BatchError)) throw error;
    throw error.code === 'denied' ? new S3Error('AccessDenied', error.message) : invalidArgument(error.message);
  }
}

export async function startBatchJob({ batch }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { startBatch } = await loadBatch();
  return { json: await listed(await withDefinition(request, (yaml, by) => startBatch(batch, yaml, by))) };
}

/**
 * Streams one line of JSON for each object version that the job would process, and a last line with `done` or `error`.
 */
export async function dryRunBatchJob({ batch }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { dryRun } = await loadBatch();
  const plan = await withDefinition(request, (yaml, by) => dryRun(batch, yaml, by));
  return {
    contentType: 'application/json',
    async stream(write, signal) {
      const send = async (value?: object): Promise<void> => {
        const line = `${value === undefined ? '' : JSON.stringify(value)}\n`;
        while (!signal.aborted && !write(line)) await pause(SLOW_READER_MS, signal);
      };
      let keyCount = 0;
      try {
        for await (const versions of plan) {
          if (signal.aborted) return;
          for (const version of versions) await send(version);
          if (++keyCount % KEEP_ALIVE_KEYS === 0) await send();
        }
        await send({ done: true });
      } catch (error) {
        await send({ error: error instanceof BatchError ? error.message : describeError(error).text });
      }
    },
  };
}

export async function listBatchJobs({ jobs }: AdminContext, { query }: AdminRequest): Promise<AdminResponse> {
  const wanted = query.get('jobType') ?? '';
  const types = BATCH_TYPES.filter((type) => wanted === '' || type === wanted);
  if (types.length === 0) throw invalidArgument(`The job type must be one of ${BATCH_TYPES.join(', ')}.`);
  const found = (await jobs.list()).filter(({ kind }) => types.some((type) => kind === `batch-${type}`));
  return { json: { jobs: await Promise.all(found.map(listed)) } };
}

async function listed(status: JobStatus): Promise<object> {
  const { id, startedBy, startedMs, updatedMs, endedMs = updatedMs } = status;
  const type = (await loadBatch()).batchTypeOf(status);
  const elapsed = Math.max(0, Math.round(endedMs - startedMs)) * 1e6;
  return { id, type, user: startedBy, started: new Date(startedMs).toISOString(), elapsed };
}

/** Finds a batch job. Jobs of other kinds are not found here, because they need other permissions. */
async function batchJob({ jobs }: AdminContext, id: string): Promise<JobStatus> {
  const status = await jobs.status(id);
  if ((await loadBatch()).batchTypeOf(status) === undefined)
    throw new AdminError('XMinioAdminNoSuchJob', `The job ${id} is not a batch job.`);
  return status;
}

/** `LastMetric` is MinIO's field. The other fields of the response are extensions of mts. */
export async function batchJobStatus(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const status = await batchJob(context, requiredParameter(request, 'jobId'));
  const { state, error, failures } = status;
  return { json: { LastMetric: (await loadBatch()).jobMetric(status), state, error, failures } };
}

export async function describeBatchJob(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { id } = await batchJob(context, requiredParameter(request, 'jobId'));
  const yaml = await (await loadBatch()).describeBatch(context.batch, id);
  return { bytes: Buffer.from(yaml), contentType: 'text/plain; charset=utf-8' };
}

/** As with MinIO, canceling a job that has ended succeeds. */
export async function cancelBatchJob(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { id } = await batchJob(context, requiredParameter(request, 'id'));
  await context.jobs.cancel(id).catch(async (error: unknown) => {
    if ((await context.jobs.status(id)).endedMs === undefined) throw error;
  });
  return { empty: 204 };
}

/** For the metrics stream, which `mc batch status` follows. @param id empty for all jobs */
export async function batchMetrics({ jobs, clock }: AdminContext, id: string): Promise<object> {
  const found = (await jobs.list()).filter((job) => job.kind.startsWith('batch-') && (id === '' || job.id === id));
  if (found.length === 0) return {};
  const { jobMetric } = await loadBatch();
  const Jobs = Object.fromEntries(found.map((status) => [status.id, jobMetric(status)]));
  return { batchJobs: { collected: new Date(clock.now()).toISOString(), Jobs } };
}
