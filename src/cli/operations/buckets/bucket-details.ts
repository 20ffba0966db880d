/**
 * Fetches a bucket's full configuration for `stat`. mts's own S3 client sends the requests. The AWS SDK only builds
 * their queries and parses the responses, which saves writing a parser for each of these rarely used documents.
 */
import {
  GetBucketEncryptionCommand,
  GetBucketLifecycleConfigurationCommand,
  GetBucketNotificationConfigurationCommand,
  GetBucketPolicyCommand,
  GetBucketReplicationCommand,
  GetBucketTaggingCommand,
  GetBucketVersioningCommand,
  GetObjectLockConfigurationCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import type {
  LifecycleRule,
  NotificationConfiguration,
  ObjectLockConfiguration,
  ReplicationConfiguration,
  ServerSideEncryptionByDefault,
} from '@aws-sdk/client-s3';
import { isS3Error, readText, silenceSdk, type S3 } from '../../../shared/client/index.js';

type Unknown = 'unknown';

/** A member is undefined if it is not configured or not supported by the server, and `unknown` if its request has failed. */
export interface BucketDetails {
  readonly location: string;
  readonly versioning: { readonly status: string; readonly mfaDelete: string } | Unknown;
  readonly encryption: ServerSideEncryptionByDefault | undefined | Unknown;
  readonly objectLock: ObjectLockConfiguration | undefined | Unknown;
  readonly replication: ReplicationConfiguration | undefined | Unknown;
  readonly policy: { readonly json: string } | undefined | Unknown;
  readonly tags: Readonly<Record<string, string>> | undefined | Unknown;
  readonly lifecycle: readonly LifecycleRule[] | undefined | Unknown;
  readonly notification: Omit<NotificationConfiguration, 'EventBridgeConfiguration'> | undefined | Unknown;
  /** Undefined if the server does not report the bucket's usage to this user, or if the request has failed. */
  readonly usage: BucketUsage | undefined;
}

/** A bucket's size and object counts, as of the server's last scan. */
export interface BucketUsage {
  readonly size: number;
  readonly objectsCount: number;
  readonly versionsCount: number;
  readonly deleteMarkersCount: number;
  readonly objectsSizesHistogram: Readonly<Record<string, number>> | null;
  readonly objectsVersionsHistogram: Readonly<Record<string, number>> | null;
  readonly [other: string]: unknown;
}

/** Sends the requests concurrently. */
export async function bucketDetails(s3: S3, bucket: string): Promise<BucketDetails> {
  const location = await s3.locationOf(bucket).catch(() => 'unknown');
  const sdk = sdkFor(s3, bucket);
  const Bucket = bucket;
  try {
    const [versioning, encryption, objectLock, replication, policy, tags, lifecycle, notification, usage] =
      await Promise.all([
        setting(sdk.send(new GetBucketVersioningCommand({ Bucket })), ({ Status, MFADelete }) => ({
          status: Status ?? '',
          mfaDelete: MFADelete ?? '',
        })),
        setting(
          sdk.send(new GetBucketEncryptionCommand({ Bucket })),
          (output) => output.ServerSideEncryptionConfiguration?.Rules?.[0]?.ApplyServerSideEncryptionByDefault,
        ),
        setting(
          sdk.send(new GetObjectLockConfigurationCommand({ Bucket })),
          (output) => output.ObjectLockConfiguration,
        ),
        setting(sdk.send(new GetBucketReplicationCommand({ Bucket })), (output) => output.ReplicationConfiguration),
        setting(sdk.send(new GetBucketPolicyCommand({ Bucket })), ({ Policy: json }) =>
          json === undefined ? undefined : { json },
        ),
        setting(
          sdk.send(new GetBucketTaggingCommand({ Bucket })),
          ({ TagSet }) => TagSet && Object.fromEntries(TagSet.map(({ Key = '', Value = '' }) => [Key, Value])),
        ),
        setting(sdk.send(new GetBucketLifecycleConfigurationCommand({ Bucket })), (output) => output.Rules),
        setting(sdk.send(new GetBucketNotificationConfigurationCommand({ Bucket })), (output) => output),
        usageOf(s3, bucket).catch(() => undefined),
      ]);
    return {
      location,
      versioning: versioning ?? { status: '', mfaDelete: '' },
      encryption,
      objectLock,
      replication,
      policy,
      tags,
      lifecycle,
      notification,
      usage,
    };
  } finally {
    sdk.destroy();
  }
}

function setting<Output, T>(response: Promise<Output>, read: (output: Output) => T): Promise<T | undefined | Unknown> {
  return response.then(read, (error: unknown) =>
    isS3Error(error) && [404, 501].includes(error.status) && error.code !== 'NoSuchBucket' ? undefined : 'unknown',
  );
}

function sdkFor(s3: S3, bucket: string): S3Client {
  silenceSdk();
  const handle = async ({ query }: { readonly query: Record<string, string> }) => {
    const { status, headers, body } = await s3.request({ method: 'GET', bucket, query });
    return { response: { statusCode: status, headers, body } };
  };
  return new S3Client({
    // Only the query of the SDK's request is used, not its address or signature.
    endpoint: s3.alias.url,
    region: 'us-east-1',
    credentials: { accessKeyId: 'unused', secretAccessKey: 'unused' },
    defaultsMode: 'standard',
    forcePathStyle: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: { handle },
    maxAttempts: 1,
  });
}

/** Uses the MinIO admin API, which other servers do not support. */
async function usageOf(s3: S3, bucket: string): Promise<BucketUsage | undefined> {
  const answer = await s3.request({
    method: 'GET',
    plainPath: '/minio/admin/v3/datausageinfo',
    query: { capacity: 'false' },
    attempts: 1,
  });
  const parsed = JSON.parse(await readText(answer.body)) as { bucketsUsageInfo?: Record<string, BucketUsage> };
  return parsed.bucketsUsageInfo?.[bucket];
}
