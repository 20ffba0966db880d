/** The destination of a bucket's access log, and the keys of its log objects. */
import type { BucketLogging } from '../../../shared/bucket/index.js';
import { OWNER_ID } from '../handlers/listing-entries.js';

export interface LogDestination {
  readonly logging: BucketLogging;
  readonly bucket: string;
  /** The key prefix. Lines with the same destination share objects. */
  readonly folder: string;
  /** The date of all lines for this destination, such as `2026-05-04`. Set only if partitioned by event time. */
  readonly day: string | undefined;
}

interface LoggedRequest {
  /** The bucket of the request. */
  readonly source: string;
  readonly region: string;
  readonly startedMs: number;
}

export function destinationOf(logging: BucketLogging, { source, region, startedMs }: LoggedRequest): LogDestination {
  const { targetBucket: bucket, targetPrefix, partitionedBy } = logging;
  if (partitionedBy === undefined) return { logging, bucket, folder: targetPrefix, day: undefined };
  const folder = `${targetPrefix}${OWNER_ID}/${region || 'us-east-1'}/${source}/`;
  if (partitionedBy === 'DeliveryTime') return { logging, bucket, folder, day: undefined };
  const day = new Date(startedMs).toISOString().slice(0, 10);
  return { logging, bucket, folder: `${folder}${foldersOf(day)}`, day };
}

/** @param unique distinguishes objects that several processes write in the same second */
export function logKey({ logging, folder, day }: LogDestination, nowMs: number, unique: string): string {
  if (day !== undefined) return `${folder}${day}-00-00-00-${unique}`;
  const time = new Date(nowMs).toISOString().slice(0, 19).replace(/[T:]/g, '-');
  return `${folder}${logging.partitionedBy === undefined ? '' : foldersOf(time.slice(0, 10))}${time}-${unique}`;
}

const foldersOf = (day: string): string => `${day.replaceAll('-', '/')}/`;
