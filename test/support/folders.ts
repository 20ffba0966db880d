/** Temporary directories of tests. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A folder that is removed with the test. */
export function temporaryFolder(name: string): string & Disposable {
  const path = mkdtempSync(join(tmpdir(), `mts-test-${name}-`));
  return Object.assign(Object(path) as string, {
    [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }),
  });
}

/** Removes a directory, and retries if a running server writes into it meanwhile. */
export function wipe(folder: string): void {
  for (let tries = 1; ; tries++) {
    try {
      rmSync(folder, { recursive: true, force: true });
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY' || tries === 100) throw error;
    }
  }
}
