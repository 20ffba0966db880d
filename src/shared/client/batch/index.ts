/** The admin API for batch jobs. */
import { IdentityCalls } from '../identities/calls.js';
import type { S3 } from '../s3.js';

interface BatchJob {
  readonly id: string;
  readonly type: string;
  readonly user?: string;
  readonly started: string;
}

interface Counts {
  readonly lastObject: string;
  readonly objects: number;
  readonly objectsFailed: number;
  readonly deleteMarkers?: number;
  readonly deleteMarkersFailed?: number;
  readonly bytesTransferred?: number;
}

export interface BatchStatus {
  readonly LastMetric: {
    readonly jobID: string;
    readonly jobType: string;
    readonly complete: boolean;
    readonly failed: boolean;
  } & Partial<Record<'replicate' | 'rotation' | 'expired', Counts>>;
  /** Only mts reports `state`, `error` and `failures`. */
  readonly state?: string;
  readonly error?: string;
  readonly failures?: readonly { readonly key: string; readonly versionId?: string; readonly reason: string }[];
}

interface PlannedDeletion {
  readonly key: string;
  readonly versionId: string;
  readonly isDeleteMarker: boolean;
  readonly bytes: number;
  /** Why the job would fail to delete it. */
  readonly reason?: string;
}

export class BatchCalls {
  readonly #calls: IdentityCalls;

  constructor(s3: S3) {
    this.#calls = new IdentityCalls(s3);
  }

  /** Sent only once: a repeated request would start a second job. */
  start(yaml: string): Promise<BatchJob> {
    return this.#calls.json('POST', 'start-job', { body: Buffer.from(yaml), attempts: 1 });
  }

  /**
   * Lists the versions that the job would delete. Only mts has this call. It is a separate call because MinIO would
   * ignore a dry-run parameter of `start-job`, and run the job.
   */
  async *dryRun(yaml: string): AsyncGenerator<PlannedDeletion, void> {
    for await (const value of this.#calls.objects('POST', 'mts/batch-dry-run', { body: Buffer.from(yaml) })) {
      const line = value as PlannedDeletion | { readonly done: true } | { readonly error: string };
      if ('error' in line) throw new Error(line.error);
      if ('done' in line) return;
      yield line;
    }
    throw new Error('The server ended the dry run before it was complete.');
  }

  async list(jobType = ''): Promise<readonly BatchJob[]> {
    return (await this.#calls.json<{ jobs: BatchJob[] | null }>('GET', 'list-jobs', { query: { jobType } })).jobs ?? [];
  }

  status(jobId: string): Promise<BatchStatus> {
    return this.#calls.json('GET', 'status-job', { query: { jobId } });
  }

  async describe(jobId: string): Promise<string> {
    return (await this.#calls.bytes('GET', 'describe-job', { query: { jobId } })).toString();
  }

  async cancel(id: string): Promise<void> {
    await this.#calls.bytes('DELETE', 'cancel-job', { query: { id } });
  }
}
