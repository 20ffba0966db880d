/** The progress of batch jobs. */
import { withLimit } from '../../../../shared/base/index.js';
import { BATCH_TYPES, loadBatch } from '../../../batch/index.js';
import type { JobStatus } from '../../../../engine/jobs/index.js';
import { CLUSTER_LABEL, counter, metricGroup, type Scrape } from '../group.js';

/** As in MinIO, a job is exported for a day after its end. */
const ENDED_JOB_MS = 24 * 3_600_000;
/**
 * The time limit for reading the jobs from the drives. A scrape must succeed even if the drives hang or lack a quorum.
 */
const LIST_MS = 2000;

interface BatchProgress {
  readonly id: string;
  readonly kind: string;
  readonly lastBucket: string;
  readonly objects: number;
  readonly objectsFailed: number;
}

async function recentJobs({ context: { jobs, clock } }: Scrape): Promise<BatchProgress[]> {
  let recent: JobStatus[] = [];
  const listing = jobs.list({ activeAfterMs: clock.now() - ENDED_JOB_MS }).then(
    (all) => (recent = all.filter(({ kind }) => kind.startsWith('batch-'))),
    () => undefined,
  );
  await withLimit(listing, LIST_MS);
  if (recent.length === 0) return [];
  const { countsOf } = await loadBatch();
  return recent.map((job) => ({ id: job.id, kind: job.kind, ...countsOf(job) }));
}

const progress = metricGroup(recentJobs)({
  v2: {
    endpoints: ['cluster'],
    prefix: 'minio_bucket_batch_',
    labels: { ...CLUSTER_LABEL, bucket: ({ lastBucket }) => lastBucket, jobId: ({ id }) => id },
  },
  metrics: BATCH_TYPES.flatMap((type) => {
    const of =
      (field: 'objects' | 'objectsFailed') =>
      (job: BatchProgress): number | undefined =>
        job.kind === `batch-${type}` ? job[field] : undefined;
    return [
      counter(`${type}_objects`, `Object versions that the ${type} job has processed`, of('objects')),
      counter(`${type}_objects_failed`, `Object versions on which the ${type} job has failed`, of('objectsFailed')),
    ];
  }),
});

export const BATCH_METRICS = [progress];
