/**
 * Policy evaluation. Deny takes precedence over Allow. A request must be allowed by MinIO's rules and by AWS's, so a
 * policy grants no more than it says, and never more than it does on MinIO.
 */
import { matchesWildcard, type StepBudget } from '../../base/index.js';
import type { AccessRequest, Decision } from './access-request.js';
import * as aws from './aws-rules.js';
import { EvaluationBudget } from './budget.js';
import * as minio from './minio-rules.js';
import type { Policy, Statement } from './policy.js';
import type { Matching, Rules } from './variables.js';

/** Actions that MinIO accepts in a policy and never checks, with those that it checks instead. */
export const CHECKED_AS: Readonly<Record<string, string>> = {
  'admin:DisableUser': 'admin:EnableUser',
  'admin:DisableGroup': 'admin:EnableGroup',
  'admin:RemoveUserFromGroup': 'admin:AddUserToGroup',
};

/** If these are not allowed, MinIO checks ListBucket. */
export const LISTING_ACTIONS: readonly string[] = ['s3:HeadBucket', 's3:ListBucketVersions'];

interface Evaluation {
  readonly policies: readonly Policy[];
  readonly request: AccessRequest;
  readonly budget: StepBudget;
  /** Selects the statements of a bucket policy by their principals. */
  readonly isFor: (statement: Statement, budget: StepBudget) => boolean;
}

/** The combined decision of an identity's policies. With the rules `minio`, AWS's are not applied. */
export const decide = (policies: readonly Policy[], request: AccessRequest, rules: Rules = 'aws'): Decision =>
  evaluate(policies, request, () => true, rules === 'aws' ? byBoth : byMinioAlone);

/** Evaluates a bucket policy; `who` is empty for an anonymous request. */
export const decideForBucket = (policy: Policy, who: string, request: AccessRequest, rules: Rules = 'aws'): Decision =>
  evaluate(
    [policy],
    request,
    ({ principals = [] }, budget) => principals.some((pattern) => matchesWildcard(pattern, who, budget)),
    rules === 'aws' ? byBoth : byMinioAlone,
  );

/** Evaluates a bucket policy for a service that writes objects whose keys begin with `request.key`. */
export const decideForService = (policy: Policy, service: string, request: AccessRequest): Decision =>
  evaluate(
    [policy],
    { ...request, key: request.key || '/' },
    ({ principals = [] }) => principals.includes(service),
    byBoth,
  );

const USER_ARN = /^arn:[\w-]+:iam::[^:]*:user\//;

/**
 * True if a bucket policy denies a signed request. MinIO applies bucket policies to anonymous requests only.
 *
 * @param names the requester's user name and access key
 */
export function isDeniedByBucket(policy: Policy, names: readonly string[], request: AccessRequest): boolean {
  const isFor: Evaluation['isFor'] = ({ isDeny, principals = [] }, budget) =>
    isDeny && principals.some((one) => names.some((name) => matchesWildcard(one.replace(USER_ARN, ''), name, budget)));
  return evaluate([policy], request, isFor, byAws) === 'denied';
}

/** A decision that exceeds its budget is a denial. */
function evaluate(
  policies: readonly Policy[],
  request: AccessRequest,
  isFor: Evaluation['isFor'],
  by: (evaluation: Evaluation) => Decision,
): Decision {
  return (
    (request.budget ?? new EvaluationBudget()).run(policies, (budget) => by({ policies, request, budget, isFor })) ??
    'denied'
  );
}

const stricter = (one: Decision, other: Decision): Decision => (one === 'allowed' || other === 'denied' ? other : one);

function byBoth(evaluation: Evaluation): Decision {
  const decision = byMinio(evaluation, evaluation.request.action);
  return decision === 'denied' ? decision : stricter(decision, byAws(evaluation));
}

const byMinioAlone = (evaluation: Evaluation): Decision =>
  byMinio(evaluation, CHECKED_AS[evaluation.request.action] ?? evaluation.request.action);

function byMinio(evaluation: Evaluation, action: string): Decision {
  const { request, budget } = evaluation;
  const matching: Matching = { rules: 'minio', conditionValues: request.conditionValues, budget };
  const decision = combine(
    evaluation,
    matching,
    (statement) => minio.namesAction(statement, action, budget) && minio.namesResource(statement, request, matching),
  );
  if (decision === 'allowed' || !LISTING_ACTIONS.includes(action)) return decision;
  return byMinio(evaluation, 's3:ListBucket') === 'allowed' ? 'allowed' : decision;
}

const excludes = ({ isDeny, notActions }: Statement): boolean => isDeny || notActions.length > 0;

function byAws(evaluation: Evaluation): Decision {
  const { policies, request, budget } = evaluation;
  const matching: Matching = { rules: 'aws', conditionValues: request.conditionValues, budget };
  const decideNeed = (need: aws.Need): Decision =>
    combine(
      evaluation,
      matching,
      (statement) => aws.namesAction(statement, need, budget) && aws.namesResource(statement, request, matching),
    );
  const decision = decideNeed(aws.needOf(request.action));
  // Only a Deny or a NotAction can take the other actions away.
  if (decision === 'denied' || !policies.some(({ statements }) => statements.some(excludes))) return decision;
  return aws.otherNeedsOf(request).map(decideNeed).reduce(stricter, decision);
}

function combine(
  { policies, isFor }: Evaluation,
  matching: Matching,
  names: (statement: Statement) => boolean,
): Decision {
  const { budget } = matching;
  let isAllowed = false;
  for (const { statements } of policies) {
    for (const statement of statements) {
      if (budget.steps < 0) return 'denied';
      if ((isAllowed && !statement.isDeny) || !isFor(statement, budget) || !names(statement)) continue;
      if (!statement.conditions.every(({ holds }) => holds(matching))) continue;
      if (statement.isDeny) return 'denied';
      isAllowed = true;
    }
  }
  return isAllowed ? 'allowed' : 'open';
}
