/** The drives and the address of a server that is started with given words and variables. */
import type { PlanOptions } from '../../../engine/cluster/index.js';
import { parseConfigFile } from '../settings/environment.js';
import { driveArguments, wordsOf, type Environment } from '../settings/index.js';
import { driveOptions } from '../settings/root-drive.js';

export interface ServerSetup {
  /** Empty if they are unknown. */
  readonly drives: readonly string[];
  readonly address: string;
  readonly isReadOnly: boolean;
  readonly setDriveCount: string | undefined;
  readonly guards: PlanOptions;
}

/** The flags of `mts server` that take no value. */
const SWITCH = /^--?(json|read-only|isolated|end-isolation|quiet|q|anonymous|log-compress|no-compat)$/;

/**
 * Throws a UsageError where the server would.
 *
 * @param words the command line after `server`
 */
export function serverSetup(words: readonly string[], environment: Environment): ServerSetup {
  const left = [...wordsOf(environment, 'MINIO_OPTS'), ...words];
  const isReadOnly = left.includes('--read-only');
  const typed: string[] = [];
  let address = environment['MINIO_ADDRESS'] || ':9000';
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (!word.startsWith('-')) typed.push(word);
    else if (word !== '--' && !SWITCH.test(word)) {
      const [name, value = left.shift() ?? ''] = word.split('=');
      if (name === '--address' || name === '-address') address = value;
    }
  }
  const { setDriveCount, ...guards } = driveOptions(environment);
  return { drives: driveArguments(typed, environment), address, isReadOnly, setDriveCount, guards };
}

/** Unlike mts, MinIO does not read MINIO_OPTS, and its variables override the drives on its command line. */
export function minioSetup(words: readonly string[], environment: Environment): ServerSetup {
  const setup = serverSetup(words, { ...environment, MINIO_OPTS: undefined });
  const named = driveArguments([], environment);
  return named.length > 0 ? { ...setup, drives: named } : setup;
}

/** The MINIO_ variables of an environment file. */
export function variablesIn(text: string, path: string): Environment {
  // systemd also accepts spaces around the equals sign, and a quoted value of several lines.
  const assignments = text.matchAll(/^[ \t]*(?:export\s+)?(MINIO_\w+)[ \t]*=[ \t]*((?:"[^"]*"|'[^']*')?.*)/gm);
  const lines = [...assignments].map(([, name, value = '']) => `${name}=${value.replace(/\r?\n/g, ' ')}`);
  return parseConfigFile(lines.join('\n'), path);
}
