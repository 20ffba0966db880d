/**
 * Authorizes the calls of a peer site in site replication, by mapping each call to the S3 and admin actions that have
 * the same effect. Peers sign with a service account that all sites share. It needs no Allow for those actions, but a
 * Deny in the policies of its parent user applies. Removing or disabling an identity is never refused, so that
 * revocations always arrive.
 */
import { explain } from '../../../shared/policy/index.js';
import { identityAt, isOff } from '../../iam/index.js';
import { S3Error } from '../../s3/index.js';
import type { AdminRequest } from '../context.js';
import { parseMembers, type Members } from '../sealed.js';

const BUCKET_OPERATIONS: Readonly<Record<string, readonly string[]>> = {
  'make-with-versioning': ['s3:CreateBucket'],
  'configure-replication': ['s3:PutReplicationConfiguration'],
  'delete-bucket': ['s3:DeleteBucket'],
  'force-delete-bucket': ['s3:DeleteBucket', 's3:ForceDeleteBucket'],
};

const SETTINGS: Readonly<Record<string, string>> = {
  'version-config': 's3:PutBucketVersioning',
  'object-lock-config': 's3:PutBucketObjectLockConfiguration',
  'public-access-block': 's3:PutBucketPolicy',
  'policy-config': 's3:PutBucketPolicy',
  tags: 's3:PutBucketTagging',
  'sse-config': 's3:PutEncryptionConfiguration',
  'quota-config': 'admin:SetBucketQuota',
  'lc-config': 's3:PutLifecycleConfiguration',
  'cors-config': 's3:PutBucketCors',
};

const REMOVALS: Readonly<Record<string, string>> = {
  'policy-config': 's3:DeleteBucketPolicy',
  'cors-config': 's3:DeleteBucketCors',
};

/**
 * The value at a path in a peer's message, or undefined. The message is not validated here: a malformed one maps to no
 * action, and the sites module rejects it afterwards.
 */
const at = (value: unknown, ...path: readonly string[]): unknown =>
  path.reduce((outer, name) => (outer as Members | null | undefined)?.[name], value);

const entryOf = <T>(table: Readonly<Record<string, T>>, name: unknown): T | undefined =>
  typeof name === 'string' && Object.hasOwn(table, name) ? table[name] : undefined;

/** For each kind of identity, the action that corresponds to a change other than removing or disabling it. */
const GRANTS: Readonly<Record<string, string>> = {
  policy: 'admin:CreatePolicy',
  user: 'admin:CreateUser',
  group: 'admin:AddUserToGroup',
  attachedToUser: 'admin:AttachUserOrGroupPolicy',
  attachedToOutsider: 'admin:AttachUserOrGroupPolicy',
  attachedToGroup: 'admin:AttachUserOrGroupPolicy',
  accessKey: 'admin:CreateServiceAccount',
};

async function refuseDenied(request: AdminRequest, actions: readonly string[], bucket = ''): Promise<void> {
  for (const action of actions) {
    const [family, name = ''] = action.split(':');
    const result =
      family === 's3' ? await request.permission.evaluate(name, bucket, '') : request.evaluate(`admin:${name}`, bucket);
    if (result.decision === 'denied')
      throw new S3Error('AccessDenied', `A policy of ${request.who.user}, who added this site, denies ${action}.`, {
        reason: explain(result, action, bucket),
      });
  }
}

export async function authorizePeerBucketOperation(
  request: AdminRequest,
  query: Readonly<Record<string, string>>,
): Promise<void> {
  const locking = query['lockEnabled'] === 'true' ? ['s3:PutBucketObjectLockConfiguration'] : [];
  await refuseDenied(request, [...(entryOf(BUCKET_OPERATIONS, query['operation']) ?? []), ...locking], query['bucket']);
}

/**
 * Authorizes a client's change that another site forwards to this one. This site is the primary, on which all changes
 * of identities and buckets are made first.
 */
export async function authorizePeerChange(request: AdminRequest, body: Uint8Array): Promise<void> {
  if (request.who.isOwner) return;
  const { change } = parseMembers(body);
  const [type, path, after, bucket] = ['type', 'path', 'after', 'bucket'].map((name) => at(change, name));
  const isGrant = Boolean(after) && !isOff(at(after, 'credentials', 'status') ?? at(after, 'status'));
  const settings = Object.entries(at(change, 'settings') ?? {});
  const actions = [
    isGrant && entryOf(GRANTS, identityAt(String(path))?.kind),
    ...settings.map(([name, value]) => (value === '' && entryOf(REMOVALS, name)) || entryOf(SETTINGS, name)),
    type === 'create-bucket' && 's3:CreateBucket',
    type === 'delete-bucket' && 's3:DeleteBucket',
    at(change, 'objectLock') === true && 's3:PutBucketObjectLockConfiguration',
    at(change, 'isForced') === true && 's3:ForceDeleteBucket',
  ];
  await refuseDenied(
    request,
    actions.filter((action) => typeof action === 'string'),
    typeof bucket === 'string' ? bucket : '',
  );
}

/**
 * Authorizes preparing a bucket of this site for joining other sites. That can replace every setting of the bucket,
 * delete its versions and remove it.
 */
export function authorizeAlignment(request: AdminRequest, bucket: string): Promise<void> {
  const removals = [
    's3:DeleteBucket',
    's3:ForceDeleteBucket',
    's3:DeleteBucketPolicy',
    's3:DeleteObject',
    's3:DeleteObjectVersion',
  ];
  return refuseDenied(request, request.who.isOwner ? [] : [...Object.values(SETTINGS), ...removals], bucket);
}
