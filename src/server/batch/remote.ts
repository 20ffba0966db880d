/** The other server of a replicate job. */
import { errorMessage, isolatedError } from '../../shared/base/index.js';
import { childrenOf, isS3Error, parseResponse, readText, S3, textOf } from '../../shared/client/index.js';
import type { ReplicateDefinition } from './definition/definition.js';
import { BatchError, type BatchTools } from './types.js';

const CHECK_MS = 20_000;

interface RemoteState {
  /**
   * Whether the remote bucket has versioning enabled. Always false for a job that copies only latest versions, because
   * such a job does not request the versioning status.
   */
  readonly isVersioned: boolean;
  readonly excludedPrefixes: readonly string[];
}

export class RemoteBucket {
  readonly s3: S3;
  readonly bucket: string;

  constructor(
    { authorities, isIsolated }: BatchTools,
    private readonly definition: ReplicateDefinition,
  ) {
    if (isIsolated === true) throw isolatedError('run batch jobs with a remote bucket');
    const { bucket, ...alias } = definition.remote;
    this.s3 = new S3({ ...alias, name: 'remote', api: 's3v4', source: 'batch job' }, { authorities });
    this.bucket = bucket;
  }

  /** Throws BatchError if the bucket cannot be reached with the job's credentials. */
  async check(): Promise<RemoteState> {
    const { s3, bucket } = this;
    const signal = AbortSignal.timeout(CHECK_MS);
    try {
      const query = this.definition.keepsVersions ? { versioning: '' } : { location: '' };
      const { body } = await s3.request({ method: 'GET', bucket, query, signal });
      const root = parseResponse(await readText(body));
      return {
        isVersioned: textOf(root, 'Status').trim() === 'Enabled',
        excludedPrefixes: childrenOf(root, 'ExcludedPrefixes').map((entry) => textOf(entry, 'Prefix')),
      };
    } catch (error) {
      // Credentials that may only read or write objects are denied GetBucketLocation, but suffice for the job.
      if (!this.definition.keepsVersions && isS3Error(error, 'AccessDenied'))
        return { isVersioned: false, excludedPrefixes: [] };
      const reason = signal.aborted ? `no response within ${CHECK_MS / 1000} s` : errorMessage(error);
      throw new BatchError('invalid', `The remote bucket ${s3.alias.url}/${bucket} cannot be used: ${reason}`);
    }
  }

  close(): void {
    this.s3.transport.close();
  }
}

/** Throws BatchError, bucket-not-found. */
export async function checkReplicate(tools: BatchTools, definition: ReplicateDefinition): Promise<void> {
  const remote = new RemoteBucket(tools, definition);
  const { isVersioned: there } = await remote.check().finally(() => remote.close());
  const { versioning } = await tools.store.bucketSettings(definition.bucket);
  const [source, target] =
    definition.direction === 'push' ? [versioning !== 'unversioned', there] : [there, versioning === 'enabled'];
  if (definition.keepsVersions && source && !target)
    throw new BatchError(
      'invalid',
      'The source bucket is versioned, so the target bucket must have versioning enabled. To copy only the latest ' +
        'versions, give one side the type s3.',
    );
}
