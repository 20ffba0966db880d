/** `drive info`: a list of drives with the worst first, or one drive with its problems. */
import stringWidth from 'string-width';
import { sanitize } from '../../../shared/base/index.js';
import { driveName } from '../../../shared/health/status/checks/subjects.js';
import { problemsOf } from '../../../shared/health/status/problems.js';
import type { ClusterState, DriveView } from '../../operations/index.js';
import { formatCallTime } from '../output/short-time.js';
import { formatPercent } from './cluster-summary.js';
import { driveFacts, driveStateText, errorCount } from './drive-facts.js';
import { driveMark, toAscii } from './marks.js';
import { alignedRows, markText, problemLines, type StatusStyle } from './status-style.js';

/** Failed drives, then those with another fault, then the others. Within each group: by errors, then by latency. */
export function worstFirst(drives: readonly DriveView[]): DriveView[] {
  const rank = (drive: DriveView): number => ['bad', 'warn', 'good'].indexOf(driveMark(drive).tone);
  return [...drives].sort(
    (a, b) =>
      rank(a) - rank(b) || (errorCount(b) ?? 0) - (errorCount(a) ?? 0) || (b.latencyMs ?? 0) - (a.latencyMs ?? 0),
  );
}

const HEAD = [' ', 'Drive', 'State', 'Used', 'Latency', 'Errors', 'Device', 'Serial'];
const DISK_COLUMNS = 2;

/** If the rows are too wide for the terminal, each drive's device and serial number get a line of their own. */
export function drivesText(drives: readonly DriveView[], style: StatusStyle): string {
  const rows = drives.map((drive) => driveCells(drive, style));
  const aligned = (columns: number): string[] =>
    alignedRows([HEAD, ...rows].map((row) => row.slice(0, columns))).map((line) => line.slice('  '.length));
  const whole = aligned(HEAD.length);
  if (whole.every((line) => stringWidth(line) <= style.width)) return whole.join('\n');
  const [head = '', ...lines] = aligned(HEAD.length - DISK_COLUMNS);
  const disks = rows.map((row) => row.slice(-DISK_COLUMNS));
  const withDisks = lines.flatMap((line, index) => {
    const [device, serial] = disks[index] ?? [];
    return device === '-' && serial === '-' ? line : [line, `     ${device}  S/N ${serial}`];
  });
  return [head, ...withDisks].join('\n');
}

/** A dash stands for a value that the server did not report. */
function driveCells(drive: DriveView, style: StatusStyle): string[] {
  const { usedBytes = 0, totalBytes, latencyMs, hardware, device } = drive;
  const latency = latencyMs === undefined ? '-' : formatCallTime(latencyMs);
  return [
    markText(driveMark(drive), style),
    sanitize(driveName(drive)),
    driveStateText(drive),
    totalBytes === undefined ? '-' : formatPercent(usedBytes, totalBytes),
    style.hasUnicode ? latency : toAscii(latency),
    String(errorCount(drive) ?? '-'),
    sanitize(hardware?.device ?? device ?? '-'),
    sanitize(hardware?.serial ?? '-'),
  ];
}

export function driveText(drive: DriveView, state: ClusterState, style: StatusStyle): string {
  const facts = driveFacts(drive)
    .filter(([, text]) => text !== '')
    .map(([label, text]) => [`${label}:`, sanitize(style.hasUnicode ? text : toAscii(text))]);
  const problems = problemsOf(state, style.alias)
    .filter(({ subjects }) => subjects.includes(drive.endpoint))
    .flatMap((problem) => problemLines(problem, style));
  const title = `${markText(driveMark(drive), style)} ${sanitize(driveName(drive))}`;
  return [title, ...alignedRows(facts), ...(problems.length === 0 ? [] : ['', ...problems])].join('\n');
}
