/** Reads Linux's /proc. */
import { readFile } from 'node:fs/promises';

export interface MachineInfo {
  readonly cpuCount: number;
  /** Load averages of 1, 5 and 15 minutes. */
  readonly load: readonly [number, number, number];
  readonly memoryTotalBytes: number;
  readonly memoryFreeBytes: number;
  readonly memoryAvailableBytes: number;
  readonly networks: readonly {
    readonly name: string;
    readonly receivedBytes: number;
    readonly sentBytes: number;
    readonly receiveErrors: number;
    readonly sendErrors: number;
  }[];
}

/** The text of a file below /proc; empty if it cannot be read, as on a system without /proc. */
export async function readProc(name: string): Promise<string> {
  return readFile(`/proc/${name}`, 'utf8').catch(() => '');
}

/** The number after `name:` at the start of a line. A value in kB is converted to bytes. */
export function procField(text: string, name: string): number | undefined {
  const [, number, unit] = new RegExp(`^${name}:\\s+(\\d+)( kB)?`, 'm').exec(text) ?? [];
  return number === undefined ? undefined : Number(number) * (unit === undefined ? 1 : 1024);
}
