/** How `format inspect` shows drives and what is missing. */
import type { DriveSlot, FormatReport } from '../../offline/index.js';
import { renderTableWithin } from '../output/table.js';
import type { Palette } from '../output/terminal.js';

const COLUMNS = ['Drive', 'State', 'Position', 'Format', 'Drive ID', 'Deployment', 'Note'];

/** The table of drives, with the missing ones last, followed by the summary. */
export async function formatReportText(
  { drives, missing, summary, isWhole, deploymentId }: FormatReport,
  paint: Palette,
  width: number,
): Promise<string> {
  const rows = drives.map((drive) => [
    drive.path,
    drive.condition === 'ok' ? paint.good('ok') : paint.bad(drive.condition),
    positionText(drive),
    drive.generation ?? '',
    drive.driveId ?? '',
    // Show the deployment ID only if it differs from the majority's, which the summary names.
    drive.deploymentId === deploymentId ? '' : (drive.deploymentId ?? ''),
    drive.remark,
  ]);
  // An offline drive has a row already, and its slot is in `missing` too. So add rows for the missing slots only if
  // there are more of them than offline drives. Which slots belong to the offline drives is unknown.
  const offline = drives.filter(({ condition }) => condition === 'offline').length;
  const absent = (missing.length > offline ? missing : []).map((slot) => [
    '-',
    paint.bad('absent'),
    positionText(slot),
    '',
    slot.driveId,
    '',
    `${offline > 0 ? 'offline, or ' : ''}not among the specified directories`,
  ]);
  const table = await renderTableWithin(COLUMNS, [...rows, ...absent], { width, leadCount: 4 });
  return `${table}\n${isWhole ? paint.good(summary) : paint.bad(summary)}`;
}

/**
 * In the JSON output, pools, sets and slots (the positions of drives in a set) count from 0. The text counts from 1.
 */
export function formatReportObject({ drives, deploymentId, pools, missing, isWhole, summary }: FormatReport): object {
  return { status: isWhole ? 'success' : 'error', isWhole, summary, deploymentId, pools, drives, missing };
}

/** The position of a drive or of an empty slot. */
function positionText({ pool, set, slot }: Partial<DriveSlot>): string {
  if (pool === undefined || set === undefined || slot === undefined) return '';
  return `pool ${pool + 1}, set ${set + 1}, drive ${slot + 1}`;
}
