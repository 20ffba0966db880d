/** What handlers and admin calls can ask about the requester's S3 permissions. */
import type { ObjectInfo } from '../../../engine/store/index.js';
import {
  explain,
  isExplicitDenial,
  lostDocumentMessage,
  ROOT_RESULT,
  type AccessResult,
} from '../../../shared/policy/index.js';
import { accessDenied, S3Error } from '../errors.js';
import type { RequestDetails } from './request-keys.js';

/**
 * The arguments of a permission check. `action` has no `s3:` prefix. Bucket and key default to those of the request.
 * Conditions use the tags of `found` if it is given, and otherwise read the tags of the stored version.
 */
type Question = [action: string, bucket?: string, key?: string, details?: RequestDetails, found?: ObjectInfo];

export interface Permission {
  readonly evaluate: (...question: Question) => Promise<AccessResult>;
  readonly may: (...question: Question) => Promise<boolean>;
  /** Throws AccessDenied, with the reason, unless the action is allowed. */
  readonly require: (...question: Question) => Promise<void>;
  /**
   * Throws AccessDenied unless the action (default GetObject) is still allowed on `opened`, the version that the
   * handler has read. An earlier decision may have used the tags of an object that has been replaced since.
   */
  readonly confirm: (bucket: string, opened: ObjectInfo, details?: RequestDetails, action?: string) => Promise<void>;
  /** True once a decision has consulted the tags of an existing object. */
  readonly dependsOnTags: () => boolean;
  /** Patterns of the buckets and objects that the requester's policies name. */
  readonly grantedPaths: () => readonly string[];
}

export const OWNER: Permission = {
  evaluate: () => Promise.resolve(ROOT_RESULT),
  may: () => Promise.resolve(true),
  require: () => Promise.resolve(),
  confirm: () => Promise.resolve(),
  dependsOnTags: () => false,
  grantedPaths: () => [],
};

export const resourceOf = (bucket: string, key: string): string => (key === '' ? bucket : `${bucket}/${key}`);

/** @param action with its prefix, such as `s3:GetObject` */
export const denial = (result: AccessResult, action: string, bucket = '', key = ''): S3Error =>
  accessDenied(explain(result, action, resourceOf(bucket, key)), result.lost && lostDocumentMessage(result.lost));

/** Throws AccessDenied unless all actions are allowed. */
export async function requirePermissions(permission: Permission, actions: readonly string[]): Promise<void> {
  for (const action of actions) await permission.require(action);
}

/**
 * Throws AccessDenied if s3:DeleteObjectVersion is denied: by a Deny statement, or by a session policy that does not
 * allow it. The user's own policies need no Allow for it, because s3:DeleteObject includes the object's versions.
 */
export async function refuseVersionDeletion(
  { evaluate }: Permission,
  bucket: string,
  key: string,
  versionId: string,
): Promise<void> {
  const result = await evaluate('DeleteObjectVersion', bucket, key, { versionId });
  if (result.decision === 'denied') throw denial(result, 's3:DeleteObjectVersion', bucket, key);
}

/** For an admin call that has the effect of an S3 operation: it needs no Allow for the action, but a Deny applies. */
export async function refuseDenied({ evaluate }: Permission, ...question: Question): Promise<void> {
  const result = await evaluate(...question);
  const [action, bucket = '', key = '', details] = question;
  if (!isExplicitDenial(result)) return;
  const name = details?.awsAction ?? `s3:${action}`;
  const reason = explain(result, name, resourceOf(bucket, key));
  throw new S3Error('AccessDenied', `A policy denies ${name} on ${resourceOf(bucket, key)}.`, { reason });
}

/** The condition values (`s3:prefix`, `s3:delimiter`) of a request that lists the keys directly under `prefix`. */
export const listingOf = (prefix: string, more?: RequestDetails['given']): RequestDetails => ({
  given: new Map([...(more ?? []), ['prefix', [prefix]], ['delimiter', ['/']]]),
});

/** Whether ListBuckets shows a bucket to a requester without s3:ListAllMyBuckets. */
export async function evaluateVisibility(
  { evaluate }: Permission,
  bucket: string,
  given?: RequestDetails['given'],
): Promise<AccessResult> {
  const details = { ...listingOf('', given), awsAction: 's3:ListAllMyBuckets' };
  const result = await evaluate('ListBucket', bucket, '', details);
  return result.decision === 'allowed' ? result : evaluate('GetBucketLocation', bucket, '', details);
}
