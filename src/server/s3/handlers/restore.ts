/** RestoreObject: temporarily copies the data of a transitioned version from its tier back to the drives. */
import { parseRestoreDays } from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import type { Handler } from '../handler.js';
import type { PutVersionDocumentParameters } from '../parameters/bucket.js';
import { namedVersion } from '../parameters/values.js';
import { readDocument } from '../request/document-body.js';
import { asMethodNotAllowed } from './delete-marker.js';

export const restoreObject: Handler<PutVersionDocumentParameters> = async ({ store }, request, parameters) => {
  const days = parseRestoreDays(await readDocument(request.body, parameters.claims));
  const versionId = namedVersion(parameters.version);
  const { before } = await store
    .requestRestore(request.bucket, request.key, {
      days,
      versionId,
      onAccepted: (info) => request.publish('s3:ObjectRestore:Post', info),
    })
    .catch(asMethodNotAllowed(versionId));
  if (before === 'local')
    throw new S3Error('InvalidObjectState', 'The object is not in a tier, so there is nothing to restore.');
  if (before === 'ongoing') throw new S3Error('RestoreAlreadyInProgress');
  return { status: before === 'restored' ? 200 : 202 };
};
