/**
 * Checks that the target bucket's policy lets the AWS logging service principal deliver another bucket's access logs.
 */
import type { BucketLogging, BucketSettings } from '../../../shared/bucket/index.js';
import {
  decideForBucket,
  decideForService,
  parseBucketPolicy,
  parseServicePolicy,
  type AccessRequest,
} from '../../../shared/policy/index.js';
import { OWNER_ID } from '../handlers/listing-entries.js';

const SERVICE = 'logging.s3.amazonaws.com';

/** @throws StorageError policy-invalid */
export function mayReceive(
  { documents }: Pick<BucketSettings, 'documents'>,
  { targetBucket, targetPrefix }: Pick<BucketLogging, 'targetBucket' | 'targetPrefix'>,
  source: string,
): boolean {
  const ofServices = documents.get('ServicePolicyJSON');
  if (ofServices === undefined) return false;
  const conditionValues: Readonly<Record<string, readonly string[]>> = {
    SourceArn: [`arn:aws:s3:::${source}`],
    SourceAccount: [OWNER_ID],
    SecureTransport: ['true'],
  };
  const options: AccessRequest = {
    action: 's3:PutObject',
    bucket: targetBucket,
    key: targetPrefix,
    conditionValues: (name) => conditionValues[name],
  };
  if (decideForService(parseServicePolicy(read(ofServices), targetBucket), SERVICE, options) !== 'allowed')
    return false;
  const ofUsers = documents.get('PolicyConfigJSON');
  // A Deny for all principals also applies to services.
  return (
    ofUsers === undefined ||
    decideForBucket(parseBucketPolicy(read(ofUsers), targetBucket), SERVICE, options) !== 'denied'
  );
}

const read = (document: Uint8Array): unknown => JSON.parse(Buffer.from(document).toString('utf8'));
