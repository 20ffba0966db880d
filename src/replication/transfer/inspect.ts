/** What a destination has under a version ID. */
import { isS3Error, type ObjectHead } from '../../client/index.js';
import type { Destination } from './destination.js';

/**
 * `marker`: a delete marker, or a version whose deletion there awaits replication. `sealed`: an SSE-C object, which
 * shows nothing without its key; `sealed-on-mts` where the destination runs mts.
 */
export type Found = ObjectHead | 'absent' | 'marker' | 'sealed' | 'sealed-on-mts';

/** @param server the `Server` header of a response */
const namesMts = (server: unknown): boolean => typeof server === 'string' && server.startsWith('mts');

export const isOnMts = (found: Found): boolean =>
  typeof found === 'object' ? namesMts(found.headers['server']) : found === 'sealed-on-mts';

/** Throws S3Error, ConnectionError. */
export async function inspectVersion(destination: Destination, ownKey: string, versionId: string): Promise<Found> {
  const { s3, bucket, key = ownKey, protocol, signal } = destination;
  // Without the first, a destination that replicates back would answer with this server's own copy.
  const headers = { 'x-minio-source-proxy-request': 'false', 'x-amz-tagging-directive': 'ACCESS' };
  try {
    return await s3.head(bucket, key, { versionId, signal, headers: protocol === 'plain' ? {} : headers });
  } catch (error) {
    if (!isS3Error(error)) throw error;
    if (error.status === 404) return 'absent';
    if (error.status === 405) return 'marker';
    if (error.status === 400 && protocol !== 'plain') return namesMts(error.fields.Server) ? 'sealed-on-mts' : 'sealed';
    throw error;
  }
}
