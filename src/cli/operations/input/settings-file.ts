/** Reads small user-edited files: aliases and related settings. */
import { readFileSync, statSync, type Stats } from 'node:fs';
import { dirname } from 'node:path';
import { decodeText, isErrno, UsageError } from '../../../shared/base/index.js';

/** Enough for ten thousand aliases. */
const SETTINGS_BYTES_MAX = 4 * 1024 * 1024;

function statsOf(file: string): Stats | undefined {
  try {
    // Do not use `throwIfNoEntry: false`: since Node.js 22 it also hides ENOTDIR, which gets its own message below.
    return statSync(file);
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return undefined;
    if (!isErrno(error, 'ENOTDIR')) throw error;
    throw new UsageError(
      `${dirname(file)} is not a directory; a configuration directory was expected.`,
      'Specify the correct directory with --config-dir or MC_CONFIG_DIR, or remove the file at that path.',
    );
  }
}

/**
 * Reads a text file, detecting its encoding. Returns undefined if it is missing; throws UsageError if it is too large.
 */
export function readSettings(file: string): string | undefined {
  const stats = statsOf(file);
  if (stats === undefined) return undefined;
  if (stats.isDirectory()) throw new UsageError(`${file} is a directory; a configuration file was expected.`);
  if (stats.size > SETTINGS_BYTES_MAX)
    throw new UsageError(
      `${file} is ${stats.size} bytes, which exceeds the limit of ${SETTINGS_BYTES_MAX} bytes for a ` +
        'configuration file.',
      'Check the file and replace it with a valid configuration.',
    );
  return decodeText(readFileSync(file));
}
