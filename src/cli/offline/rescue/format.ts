/** Restores a missing or wrong format.json. Of the `mts rescue` commands, only this one writes to a drive. */
import type { Confirmed } from '../../../shared/base/index.js';
import { realpath } from 'node:fs/promises';
import { refuseRunningServer } from '../running-server.js';
import { writeIdentities, type WrittenIdentity } from '../rebuild/write-identity.js';
import { planFormats, type FormatPlan } from './format-plan.js';
import { openRescue } from './open.js';

/** Inspects the drives and returns a plan. Writes nothing. Throws a UsageError if anything is uncertain. */
export async function prepareFormats(locations: readonly string[], knownId: string | undefined): Promise<FormatPlan> {
  const rescue = await openRescue(locations);
  try {
    await refuseRunningServer(
      await Promise.all(rescue.drives.map(({ endpoint }) => realpath(endpoint).catch(() => endpoint))),
    );
    const plan = planFormats({ sets: rescue.sets, deploymentId: rescue.deploymentId, knownId });
    const left = rescue.strays.map(({ path, remark }) => `${path} is left unchanged: ${remark}.`);
    return { ...plan, notes: [...plan.notes, ...left] };
  } finally {
    await rescue.close();
  }
}

/** Applies the plan and returns the backup paths of the replaced files. */
export const applyFormats = (plan: Confirmed<FormatPlan>, nowMs: number): Promise<WrittenIdentity[]> =>
  writeIdentities(plan.drives, nowMs);
