import { chmodSync, closeSync, constants, accessSync, mkdtempSync, openSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { IS_SOAK } from '../soak.js';

const TMPFS = '/dev/shm';
const FREE_BYTES_MIN = 8 * 2 ** 30;

/**
 * Creates the run's directory on tmpfs, where drives cost less CPU time and a sync does not wait. The soak suite, a run
 * with TMPDIR set and a machine without a suitable tmpfs use the disk.
 */
export default function setup(): (() => void) | undefined {
  if (IS_SOAK || 'TMPDIR' in process.env || 'MTS_TEST_TMPFS' in process.env) return undefined;
  let directory: string | undefined;
  const remove = (): void => {
    if (directory !== undefined) rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  };
  try {
    const { bavail, bsize } = statfsSync(TMPFS);
    if (bavail * bsize < FREE_BYTES_MIN) return undefined;
    directory = mkdtempSync(join(TMPFS, 'mts-'));
    // MinIO needs direct I/O. Tests run programs from the directory, and services as other users.
    const probe = join(directory, 'probe');
    closeSync(openSync(probe, constants.O_CREAT | constants.O_WRONLY | constants.O_DIRECT, 0o755));
    accessSync(probe, constants.X_OK);
    chmodSync(directory, 0o1777);
  } catch {
    remove();
    return undefined;
  }
  process.env['MTS_TEST_TMPFS'] = directory;
  return remove;
}
