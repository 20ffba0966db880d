/** Small files that people write and edit: aliases and what belongs to them. */
import { readFileSync, statSync, type Stats } from 'node:fs';
import { dirname } from 'node:path';
import { decodeText, UsageError } from '../../base/index.js';

/** Room for ten thousand aliases. */
const SETTINGS_BYTES_MAX = 4 * 1024 * 1024;

function statsOf(file: string): Stats | undefined {
  try {
    return statSync(file, { throwIfNoEntry: false });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOTDIR') throw error;
    throw new UsageError(
      `${dirname(file)} is no folder, where one with settings is expected.`,
      'Name the right one with --config-dir or MC_CONFIG_DIR, or remove the file that is in its place.',
    );
  }
}

/** The text of a file, in whatever encoding it was saved; undefined where there is none. Throws UsageError for one that is too large to be meant. */
export function readSettings(file: string): string | undefined {
  const stats = statsOf(file);
  if (stats === undefined) return undefined;
  if (stats.isDirectory()) throw new UsageError(`${file} is a folder, where a file with settings is expected.`);
  if (stats.size > SETTINGS_BYTES_MAX)
    throw new UsageError(
      `${file} has ${stats.size} bytes; more than ${SETTINGS_BYTES_MAX} are no settings.`,
      'Look what it is, and put the right file in its place.',
    );
  return decodeText(readFileSync(file));
}
