/** CopyObject from a replication source: changes tags, lock and metadata of a version without creating a new one. */
import type { ObjectInfo } from '../../../engine/store/index.js';
import { element, etagElement, xmlDocument } from '../../../shared/encoding/index.js';
import { authorizedUpdate } from '../access/replica.js';
import { presented } from '../response/presented.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import { etagOf, modTimeMs } from '../parameters/metadata.js';
import { requireSigned } from '../parameters/origin.js';
import type { ReplicaUpdateParameters } from '../parameters/replica-update.js';
import { asMethodNotAllowed, statVersion } from './delete-marker.js';
import { isoTime } from './listing-entries.js';
import { versionHeader } from './put-object.js';
import { hasEtag, replicaMayBypass } from './replica.js';

export const updateReplica: Handler<ReplicaUpdateParameters> = async (context, request, parameters) => {
  const { bucket, key } = request;
  const { versionId, origin, update } = parameters;
  requireSigned(origin);
  const differs = (): S3Error =>
    new S3Error(
      'InvalidRequest',
      `The version ${versionId} of ${bucket}/${key} has different content on this server; replicate it again.`,
    );
  const compared = await statVersion(context, request, versionId);
  const permitted = await authorizedUpdate(request, compared, update);
  if (origin.etag !== undefined && !(await hasEtag(context, bucket, compared, origin.etag))) throw differs();
  const precondition = (current: ObjectInfo): void => {
    if (etagOf(current) !== etagOf(compared)) throw differs();
  };
  const mayBypass = await replicaMayBypass(request, origin);
  const updated = await context.store
    .updateReplica(bucket, key, { versionId, mayBypass, precondition }, permitted)
    .catch(asMethodNotAllowed(versionId));
  const etag = etagOf(await presented(context, bucket, updated));
  return xmlResponse(
    xmlDocument('CopyObjectResult', element('LastModified', isoTime(modTimeMs(updated))) + etagElement(etag)),
    { ETag: `"${etag}"`, ...versionHeader(updated.versionId) },
  );
};
