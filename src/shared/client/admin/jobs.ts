/**
 * Lists and controls background jobs through the `mts/jobs` admin calls. MinIO lacks those calls, so what it reports
 * through its own admin calls is converted to the same types.
 */
import { isUnknownAdminCall } from '../errors.js';
import type { S3 } from '../s3.js';
import { responseBytes } from './response.js';
import type { JobDetails, JobSummary, ScannerSample } from './job-types.js';
import { jsonObjects } from './json-stream.js';
import { cancelMinioJob, minioJobs, type AdminCaller } from './minio-jobs.js';

interface ScannerQuery {
  /** 0 for an endless stream. */
  readonly count: number;
  readonly intervalSeconds: number;
  /** Comma-separated `host:port`; empty for all. */
  readonly nodes: string;
}

export class JobsClient {
  #isMinio = false;

  constructor(private readonly s3: S3) {}

  /** True once a call has shown that the server has no `mts/jobs`. */
  get isMinio(): boolean {
    return this.#isMinio;
  }

  /** Running jobs first, then newest first. */
  async list(signal?: AbortSignal): Promise<readonly JobSummary[]> {
    const own = await this.#own<{ readonly jobs: readonly JobSummary[] }>('GET', 'mts/jobs', {}, signal);
    const jobs = own?.jobs ?? (await minioJobs(this.#caller(signal)));
    const isActive = ({ state }: JobSummary): number => Number(state === 'running' || state === 'canceling');
    const startedMs = ({ started = '' }: JobSummary): number => Date.parse(started) || 0;
    return [...jobs].sort((a, b) => isActive(b) - isActive(a) || startedMs(b) - startedMs(a));
  }

  async status(id: string, signal?: AbortSignal): Promise<JobDetails> {
    return (await this.#own<JobDetails>('GET', 'mts/jobs/status', { id }, signal)) ?? this.#minioJob(id, signal);
  }

  async cancel(id: string): Promise<JobDetails> {
    const own = await this.#own<JobDetails>('POST', 'mts/jobs/cancel', { id });
    if (own !== undefined) return own;
    const job = await this.#minioJob(id);
    await cancelMinioJob(this.#caller(), job);
    return { ...job, state: 'canceled', canCancel: false };
  }

  async resume(id: string): Promise<JobDetails> {
    const own = await this.#own<JobDetails>('POST', 'mts/jobs/resume', { id });
    if (own === undefined) throw new Error('This server cannot resume a job; start it again with its own command');
    return own;
  }

  /** Returns the ID of the job, which may have been running already. */
  async upgradeParity(bucket: string, prefix: string): Promise<string> {
    const own = await this.#own<{ readonly id: string }>('POST', 'mts/upgrade-parity', { bucket, prefix });
    if (own !== undefined) return own.id;
    throw new Error(
      'MinIO cannot change the parity of a stored version. Serve the drives with mts, or upload the objects again',
    );
  }

  async *scanner(
    { count, intervalSeconds, nodes }: ScannerQuery,
    signal: AbortSignal,
  ): AsyncGenerator<ScannerSample, void> {
    const query = { types: '1', n: String(count), interval: `${intervalSeconds}s`, hosts: nodes };
    const { body } = await this.s3.stream({ method: 'GET', plainPath: '/minio/admin/v3/metrics', query, signal });
    try {
      yield* jsonObjects(body) as AsyncGenerator<ScannerSample, void>;
    } finally {
      body.destroy();
    }
  }

  async #minioJob(id: string, signal?: AbortSignal): Promise<JobDetails> {
    const job = (await minioJobs(this.#caller(signal))).find((one) => one.id === id);
    if (job === undefined) throw new Error(`There is no job with the ID ${JSON.stringify(id)}`);
    return job;
  }

  /** Undefined if the server does not support the call. */
  async #own<T>(
    method: 'GET' | 'POST',
    path: string,
    query: Readonly<Record<string, string>>,
    signal?: AbortSignal,
  ): Promise<T | undefined> {
    if (this.#isMinio) return undefined;
    try {
      return await this.#caller(signal)<T>(method, path, query);
    } catch (error) {
      if (!isUnknownAdminCall(error)) throw error;
      this.#isMinio = true;
      return undefined;
    }
  }

  #caller(signal?: AbortSignal): AdminCaller {
    return async <T>(...[method, path, query]: Parameters<AdminCaller>): Promise<T | undefined> => {
      const plainPath = `/minio/admin/v3/${path}`;
      const response = await this.s3.request({ method, plainPath, query, signal, attempts: 1 });
      const text = (await responseBytes(response)).toString();
      return text.trim() === '' ? undefined : (JSON.parse(text) as T);
    };
  }
}
