/**
 * Whether a statement names an action and a resource, by AWS's rules and the exceptions in
 * docs/reference/policies.md.
 */
import { matchesWildcard, type StepBudget } from '../base/index.js';
import { pathOfRequest, type AccessRequest } from './access-request.js';
import { ACTION_NAMES, changesBucket, isBucketAction } from './actions.js';
import { AWS_ACTION_OF_OPERATION } from './aws-actions.js';
import type { Statement } from './policy.js';
import { isEverything, type Resource } from './resources.js';
import { matchesPattern, type Matching } from './variables.js';

/** An action that a request needs. Names are in lower case, because AWS ignores the case of actions. */
export interface Need {
  readonly action: string;
  /** The names that count as `action` if an Allow lists them. `deniedAs` has those that count in a Deny. */
  readonly allowedAs: readonly string[];
  readonly deniedAs: readonly string[];
}

/** Pairs of actions that are two names for one permission. */
const SYNONYMS: Readonly<Record<string, string>> = {
  'admin:AttachUserOrGroupPolicy': 'admin:UpdatePolicyAssociation',
  'admin:UpdatePolicyAssociation': 'admin:AttachUserOrGroupPolicy',
};

/** Each action here is also granted by the action that it maps to. */
const INCLUDED_IN: Readonly<Record<string, string>> = {
  's3:GetObject': 's3:GetObjectVersion',
  's3:ListBucketVersions': 's3:ListBucket',
};

/** The actions that AWS requires instead if the request names a version. */
export const OF_VERSIONS: Readonly<Record<string, string>> = {
  's3:GetObject': 's3:GetObjectVersion',
  's3:DeleteObject': 's3:DeleteObjectVersion',
  's3:GetObjectTagging': 's3:GetObjectVersionTagging',
  's3:PutObjectTagging': 's3:PutObjectVersionTagging',
  's3:DeleteObjectTagging': 's3:DeleteObjectVersionTagging',
};

/** Each action that the server authorizes, with each action that AWS can require for it. */
export const actionPairs = (): readonly (readonly [standIn: string, awsAction: string])[] => [
  ...ACTION_NAMES.map((action) => [action, action] as const),
  ...Object.entries(OF_VERSIONS),
  ...AWS_ACTION_OF_OPERATION.values(),
  ['s3:PutObject', 's3:PutObjectTagging'],
  ['s3:ListBucket', 's3:ListAllMyBuckets'],
  ['s3:GetBucketLocation', 's3:ListAllMyBuckets'],
];

const lower = (...names: readonly (string | undefined)[]): string[] =>
  names.flatMap((name) => name?.toLowerCase() ?? []);
const needs = new Map<string, Need>();

/**
 * The `Need` for the action `name`.
 * @param standIn the action that this server checks in place of `name`, if they differ. An Allow of it suffices.
 */
export function needOf(name: string, standIn = name): Need {
  const id = name === standIn ? name : `${name} ${standIn}`;
  let need = needs.get(id);
  if (need === undefined) {
    // AWS has no `s3:HeadBucket` action; it requires `s3:ListBucket` for that operation.
    const [action, synonym] = name === 's3:HeadBucket' ? ['s3:ListBucket', name] : [name, SYNONYMS[name]];
    const deniedAs = lower(action, synonym);
    const allowedAs = [...new Set([...deniedAs, ...lower(standIn, INCLUDED_IN[standIn])])];
    needs.set(id, (need = { action: action.toLowerCase(), allowedAs, deniedAs }));
  }
  return need;
}

/**
 * The actions other than `request.action` that AWS requires for a request, such as `s3:GetObjectVersion` for a read
 * with a version ID.
 */
export function otherNeedsOf({ action, awsAction, conditionValues }: AccessRequest): readonly Need[] {
  const ofVersion = OF_VERSIONS[action];
  const names = [
    awsAction,
    ofVersion !== undefined && conditionValues('versionid')?.[0] ? ofVersion : undefined,
    action === 's3:PutObject' && conditionValues('RequestObjectTagKeys') !== undefined
      ? 's3:PutObjectTagging'
      : undefined,
  ];
  return names.flatMap((name) => (name === undefined ? [] : [needOf(name, action)]));
}

export function namesAction({ isDeny, actions, foldedActions }: Statement, need: Need, budget: StepBudget): boolean {
  const lists = (name: string): boolean => foldedActions.some((pattern) => matchesWildcard(pattern, name, budget));
  return actions.length > 0 ? (isDeny ? need.deniedAs : need.allowedAs).some(lists) : !lists(need.action);
}

export function namesResource(statement: Statement, request: AccessRequest, matching: Matching): boolean {
  const { action, bucket } = request;
  if (action.startsWith('s3:')) return namesOneOf(statement, 's3', namesOf(request, statement), matching);
  const service = action.slice(0, action.indexOf(':') + 1);
  const isOfKey = service === 'kms:' && bucket !== '';
  const { actions, resources, notResources } = statement;
  if (statement.isDeny && notResources.length > 0)
    return !notResources.some((one) => isNamed(one, 'kms', [isOfKey ? bucket : '/'], matching));
  if (actions.some((pattern) => pattern.startsWith(service))) {
    if (service === 'admin:') return namesOneOf(statement, 's3', [bucket, `${bucket}/`], matching);
    if (!isOfKey) return true;
  } else if (!actions.includes('*') && !actions.includes('*:*')) {
    // The statement matched this admin, STS or KMS action only through a NotAction or a pattern such as `*Policy`. It
    // applies only if its resource is `*` or names the KMS key. With S3 resources, it is meant for S3 only.
    return resources.some(
      (one) => (one.kind === 'any' && isEverything(one)) || (isOfKey && isNamed(one, 'kms', [bucket], matching)),
    );
  }
  // Policies for MinIO write `arn:aws:s3:::*` to mean all resources, so that resource covers admin, STS and KMS actions
  // too. A NotResource must not cover them: excluding one bucket would otherwise make the user an administrator.
  if (resources.some((one) => one.kind !== 'kms' && isEverything(one))) return true;
  if (notResources.some(({ kind }) => kind !== 'kms' || !isOfKey)) return false;
  return isOfKey ? namesOneOf(statement, 'kms', [bucket], matching) : resources.length === 0;
}

/** The names by which a statement can refer to the resource of an S3 request. */
function namesOf(request: AccessRequest, { principals }: Statement): readonly string[] {
  const { action, bucket, key, aclKey } = request;
  if (key !== '') return [pathOfRequest(request)];
  if (aclKey !== undefined) return [bucket, `${bucket}/`, pathOfRequest({ bucket, key: aclKey })];
  // Also offer the name `BUCKET/`, so that an identity policy on `BUCKET/*` covers creating, listing and reading the
  // bucket. An action that changes the bucket, and any bucket action in a bucket policy, must name the bucket itself.
  const isExact = changesBucket(action) || (principals !== undefined && isBucketAction(action));
  return isExact ? [bucket] : [bucket, `${bucket}/`];
}

const isNamed = (resource: Resource, kind: Resource['kind'], names: readonly string[], matching: Matching): boolean =>
  (resource.kind === kind || resource.kind === 'any') &&
  names.some((name) => matchesPattern(resource.pattern, name, matching));

function namesOneOf(
  { resources, notResources }: Statement,
  kind: Resource['kind'],
  names: readonly string[],
  matching: Matching,
): boolean {
  const matches = (resource: Resource): boolean => isNamed(resource, kind, names, matching);
  return (resources.length === 0 || resources.some(matches)) && !notResources.some(matches);
}
