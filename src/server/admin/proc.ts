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

/** Empty where there is no /proc. */
export async function readProc(name: string): Promise<string> {
  return readFile(`/proc/${name}`, 'utf8').catch(() => '');
}

/** The number after `name:`; sizes in bytes. */
export function procField(text: string, name: string): number | undefined {
  const [, number, unit] = new RegExp(`^${name}:\\s+(\\d+)( kB)?`, 'm').exec(text) ?? [];
  return number === undefined ? undefined : Number(number) * (unit === undefined ? 1 : 1024);
}
