/** Finds out what a destination (the remote bucket that versions are sent to) stores under a key and version ID. */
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
 * `marker`: a delete marker, or a version that was deleted on the destination, which has yet to replicate that
 * deletion. `sealed`: an SSE-C object, whose metadata a HEAD does not return without the customer's key.
 */
export type Found = ObjectHead | 'absent' | 'marker' | 'sealed';

/** `unknown`: the credentials may not read the version. */
export type Lookup = Found | 'unknown';

/**
 * True if the destination is known to run mts. If its software is unknown, callers treat it as MinIO. That is safe,
 * because their workarounds for MinIO also work on mts.
 */
export const isMts = ({ s3 }: Destination): boolean => s3.product === 'mts';

/** Throws S3Error, ConnectionError. */
export async function inspectVersion(destination: Destination, key: string, versionId: string): Promise<Found> {
  const { found, error } = await head(destination, key, versionId);
  if (error === undefined || destination.protocol === 'plain') return found;
  // The error status suggests a delete marker (405) or an SSE-C object (400), but a proxy or an expired token can cause
  // such a status too. Trust the status only if a HEAD for a random version ID reports that version as absent.
  if ((await head(destination, key, randomUUID())).found !== 'absent') throw error;
  // For `sealed`, repeat the HEAD, because 400 is also the response to a request that was signed before the client knew
  // the region.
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
