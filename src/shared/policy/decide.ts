/**
 * Policy evaluation. Deny takes precedence over Allow. MinIO and AWS interpret some policies differently, and by
 * default a request must be allowed by the rules of both. So a policy grants no more than it says, and never
 * more than it does on MinIO.
 */
import { matchesWildcard, type StepBudget } from '../base/index.js';
import type { AccessRequest, Decision } from './access-request.js';
import * as aws from './aws-rules.js';
import { EvaluationBudget } from './budget.js';
import * as minio from './minio-rules.js';
import type { Policy, Statement } from './policy.js';
import { isPrincipal, type PrincipalNames } from './principals.js';
import type { Matching, Rules } from './variables.js';
import type { AccessResult } from './access-result.js';

/** Actions that MinIO accepts in a policy and never checks, with those that it checks instead. */
export const CHECKED_AS: Readonly<Record<string, string>> = {
  'admin:DisableUser': 'admin:EnableUser',
  'admin:DisableGroup': 'admin:EnableGroup',
  'admin:RemoveUserFromGroup': 'admin:AddUserToGroup',
};

/** If one of these actions is not allowed, MinIO accepts an Allow of `s3:ListBucket` instead. */
export const LISTING_ACTIONS: readonly string[] = ['s3:HeadBucket', 's3:ListBucketVersions'];

interface Evaluation {
  readonly policies: readonly Policy[];
  readonly request: AccessRequest;
  readonly budget: StepBudget;
  /** Selects the statements of a bucket policy by their principals. */
  readonly isFor: (statement: Statement, budget: StepBudget) => boolean;
}

/**
 * The combined result of an identity's policies. If `rules` is `aws`, both AWS's and MinIO's rules apply; if it is
 * `minio`, only MinIO's do. Like every evaluation in this file, it throws policy-too-costly if it exceeds the request's
 * work budget.
 */
export const evaluate = (policies: readonly Policy[], request: AccessRequest, rules: Rules = 'aws'): AccessResult =>
  withinBudget(policies, request, () => true, rules === 'aws' ? byBoth : byMinioAlone);

export const decide = (policies: readonly Policy[], request: AccessRequest, rules?: Rules): Decision =>
  evaluate(policies, request, rules).decision;

/** Evaluates a bucket policy. `who` is matched against its principals, and is empty for an anonymous request. */
export const evaluateForBucket = (
  policy: Policy,
  who: string,
  request: AccessRequest,
  rules: Rules = 'aws',
): AccessResult =>
  withinBudget(
    [policy],
    request,
    ({ principals = [] }, budget) => principals.some((pattern) => matchesWildcard(pattern, who, budget)),
    rules === 'aws' ? byBoth : byMinioAlone,
  );

export const decideForBucket = (policy: Policy, who: string, request: AccessRequest, rules?: Rules): Decision =>
  evaluateForBucket(policy, who, request, rules).decision;

/**
 * Evaluates a bucket policy for a service, such as access logging, that writes objects below the prefix `request.key`.
 */
export const decideForService = (policy: Policy, service: string, request: AccessRequest): Decision =>
  withinBudget(
    [policy],
    { ...request, key: request.key || '/' },
    ({ principals = [] }) => principals.includes(service),
    byBoth,
  ).decision;

/**
 * Evaluates the Deny statements of a bucket policy for a signed request; undefined unless one applies. Only AWS's rules
 * are used, because MinIO applies bucket policies to anonymous requests only.
 */
export function denialByBucket(
  policy: Policy,
  names: PrincipalNames,
  request: AccessRequest,
): AccessResult | undefined {
  const isFor: Evaluation['isFor'] = ({ isDeny, principals = [] }, budget) =>
    isDeny && principals.some((principal) => isPrincipal(principal, names, budget));
  const result = withinBudget([policy], request, isFor, byAws);
  return result.decision === 'denied' ? result : undefined;
}

function withinBudget(
  policies: readonly Policy[],
  request: AccessRequest,
  isFor: Evaluation['isFor'],
  by: (evaluation: Evaluation) => AccessResult,
): AccessResult {
  const { budget: shared = new EvaluationBudget(), key } = request;
  return shared.run(policies, key.length, (budget) => by({ policies, request, budget, isFor }));
}

const stricter = (one: AccessResult, other: AccessResult): AccessResult =>
  other.decision === 'denied' || (one.decision === 'allowed' && other.decision === 'open') ? other : one;

function byBoth(evaluation: Evaluation): AccessResult {
  const result = byMinio(evaluation, evaluation.request.action);
  return result.decision === 'denied' ? result : stricter(result, byAws(evaluation));
}

const byMinioAlone = (evaluation: Evaluation): AccessResult =>
  byMinio(evaluation, CHECKED_AS[evaluation.request.action] ?? evaluation.request.action);

function byMinio(evaluation: Evaluation, action: string): AccessResult {
  const { request, budget } = evaluation;
  const matching: Matching = { rules: 'minio', conditionValues: request.conditionValues, budget };
  const result = combine(
    evaluation,
    matching,
    (statement) => minio.namesAction(statement, action, budget) && minio.namesResource(statement, request, matching),
  );
  if (result.decision === 'allowed' || !LISTING_ACTIONS.includes(action)) return result;
  const ofListing = byMinio(evaluation, 's3:ListBucket');
  return ofListing.decision === 'allowed' ? ofListing : result;
}

const excludes = ({ isDeny, notActions }: Statement): boolean => isDeny || notActions.length > 0;

function byAws(evaluation: Evaluation): AccessResult {
  const { policies, request, budget } = evaluation;
  const matching: Matching = { rules: 'aws', conditionValues: request.conditionValues, budget };
  const evaluateNeed = (need: aws.Need): AccessResult =>
    combine(
      evaluation,
      matching,
      (statement) => aws.namesAction(statement, need, budget) && aws.namesResource(statement, request, matching),
    );
  const result = evaluateNeed(aws.needOf(request.action));
  // AWS may require another action as well, such as `s3:GetObjectVersion` for a read with a version ID. An Allow of the
  // request's own action covers it, so it needs a check only if some statement is a Deny or has a NotAction.
  if (result.decision === 'denied' || !policies.some(({ statements }) => statements.some(excludes))) return result;
  return aws.otherNeedsOf(request).map(evaluateNeed).reduce(stricter, result);
}

const UNMATCHED: AccessResult = { decision: 'open', cause: 'unmatched' };

function combine(
  { policies, isFor }: Evaluation,
  matching: Matching,
  names: (statement: Statement) => boolean,
): AccessResult {
  const { budget } = matching;
  let result = UNMATCHED;
  for (const policy of policies) {
    for (const statement of policy.statements) {
      // The result does not matter, because the exhausted budget throws afterwards.
      if (budget.steps < 0) return UNMATCHED;
      const { isDeny, conditions } = statement;
      if ((result.decision === 'allowed' && !isDeny) || !isFor(statement, budget) || !names(statement)) continue;
      const unmet = conditions.find(({ holds }) => !holds(matching));
      if (unmet === undefined) result = { decision: isDeny ? 'denied' : 'allowed', by: { policy, statement } };
      else if (!isDeny && result === UNMATCHED) result = { ...UNMATCHED, by: { policy, statement, unmet } };
      if (result.decision === 'denied') return result;
    }
  }
  return result;
}
