/** Compares a server with a file, and makes the changes. */
import { forEachParallel, mapParallel, UsageError } from '../base/index.js';
import { isS3Error } from '../client/index.js';
import { planBucket } from './buckets/plan.js';
import { Support } from './buckets/support.js';
import { denialsOf, policySteps, type PolicyUpdate } from './documents.js';
import type { ProvisioningFile } from './file/read.js';
import { checkBucketLockout, checkIdentityLockout } from './identities/lockout.js';
import { HOLD_POLICY, IDENTITY_SECTIONS, readIdentities, type ServerIdentities } from './identities/state.js';
import { identitySteps, policyUpdates } from './identities/steps.js';
import { Transition } from './identities/transition.js';
import { wantedIdentities } from './identities/wanted.js';
import { about, CONCURRENCY, type Target } from './target.js';
import { STAGES, type Change, type Step } from './types.js';

export interface Plan {
  readonly changes: readonly Change[];
  readonly warnings: readonly string[];
  readonly steps: readonly Step[];
}

/** Only reads. Throws UsageError if the file cannot be applied to this server. */
export async function makePlan(target: Target, file: ProvisioningFile, { prunes = false } = {}): Promise<Plan> {
  const support = new Support(target);
  const { warnings } = support;
  const planned = await mapParallel([...file.declared.buckets.keys()], CONCURRENCY, (bucket) =>
    planBucket(target, file, support, bucket),
  );
  const buckets = planned.filter((bucket) => bucket !== undefined);
  const bucketPolicies = buckets.flatMap(({ policy }) => policy ?? []);

  // A file with only buckets needs no admin API.
  const current =
    prunes || IDENTITY_SECTIONS.some((section) => file.declared[section].size > 0)
      ? await readIdentities(target)
      : undefined;
  const transition =
    current && new Transition(current, wantedIdentities(current, file, { prunes, nowMs: Date.now(), warnings }));
  if (transition) checkIdentityLockout(transition);
  for (const section of ['policies', 'accessKeys'] as const)
    for (const [name, { policy = {} }] of file.declared[section]) {
      const obstacle =
        transition?.changedFields(section, name).includes('policy') && (await support.obstacle('policy', policy));
      if (obstacle) throw file.problem([section, name, 'policy'], obstacle);
    }
  await checkBucketPolicies(target, bucketPolicies, current);
  const namedPolicies = transition ? policyUpdates(target.iam, transition) : [];
  const others = transition ? identitySteps(target.iam, transition) : [];
  for (const { stage, subject } of others)
    if (stage === 'hold')
      warnings.add(`All requests of ${subject} are denied until the run ends, by the policy ${HOLD_POLICY}.`);

  // The policies of two buckets never apply to the same request.
  const isAlone = others.length + namedPolicies.length + Math.min(bucketPolicies.length, 1) === 1;
  return {
    changes: [...buckets.map(({ change }) => change), ...(transition?.changes() ?? [])],
    warnings: [...warnings].sort(),
    steps: [
      ...buckets.map(({ step }) => step),
      ...[...bucketPolicies, ...namedPolicies].flatMap((update) => policySteps(update, isAlone)),
      ...others,
    ],
  };
}

async function checkBucketPolicies(
  target: Target,
  updates: readonly PolicyUpdate[],
  known: ServerIdentities | undefined,
): Promise<void> {
  if (updates.every(({ after }) => denialsOf(after).length === 0)) return;
  const {
    credentials: { accessKey },
    alias,
  } = target.s3;
  const identities =
    known ??
    (await readIdentities(target).catch((error: Error) => {
      if (!isS3Error(error.cause)) throw error;
      return { caller: { accessKey, user: accessKey, kind: 'external' } as const, accessKeys: new Map() };
    }));
  for (const update of updates) checkBucketLockout(identities, update, alias.url.startsWith('https:'));
}

/**
 * Makes the changes, then verifies that the server matches the file. The caller has obtained the confirmations.
 * @param beforeStep throws to stop the run
 */
export async function applyPlan(
  target: Target,
  file: ProvisioningFile,
  { steps }: Plan,
  beforeStep: () => void | Promise<void>,
): Promise<void> {
  if (steps.length === 0) return;
  for (const stage of STAGES)
    await forEachParallel(
      steps.filter((step) => step.stage === stage),
      CONCURRENCY,
      async ({ subject, run }) => {
        await beforeStep();
        await about(`Changing ${subject}`, run());
      },
    );
  const [left] = (await makePlan(target, file)).changes;
  if (left !== undefined)
    throw new UsageError(
      `The ${left.kind} ${left.name} still differs from the file (${left.fields.map(({ field }) => field).join(', ') || left.action}).`,
      'Another client has changed it, or the server does not store a part of it.',
    );
}
