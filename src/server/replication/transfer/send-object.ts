/** Sends an object version that is stored on drives. */
import { sendVersion, TransferRefusal, type Destination, type Outcome } from '../../../shared/client/index.js';
import { nsToRfc3339 } from '../../../shared/format/index.js';
import { sealedKeyHeaders, timeHeaders } from './headers.js';
import { describeStored, type OutgoingObject } from './outgoing.js';

/**
 * Takes no lock on the object. Throws S3Error, ConnectionError, TransferRefusal, and any error of reading the object.
 */
export async function sendObject(destination: Destination, object: OutgoingObject): Promise<Outcome> {
  const { version } = object;
  const isSealed = object.encryption === 'SSE-C';
  if (isSealed && destination.protocol !== 'replica')
    throw new TransferRefusal('an SSE-C object can be sent only as a replica, to MinIO or mts');
  return sendVersion(destination, {
    ...object,
    description: describeStored(object),
    versionId: version.versionId,
    modTime: nsToRfc3339(version.modTimeNs),
    headers: {
      ...(isSealed && sealedKeyHeaders(version.metaSys)),
      ...(destination.protocol !== 'plain' && timeHeaders(version)),
    },
  });
}
