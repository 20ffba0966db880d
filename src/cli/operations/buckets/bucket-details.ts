/**
 * Fetches a bucket's full configuration for `stat`. These calls are numerous but rarely made, so the AWS SDK parses
 * their responses. The S3 client sends the requests.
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
import { readText, silenceSdk, type S3 } from '../../../shared/client/index.js';

/**
 * A member is undefined if it is not configured, not supported by the server, or not readable with these credentials.
 */
export interface BucketDetails {
  readonly location: string;
  readonly versioning: { readonly status: string; readonly mfaDelete: string };
  readonly encryption: ServerSideEncryptionByDefault | undefined;
  readonly objectLock: ObjectLockConfiguration | undefined;
  readonly replication: ReplicationConfiguration | undefined;
  /** The policy's JSON. */
  readonly policy: string | undefined;
  readonly tags: Readonly<Record<string, string>> | undefined;
  readonly lifecycle: readonly LifecycleRule[] | undefined;
  readonly notification: Omit<NotificationConfiguration, 'EventBridgeConfiguration'>;
  readonly usage: BucketUsage | undefined;
}

/** As of the server's last scan. */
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
  const location = await s3.locationOf(bucket).catch(() => s3.regionFor(bucket));
  const sdk = sdkFor(s3, bucket);
  const Bucket = bucket;
  const orNone = <T>(answer: Promise<T>): Promise<T | undefined> => answer.catch(() => undefined);
  try {
    const [versioning, encryption, lock, replication, policy, tagging, lifecycle, notification, usage] =
      await Promise.all([
        orNone(sdk.send(new GetBucketVersioningCommand({ Bucket }))),
        orNone(sdk.send(new GetBucketEncryptionCommand({ Bucket }))),
        orNone(sdk.send(new GetObjectLockConfigurationCommand({ Bucket }))),
        orNone(sdk.send(new GetBucketReplicationCommand({ Bucket }))),
        orNone(sdk.send(new GetBucketPolicyCommand({ Bucket }))),
        orNone(sdk.send(new GetBucketTaggingCommand({ Bucket }))),
        orNone(sdk.send(new GetBucketLifecycleConfigurationCommand({ Bucket }))),
        orNone(sdk.send(new GetBucketNotificationConfigurationCommand({ Bucket }))),
        orNone(usageOf(s3, bucket)),
      ]);
    const { LambdaFunctionConfigurations, TopicConfigurations, QueueConfigurations } = notification ?? {};
    return {
      location,
      versioning: { status: versioning?.Status ?? '', mfaDelete: versioning?.MFADelete ?? '' },
      encryption: encryption?.ServerSideEncryptionConfiguration?.Rules?.[0]?.ApplyServerSideEncryptionByDefault,
      objectLock: lock?.ObjectLockConfiguration,
      replication: replication?.ReplicationConfiguration,
      policy: policy?.Policy,
      tags:
        tagging?.TagSet === undefined
          ? undefined
          : Object.fromEntries(tagging.TagSet.map(({ Key = '', Value = '' }) => [Key, Value])),
      lifecycle: lifecycle?.Rules,
      notification: { LambdaFunctionConfigurations, TopicConfigurations, QueueConfigurations },
      usage,
    };
  } finally {
    sdk.destroy();
  }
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
