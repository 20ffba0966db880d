/** Bucket policies: they decide anonymous requests, and their Deny statements also apply to signed ones. */
import { isStorageError } from '../../../shared/base/index.js';
import { publicAccessBlock, type BucketSettings } from '../../../shared/bucket/index.js';
import {
  denialByBucket,
  evaluateForBucket,
  parseBucketDenials,
  parseBucketPolicy,
  principalNames,
  type AccessRequest,
  type AccessResult,
  type Policy,
} from '../../../shared/policy/index.js';
import { SITE_ACCESS_KEY, type Authority, type Requester } from '../../iam/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';

/** Parsed policies, cached by their stored document, because one listing can need thousands of decisions. */
const policies = new WeakMap<Uint8Array, Policy>();
const denials = new WeakMap<Uint8Array, Policy>();

const EMPTY: Policy = { statements: [] };
const BLOCKED: Policy = { statements: [] };

function parsedOnce(
  cache: typeof policies,
  document: Uint8Array,
  name: string,
  parse: (value: unknown) => Policy,
): Policy {
  let policy = cache.get(document);
  if (policy !== undefined) return policy;
  try {
    policy = { ...parse(JSON.parse(Buffer.from(document).toString('utf8'))), origin: { kind: 'bucket', name } };
  } catch (error) {
    if (!(error instanceof SyntaxError || isStorageError(error, 'policy-invalid'))) throw error;
    policy = EMPTY;
  }
  cache.set(document, policy);
  return policy;
}

/**
 * Reads the part of a bucket's policy that applies to a requester: all of it for an anonymous request, and otherwise
 * its Deny statements. An unparsable policy allows nothing. Throws store errors.
 */
export async function bucketPolicyFor(
  { policyRules }: Pick<Authority, 'policyRules'>,
  store: Pick<ObjectStore, 'bucketSettings'>,
  who: Requester | undefined,
  bucket: string,
): Promise<Policy> {
  // A signed request is exempt from the bucket policy if the server is set to MinIO's policy rules, if it has full root
  // permissions, or if it names no bucket. So is a request with the site replication key, because the peer site has
  // already authorized that change.
  if (
    who !== undefined &&
    (policyRules === 'minio' || who.isOwner || who.accessKey === SITE_ACCESS_KEY || bucket === '')
  )
    return EMPTY;
  try {
    return policyIn(await store.bucketSettings(bucket), who, bucket);
  } catch (error) {
    if (isStorageError(error, 'document-malformed', 'bucket-not-found')) return EMPTY;
    if (who !== undefined && isStorageError(error, 'bucket-name-invalid')) return EMPTY;
    throw error;
  }
}

function policyIn(settings: BucketSettings, who: Requester | undefined, bucket: string): Policy {
  const document = settings.documents.get('PolicyConfigJSON');
  if (document === undefined) return EMPTY;
  if (who !== undefined) return parsedOnce(denials, document, bucket, parseBucketDenials);
  if (publicAccessBlock(settings).has('RestrictPublicBuckets')) return BLOCKED;
  return parsedOnce(policies, document, bucket, (value) => parseBucketPolicy(value, bucket));
}

/** Decides an S3 action by the bucket policy and the requester's policies. @param policy from `bucketPolicyFor` */
export function evaluateWithBucketPolicy(
  authority: Pick<Authority, 'evaluate' | 'policyRules'>,
  who: Requester | undefined,
  policy: Policy,
  request: AccessRequest,
): AccessResult {
  if (who !== undefined) {
    const denial = policy.statements.length === 0 ? undefined : denialByBucket(policy, principalNames(who), request);
    return denial ?? authority.evaluate(who, request);
  }
  const result = evaluateForBucket(policy, '', request, authority.policyRules);
  return result.cause === undefined
    ? result
    : { ...result, cause: policy === BLOCKED ? 'public-access-block' : 'anonymous' };
}
