/** The output of `format rebuild` (plan and result) and `format verify`. */
import type { RebuildPlan, VerifyReport } from '../../offline/index.js';
import { renderTable } from '../output/table.js';
import type { Palette } from '../output/terminal.js';

/** The plan, as shown for confirmation. */
export async function rebuildText(
  { deploymentId, generation, drives, silent }: RebuildPlan,
  paint: Palette,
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
    await renderTable(['Drive', 'New position', 'Drive ID', 'Evidence', 'Action'], rows),
    `Deployment ${deploymentId === '' ? 'without an ID' : deploymentId}, format ${generation}.`,
    ...quiet,
  ].join('\n');
}

/** Pools, sets and slots count from 0. */
export function rebuildObject(
  { deploymentId, generation, drives, silent }: RebuildPlan,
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
  return { status: 'success', isWritten, deploymentId, generation, drives: shown, silent };
}

export async function verifyText({ wouldStart, pools, reason, hint }: VerifyReport, paint: Palette): Promise<string> {
  const rows = pools.flatMap((pool, index) =>
    pool.drives.map(({ path, condition, remark }) => [
      `pool ${index + 1}`,
      path,
      condition === 'ok' || condition === 'new' ? paint.good(condition) : paint.bad(condition),
      remark,
    ]),
  );
  const shapes = pools.map(
    ({ setCount, drivesPerSet, isNew, deploymentId }, index) =>
      `Pool ${index + 1}: ${setCount} set${setCount === 1 ? '' : 's'} of ${drivesPerSet} drive${drivesPerSet === 1 ? '' : 's'}, ${isNew ? 'new: the server would format them at startup' : `deployment ${deploymentId}`}.`,
  );
  const table = rows.length === 0 ? [] : [await renderTable(['Pool', 'Drive', 'State', 'Note'], rows)];
  return [
    ...table,
    ...shapes,
    wouldStart
      ? paint.good('A server would start with these arguments.')
      : paint.bad(`A server would not start: ${reason}${hint === '' ? '' : `; ${hint}`}.`),
  ].join('\n');
}
