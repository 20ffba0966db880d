/** The handler and parameter parser of each S3 operation. An operation without them does not compile. */
import type { Handler } from '../handler.js';
import type { OperationName } from '../operations.js';
import * as ofBucket from '../parameters/bucket.js';
import { copyParameters, partCopyParameters } from '../parameters/copy.js';
import { deleteObjectsParameters, deleteParameters } from '../parameters/delete.js';
import * as ofListing from '../parameters/list.js';
import * as ofUpload from '../parameters/multipart.js';
import { listenParameters } from '../parameters/notification.js';
import { isReplicationRequest, withProxying } from '../parameters/origin.js';
import { attributesParameters, readParameters, selectParameters, versionParameters } from '../parameters/read.js';
import { replicaUpdateParameters } from '../parameters/replica-update.js';
import { metricsParameters, resyncParameters } from '../parameters/replication.js';
import { checkKey } from '../parameters/values.js';
import { putParameters } from '../parameters/write.js';
import type { RawRequest } from '../request/request.js';
import * as acl from './acl.js';
import { getObjectAttributes } from './attributes.js';
import { getDocument, putDocument, removeDocument } from './bucket-document.js';
import { createBucket, deleteBucket, getBucketLocation, headBucket, listBuckets } from './bucket.js';
import { completeMultipartUpload } from './complete-upload.js';
import * as configuration from './configuration.js';
import { copyObject, uploadPartCopy } from './copy.js';
import { deleteObject, deleteObjects } from './delete.js';
import { APPLY_DOCUMENT } from './documents.js';
import { extractArchive } from './extract-archive.js';
import { getObject, headObject } from './get-object.js';
import * as lifecycle from './lifecycle.js';
import { listObjects, listObjectsV2, listObjectVersions } from './list.js';
import { getBucketLogging } from './logging.js';
import {
  abortMultipartUpload,
  createMultipartUpload,
  listMultipartUploads,
  listParts,
  uploadPart,
} from './multipart.js';
import * as notification from './notification.js';
import * as objectLock from './object-lock.js';
import * as policy from './policy.js';
import { refuseSignedPost } from './post-object.js';
import { proxied, type Operation } from './proxy.js';
import { putFile } from './put-file.js';
import { putObject } from './put-object.js';
import { updateReplica } from './replica-update.js';
import * as replication from './replication.js';
import { restoreObject } from './restore.js';
import { selectObjectContent } from './select.js';
import * as tagging from './tagging.js';
import { getBucketVersioning } from './versioning.js';

/** Parses the parameters, then calls the handler. */
function operation<P>(read: (request: RawRequest) => P, handle: Handler<P>): Operation {
  return (context, request) => handle(context, request, read(request));
}

/** Like `operation`, but validates the key first. */
function onObject<P>(read: (request: RawRequest) => P, handle: Handler<P>): Operation {
  return (context, request) => {
    checkKey(request.key);
    return handle(context, request, read(request));
  };
}

const document = (name: keyof typeof APPLY_DOCUMENT, status?: number): Operation =>
  operation(ofBucket.documentParameters, putDocument(APPLY_DOCUMENT[name], status));

const clientCopy = onObject(copyParameters, copyObject);
const replicaCopy = onObject(replicaUpdateParameters, updateReplica);

export const handlers: Readonly<Record<OperationName, Operation>> = {
  ListBuckets: operation(ofListing.bucketsParameters, listBuckets),
  CreateBucket: operation(ofBucket.createBucketParameters, createBucket),
  HeadBucket: headBucket,
  DeleteBucket: operation(ofBucket.deleteBucketParameters, deleteBucket),
  GetBucketLocation: getBucketLocation,
  GetBucketVersioning: operation(ofBucket.getVersioningParameters, getBucketVersioning),
  PutBucketVersioning: document('VersioningConfigXML'),
  ListObjects: operation(ofListing.objectsParameters, listObjects),
  ListObjectsV2: operation(ofListing.objectsV2Parameters, listObjectsV2),
  ListObjectVersions: operation(ofListing.versionsParameters, listObjectVersions),
  ListMultipartUploads: operation(ofListing.uploadsParameters, listMultipartUploads),
  GetObject: proxied('get', onObject(readParameters, getObject)),
  SelectObjectContent: onObject(selectParameters, selectObjectContent),
  RestoreObject: onObject(ofBucket.putVersionDocumentParameters, restoreObject),
  HeadObject: proxied('head', onObject(readParameters, headObject)),
  GetObjectAttributes: onObject(attributesParameters, getObjectAttributes),
  PutObject: onObject(putParameters, (context, request, parameters) => {
    if (parameters.archive !== undefined) return extractArchive(context, request, parameters, parameters.archive);
    const { fileTransfer, size } = request.body;
    if (fileTransfer !== undefined && size === undefined) return putFile(context, request, parameters, fileTransfer);
    return putObject(context, request, parameters);
  }),
  PostObject: refuseSignedPost,
  CopyObject: (context, request) => (isReplicationRequest(request) ? replicaCopy : clientCopy)(context, request),
  DeleteObject: operation(deleteParameters, deleteObject),
  DeleteObjects: operation(deleteObjectsParameters, deleteObjects),
  CreateMultipartUpload: onObject(ofUpload.createParameters, createMultipartUpload),
  UploadPart: onObject(ofUpload.partParameters, uploadPart),
  UploadPartCopy: onObject(partCopyParameters, uploadPartCopy),
  ListParts: onObject(ofUpload.partsParameters, listParts),
  CompleteMultipartUpload: onObject(ofUpload.completeParameters, completeMultipartUpload),
  AbortMultipartUpload: onObject(ofUpload.uploadParameters, abortMultipartUpload),
  GetObjectTagging: proxied('get_tagging', onObject(versionParameters, tagging.getObjectTagging)),
  PutObjectTagging: onObject(withProxying(ofBucket.putVersionDocumentParameters), tagging.putObjectTagging),
  DeleteObjectTagging: onObject(withProxying(versionParameters), tagging.deleteObjectTagging),
  GetBucketTagging: getDocument('TaggingConfigXML', 'NoSuchTagSet'),
  PutBucketTagging: document('TaggingConfigXML'),
  DeleteBucketTagging: removeDocument('TaggingConfigXML'),
  GetBucketPolicy: policy.getBucketPolicy,
  GetBucketPolicyStatus: policy.getBucketPolicyStatus,
  PutBucketPolicy: document('PolicyConfigJSON', 204),
  DeleteBucketPolicy: removeDocument('PolicyConfigJSON', 'ServicePolicyJSON'),
  GetBucketLifecycle: operation(ofBucket.getLifecycleParameters, lifecycle.getBucketLifecycle),
  PutBucketLifecycle: document('LifecycleConfigXML'),
  DeleteBucketLifecycle: removeDocument('LifecycleConfigXML'),
  GetBucketEncryption: getDocument('EncryptionConfigXML', 'ServerSideEncryptionConfigurationNotFoundError'),
  GetObjectLockConfiguration: objectLock.getObjectLockConfiguration,
  PutBucketEncryption: document('EncryptionConfigXML'),
  DeleteBucketEncryption: removeDocument('EncryptionConfigXML'),
  PutObjectLockConfiguration: document('ObjectLockConfigXML'),
  GetBucketReplication: getDocument('ReplicationConfigXML', 'ReplicationConfigurationNotFoundError'),
  PutBucketReplication: operation(ofBucket.documentParameters, replication.putBucketReplication),
  DeleteBucketReplication: replication.deleteBucketReplication,
  ValidateBucketReplicationCreds: replication.checkBucketReplication,
  GetBucketReplicationMetrics: operation(metricsParameters, replication.getBucketReplicationMetrics),
  ResetBucketReplicationStart: operation(resyncParameters, replication.startResync),
  ResetBucketReplicationStatus: operation(resyncParameters, replication.getResyncStatus),
  GetBucketNotification: notification.getBucketNotification,
  PutBucketNotification: document('NotificationConfigXML'),
  ListenNotification: operation(listenParameters, notification.listenNotification),
  ListenBucketNotification: operation(listenParameters, notification.listenNotification),
  GetBucketAcl: acl.getBucketAcl,
  PutBucketAcl: operation(ofBucket.aclParameters, acl.putBucketAcl),
  GetBucketCors: getDocument('CorsConfigXML', 'NoSuchCORSConfiguration'),
  PutBucketCors: document('CorsConfigXML'),
  DeleteBucketCors: removeDocument('CorsConfigXML'),
  GetBucketWebsite: getDocument('WebsiteConfigXML', 'NoSuchWebsiteConfiguration'),
  PutBucketWebsite: document('WebsiteConfigXML'),
  DeleteBucketWebsite: removeDocument('WebsiteConfigXML'),
  GetBucketOwnershipControls: getDocument('OwnershipControlsXML', 'OwnershipControlsNotFoundError'),
  PutBucketOwnershipControls: document('OwnershipControlsXML'),
  DeleteBucketOwnershipControls: removeDocument('OwnershipControlsXML'),
  GetPublicAccessBlock: getDocument('PublicAccessBlockXML', 'NoSuchPublicAccessBlockConfiguration'),
  PutPublicAccessBlock: document('PublicAccessBlockXML'),
  DeletePublicAccessBlock: removeDocument('PublicAccessBlockXML'),
  GetBucketAccelerate: configuration.getBucketAccelerate,
  GetBucketRequestPayment: configuration.getBucketRequestPayment,
  GetBucketLogging: getBucketLogging,
  PutBucketLogging: document('LoggingConfigXML'),
  GetObjectAcl: onObject(versionParameters, acl.getObjectAcl),
  PutObjectAcl: onObject(ofBucket.aclParameters, acl.putObjectAcl),
  GetObjectRetention: onObject(versionParameters, objectLock.getObjectRetention),
  PutObjectRetention: onObject(ofBucket.putRetentionParameters, objectLock.putObjectRetention),
  GetObjectLegalHold: onObject(versionParameters, objectLock.getObjectLegalHold),
  PutObjectLegalHold: onObject(ofBucket.putVersionDocumentParameters, objectLock.putObjectLegalHold),
};
