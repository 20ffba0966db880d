/** MINIO_DEFAULT_BUCKETS, as in Bitnami's MinIO image: `logs,assets:download`. */
import { UsageError } from '../../../shared/base/index.js';
import { isNewBucketName } from '../../../shared/bucket/index.js';
import type { Environment } from '../../../shared/service/index.js';

const ACCESS = ['none', 'private', 'download', 'upload', 'public'] as const;

export interface DefaultBucket {
  readonly name: string;
  /** Anonymous access. */
  readonly access: Exclude<(typeof ACCESS)[number], 'none'>;
}

/** Throws a UsageError. */
export function defaultBuckets({ MINIO_DEFAULT_BUCKETS: text = '' }: Environment): DefaultBucket[] {
  const entries = text.split(/[\s,;]+/).filter((entry) => entry !== '');
  return entries.map((entry) => {
    const [name = '', policy = 'none', ...rest] = entry.split(':');
    const access = ACCESS.find((candidate) => candidate === policy);
    if (!isNewBucketName(name) || access === undefined || rest.length > 0)
      throw new UsageError(
        `MINIO_DEFAULT_BUCKETS contains "${entry}", which is not a valid bucket name with an optional policy`,
        'list NAME or NAME:POLICY, separated by commas, where POLICY is none, download, upload or public',
      );
    return { name, access: access === 'none' ? 'private' : access };
  });
}
