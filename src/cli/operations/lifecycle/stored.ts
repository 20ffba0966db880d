/** Reads and writes a bucket's lifecycle configuration on the server. */
import { lifecycleDocument, parseLifecycle, type Lifecycle } from '../../../shared/bucket/index.js';
import { isS3Error, md5Header, readText, type S3 } from '../../../shared/client/index.js';

export interface BucketRules extends Lifecycle {
  /** When the rules last changed, in ISO 8601. Only mts and MinIO report it. */
  readonly updatedAt: string | undefined;
}

/** Returns no rules if the bucket has no lifecycle configuration. */
export async function getLifecycle(s3: S3, bucket: string): Promise<BucketRules> {
  try {
    const query = { lifecycle: '', withUpdatedAt: 'true' };
    const { body, headers } = await s3.request({ method: 'GET', bucket, query });
    return { ...parseLifecycle(Buffer.from(await readText(body))), updatedAt: updatedAtOf(headers) };
  } catch (error) {
    if (isS3Error(error, 'NoSuchLifecycleConfiguration')) return { rules: [], updatedAt: updatedAtOf(error.headers) };
    throw error;
  }
}

/** When the rules last changed, in ISO 8601. mts also sends this header with the error for a bucket without rules. */
const updatedAtOf = (headers: Readonly<Record<string, unknown>>): string | undefined =>
  (headers['x-minio-lifecycleconfig-updatedat'] as string | undefined)?.replace(
    /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/,
    '$1-$2-$3:$4:$5',
  );

/** If `lifecycle` has no rules, the bucket's lifecycle configuration is deleted. */
export async function putLifecycle(s3: S3, bucket: string, lifecycle: Lifecycle): Promise<void> {
  const query = { lifecycle: '' };
  const document = Buffer.from(lifecycleDocument(lifecycle));
  await s3.request(
    lifecycle.rules.length === 0
      ? { method: 'DELETE', bucket, query }
      : {
          method: 'PUT',
          bucket,
          query,
          body: document,
          headers: md5Header(document),
        },
  );
}
