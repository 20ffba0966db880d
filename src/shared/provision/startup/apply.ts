/**
 * Applies the provisioning file when a server starts. If a request is rejected, the other entries and fields still
 * apply.
 *
 * A run plans the changes for the file or a part of it, and makes its requests (steps) in stages, one stage after the
 * other. An entry is one bucket, policy, user, group or access key of the file.
 */
import { errorMessage, plural, type Log } from '../../base/index.js';
import { markOf } from '../identities/holds.js';
import { readIdentities } from '../identities/state.js';
import { applyPlan } from '../plan.js';
import { subjectOf, type Declared, type Json, type Step } from '../types.js';
import { copyOf, planStart } from './plan.js';
import type { Skip, Start } from './types.js';

/** Limits the runs of one start, because each reads all identities again. The next start continues. */
const RUNS_MAX = 100;

/**
 * Returns the reasons for the requests that the server has rejected, keyed by entry, such as `user app`.
 * @param beforeStep throws to stop the run
 */
export async function applyAtStart(start: Start, log: Log, beforeStep: () => unknown): Promise<Map<string, string>> {
  const failed: Skip[] = [];
  let [runs, count] = [0, 0];
  /** Resolves to true if another run may get further. */
  const run = async (part: Start, excluded: readonly Skip[]): Promise<boolean> => {
    if (++runs > RUNS_MAX) throw new Error(`the server has rejected too many changes: ${failed.at(-1)?.reason}`);
    const { file, plan, skipped } = await planStart(part, excluded);
    if (part !== start && plan.changes.some(({ action }) => action === 'create')) return false;
    if (runs === 1) count = plan.changes.length;
    for (const { action, kind, name, fields } of runs === 1 ? plan.changes : [])
      if (action !== 'create')
        log.info(`${file.name} ${action}s ${kind} ${name}`, { fields: fields.map(({ field }) => field).join(', ') });
    // After a step fails, the other steps of its stage still run. Later stages do not, because they are safe only if
    // the failed step has been made.
    let failure: { readonly stage: Step['stage']; readonly error: unknown } | undefined;
    const guarded = (step: Step) => async (): Promise<void> => {
      const { entry: place, stage } = step;
      if (failure !== undefined && failure.stage !== stage) throw failure.error;
      await beforeStep();
      await step.run().catch((error: unknown) => {
        if (start.isTemporary(error) || place === undefined || !file.declared[place[0]].has(place[1])) throw error;
        failure = { stage, error };
        failed.push({ place, cause: 'refusal', reason: errorMessage(error) });
      });
    };
    const steps = plan.steps.map((step) => ({ ...step, run: guarded(step) }));
    await applyPlan(start.target, file, { ...plan, steps }, () => undefined).catch((error: unknown) => {
      if (failure === undefined || start.isTemporary(error)) throw error;
    });
    // Run again after a failure, or if a policy was skipped while other changes were made. During other changes, a
    // policy temporarily needs both its old and its new Deny statements, which may have exceeded the size limit. As the
    // only remaining change, it is written directly and may fit.
    return failure !== undefined || (steps.length > 0 && skipped.some(({ place }) => place.includes('policy', 2)));
  };
  while (await run(start, [...failed]));
  // One step can write several fields of an entry, and only one of them may have caused the failure. So apply the
  // fields of each failed entry one by one.
  for (const [section, name] of new Map(failed.map(({ place }) => [subjectOf(place), place])).values())
    for (const [field, value] of Object.entries(start.file.declared[section].get(name) as Json)) {
      const declared = { ...copyOf(), [section]: new Map([[name, { [field]: value }]]) } as Declared;
      const policies = failed.filter(({ place }) => place[0] === 'policies');
      await run({ ...start, file: { ...start.file, declared, holdMark: markOf(start.file.declared) } }, policies);
    }
  log.info(`applied ${start.file.name}: ${plural(count, 'change')}`);
  return new Map(failed.map(({ place, reason }) => [subjectOf(place), reason]));
}

/**
 * Applies only the file's disabling of accounts. That is safe without its other changes, and is the one change that
 * site replication accepts while the primary site is offline.
 */
export async function disableAccounts({ target, file }: Start, log: Log): Promise<void> {
  const [{ iam }, current] = [target, await readIdentities(target)];
  for (const section of ['users', 'accessKeys'] as const)
    for (const [name, { status }] of file.declared[section]) {
      if (status !== 'disabled' || current[section].get(name)?.status !== 'enabled') continue;
      await (section === 'users' ? iam.users.setStatus(name, status) : iam.accessKeys.edit(name, { newStatus: 'off' }));
      log.info(`${file.name} updates ${subjectOf([section, name])}`, { fields: 'status' });
    }
}
