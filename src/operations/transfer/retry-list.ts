/** Stores the names that a copy has left, for the `--files-from0` of its retry command. */
import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from '../../platform/index.js';

const KEPT_MS = 7 * 86_400_000;

/** Returns the path, or undefined if the configuration directory is not writable. Removes old lists. */
export function saveRetryList(configDir: string, names: readonly string[]): string | undefined {
  const directory = resolve(configDir, 'retry');
  const text = names.map((name) => `/${name}\0`).join('');
  const path = join(directory, hash('sha256', text).slice(0, 12));
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(directory))
      if (/^[\da-f]{12}$/.test(name) && Date.now() - statSync(join(directory, name)).mtimeMs > KEPT_MS)
        rmSync(join(directory, name));
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  } catch {
    return undefined;
  }
}
