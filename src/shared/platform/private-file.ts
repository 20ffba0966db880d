/** Writes the files of the CLI's configuration directory, which may hold credentials. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { renameSync } from './rename.js';

/**
 * Replaces a file in one step, so that a concurrent command never reads a part of it. The file, and any directory that
 * has to be created for it, are accessible only to the user.
 */
export function replacePrivateFile(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const fresh = `${path}.${process.pid}.new`;
  writeFileSync(fresh, content, { mode: 0o600 });
  renameSync(fresh, path);
}
