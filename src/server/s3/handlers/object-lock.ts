/** Object lock: a bucket's default retention, and the retention and legal hold of each version. */
import {
  legalHoldDocument,
  lockOf,
  OBJECT_LOCK_DOCUMENT,
  objectLockDocument,
  parseLegalHold,
  parseObjectLock,
  parseRetention,
  retentionDocument,
  type EventName,
  type VersionLock,
} from '../../../shared/bucket/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import type { PutVersionDocumentParameters, PutRetentionParameters } from '../parameters/bucket.js';
import type { VersionParameters } from '../parameters/read.js';
import { namedVersion } from '../parameters/values.js';
import { readDocument } from '../request/document-body.js';
import type { ApplyDocument } from './bucket-document.js';
import { asMethodNotAllowed, statVersion } from './delete-marker.js';

export const getObjectLockConfiguration: Handler = async (context, { bucket }) => {
  const { objectLockEnabled, documents } = await context.store.bucketSettings(bucket);
  if (!objectLockEnabled) throw new S3Error('ObjectLockConfigurationNotFoundError');
  return xmlResponse(documents.get('ObjectLockConfigXML') ?? OBJECT_LOCK_DOCUMENT);
};

export const applyObjectLockConfiguration: ApplyDocument = async ({ store, isImport }, bucket, read) => {
  const retention = parseObjectLock(await read());
  // Clients send a document without a retention to clear the default. Sent to a bucket without Object Lock by mistake,
  // it would enable Object Lock there, which cannot be undone.
  if (retention === undefined && isImport !== true && !(await store.bucketSettings(bucket)).objectLockEnabled)
    throw new S3Error(
      'InvalidBucketState',
      `Object lock is not enabled for the bucket ${bucket}: set a default retention to enable it.`,
    );
  const document = Buffer.from(objectLockDocument(retention));
  await store.updateBucket(bucket, new Map([['ObjectLockConfigXML', document]]));
};

function shownLock(event: EventName, show: (lock: VersionLock) => string | undefined): Handler<VersionParameters> {
  return async (context, request, { versionId }) => {
    const { bucket } = request;
    const { objectLockEnabled } = await context.store.bucketSettings(bucket);
    if (!objectLockEnabled) throw new S3Error('InvalidRequest', `Object lock is not enabled for the bucket ${bucket}.`);
    const info = await statVersion(context, request, versionId);
    const body = show(lockOf(info.metaUser));
    if (body === undefined) throw new S3Error('NoSuchObjectLockConfiguration');
    await request.publish(event, info);
    return xmlResponse(body);
  };
}

export const getObjectRetention = shownLock(
  's3:ObjectAccessed:GetRetention',
  ({ retention }) => retention && retentionDocument(retention),
);
export const getObjectLegalHold = shownLock(
  's3:ObjectAccessed:GetLegalHold',
  ({ legalHold }) => legalHold && legalHoldDocument(legalHold),
);

export const putObjectRetention: Handler<PutRetentionParameters> = async (context, request, parameters) => {
  const { bucket, key, body, permission } = request;
  const retention = parseRetention(await readDocument(body, parameters.claims));
  const details = { retention: retention ?? 'none' } as const;
  await permission.require('PutObjectRetention', bucket, key, details);
  const versionId = namedVersion(parameters.version);
  const mayBypass = parameters.bypass && (await permission.may('BypassGovernanceRetention', bucket, key, details));
  const info = await context.store
    .setLock(bucket, key, { mayBypass, ...(versionId !== undefined && { versionId }) }, { retention })
    .catch(asMethodNotAllowed(versionId));
  await request.publish('s3:ObjectCreated:PutRetention', info);
  return { status: 200 };
};

export const putObjectLegalHold: Handler<PutVersionDocumentParameters> = async (context, request, parameters) => {
  const { bucket, key, body, permission } = request;
  const legalHold = parseLegalHold(await readDocument(body, parameters.claims));
  await permission.require('PutObjectLegalHold', bucket, key, { legalHold });
  const versionId = namedVersion(parameters.version);
  const precondition = (current: ObjectInfo): Promise<void> =>
    permission.confirm(bucket, current, { legalHold }, 'PutObjectLegalHold');
  const info = await context.store
    .setLock(bucket, key, { precondition, ...(versionId !== undefined && { versionId }) }, { legalHold })
    .catch(asMethodNotAllowed(versionId));
  await request.publish('s3:ObjectCreated:PutLegalHold', info);
  return { status: 200 };
};
