/**
 * Maps the calls of a peer site to the actions that they amount to. The sites' service account needs no Allow for
 * those, but a Deny in its owner's policies applies. Removing or disabling an identity is never refused, so that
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

/** The value at a path. The sites module validates the message; a malformed one stands for no action here. */
const at = (value: unknown, ...path: readonly string[]): unknown =>
  path.reduce((outer, name) => (outer as Members | null | undefined)?.[name], value);

const entryOf = <T>(table: Readonly<Record<string, T>>, name: unknown): T | undefined =>
  typeof name === 'string' && Object.hasOwn(table, name) ? table[name] : undefined;

/** For each kind of identity, the action that stands for a change which grants something. */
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
