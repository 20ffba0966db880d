/** What becomes of the drives of a running server. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { decodeHealingTracker } from '../../src/shared/format/index.js';
import { ACCESS_KEY, MTS, SECRET_KEY } from '../support/servers/server-process.js';

interface Status {
  readonly sets: readonly { readonly drives: readonly { readonly path: string; readonly state: string }[] }[];
}

/** State of each drive by its path, as `mts cluster status` has it; empty where the server does not answer. */
export function driveStates(url: string): Promise<ReadonlyMap<string, string>> {
  const env = { ...process.env, MC_HOST_local: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
  return new Promise((resolve) => {
    // Its exit code says that the cluster is not healthy.
    execFile(process.execPath, [MTS, 'cluster', 'status', '--insecure', '--json', 'local'], { env }, (_, stdout) => {
      const { sets = [] } = JSON.parse(stdout === '' ? '{}' : stdout) as Partial<Status>;
      resolve(new Map(sets.flatMap(({ drives }) => drives.map(({ path, state }) => [path, state]))));
    });
  });
}

/** True once the server has filled a drive that it found empty. */
export function isHealed(drive: string): boolean {
  try {
    return decodeHealingTracker(readFileSync(join(drive, '.minio.sys/buckets/.healing.bin'))).isFinished;
  } catch {
    return false;
  }
}
