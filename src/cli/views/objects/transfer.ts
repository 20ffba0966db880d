/**
 * Transfer output: a line per object, the totals table, and their JSON equivalents.
 */
import { printable } from '../output/printable.js';
import { formatPreciseSize } from '../output/size.js';

/** `03m07s`, with hours in front from one hour on. */
function transferDuration(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  const two = (value: number): string => String(value).padStart(2, '0');
  const hours = Math.floor(seconds / 3600);
  return `${hours > 0 ? `${hours}h` : ''}${two(Math.floor(seconds / 60) % 60)}m${two(seconds % 60)}s`;
}

export interface TransferSummary {
  readonly sizeBytes: number;
  readonly movedBytes: number;
  readonly elapsedMs: number;
}

export function transferLine(source: string, target: string): string {
  return `\`${printable(source)}\` -> \`${printable(target)}\``;
}

/**
 * Total, Transferred, Duration and Speed in a box. The box is drawn by hand, because loading the table library would
 * take as long as copying a small file.
 */
export function transferTable(summary: TransferSummary): string {
  const columns = Object.entries({
    Total: formatPreciseSize(summary.sizeBytes),
    Transferred: formatPreciseSize(summary.movedBytes),
    Duration: transferDuration(summary.elapsedMs),
    Speed: `${formatPreciseSize(Math.round(bytesPerSecond(summary)))}/s`,
  }).map(([name, value]) => [name.padEnd(value.length), value.padEnd(name.length)] as const);
  const border = (joint: string): string => columns.map(([name]) => '─'.repeat(name.length + 2)).join(joint);
  const row = (index: 0 | 1): string => `│ ${columns.map((cells) => cells[index]).join(' │ ')} │`;
  return [`┌${border('┬')}┐`, row(0), row(1), `└${border('┴')}┘`].join('\n');
}

export function bytesPerSecond({ movedBytes, elapsedMs }: TransferSummary): number {
  return elapsedMs > 0 ? (movedBytes * 1000) / elapsedMs : 0;
}

/** Duration in nanoseconds, speed in bytes per second; both 0 when nothing moved. */
export function transferTotalsJson(summary: TransferSummary): object {
  const hasMoved = summary.movedBytes > 0;
  return {
    status: 'success',
    total: summary.sizeBytes,
    transferred: summary.movedBytes,
    duration: hasMoved ? Math.round(summary.elapsedMs * 1e6) : 0,
    speed: hasMoved ? bytesPerSecond(summary) : 0,
  };
}
