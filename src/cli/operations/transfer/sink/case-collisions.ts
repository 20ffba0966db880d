/** Keeps two keys that differ only in letter case from being saved to one file, as they would be on macOS and Windows. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from '../../../../shared/platform/index.js';
import { UsageError } from '../../../../shared/base/index.js';

/** The files that this process has saved on case-insensitive volumes, by their path in lower case. */
const saved = new Map<string, { readonly path: string; readonly temporary: string }>();
/**
 * The last directory that was found to be case-sensitive. One suffices, because files arrive directory by directory.
 */
let caseSensitiveDirectory: string | undefined;

/**
 * Call it before `temporary` is renamed to `target`. Throws UsageError if that would replace a file that this process
 * saved under another spelling. The name of `temporary` must have lower-case letters: if it is also found in upper
 * case, the volume ignores case.
 */
export function refuseCaseCollision(temporary: string, target: string): void {
  const directory = dirname(temporary);
  if (directory === caseSensitiveDirectory) return;
  if (!existsSync(join(directory, basename(temporary).toUpperCase()))) {
    caseSensitiveDirectory = directory;
    return;
  }
  const path = resolve(target);
  const folded = path.normalize('NFC').toLowerCase();
  const other = saved.get(folded);
  // The other file may be renamed from `other.temporary` to `other.path` at any moment. Checking the two names in that
  // order finds it either way.
  if (other !== undefined && other.path !== path && (existsSync(other.temporary) || existsSync(other.path)))
    throw new UsageError(
      `\`${path}\` would overwrite \`${other.path}\`, because this file system ignores letter case.`,
      'Copy the object separately under another name, or use a case-sensitive volume.',
    );
  saved.set(folded, { path, temporary });
}
