/**
 * Checks before a run that the caller has the permissions for all of its steps. A run that stops halfway can leave
 * users with a temporary policy that denies them everything.
 *
 * A run is one application of a provisioning file, which declares the buckets and identities that a server should have.
 * The caller is the account whose credentials apply the file. A run makes its requests (steps) in stages, one stage
 * after the other.
 */
import { getOrInsert, mapParallel, UsageError } from '../base/index.js';
import { decide, parseStoredPolicy, type Decision, type Policy } from '../policy/index.js';
import { statementsOf } from './documents.js';
import { isOwner, reportedAccount, unlessRefused, type CallerAccess, type Layers } from './identities/caller.js';
import { escalationIn } from './identities/escalation.js';
import { about, CONCURRENCY, type Target } from './target.js';
import { inGroupsOf, STAGES, withoutField, type Json, type Need, type Step } from './types.js';

const QUESTIONS_MAX = 200;
/** With one of these, a caller may create credentials that have more permissions than its own. */
const ATTACHING: readonly Need[] = [
  { action: 'admin:AttachUserOrGroupPolicy' },
  { action: 'admin:UpdatePolicyAssociation' },
];
/**
 * Actions that have a condition key of their own (OWN_KEYS), whose value is known only in the real request. If the
 * caller's policies use such a key, the server cannot tell in advance whether it will allow the action.
 */
const WITH_OWN_KEYS = /:(?:CreateBucket|CreateServiceAccount|UpdateServiceAccount)$/;
const OWN_KEYS = /:(?:LocationConstraint|DurationSeconds)"/i;

const keyOf = ({ action, bucket = '' }: Need): string => `${action} ${bucket}`;

/**
 * Asks an mts server whether the caller has each permission. The result is by `keyOf`, or undefined if the server
 * refuses or does not implement the request.
 */
async function askServer({ admin }: Target, needs: readonly Need[]): Promise<Map<string, boolean> | undefined> {
  const distinct = [...new Map(needs.map((need) => [keyOf(need), need])).values()];
  const parts = await mapParallel(inGroupsOf(QUESTIONS_MAX, distinct), CONCURRENCY, (part) =>
    about('Checking the permissions', unlessRefused(admin.ownPermissions(part))),
  );
  const allowed = parts.flatMap((part) => part?.allowed ?? []);
  if (allowed.length !== distinct.length) return undefined;
  return new Map(distinct.map((need, index) => [keyOf(need), allowed[index] === true]));
}

/**
 * Rewrites a statement in the caller's favor, because a client cannot evaluate conditions and variables. A Deny that
 * has either is dropped. An Allow loses its conditions, and applies to all buckets if its resources have variables.
 */
function atBest(statement: Json): Json | [] {
  const hasVariable = JSON.stringify([statement['Resource'], statement['NotResource']]).includes('${');
  if (statement['Effect'] !== 'Allow') return hasVariable || 'Condition' in statement ? [] : statement;
  const plain = withoutField(statement, 'Condition');
  return hasVariable ? { ...withoutField(plain, 'NotResource'), Resource: ['arn:aws:s3:::*'] } : plain;
}

/** Decides by MinIO's rules, which never allow less than those of mts. */
function decider(layers: Layers): (need: Need) => Decision {
  const policies = layers.map((layer): Policy => parseStoredPolicy({ Statement: layer.flatMap(atBest) }));
  const known = new Map<string, Decision[]>();
  return (need) => {
    const request = { action: need.action, bucket: need.bucket ?? '', key: '', conditionValues: () => undefined };
    const decisions = getOrInsert(known, keyOf(need), () => policies.map((one) => decide([one], request, 'minio')));
    return decisions.includes('denied') ? 'denied' : decisions.includes('open') && !need.isOwn ? 'open' : 'allowed';
  };
}

/** Whether the caller has a permission in a stage, given that the run itself can change the caller's policies. */
function duringRun(access: CallerAccess | undefined): (need: Need, stage: Step['stage'], now: boolean) => boolean {
  if (access === undefined) return (_need, _stage, now) => now;
  const [before, rewritten, after] = [decider(access.before), decider(access.rewritten), decider(access.after)];
  return (need, stage, now) => {
    const since = (other: Step['stage']): number => STAGES.indexOf(stage) - STAGES.indexOf(other);
    const [first, middle, last] = [before(need), rewritten(need), after(need)];
    if ((first === 'allowed') === (last === 'allowed')) return now;
    if (first === 'denied') return now || since('allow') > 0;
    if (first === 'open') return now || since(middle === 'allowed' ? 'documents' : 'join') > 0;
    return now && since(({ denied: 'deny', open: 'documents', allowed: 'attach' } as const)[middle]) < 0;
  };
}

/**
 * Returns the error that explains which permission the caller lacks for the steps, if any. It changes nothing on the
 * server.
 * @param access undefined if the identities were not read
 */
export async function permissionRefusal(
  target: Target,
  steps: readonly Step[],
  access: CallerAccess | undefined,
): Promise<UsageError | undefined> {
  const needs = steps.flatMap((step) => step.needs);
  if (needs.length === 0 || target.root !== undefined || (access && isOwner(access.transition.current.caller)))
    return undefined;
  const product = await target.s3.identify();
  if (access === undefined && product !== 'mts' && product !== 'minio') return undefined;
  const account = await reportedAccount(target);
  if (account.isOwner) return undefined;
  const answers = product === 'minio' ? undefined : await askServer(target, [...needs, ...ATTACHING]);

  const isSettled = (need: Need): boolean => answers?.get(keyOf(need)) === true;
  const reported = account.statements;
  const restriction = statementsOf(access?.transition.current.caller.restriction);
  const layers = reported ? [reported, ...(restriction.length > 0 ? [restriction] : [])] : (access?.before ?? []);
  const [byPolicies, hasOwnKeys] = [decider(layers), OWN_KEYS.test(JSON.stringify(layers))];
  const hasNow = (need: Need): boolean => {
    const isExact = answers !== undefined && !need.isOwn && !(hasOwnKeys && WITH_OWN_KEYS.test(need.action));
    return isSettled(need) || (!isExact && byPolicies(need) === 'allowed');
  };
  const has = duringRun(access);
  const missing = new Map<string, string>();
  for (const step of steps)
    for (const need of step.needs)
      if (!missing.has(need.action) && !has(need, step.stage, hasNow(need))) missing.set(need.action, step.subject);

  const { accessKey } = target.s3.credentials;
  if (missing.size > 0)
    return new UsageError(
      `Nothing was changed, because ${accessKey} would lack ${[...missing].map(([action, subject]) => `${action} (for ${subject})`).join(', ')}.`,
      'Grant these permissions, or apply the file with other credentials.',
    );
  const subject = answers && access && !ATTACHING.some(isSettled) ? escalationIn(access) : undefined;
  return subject === undefined
    ? undefined
    : new UsageError(
        `Nothing was changed, because ${subject} could have more permissions or a longer life than ${accessKey}.`,
        'Apply the file with credentials that have admin:AttachUserOrGroupPolicy.',
      );
}
