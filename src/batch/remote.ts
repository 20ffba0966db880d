/** The other server of a replicate job. */
import { isS3Error, readText, S3 } from '../client/index.js';
import { NULL_VERSION_ID } from '../format/index.js';
import type { Destination, OutgoingObject } from '../replication/index.js';
import type { ReplicateDefinition } from './definition/definition.js';
import { BatchError, type BatchTools } from './types.js';

const CHECK_MS = 20_000;

export class RemoteBucket {
  readonly s3: S3;
  readonly bucket: string;

  constructor(
    { authorities }: BatchTools,
    private readonly definition: ReplicateDefinition,
  ) {
    const { bucket, ...alias } = definition.remote;
    this.s3 = new S3({ ...alias, name: 'remote', api: 's3v4', source: 'batch job' }, { authorities });
    this.bucket = bucket;
  }

  /** Whether its versioning is enabled. Throws BatchError if the bucket cannot be reached with the job's credentials. */
  async check(): Promise<boolean> {
    const { s3, bucket } = this;
    const signal = AbortSignal.timeout(CHECK_MS);
    try {
      const query = this.definition.keepsVersions ? { versioning: '' } : { location: '' };
      const { body } = await s3.request({ method: 'GET', bucket, query, signal });
      return /<Status>\s*Enabled/.test(await readText(body));
    } catch (error) {
      // Credentials that may only read or write objects are denied the location.
      if (!this.definition.keepsVersions && isS3Error(error, 'AccessDenied')) return false;
      const reason = signal.aborted ? `no response within ${CHECK_MS / 1000} s` : (error as Error).message;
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
  const there = await remote.check().finally(() => remote.close());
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

/**
 * True if sending the object would only repeat an earlier copy. A server refuses a version that it has, but it may do so
 * by closing the connection in the middle of the body.
 */
export async function hasSameObject(
  { s3, bucket, key = '', protocol, signal }: Destination,
  { etag, size, version }: OutgoingObject,
): Promise<boolean> {
  const versionId = protocol === 'plain' ? undefined : version.versionId;
  // Without it, a server that replicates the bucket may answer for its target.
  const headers = { 'x-minio-source-proxy-request': 'false' };
  const head = await s3.head(bucket, key, { versionId, headers, signal }).catch((error: unknown) => {
    if (isS3Error(error) && error.status < 500) return undefined;
    throw error;
  });
  if (head?.sizeBytes !== size) return false;
  // Only the null version's ID is ever reused.
  return (
    (versionId !== undefined && versionId !== NULL_VERSION_ID && head.versionId === versionId) || head.etag === etag
  );
}
