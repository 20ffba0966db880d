/** Sends a delete marker, or the permanent deletion of a version. */
import { isS3Error } from '../../../shared/client/index.js';
import { nsToRfc3339, type DeleteMarker } from '../../../shared/format/index.js';
import { exchange, protocolHeaders, type Destination, type Outcome } from './destination.js';
import { inspectVersion } from './inspect.js';

/** Throws S3Error, ConnectionError. @param confirm called after the destination was found to lack it; throws to stop */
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
  // On MinIO the same request removes a marker that exists, so it is never sent without looking first.
  const { versionId } = marker;
  if ((await inspectVersion(destination, key, versionId)) === 'marker') return { wasSent: false, versionId };
  await confirm?.();
  await writeDeleteMarker(destination, key, marker);
  return { wasSent: true, versionId };
}

/** Only for a destination that is known to lack the marker. Throws S3Error, ConnectionError. */
export async function writeDeleteMarker(destination: Destination, key: string, marker: DeleteMarker): Promise<void> {
  const { versionId } = marker;
  const headers = {
    ...protocolHeaders(destination),
    'x-minio-source-deletemarker': 'true',
    'x-minio-source-mtime': nsToRfc3339(marker.modTimeNs),
  };
  await exchange(destination, key, { method: 'DELETE', query: { versionId }, headers, attempts: 1 });
}

/**
 * Succeeds also where the destination lacks the version. Throws S3Error, ConnectionError.
 * @param deletedNs mts keeps a null version that was written after this time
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
