/** What a destination has under a version ID. */
import { randomUUID } from 'node:crypto';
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
export async function inspectVersion(destination: Destination, key: string, versionId: string): Promise<Found> {
  const { found, error } = await head(destination, key, versionId);
  if (error === undefined || destination.protocol === 'plain') return found;
  // A proxy or an expired token causes the same statuses, but also for a version that does not exist.
  if ((await head(destination, key, randomUUID())).found !== 'absent') throw error;
  // 400 is also the response to a request that was signed before the client knew the region.
  return found === 'marker' ? found : (await head(destination, key, versionId)).found;
}

/** With the error whose status suggests that the version exists. */
async function head(
  destination: Destination,
  ownKey: string,
  versionId: string,
): Promise<{ found: Found; error?: Error }> {
  const { s3, bucket, key = ownKey, protocol, signal } = destination;
  // Without the first, a destination that replicates back would answer with this server's own copy.
  const headers = { 'x-minio-source-proxy-request': 'false', 'x-amz-tagging-directive': 'ACCESS' };
  try {
    return { found: await s3.head(bucket, key, { versionId, signal, headers: protocol === 'plain' ? {} : headers }) };
  } catch (error) {
    if (!isS3Error(error)) throw error;
    if (error.status === 404) return { found: 'absent' };
    if (error.status === 405) return { found: 'marker', error };
    if (error.status === 400 && protocol !== 'plain')
      return { found: namesMts(error.fields.Server) ? 'sealed-on-mts' : 'sealed', error };
    throw error;
  }
}
