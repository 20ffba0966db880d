/**
 * Compares a server with a file, and makes the changes.
 *
 * A run is one application of a provisioning file, which declares the buckets and identities that a server should have.
 * The caller is the account whose credentials apply the file. A risky change, such as one that could expire existing
 * objects, needs the operator's confirmation.
 */
import { forEachParallel, mapParallel, UsageError } from '../base/index.js';
import type { PeerWait } from '../client/index.js';
import { planBucket } from './buckets/plan.js';
import { Support } from './buckets/support.js';
import { denialsOf, notAmong, type PolicyUpdate } from './documents.js';
import type { ProvisioningFile } from './file/read.js';
import { callerAccess } from './identities/caller.js';
import {
  denialWarnings,
  identityConfirmations,
  withConfirmations,
  type Confirmation,
} from './identities/confirmations.js';
import { HOLD_POLICY } from './identities/holds.js';
import { checkWithoutLdap } from './identities/ldap.js';
import { checkBucketLockout, checkIdentityLockout } from './identities/lockout.js';
import { peerSteps } from './identities/peer-policies.js';
import { disabledSteps, peerGuard, type PeerGuard } from './identities/peer-revocations.js';
import { IDENTITY_SECTIONS, readIdentities } from './identities/state.js';
import { identitySteps, policyUpdates } from './identities/steps.js';
import { Transition } from './identities/transition.js';
import { wantedIdentities } from './identities/wanted.js';
import { permissionRefusal } from './permissions.js';
import { combined, effectOf, fits, fittingWrites, stepsOf, type Write } from './policy-steps.js';
import { storableFile } from './storable.js';
import { about, ChangeRefused, CONCURRENCY, type Target } from './target.js';
import { STAGES, type Change, type Json, type Step } from './types.js';

export interface Plan {
  readonly changes: readonly Change[];
  /** The fields of declared identities that need a confirmation. Their reasons also appear in `changes`. */
  readonly confirmations: readonly Confirmation[];
  readonly warnings: readonly string[];
  readonly steps: readonly Step[];
  /**
   * Why the caller may not make the changes. `makePlan` returns this error instead of throwing it, so that a caller
   * without write permissions can still see the differences. `applyPlan` throws it.
   */
  readonly refusal?: UsageError | undefined;
  readonly guard?: PeerGuard | undefined;
}

/** Plans the changes without making any. Throws UsageError if the file cannot be applied to this server. */
export async function makePlan(
  target: Target,
  written: ProvisioningFile,
  { prunes = false, wait = {} }: { readonly prunes?: boolean; readonly wait?: PeerWait } = {},
): Promise<Plan> {
  const support = new Support(target);
  const { warnings } = support;
  const file = await storableFile(target, written, support);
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
    current &&
    new Transition(
      current,
      wantedIdentities(current, file, { prunes, nowMs: Date.now(), warnings }),
      file.declared,
      file.holdMark,
    );
  const access = transition && (await callerAccess(target, transition));
  if (access) checkIdentityLockout(access);
  const namedPolicies = transition ? policyUpdates(target.iam, transition) : [];
  const isMinioSite = transition !== undefined && (await support.isMinioSite());
  const others = transition ? identitySteps(target.iam, transition, isMinioSite) : [];
  if (transition) await checkWithoutLdap(target, file, transition, others);
  for (const user of transition?.remainingHolds().keys() ?? [])
    warnings.add(
      `All requests of user ${user} stay denied, because a run of another file was interrupted. Apply that file again, or one that declares the user.`,
    );
  for (const { stage, subject } of others)
    if (stage === 'hold')
      warnings.add(`All requests of ${subject} are denied until the run ends, by the policy ${HOLD_POLICY}.`);

  // True if the run makes only one change. All bucket policies count as one, because no request is subject to two of
  // them.
  const isAlone = others.length + namedPolicies.length + Math.min(bucketPolicies.length, 1) === 1;
  const writes = await policyWrites(target, [...bucketPolicies, ...namedPolicies], isAlone, transition);
  await checkBucketLockout(target, newBucketDenials(writes), current);
  const steps = [
    ...buckets.map(({ step }) => step),
    ...[...writes].flatMap(([update, list]) => stepsOf(update, list)),
    ...others,
    ...(isMinioSite ? [disabledSteps, peerSteps].flatMap((of) => of(target.iam, transition, file.declared, wait)) : []),
  ];
  const confirmations = transition ? await identityConfirmations(target, transition, file.declared) : [];
  return {
    changes: [...buckets.map(({ change }) => change), ...withConfirmations(transition?.changes() ?? [], confirmations)],
    confirmations,
    warnings: [...warnings, ...(transition ? denialWarnings(transition) : [])].sort(),
    steps,
    refusal: await permissionRefusal(target, steps, access),
    guard: isMinioSite ? peerGuard(target.iam, transition, wait) : undefined,
  };
}

/** Throws UsageError. @param isAlone true if no other change affects the requests that a policy applies to */
async function policyWrites(
  { s3 }: Target,
  updates: readonly PolicyUpdate[],
  isAlone: boolean,
  transition: Transition | undefined,
): Promise<Map<PolicyUpdate, readonly Write[]>> {
  const isMinio = updates.length > 0 && (await s3.identify()) === 'minio';
  const writesOf = (update: PolicyUpdate): Write[] => {
    if (!fits(update.after, update, isMinio))
      throw new ChangeRefused(
        [...update.entry, 'policy'],
        `Nothing was changed, because ${update.subject} exceeds the size limit of the server.`,
      );
    if (isAlone) return [['documents', update.after]];
    return fittingWrites(update, isMinio, () => {
      const related = updates.filter((other) => other !== update && !(other.bucket && update.bucket));
      return combined([...related.map(effectOf), ...(transition ? [transition.effect()] : [])]);
    });
  };
  return new Map(updates.map((update) => [update, writesOf(update)]));
}

function newBucketDenials(writes: ReadonlyMap<PolicyUpdate, readonly Write[]>): Map<string, Json[]> {
  const denials = new Map<string, Json[]>();
  for (const [{ bucket, before }, list] of writes) {
    if (bucket === undefined) continue;
    const added = notAmong(
      list.flatMap(([, policy]) => denialsOf(policy)),
      denialsOf(before),
    );
    if (added.length > 0) denials.set(bucket, added);
  }
  return denials;
}

/**
 * Makes the changes, then verifies that the server matches the file. Obtain the operator's confirmations before calling
 * this.
 * @param beforeStep throws to stop the run
 */
export async function applyPlan(
  target: Target,
  file: ProvisioningFile,
  { steps, refusal, guard = (run) => run() }: Plan,
  beforeStep: () => void | Promise<void>,
): Promise<void> {
  if (refusal !== undefined) throw refusal;
  if (steps.length === 0) return;
  await guard(async () => {
    for (const stage of STAGES)
      await forEachParallel(
        steps.filter((step) => step.stage === stage),
        CONCURRENCY,
        async ({ subject, run }) => {
          await beforeStep();
          await about(`Changing ${subject}`, run());
        },
      );
  });
  const [left] = (await makePlan(target, file)).changes;
  if (left !== undefined)
    throw new UsageError(
      `The ${left.kind} ${left.name} still differs from the file (${left.fields.map(({ field }) => field).join(', ') || left.action}).`,
      'Another client has changed it, or the server does not store a part of it.',
    );
}
