/** Sends a delete marker, or the permanent deletion of a version. */
import {
  exchange,
  isS3Error,
  protocolHeaders,
  sendMarker,
  type Destination,
  type Outcome,
} from '../../../shared/client/index.js';
import { nsToRfc3339, type DeleteMarker } from '../../../shared/format/index.js';
import { inspectVersion } from './inspect.js';

/**
 * Throws S3Error, ConnectionError.
 * @param confirm called once the destination is known to lack the marker; throws to cancel the sending
 */
export async function sendDeleteMarker(
  destination: Destination,
  key: string,
  marker: DeleteMarker,
  confirm?: () => Promise<void>,
): Promise<Outcome> {
  if (destination.protocol === 'plain') {
    const headers = await exchange(destination, key, { method: 'DELETE', attempts: 1 });
    return { wasSent: true, versionId: headers['x-amz-version-id']?.toString() };
  }
  // If MinIO already has the marker, the request that creates the marker deletes it instead. So look for it first.
  const { versionId } = marker;
  if ((await inspectVersion(destination, key, versionId)) === 'marker') return { wasSent: false, versionId };
  await confirm?.();
  await sendMarker(destination, key, { versionId, modTime: nsToRfc3339(marker.modTimeNs) });
  return { wasSent: true, versionId };
}

/**
 * Permanently deletes a version on the destination. Also succeeds if the destination lacks the version. Throws S3Error,
 * ConnectionError.
 * @param deletedNs a destination that runs mts keeps its null version if that was written after this time
 */
export async function deleteVersion(
  destination: Destination,
  key: string,
  versionId: string,
  deletedNs?: bigint,
): Promise<void> {
  const headers = {
    ...protocolHeaders(destination),
    'x-minio-source-mtime': deletedNs ? nsToRfc3339(deletedNs) : undefined,
  };
  try {
    await exchange(destination, key, { method: 'DELETE', query: { versionId }, headers });
  } catch (error) {
    if (!isS3Error(error, 'NoSuchKey', 'NoSuchVersion')) throw error;
  }
}
