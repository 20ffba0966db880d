/** `mts/jobs`: every background job of the deployment in one form, including the scanner and drive rebuilds. */
import { percentOf, type JobStatus } from '../../../engine/jobs/index.js';
import { S3Error } from '../../s3/index.js';
import type { AdminCall, AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { AdminError, invalidArgument } from '../errors.js';

interface Permissions {
  /** The actions of which one is needed to see the job's details, which contain object keys. */
  readonly view: readonly string[];
  readonly cancel: string;
  readonly resume: string;
}

const all = (action: string): Permissions => ({ view: [action], cancel: action, resume: action });

/**
 * The permissions for each kind of job, found by a pattern for the kind's name. They are the actions that the job's own
 * commands require, such as `Rebalance` for a rebalance. Any other kind requires `ConfigUpdate`.
 */
const PERMISSIONS: readonly (readonly [RegExp, Permissions])[] = [
  [/^(scanner|heal)$/, { ...all('Heal'), view: ['Heal', 'ServerInfo'] }],
  [/^upgrade-parity$/, all('Heal')],
  [/^decommission/, all('Decommission')],
  [/^rebalance/, all('Rebalance')],
  [/^batch/, { view: ['DescribeBatchJob', 'ListBatchJobs'], cancel: 'CancelBatchJob', resume: 'StartBatchJob' }],
  [/^(tier|restore)/, { ...all('SetTier'), view: ['ListTier', 'SetTier'] }],
  [/^site/, all('SiteReplicationResync')],
  [/^(resync|replicat)/, { ...all('SetBucketTarget'), view: ['GetBucketTarget', 'SetBucketTarget'] }],
];

const permissionsOf = (kind: string): Permissions =>
  PERMISSIONS.find(([pattern]) => pattern.test(kind))?.[1] ?? all('ConfigUpdate');

export const VIEW_ACTIONS = [...new Set([...PERMISSIONS.flatMap(([, { view }]) => view), 'ConfigUpdate'])];
export const CANCEL_ACTIONS = [...new Set([...PERMISSIONS.map(([, { cancel }]) => cancel), 'ConfigUpdate'])];
export const RESUME_ACTIONS = [...new Set([...PERMISSIONS.map(([, { resume }]) => resume), 'ConfigUpdate'])];

/** Jobs that the server starts by itself, and how an operator influences them. */
const AUTOMATIC: ReadonlyMap<string, string> = new Map([
  ['scanner', 'The scanner always runs; to slow it down, use `mts admin config set ALIAS scanner speed=slowest`'],
  ['heal', 'A drive is rebuilt until it is complete; to slow that down, set `heal drive_workers`'],
]);

export async function listJobs(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const jobs = (await Promise.all([context.jobs.list(), scannerJobs(context), healJobs(context)])).flat();
  const visible = jobs.filter(({ kind }) => may(request, ['ServerInfo', ...permissionsOf(kind).view]));
  return { json: { jobs: visible.map((job) => summary(job, request)) } };
}

export async function describeJob(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const job = await requestedJob(context, request);
  request.demand(permissionsOf(job.kind).view);
  return { json: details(job, request) };
}

export const cancelJob: AdminCall = (context, request) => changeJob(context, request, 'cancel');

export const resumeJob: AdminCall = (context, request) => changeJob(context, request, 'resume');

async function changeJob(
  context: AdminContext,
  request: AdminRequest,
  change: 'cancel' | 'resume',
): Promise<AdminResponse> {
  const job = await requestedJob(context, request);
  if (!mayChange(job, request, change)) throw new S3Error('AccessDenied');
  const reason = AUTOMATIC.get(job.kind);
  if (reason !== undefined) throw new AdminError('XMinioAdminJobConflict', reason);
  const changed = await context.jobs[change](job.id);
  return { json: (may(request, permissionsOf(job.kind).view) ? details : summary)(changed, request) };
}

function mayChange({ kind, startedBy }: JobStatus, request: AdminRequest, change: 'cancel' | 'resume'): boolean {
  if (!may(request, [permissionsOf(kind)[change]])) return false;
  // A batch job runs with the permissions of the credentials that started it. Anyone else who resumes it borrows those
  // permissions, and therefore also needs admin:ConfigUpdate.
  const { accessKey, user, session } = request.who;
  const isStarter = startedBy === accessKey || (startedBy === user && session === undefined);
  const borrowsPermissions = change === 'resume' && kind.startsWith('batch') && !isStarter;
  return !borrowsPermissions || may(request, ['ConfigUpdate']);
}

async function requestedJob(context: AdminContext, request: AdminRequest): Promise<JobStatus> {
  const id = request.query.get('id') ?? '';
  if (id === '') throw invalidArgument('The query parameter `id` is required.');
  const automatic =
    id === 'scanner' ? await scannerJobs(context) : id.startsWith('heal-') ? await healJobs(context) : [];
  return automatic.find((job) => job.id === id) ?? context.jobs.status(id);
}

async function scannerJobs({ healing }: AdminContext): Promise<JobStatus[]> {
  const job = await healing.scannerJob();
  return job === undefined ? [] : [job];
}

async function healJobs({ nodes }: AdminContext): Promise<JobStatus[]> {
  return (await nodes.reports()).flatMap(({ heals }) => heals.flatMap(({ job }) => job ?? []));
}

function may(request: AdminRequest, actions: readonly string[]): boolean {
  try {
    request.demand(actions);
    return true;
  } catch (error) {
    if (error instanceof S3Error) return false;
    throw error;
  }
}

function summary(job: JobStatus, request: AdminRequest): object {
  const { id, kind, description, state, startedBy, done, failed, total, rate, endedMs, etaMs } = job;
  const isManual = !AUTOMATIC.has(kind);
  return {
    id,
    kind,
    description,
    state,
    startedBy: startedBy || undefined,
    started: new Date(job.startedMs).toISOString(),
    updated: new Date(job.updatedMs).toISOString(),
    progressed: new Date(job.progressedMs ?? job.updatedMs).toISOString(),
    ended: endedMs === undefined ? undefined : new Date(endedMs).toISOString(),
    done,
    failed,
    total,
    rate: { objects: Math.round(rate.objects * 10) / 10, bytes: Math.round(rate.bytes) },
    percent: percentOf(job),
    etaSeconds: etaMs === undefined ? undefined : Math.ceil(etaMs / 1000),
    canCancel: isManual && state === 'running' && mayChange(job, request, 'cancel'),
    canResume: isManual && (state === 'canceled' || state === 'failed') && mayChange(job, request, 'resume'),
  };
}

function details(job: JobStatus, request: AdminRequest): object {
  const { error, counters, failures, tasks } = job;
  return { ...summary(job, request), error: error || undefined, counters, failures, tasks };
}
