/** The public access block and ownership controls of a bucket, which restrict public access and ACLs. */
import {
  objectOwnership,
  ownershipDocument,
  parseOwnership,
  parsePublicAccessBlock,
  publicAccessBlock,
  publicAccessBlockDocument,
  type BucketSettings,
} from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import { storeDocument } from './bucket-document.js';

export const applyPublicAccessBlock = storeDocument('PublicAccessBlockXML', (sent) =>
  publicAccessBlockDocument(parsePublicAccessBlock(sent)),
);

export const applyBucketOwnershipControls = storeDocument('OwnershipControlsXML', (sent) =>
  ownershipDocument(parseOwnership(sent)),
);

const PUBLIC_ACLS = new Set(['public-read', 'public-read-write', 'authenticated-read']);
const OWNERS_ACL = 'bucket-owner-full-control';
const ACLS = new Set([
  ...PUBLIC_ACLS,
  OWNERS_ACL,
  'private',
  'aws-exec-read',
  'bucket-owner-read',
  'log-delivery-write',
]);

/** @throws S3Error InvalidArgument */
export function checkAclName(acl: string | undefined): void {
  if (acl !== undefined && !ACLS.has(acl))
    throw new S3Error('InvalidArgument', `Unknown canned ACL ${acl.slice(0, 40)}.`);
}

/**
 * Rejects a request with an ACL that the bucket forbids. Other ACLs have no effect: only policies grant access.
 *
 * @throws S3Error AccessDenied, AccessControlListNotSupported
 */
export function refuseForbiddenAcl(settings: Pick<BucketSettings, 'documents'>, acl: string | undefined): void {
  if (acl === undefined || acl === OWNERS_ACL) return;
  if (objectOwnership(settings) === 'BucketOwnerEnforced') throw new S3Error('AccessControlListNotSupported');
  if (PUBLIC_ACLS.has(acl) && publicAccessBlock(settings).has('BlockPublicAcls'))
    throw new S3Error('AccessDenied', `The bucket's public access block does not allow the ACL ${acl}.`);
}
