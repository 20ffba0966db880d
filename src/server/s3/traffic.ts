/**
 * S3 API counters since startup: requests, errors, bytes and time to first byte, by operation and by bucket. Counting a
 * request takes a few additions; reports are computed on demand.
 */
import { charges } from '../../shared/base/index.js';
import { getOrInsert } from '../../shared/base/index.js';
import type { Resource } from './errors.js';
import type { OperationName } from './operations.js';

/**
 * Upper bounds of the histogram of the time to first byte, in seconds. Those from 0.05 up are the same as MinIO's. The
 * smaller ones are added because a healthy server responds in less than 0.05 seconds.
 */
export const FIRST_BYTE_BOUNDS_SECONDS = [
  0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
] as const;

/** Counters of one operation. All but `inflight` only grow. */
export interface OperationCounts {
  requests: number;
  errors4xx: number;
  errors5xx: number;
  /** Aborted by the client before the response was complete. */
  canceled: number;
  inflight: number;
  receivedBytes: number;
  sentBytes: number;
  /** Non-cumulative histogram of time to first byte, with one more entry than there are bounds. */
  readonly firstByte: number[];
}

/** Why a request was rejected before routing. */
export type Rejection = 'auth' | 'header' | 'timestamp' | 'invalid';

export interface TrafficReport {
  /** By MinIO's handler names, e.g. `PutObjectPart`. */
  readonly operations: Readonly<Record<string, OperationCounts>>;
  readonly buckets: Readonly<Record<string, Readonly<Record<string, OperationCounts>>>>;
  readonly rejected: Readonly<Record<Rejection, number>>;
  /** Requests refused for lack of each resource. */
  readonly overloaded: Readonly<Record<Resource, number>>;
  /**
   * Requests that wait because of the limit on concurrent requests, for memory, or because an administrator has frozen
   * the S3 API.
   */
  readonly waiting: number;
}

/** A request in flight. */
export interface BegunRequest {
  readonly operation: OperationName;
  readonly bucket: string;
}

/** Maximum number of buckets with their own counters; further buckets count only in the totals. */
const BUCKETS_MAX = 5000;

/** MinIO's handler names, where they differ from the S3 operation names. Metric labels and traces use them. */
const MINIO_NAMES: Partial<Record<OperationName, string>> = {
  UploadPart: 'PutObjectPart',
  UploadPartCopy: 'CopyObjectPart',
  CreateMultipartUpload: 'NewMultipartUpload',
  ListParts: 'ListObjectParts',
  DeleteObjects: 'DeleteMultipleObjects',
  PostObject: 'PostPolicyBucket',
  CreateBucket: 'PutBucket',
  ListObjects: 'ListObjectsV1',
  GetObjectAcl: 'GetObjectACL',
  PutObjectAcl: 'PutObjectACL',
  GetBucketAcl: 'GetBucketACL',
  PutBucketAcl: 'PutBucketACL',
  GetObjectLockConfiguration: 'GetBucketObjectLockConfig',
  PutObjectLockConfiguration: 'PutBucketObjectLockConfig',
  GetBucketReplication: 'GetBucketReplicationConfig',
};

export function minioName(operation: OperationName): string {
  return MINIO_NAMES[operation] ?? operation;
}

interface Served {
  readonly status: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  /** From the request headers to the first byte of the response; undefined if none was sent. */
  readonly firstByteMs: number | undefined;
  readonly isCanceled: boolean;
}

const noOverloads = (): Record<Resource, number> => ({ requests_max: 0, memory: 0, files: 0 });

export class Traffic {
  /** Requests that wait for admission. */
  queued = 0;
  readonly #overloaded = noOverloads();
  readonly #operations = new Map<OperationName, OperationCounts>();
  readonly #buckets = new Map<string, Map<OperationName, OperationCounts>>();
  readonly #rejected: Record<Rejection, number> = { auth: 0, header: 0, timestamp: 0, invalid: 0 };
  readonly #inflight = new Set<BegunRequest>();

  begin(request: BegunRequest): void {
    getOrInsert(this.#operations, request.operation, noCounts).inflight++;
    this.#inflight.add(request);
  }

  /**
   * Call once for each `begin`. A bucket gets its own counters only after a request to it has succeeded. Otherwise
   * clients could create counters for any number of bucket names that do not exist.
   */
  end(request: BegunRequest, served: Served): void {
    const { operation, bucket } = request;
    this.#inflight.delete(request);
    const counts = getOrInsert(this.#operations, operation, noCounts);
    counts.inflight--;
    add(counts, served);
    if (bucket === '') return;
    let ofBucket = this.#buckets.get(bucket);
    if (ofBucket === undefined) {
      if (served.status >= 300 || this.#buckets.size >= BUCKETS_MAX) return;
      ofBucket = new Map();
      this.#buckets.set(bucket, ofBucket);
    }
    add(getOrInsert(ofBucket, operation, noCounts), served);
  }

  reject(reason: Rejection): void {
    this.#rejected[reason]++;
  }

  overload(resource: Resource): void {
    this.#overloaded[resource]++;
  }

  report(frozen = 0): TrafficReport {
    const buckets = new Map([...this.#buckets].map(([bucket, operations]) => [bucket, named(operations)]));
    for (const { operation, bucket } of this.#inflight) {
      if (bucket === '') continue;
      const operations = buckets.get(bucket) ?? {};
      buckets.set(bucket, operations);
      (operations[minioName(operation)] ??= noCounts()).inflight++;
    }
    return {
      operations: named(this.#operations),
      buckets: Object.fromEntries(buckets),
      rejected: { ...this.#rejected },
      overloaded: { ...this.#overloaded },
      waiting: frozen + this.queued + charges.waitingCount,
    };
  }
}

/** Merges the reports of several processes. */
export function sumTraffic(reports: readonly TrafficReport[]): TrafficReport {
  const buckets = new Set(reports.flatMap((report) => Object.keys(report.buckets)));
  const rejected = { auth: 0, header: 0, timestamp: 0, invalid: 0 };
  const overloaded = noOverloads();
  for (const report of reports) {
    for (const reason of Object.keys(rejected) as Rejection[]) rejected[reason] += report.rejected[reason];
    for (const name of Object.keys(overloaded) as Resource[]) overloaded[name] += report.overloaded[name];
  }
  return {
    operations: sumOperations(reports.map(({ operations }) => operations)),
    buckets: Object.fromEntries(
      [...buckets].map((bucket) => [bucket, sumOperations(reports.map((report) => report.buckets[bucket] ?? {}))]),
    ),
    rejected,
    overloaded,
    waiting: reports.reduce((sum, { waiting }) => sum + waiting, 0),
  };
}

function sumOperations(all: readonly TrafficReport['operations'][]): Record<string, OperationCounts> {
  const sums: Record<string, OperationCounts> = {};
  for (const [name, counts] of all.flatMap((operations) => Object.entries(operations))) {
    const sum = (sums[name] ??= noCounts());
    for (const field of COUNTED) sum[field] += counts[field];
    counts.firstByte.forEach((count, bound) => (sum.firstByte[bound] = (sum.firstByte[bound] ?? 0) + count));
  }
  return sums;
}

const COUNTED = ['requests', 'errors4xx', 'errors5xx', 'canceled', 'inflight', 'receivedBytes', 'sentBytes'] as const;

function noCounts(): OperationCounts {
  const firstByte = new Array<number>(FIRST_BYTE_BOUNDS_SECONDS.length + 1).fill(0);
  return {
    requests: 0,
    errors4xx: 0,
    errors5xx: 0,
    canceled: 0,
    inflight: 0,
    receivedBytes: 0,
    sentBytes: 0,
    firstByte,
  };
}

/** The report of a process that has exited, with no requests in flight. */
export function endedTraffic({ operations, buckets, rejected, overloaded }: TrafficReport): TrafficReport {
  const idle = (all: TrafficReport['operations']): TrafficReport['operations'] =>
    Object.fromEntries(Object.entries(all).map(([name, counts]) => [name, { ...counts, inflight: 0 }]));
  return {
    operations: idle(operations),
    buckets: Object.fromEntries(Object.entries(buckets).map(([bucket, all]) => [bucket, idle(all)])),
    rejected,
    overloaded,
    waiting: 0,
  };
}

function add(counts: OperationCounts, { status, receivedBytes, sentBytes, firstByteMs, isCanceled }: Served): void {
  counts.requests++;
  counts.receivedBytes += receivedBytes;
  counts.sentBytes += sentBytes;
  if (isCanceled) counts.canceled++;
  else if (status >= 500) counts.errors5xx++;
  else if (status >= 400) counts.errors4xx++;
  if (firstByteMs === undefined) return;
  let bound = 0;
  while (bound < FIRST_BYTE_BOUNDS_SECONDS.length && firstByteMs > (FIRST_BYTE_BOUNDS_SECONDS[bound] ?? 0) * 1000)
    bound++;
  counts.firstByte[bound] = (counts.firstByte[bound] ?? 0) + 1;
}

function named(operations: ReadonlyMap<OperationName, OperationCounts>): Record<string, OperationCounts> {
  return Object.fromEntries(
    [...operations].map(([operation, counts]) => [
      minioName(operation),
      { ...counts, firstByte: [...counts.firstByte] },
    ]),
  );
}
