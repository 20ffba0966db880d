/**
 * Registers the kinds of background jobs, and starts running jobs and tier transitions. The code of each kind of job is
 * imported when it is first needed.
 */
import { BATCH_TYPES, loadBatch, type BatchRunTools } from '../../batch/index.js';
import type { RequestHandler } from '../../../shared/net/index.js';
import { Traffic } from '../../s3/index.js';
import type { Store } from '../../../engine/store/index.js';
import { loadRecallJob } from '../../tiers/index.js';
import type { Closing } from '../closing.js';
import { openS3, type S3Settings } from '../endpoints/s3.js';

type JobTools = Omit<BatchRunTools, 'localS3'> &
  Omit<Parameters<typeof openS3>[1], 'deploymentId' | 'defer'> & { readonly s3: S3Settings };

/** Call it after opening the services that jobs use. Services close in reverse order, so jobs then stop first. */
export function startJobs(store: Store, services: Closing, tools: JobTools): void {
  registerBatchJobs(tools, services);
  store.jobs.register('tier-recall', async () => (await loadRecallJob()).recallJob(store));
  store.tiering.start();
  services.defer(() => store.tiering.close());
  store.jobs.open();
  services.defer(() => store.jobs.close());
}

function registerBatchJobs(tools: JobTools, services: Closing): void {
  let handler: RequestHandler | undefined;
  let closeHandler = (): Promise<void> => Promise.resolve();
  services.defer(() => closeHandler());
  // Batch jobs send their requests to an S3 handler with its own traffic counters. Jobs slow down while clients are
  // active, so a job whose requests counted as client traffic would throttle itself.
  const localS3 = (): RequestHandler =>
    (handler ??= openS3(tools.s3, {
      ...tools,
      traffic: new Traffic(),
      deploymentId: tools.deployment.id,
      defer: (close) => void (closeHandler = close),
    }));
  for (const type of BATCH_TYPES)
    tools.store.jobs.register(`batch-${type}`, async () => (await loadBatch()).batchJob({ ...tools, localS3 }));
}
