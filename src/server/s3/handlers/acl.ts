/** ACLs. Buckets and objects all have the same one: full control for the owner. Policies grant access to others. */
import { objectOwnership, type BucketSettings } from '../../../shared/bucket/index.js';
import {
  child,
  childText,
  element,
  parseRoot,
  wrap,
  xmlDocument,
  type XmlElement,
} from '../../../shared/encoding/index.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler, type S3Request } from '../handler.js';
import type { AclParameters } from '../parameters/bucket.js';
import type { VersionParameters } from '../parameters/read.js';
import { readDocument } from '../request/document-body.js';
import { statVersion } from './delete-marker.js';
import { OWNER, OWNER_ID, OWNER_NAME } from './listing-entries.js';
import { checkAclName, refuseForbiddenAcl } from './public-access.js';

const GRANTEE = `<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser">${element('ID', OWNER_ID)}${element('DisplayName', OWNER_NAME)}</Grantee>`;
const OWNER_ONLY = xmlDocument(
  'AccessControlPolicy',
  OWNER + wrap('AccessControlList', wrap('Grant', GRANTEE + element('Permission', 'FULL_CONTROL'))),
);

export const getBucketAcl: Handler = async (context, request) => {
  await context.store.bucketSettings(request.bucket);
  return xmlResponse(OWNER_ONLY);
};

export const getObjectAcl: Handler<VersionParameters> = async (context, request, { versionId }) => {
  await statVersion(context, request, versionId);
  return xmlResponse(OWNER_ONLY);
};

export const putBucketAcl: Handler<AclParameters> = async (context, request, parameters) => {
  await refuseOtherAcl(await context.store.bucketSettings(request.bucket), request, parameters);
  return { status: 200 };
};

export const putObjectAcl: Handler<AclParameters> = async (context, request, parameters) => {
  await refuseOtherAcl(await context.store.bucketSettings(request.bucket), request, parameters);
  await context.store.stat(request.bucket, request.key, {});
  return { status: 200 };
};

/**
 * @throws S3Error AccessControlListNotSupported, AccessDenied, InvalidArgument, UnresolvableGrantByEmailAddress,
 * NotImplemented
 */
async function refuseOtherAcl(
  settings: BucketSettings,
  { body }: S3Request,
  { acl, claims }: AclParameters,
): Promise<void> {
  if (objectOwnership(settings) === 'BucketOwnerEnforced') throw new S3Error('AccessControlListNotSupported');
  checkAclName(acl);
  refuseForbiddenAcl(settings, acl);
  if (acl === 'private') return;
  if (acl === undefined && body.size !== 0 && isOwnersAlone(await readDocument(body, claims))) return;
  throw new S3Error('NotImplemented', 'ACLs other than "private" are not implemented.');
}

function isOwnersAlone(document: Uint8Array): boolean {
  const list = child(parseRoot(document, 'AccessControlPolicy'), 'AccessControlList');
  const grants = list?.children ?? [];
  const isOwners = grants.map(
    (grant) => isForOwner(child(grant, 'Grantee')) && childText(grant, 'Permission') === 'FULL_CONTROL',
  );
  return grants.length > 0 && !isOwners.includes(false);
}

/** True if the grantee is the owner; false if it is a group or missing. @throws S3Error if it names any other user */
function isForOwner(grantee: XmlElement | undefined): boolean {
  if (grantee === undefined) return false;
  const id = childText(grantee, 'ID');
  if (childText(grantee, 'EmailAddress') !== undefined) throw new S3Error('UnresolvableGrantByEmailAddress');
  if (id !== undefined && id !== OWNER_ID)
    throw new S3Error('InvalidArgument', `Invalid id: the owner ${id} does not exist`);
  return id !== undefined;
}
