/** The output of `format rebuild` (plan and result) and `format verify`. */
import type { RebuildPlan, VerifyReport } from '../../offline/index.js';
import { renderTableWithin } from '../output/table.js';
import type { Palette } from '../output/terminal.js';

/** The plan, as shown for confirmation. */
export async function rebuildText(
  { deploymentId, generation, drives, warnings, silent }: RebuildPlan,
  paint: Palette,
  width: number,
): Promise<string> {
  const rows = drives.map((drive) => [
    drive.path,
    `pool ${drive.pool + 1}, set ${drive.set + 1}, drive ${drive.slot + 1}`,
    drive.driveId,
    drive.because,
    drive.isDone
      ? paint.good('none: identity is correct')
      : drive.replaces === undefined
        ? 'write format.json'
        : 'replace format.json, keep a backup',
  ]);
  const quiet = silent.map(({ path, remark }) => `${path} could not be read: ${remark}`);
  return [
    await renderTableWithin(['Drive', 'New position', 'Drive ID', 'Evidence', 'Action'], rows, { width, leadCount: 2 }),
    `Deployment ${deploymentId === '' ? 'without an ID' : deploymentId}, format ${generation}.`,
    ...quiet,
    ...warnings.map((warning) => paint.bad(`Warning: ${warning}`)),
  ].join('\n');
}

/**
 * In the JSON output, pools, sets and slots (the positions of drives in a set) count from 0. The text counts from 1.
 */
export function rebuildObject(
  { deploymentId, generation, drives, warnings, silent }: RebuildPlan,
  backups: readonly { readonly path: string; readonly backup: string | undefined }[],
  isWritten: boolean,
): object {
  const shown = drives.map(({ path, pool, set, slot, driveId, because, hasTracker, isDone }) => ({
    path,
    pool,
    set,
    slot,
    driveId,
    because,
    isToHeal: hasTracker && !isDone,
    isDone,
    backup: backups.find((one) => one.path === path)?.backup,
  }));
  return { status: 'success', isWritten, deploymentId, generation, drives: shown, warnings, silent };
}

export async function verifyText(report: VerifyReport, paint: Palette, width: number): Promise<string> {
  const { pools } = report;
  const rows = pools.flatMap((pool, index) =>
    pool.drives.map(({ path, condition, remark }) => [
      `pool ${index + 1}`,
      path,
      condition === 'unchecked' ? condition : (['ok', 'new'].includes(condition) ? paint.good : paint.bad)(condition),
      remark,
    ]),
  );
  const shapes = pools.map(
    ({ setCount, drivesPerSet, isNew, deploymentId }, index) =>
      `Pool ${index + 1}: ${setCount} set${setCount === 1 ? '' : 's'} of ${drivesPerSet} drive${drivesPerSet === 1 ? '' : 's'}, ${isNew ? 'new: the server would format them at startup' : `deployment ${deploymentId}`}.`,
  );
  const table =
    rows.length === 0
      ? []
      : [await renderTableWithin(['Pool', 'Drive', 'State', 'Note'], rows, { width, leadCount: 3 })];
  return [...table, ...shapes, toleranceSentence(report, paint)].join('\n');
}

function toleranceSentence({ wouldStart, isPartial, pools, reason, hint }: VerifyReport, paint: Palette): string {
  if (!wouldStart && isPartial)
    return (
      'These drives are valid, but they are only a part of their pool. To verify that the server starts, specify its ' +
      'complete drive arguments, including those of other nodes.'
    );
  if (!wouldStart) return paint.bad(`A server would not start: ${reason}${hint === '' ? '' : `; ${hint}`}.`);
  const unchecked = pools.flatMap(({ drives }) => drives).filter(({ condition }) => condition === 'unchecked').length;
  return paint.good(
    unchecked === 0
      ? 'A server would start with these arguments.'
      : `A server would start with these arguments if the ${unchecked} unchecked drives are intact. To check them ` +
          'too, add --from.',
  );
}
