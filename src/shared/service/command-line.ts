/** What a server's command line and variables say about its drives and its address. */
import type { Environment } from './environment.js';
import { wordsOf } from './words.js';

export interface ServerCommand {
  /** Empty if they are unknown. */
  readonly drives: readonly string[];
  readonly address: string;
  readonly certsDir: string | undefined;
  readonly isReadOnly: boolean;
}

/** The flags of `mts server` that take no value. */
const SWITCH = /^--?(json|read-only|isolated|end-isolation|quiet|q|anonymous|log-compress|no-compat)$/;

/**
 * Throws a UsageError, as the server does at startup, if MINIO_OPTS or a variable that lists the drives contains a `#`
 * comment.
 *
 * @param words the command line after `server`
 */
export function serverCommand(words: readonly string[], environment: Environment): ServerCommand {
  const left = [...wordsOf(environment, 'MINIO_OPTS'), ...words];
  const isReadOnly = left.includes('--read-only');
  const typed: string[] = [];
  let address = environment['MINIO_ADDRESS'] || ':9000';
  let certsDir: string | undefined;
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (!word.startsWith('-')) typed.push(word);
    else if (word !== '--' && !SWITCH.test(word)) {
      const [name = '', value = left.shift() ?? ''] = word.split('=');
      if (/^--?address$/.test(name)) address = value;
      if (/^--?(certs-dir|S)$/.test(name)) certsDir = value;
    }
  }
  return { drives: driveArguments(typed, environment), address, certsDir, isReadOnly };
}

/** The drives from the command line, or else from the first of MinIO's variables that is set. Throws a UsageError. */
export function driveArguments(typed: readonly string[], environment: Environment): readonly string[] {
  if (typed.length > 0) return typed;
  for (const name of ['MINIO_ARGS', 'MINIO_VOLUMES', 'MINIO_ENDPOINTS']) {
    const words = wordsOf(environment, name);
    if (words.length > 0) return words;
  }
  return [];
}
