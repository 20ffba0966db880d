/** Checks of background jobs. */
import type { JobDetails, JobsClient } from '../../../shared/client/index.js';
import { shell, type Finding } from '../finding.js';
import { checkEach } from '../requests.js';

/** A job without progress for this long counts as stalled. The time is long enough to process a large object. */
const STALLED_MS = 15 * 60_000;
/** How long a failed job is reported. The server keeps ended jobs much longer. */
const FAILURE_REPORTED_MS = 24 * 3_600_000;

export async function checkJobs(jobs: JobsClient, alias: string, signal: AbortSignal): Promise<Finding[]> {
  const nowMs = Date.now();
  const suspects = (await jobs.list(signal)).filter(({ state, rate, ended, progressed }) =>
    state === 'failed'
      ? ended === undefined || nowMs - Date.parse(ended) < FAILURE_REPORTED_MS
      : state === 'running' && (rate.objects === 0 || idleMs(progressed, nowMs) >= STALLED_MS),
  );
  const ids = suspects.map(({ id }) => id);
  return checkEach(ids, signal, async (id): Promise<Finding[]> => {
    const job = await jobs.status(id, signal);
    const problem = problemOf(job, nowMs);
    if (problem === undefined) return [];
    const status = shell`mts admin jobs status ${alias} ${job.id}`;
    return [
      {
        check: 'jobs',
        severity: 'warning',
        subject: job.id,
        problem,
        advice: job.canResume
          ? 'Remove the cause that the status shows, then resume the job.'
          : 'Remove the cause that the status shows.',
        command: job.canResume ? `${status}; ${shell`mts admin jobs resume ${alias} ${job.id}`}` : status,
      },
    ];
  });
}

const idleMs = (progressed: string | undefined, nowMs: number): number =>
  progressed === undefined ? 0 : nowMs - Date.parse(progressed);

function problemOf({ kind, state, error, failures, progressed }: JobDetails, nowMs: number): string | undefined {
  if (state === 'failed')
    return `the ${kind} job failed: ${error ?? failures[0]?.reason ?? 'the server gives no reason'}`;
  if (state !== 'running') return undefined;
  if (error !== undefined) return `the ${kind} job is stalled: ${error}`;
  const ms = idleMs(progressed, nowMs);
  return ms < STALLED_MS ? undefined : `the ${kind} job has made no progress for ${Math.round(ms / 60_000)} minutes`;
}
