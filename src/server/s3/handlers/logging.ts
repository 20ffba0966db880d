/** GetBucketLogging and PutBucketLogging: the server access logging configuration. access-log/ writes the logs. */
import { orUndefined } from '../../../shared/base/index.js';
import { bucketLogging, loggingDocument, parseLogging, type BucketLogging } from '../../../shared/bucket/index.js';
import { xmlDocument } from '../../../shared/encoding/index.js';
import { mayReceive } from '../access-log/permission.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import type { SettingsContext, ApplyDocument } from './bucket-document.js';
import { OWNER_ID } from './listing-entries.js';

export const getBucketLogging: Handler = async ({ store }, { bucket }) => {
  const { documents, updatedMs } = await store.bucketSettings(bucket);
  const changedMs = updatedMs.get('LoggingConfigXML');
  return xmlResponse(documents.get('LoggingConfigXML') ?? xmlDocument('BucketLoggingStatus', ''), {
    ...(changedMs !== undefined && { 'Last-Modified': new Date(changedMs).toUTCString() }),
  });
};

export const applyBucketLogging: ApplyDocument = async (context, bucket, read) => {
  const { documents } = await context.store.bucketSettings(bucket);
  const logging = parseLogging(await read());
  if (logging?.grantees.some((id) => id !== OWNER_ID) === true)
    throw new S3Error(
      'NotImplemented',
      'TargetGrants for users other than the owner are not implemented: use a policy to grant access to the logs.',
    );
  if (logging !== undefined) await checkTarget(context, bucket, logging);
  const kept = Buffer.from(logging === undefined ? '' : loggingDocument(logging));
  // An unchanged configuration keeps its modification time.
  if (!kept.equals(documents.get('LoggingConfigXML') ?? new Uint8Array()))
    await context.store.updateBucket(bucket, new Map([['LoggingConfigXML', kept]]));
};

/** @throws S3Error InvalidTargetBucketForLogging, InvalidArgument, AccessDenied */
async function checkTarget(context: SettingsContext, source: string, logging: BucketLogging): Promise<void> {
  const { targetBucket } = logging;
  const refuse = (why: string): never => {
    throw new S3Error(
      'InvalidArgument',
      `The bucket ${targetBucket} cannot receive the access logs of ${source}: ${why}.`,
    );
  };
  if (targetBucket === source) refuse('the target must be different from the source bucket');
  const target = await orUndefined(context.store.bucketSettings(targetBucket), 'bucket-not-found');
  if (target === undefined) throw new S3Error('InvalidTargetBucketForLogging');
  if (bucketLogging(target) !== undefined) refuse('it has access logging enabled itself');
  if (!mayReceive(target, logging, source))
    throw new S3Error(
      'AccessDenied',
      `The policy of the bucket ${targetBucket} does not allow logging.s3.amazonaws.com to write the access ` +
        `logs of ${source}.`,
    );
}
