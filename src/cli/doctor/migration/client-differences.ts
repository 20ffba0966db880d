/**
 * The differences from MinIO that a client notices only if it sends certain requests. A table in the documentation is
 * generated from each list below.
 */
export type DifferenceRow = readonly [subject: string, onMinio: string, onMts: string];

export const CLIENT_DIFFERENCES = {
  s3: [
    [
      'An unsupported operation, such as `DeleteObjectAnnotation`',
      'May run as another operation',
      '501 `NotImplemented`',
    ],
    ['`WriteGetObjectResponse`', '400 `BadRequest`', '412 `PreconditionFailed`'],
    ['`PutObject` with a wrong MD5 or SHA512 checksum', '200', '400 `BadDigest`'],
    ['`PutBucketWebsite`', '400 `MalformedXML`', '200'],
    ['`DeleteBucketWebsite`', '200', '204'],
    ['`DeleteBucketWebsite` signed for another region', '200', '400 `AuthorizationHeaderMalformed`'],
    ['`PutBucketCors`, `DeleteBucketCors`', '501 `NotImplemented`', '200, 204'],
    ['`PutBucketLogging`, `PutBucketOwnershipControls`, `PutPublicAccessBlock`', '400 `MalformedXML`', '200'],
    ['`DeleteBucketOwnershipControls`, `DeletePublicAccessBlock`', '409 `BucketNotEmpty`', '204'],
    [
      '`GetBucketOwnershipControls`, `GetPublicAccessBlock` without a configuration',
      '501 `NotImplemented`',
      '404 `OwnershipControlsNotFoundError`, 404 `NoSuchPublicAccessBlockConfiguration`',
    ],
    ['`PutBucketReplication` with an invalid rule', '400 `InvalidRequest`', '400 `InvalidArgument`'],
    ['`DeleteBucketReplication` without a configuration', '404 `XMinioAdminRemoteTargetNotFoundError`', '200'],
    [
      '`DeleteObjects` signed for another region',
      '200, with an error for each key',
      '400 `AuthorizationHeaderMalformed`',
    ],
    [
      'Any operation that MinIO refuses otherwise when it is signed for another region',
      '400, 400 `MissingFields`, 501 `NotImplemented`',
      '400 `AuthorizationHeaderMalformed`',
    ],
  ],
  behavior: [
    ['An unsigned `x-amz-` header that affects the request', 'Accepted', 'Refused'],
    ['An unknown element in a bucket configuration', 'Often ignored', '`MalformedXML`'],
    [
      'A prefix whose objects are all deleted',
      'In `CommonPrefixes` while noncurrent versions remain',
      'Omitted, as on Amazon S3',
    ],
  ],
  lock: [
    ['An operation that a lock forbids', '400 `InvalidRequest`', '403 `AccessDenied`'],
    ['Enabling object lock on an existing bucket', '409 `InvalidBucketState`', 'Allowed if versioning is enabled'],
    [
      'Default retention of 0 days, with both days and years, or with an unknown mode',
      '`InvalidArgument`',
      '`InvalidRetentionPeriod` or `MalformedXML`',
    ],
    ['Headers with an unknown mode, an incomplete retention or a past date', '`InvalidRequest`', '`InvalidArgument`'],
    ['New object with a legal hold, in a bucket with default retention', 'No retention is applied', 'Both are applied'],
    ['Suspending versioning', '400 `InvalidBucketState`', '409 `InvalidBucketState`'],
  ],
  select: [
    ['`<>`, `||`, `CASE`, `NOT IN`', 'Error', 'Supported'],
    ['Comparison with `NULL` or `MISSING`', '`NULL = NULL` and `NULL != 1` are true; `<` and `>` fail', 'Unknown'],
    ['`NULLIF(1, 1)`; `SUM` of no records', '`1`; `0`', '`NULL`'],
    ['An aggregate inside a function, such as `COALESCE(SUM(x), 0)`', 'Sees no records', 'Computed'],
    ['An empty field or a word compared with a number', 'Error', 'See [Values](reference/s3-select.md#values)'],
    ['Integers beyond 2^53 in literals and JSON output', 'Rounded', 'Exact'],
    ['Integer overflow', 'Wraps around', 'Error'],
    ['Equality of floats', 'Within 0.000001', 'Exact'],
    ['A computed float of one million in CSV', '`1e+06`', '`1000000`'],
    ['Timestamp output', 'Drops trailing zero parts', 'Keeps its precision'],
    ['January 31 plus one month', 'Early March', 'The last day of February'],
    ['`DATE_DIFF(month, ...)`', 'Month boundaries', 'Complete months'],
    ['Unquoted names', 'Case-sensitive', 'Any letter case'],
    ['Two output columns with one name in JSON', 'Duplicate keys', 'The second is named by position'],
    ['A title row or a wrong delimiter', 'Read as data', 'Error'],
    ['`ScanRange`', 'Cuts records at the byte offsets', 'Whole records'],
    ['`ZSTD`, `LZ4`, `S2` and `SNAPPY` as `CompressionType`', 'Supported', '`NotImplemented`'],
    ['Parquet', 'Needs `MINIO_API_SELECT_PARQUET=on`', 'Always available'],
  ],
  metrics: [
    ['Series whose value is 0', 'Many are omitted', 'Exported'],
    ['`ttfb_seconds_distribution` histograms', 'Start at 50 ms', 'Have additional buckets below 50 ms'],
    ['Go runtime metrics', 'Exported', 'Only `go_routine_total`, which counts threads; `/debug/go` is empty'],
    ['`minio_cluster_usage_buckets_since_last_update_seconds`', 'Nanoseconds', 'Seconds'],
    ['`minio_bucket_api_traffic_received_bytes`', 'Response bytes', 'Request bytes'],
    [
      'CPU, network and block device rates',
      'Sampled in the background',
      'Since the previous sample, or since boot for the first. A scrape takes a new sample if the previous one is at least 10 s old',
    ],
    [
      '`ilm_expiry_missed_*`, `ilm_expiry_num_workers`',
      'Exported',
      'Absent: mts never drops an expiration and has no pool of expiry workers',
    ],
    [
      'A lifecycle rule that deletes all versions',
      'Has its own action counter',
      'Counts in `action_count_delete_version_action`, once for each version',
    ],
    [
      '`minio_cluster_ilm_transitioned_*`',
      'Need a configured tier and a scan cycle',
      'Appear once a scan cycle has found an object on a tier',
    ],
    [
      '`minio_bucket_replication_proxied_*_failures`',
      'No `bucket` label in version 2, so the series of different buckets collide',
      'Have a `bucket` label',
    ],
    ['The `endpoint` label of a webhook', 'Its URL', 'Omits the credentials and the query'],
    ['The bucket endpoint', 'At most 100 buckets', 'All buckets'],
    ['Version 1 (`/minio/prometheus/metrics`) and the OpenMetrics format', 'Supported', 'Not supported'],
  ],
  sftp: [
    ['Rename; setting mode or times', 'Unsupported', 'Succeed'],
    ['Removing a directory that is not empty', 'Deletes its objects', 'Fails'],
    [
      'Stat of a missing name',
      'A directory, so `put FILE BUCKET/NEW` stores `NEW/FILE`',
      '"No such file", so it stores `NEW`. Write `BUCKET/NEW/` for a directory.',
    ],
    ['Event of an upload', '`s3:ObjectCreated:CompleteMultipartUpload`', '`s3:ObjectCreated:Put`'],
  ],
} satisfies Record<string, readonly DifferenceRow[]>;
