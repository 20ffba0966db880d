/**
 * After a failure, the CLI suggests a command that retries the work. This module stores the input for that command in a
 * file: the names that remain to be copied, or filters that were read from a pipe.
 */
import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from '../../../shared/platform/index.js';

const KEPT_MS = 7 * 86_400_000;

/** Returns the path, or undefined if the configuration directory is not writable. Removes old files. */
export function saveRetryFile(configDir: string, content: string | Uint8Array): string | undefined {
  const directory = resolve(configDir, 'retry');
  const path = join(directory, hash('sha256', content).slice(0, 12));
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(directory))
      if (/^[\da-f]{12}$/.test(name) && Date.now() - statSync(join(directory, name)).mtimeMs > KEPT_MS)
        rmSync(join(directory, name));
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  } catch {
    return undefined;
  }
}
