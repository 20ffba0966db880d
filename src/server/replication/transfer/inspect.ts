/** What a destination has under a version ID. */
import { randomUUID } from 'node:crypto';
import {
  INSPECTION_HEADERS,
  isS3Error,
  shownByError,
  versionsOfKey,
  type Destination,
  type ObjectHead,
  type VersionEntry,
} from '../../../shared/client/index.js';

/**
 * `marker`: a delete marker, or a version whose deletion there awaits replication. `sealed`: an SSE-C object, which
 * shows nothing without its key.
 */
export type Found = ObjectHead | 'absent' | 'marker' | 'sealed';

/** `unknown`: the credentials may not read the version. */
export type Lookup = Found | 'unknown';

/** A destination whose software is unknown gets the workarounds for MinIO, which mts accepts too. */
export const isMts = ({ s3 }: Destination): boolean => s3.product === 'mts';

/** Throws S3Error, ConnectionError. */
export async function inspectVersion(destination: Destination, key: string, versionId: string): Promise<Found> {
  const { found, error } = await head(destination, key, versionId);
  if (error === undefined || destination.protocol === 'plain') return found;
  // The status suggests a delete marker or an SSE-C object, but a proxy or an expired token can cause it too. Trust it
  // only if a random version ID is reported as absent.
  if ((await head(destination, key, randomUUID())).found !== 'absent') throw error;
  // Ask again: 400 is also the response to a request that was signed before the client knew the region.
  return found === 'marker' ? found : (await head(destination, key, versionId)).found;
}

/** The versions of one key, or `unknown` if the credentials may not list them. Throws S3Error, ConnectionError. */
export async function* listedVersions(
  { s3, bucket, signal }: Destination,
  key: string,
): AsyncGenerator<VersionEntry | 'unknown', void> {
  try {
    yield* versionsOfKey(s3, bucket, key, signal);
  } catch (error) {
    if (!isS3Error(error, 'AccessDenied')) throw error;
    yield 'unknown';
  }
}

/** Sends a HEAD. `error` is set if `found` was only inferred from an error status, such as 405 for a delete marker. */
async function head(
  destination: Destination,
  ownKey: string,
  versionId: string,
): Promise<{ found: Found; error?: Error }> {
  const { s3, bucket, key = ownKey, protocol, signal } = destination;
  const headers = protocol === 'plain' ? {} : INSPECTION_HEADERS;
  try {
    return { found: await s3.head(bucket, key, { versionId, signal, headers }) };
  } catch (error) {
    const found = shownByError(error);
    if (found === 'sealed' && protocol === 'plain') throw error;
    return found === 'absent' ? { found } : { found, error: error as Error };
  }
}
