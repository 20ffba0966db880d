/** Helpers that observe the state of a running server's drives. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { decodeHealingTracker } from '../../src/shared/format/index.js';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import { runMts } from '../support/clients/mts.js';

interface Status {
  readonly sets: readonly { readonly drives: readonly { readonly path: string; readonly state: string }[] }[];
}

/** State of each drive by its path, as `mts cluster status` has it; empty where the server does not answer. */
export async function driveStates(url: string): Promise<ReadonlyMap<string, string>> {
  const env = { MC_HOST_local: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
  const { objects } = await runMts(['cluster', 'status', '--insecure', '--json', 'local'], env);
  const { sets = [] } = (objects[0] ?? {}) as Partial<Status>;
  return new Map(sets.flatMap(({ drives }) => drives.map(({ path, state }) => [path, state])));
}

/** True once the server has rebuilt a drive that it found empty. */
export function isHealed(drive: string): boolean {
  try {
    return decodeHealingTracker(readFileSync(join(drive, '.minio.sys/buckets/.healing.bin'))).isFinished;
  } catch {
    return false;
  }
}
