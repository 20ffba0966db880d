/** GetBucketVersioning and PutBucketVersioning. */
import { parseVersioning, versioningDocument } from '../../../shared/bucket/index.js';
import { element, xmlDocument } from '../../../shared/encoding/index.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import type { GetVersioningParameters } from '../parameters/bucket.js';
import type { ApplyDocument } from './bucket-document.js';

export const getBucketVersioning: Handler<GetVersioningParameters> = async (context, request, parameters) => {
  const { documents, versioning } = await context.store.bucketSettings(request.bucket);
  const stored = documents.get('VersioningConfigXML');
  const status = { unversioned: undefined, enabled: 'Enabled', suspended: 'Suspended' }[versioning];
  const body = stored && stored.length > 0 ? stored : xmlDocument('VersioningConfiguration', element('Status', status));
  const id = parameters.wantsDeploymentId ? context.deploymentId : undefined;
  return xmlResponse(body, id === undefined ? {} : { 'x-mts-deployment-id': id });
};

export const applyBucketVersioning: ApplyDocument = async ({ store }, bucket, read) => {
  const wanted = parseVersioning(await read());
  const { documents } = await store.bucketSettings(bucket);
  if (wanted.status === 'Suspended' && (documents.get('ReplicationConfigXML')?.length ?? 0) > 0) {
    throw new S3Error(
      'InvalidBucketState',
      'A replication configuration is present on this bucket, so its versioning cannot be suspended.',
    );
  }
  await store.updateBucket(bucket, new Map([['VersioningConfigXML', Buffer.from(versioningDocument(wanted))]]));
  return { status: wanted.status };
};
