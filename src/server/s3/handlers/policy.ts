/**
 * PutBucketPolicy, GetBucketPolicy and GetBucketPolicyStatus. A policy is stored as two documents: the statements for
 * AWS service principals such as `logging.s3.amazonaws.com` (`ofServices`), which MinIO cannot load, and all other
 * statements (`ofUsers`).
 */
import { errorMessage, isStorageError } from '../../../shared/base/index.js';
import { publicAccessBlock, type BucketSettings } from '../../../shared/bucket/index.js';
import { element, xmlDocument } from '../../../shared/encoding/index.js';
import {
  BUCKET_POLICY_BYTES_MAX,
  checkPrincipals,
  decideForBucket,
  isPublic,
  joinedPolicy,
  parseBucketDenials,
  parseBucketPolicy,
  policyParts,
  publicAccess,
  requireVersion,
  validatePolicy,
} from '../../../shared/policy/index.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import type { ApplyDocument } from './bucket-document.js';

export const applyBucketPolicy: ApplyDocument = async ({ store, onPolicy, isImport, sites }, bucket, read) => {
  const settings = await store.bucketSettings(bucket);
  const bytes = await read();
  const document = validatePolicy(bytes, bucket);
  // The limit applies to the policy as sent or as normalized for storage, whichever is shorter. Normalizing turns
  // single values into lists, which could push a policy over the limit.
  if (Math.min(compactLength(bytes), Buffer.byteLength(JSON.stringify(document))) > BUCKET_POLICY_BYTES_MAX)
    throw new S3Error(
      'PolicyTooLarge',
      `The policy exceeds the limit of ${BUCKET_POLICY_BYTES_MAX} bytes without white space.`,
    );
  requireVersion(document);
  const { ofUsers, ofServices } = policyParts(document);
  // `checkPrincipals` refuses a Deny whose principal can match no requester. Skip that check for an imported policy,
  // because a peer site may already hold the policy.
  if (isImport !== true) checkPrincipals(parseBucketDenials(document));
  if (
    ofUsers !== undefined &&
    isPublic(parseBucketPolicy(ofUsers, bucket)) &&
    publicAccessBlock(settings).has('BlockPublicPolicy')
  )
    throw new S3Error(
      'AccessDenied',
      "The bucket's public access block (BlockPublicPolicy) does not allow a public policy.",
    );
  if (ofUsers !== undefined) await sites?.checkPolicy(ofUsers, bucket);
  await store.updateBucket(
    bucket,
    new Map([
      ['PolicyConfigJSON', stored(ofUsers)],
      ['ServicePolicyJSON', stored(ofServices)],
    ]),
  );
  onPolicy?.(`the policy of bucket "${bucket}"`, ofUsers, 'bucket');
  return { public: ofUsers === undefined ? 'none' : publicAccess(parseBucketPolicy(ofUsers, bucket)) };
};

const compactLength = (json: Uint8Array): number =>
  Buffer.byteLength(
    Buffer.from(json)
      .toString()
      .replace(/("(?:[^"\\]|\\.)*")|\s+/g, '$1'),
  );

const stored = (document: unknown): Buffer => Buffer.from(document === undefined ? '' : JSON.stringify(document));

export const getBucketPolicy: Handler = async ({ store }, { bucket }) => {
  const body = wholePolicy(await store.bucketSettings(bucket));
  if (body === undefined) throw new S3Error('NoSuchBucketPolicy');
  return { status: 200, headers: { 'Content-Type': 'application/json' }, body };
};

/** The bucket's policy as one document, joined from its two stored parts; undefined if the bucket has no policy. */
export function wholePolicy({ documents }: Pick<BucketSettings, 'documents'>): Uint8Array | string | undefined {
  const ofUsers = documents.get('PolicyConfigJSON');
  const ofServices = documents.get('ServicePolicyJSON');
  return ofUsers === undefined || ofServices === undefined
    ? (ofUsers ?? ofServices)
    : JSON.stringify(joinedPolicy(parsed(ofUsers), parsed(ofServices)));
}

function parsed(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch (error) {
    throw new S3Error('MalformedPolicy', `The stored policy is not valid JSON: ${errorMessage(error)}`);
  }
}

/** A bucket is public if anonymous users may both list and write. */
export const getBucketPolicyStatus: Handler = async (context, { bucket }) => {
  const document = (await context.store.bucketSettings(bucket)).documents.get('PolicyConfigJSON');
  const may = (action: string): boolean => {
    if (document === undefined) return false;
    try {
      const policy = parseBucketPolicy(parsed(document), bucket);
      return decideForBucket(policy, '', { action, bucket, key: '', conditionValues: () => undefined }) === 'allowed';
    } catch (error) {
      if (error instanceof S3Error || isStorageError(error, 'policy-invalid')) return false;
      throw error;
    }
  };
  const isOpen = may('s3:ListBucket') && may('s3:PutObject');
  return xmlResponse(xmlDocument('PolicyStatus', element('IsPublic', isOpen ? 'TRUE' : 'FALSE')));
};
