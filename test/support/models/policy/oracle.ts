/**
 * The decisions that docs/reference/policies.md describes, from the two reference evaluators. It uses no code of the
 * server.
 */
import {
  isAllowed,
  meetsConditions,
  namesAction,
  namesResource,
  type Context,
  type ReferenceStatement,
} from './aws-reference.js';
import { minioAllows, minioEffects } from './minio-reference.js';

export const S3 = 'arn:aws:s3:::';

/** One permission that a request needs. */
export interface Need {
  /** The action that MinIO checks. */
  readonly action: string;
  /** The actions that AWS requires. */
  readonly awsActions: readonly string[];
  readonly bucket: string;
  readonly key: string;
  /** For an object ACL request, which is authorized with a bucket action: the key of the object. */
  readonly aclKey?: string;
  readonly context: Context;
}

type Statements = readonly ReferenceStatement[];

/** Maps an action to other actions whose Allow also grants it. */
const GRANTED_BY: Readonly<Record<string, readonly string[]>> = {
  's3:GetObject': ['s3:GetObjectVersion'],
  's3:ListBucketVersions': ['s3:ListBucket'],
};
const KEEPS_BUCKET = /^s3:(?:Create|Head|List|Get)/;

function isOnResource(statement: ReferenceStatement, { action, bucket, key, aclKey, context }: Need): boolean {
  const names = (...arns: string[]): boolean => namesResource(statement, arns, context);
  if (action.startsWith('s3:')) {
    if (key !== '') return names(`${S3}${bucket}/${key}`);
    if (aclKey !== undefined) return names(S3 + bucket, `${S3}${bucket}/`, `${S3}${bucket}/${aclKey}`);
    const isByObjects = action.startsWith('s3:Reset') || (KEEPS_BUCKET.test(action) && !statement.Principal);
    return isByObjects ? names(S3 + bucket, `${S3}${bucket}/`) : names(S3 + bucket);
  }
  const arn = action.startsWith('kms:') ? `arn:minio:kms:::${bucket}` : 'server';
  if (statement.Action?.some((one) => one.startsWith('admin:'))) return names(S3 + bucket, `${S3}${bucket}/`);
  if (statement.Effect === 'Allow' && statement.NotResource?.some((one) => one.startsWith(S3))) return false;
  if (statement.Action?.some((one) => /^\*(?::\*)?$/.test(one)) && statement.Resource?.includes(`${S3}*`)) return true;
  return names(arn);
}

/** AWS's decision, with the intended differences that grant more. */
export function awsAllows(statements: Statements, need: Need): boolean {
  const { action, awsActions, context } = need;
  // If MinIO checks another action than AWS does, a Deny of MinIO's action applies too.
  return [...awsActions, ...(action === 's3:HeadBucket' ? [] : [action])].every((needed) =>
    isAllowed(statements, (statement) => {
      const others = statement.Action ? [action, ...((statement.Effect === 'Allow' && GRANTED_BY[action]) || [])] : [];
      return (
        [needed, ...others].some((one) => namesAction(statement, one)) &&
        isOnResource(statement, need) &&
        meetsConditions(statement, context)
      );
    }),
  );
}

const DELETE_VERSION = 's3:DeleteObjectVersion';

/** MinIO's decision, which includes its check that the deletion of a version is not denied. */
export const allowedOnMinio = (statements: Statements, need: Need): boolean =>
  minioAllows(statements, need) &&
  !(
    need.awsActions.includes(DELETE_VERSION) &&
    minioEffects(statements, { ...need, action: DELETE_VERSION }).includes('Deny')
  );

/** @param denials the Deny statements of the bucket's policy that name the requester */
export const allows = (statements: Statements, need: Need, denials: Statements = []): boolean =>
  allowedOnMinio(statements, need) && awsAllows([...statements, ...denials], need);

/** A session policy must list the deletion of versions itself. */
export const sessionAllows = (statements: Statements, need: Need): boolean =>
  allows(statements, need) &&
  (!need.awsActions.includes(DELETE_VERSION) || allows(statements, { ...need, action: DELETE_VERSION }));
