/** Finds the environment file or unit file with which a machine starts mts or MinIO. */
import { readFile, stat } from 'node:fs/promises';
import { decodeText } from '../base/index.js';
import { serverCommand } from './command-line.js';
import { parseConfigFile, type Environment } from './environment.js';
import { wordsOf } from './words.js';

/** Returns no bytes for a file that cannot be read. */
export type ReadFile = (path: string) => Promise<Uint8Array>;

export interface ServiceFile {
  readonly path: string;
  /** The file's variables, with those of MINIO_CONFIG_ENV_FILE. Files with secrets are not read. */
  readonly variables: Environment;
  /** The unit file's command line after `server`. */
  readonly words: readonly string[];
  readonly drives: readonly string[];
}

/**
 * The files to search, in order. MinIO's come first, because the mts package installs an example `/etc/default/mts`,
 * which must not hide the settings of an existing MinIO installation.
 */
const FILES = [
  '/etc/default/minio',
  '/etc/default/mts',
  '/etc/systemd/system/minio.service',
  '/etc/systemd/system/mts.service',
  '/lib/systemd/system/minio.service',
  '/usr/lib/systemd/system/minio.service',
];
/**
 * Exists after `systemctl enable mts`. `/etc/default/mts` is then read first, because a migration leaves
 * `/etc/default/minio` behind, possibly with an old password.
 */
const ENABLED_UNIT = '/etc/systemd/system/multi-user.target.wants/mts.service';
export const SERVICE_FILE_BYTES_MAX = 1024 * 1024;

/** The first file that names drives. Throws a UsageError if a file is invalid. */
export async function findServiceFile(read: ReadFile = readLocal): Promise<ServiceFile | undefined> {
  const split = (line: string): string[] => wordsOf({ 'a line of the unit file': line }, 'a line of the unit file');
  const isMtsEnabled = (await read(ENABLED_UNIT)).length > 0;
  for (const path of new Set([...(isMtsEnabled ? ['/etc/default/mts'] : []), ...FILES])) {
    const text = decodeText(await read(path))
      .replace(/\r\n?/g, '\n')
      .replace(/^[ \t]*[#;].*/gm, '')
      .replace(/\\\n\s*/g, ' ');
    const found = (pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, value = '']) => value);
    const assignments = [unescaped(text), ...found(/^\s*Environment\s*=(.*)$/gm).flatMap(split)].join('\n');
    const variables = await withEnvironmentFile(variablesIn(assignments, path), read);
    const words = split(found(/^\s*ExecStart\s*=.*?\sserver\s(.*)$/gm).at(-1) ?? '');
    // Skip words such as `$MINIO_VOLUMES` in `ExecStart`. If no literal drive remains, the variables supply the drives.
    const literal = serverCommand(words, variables).drives.filter((drive) => !drive.startsWith('$'));
    const drives = literal.length > 0 ? literal : serverCommand([], variables).drives;
    if (drives.length > 0) return { path, variables, words, drives };
  }
  return undefined;
}

/** Within double quotes, systemd and shells drop the backslash of `\$`, `\"` and `\\`, as in a password `"pa\$\$"`. */
function unescaped(text: string): string {
  return text.replace(
    /^([ \t]*(?:export[ \t]+)?MINIO_\w+[ \t]*=[ \t]*")((?:\\.|[^"\\])*)"/gm,
    (_, head: string, value: string) => `${head}${value.replace(/\\([$`"\\])/g, '$1')}"`,
  );
}

/** Adds the variables of MINIO_CONFIG_ENV_FILE. */
export async function withEnvironmentFile(environment: Environment, read: ReadFile = readLocal): Promise<Environment> {
  const path = environment['MINIO_CONFIG_ENV_FILE'];
  return path ? { ...environment, ...variablesIn(decodeText(await read(path)), path) } : environment;
}

async function readLocal(path: string): Promise<Uint8Array> {
  try {
    const stats = await stat(path);
    return stats.isFile() && stats.size <= SERVICE_FILE_BYTES_MAX ? await readFile(path) : new Uint8Array();
  } catch {
    return new Uint8Array();
  }
}

/** The MINIO_ variables of an environment file. */
export function variablesIn(text: string, path: string): Environment {
  // systemd also accepts spaces around the equals sign, and a quoted value of several lines.
  const assignments = text.matchAll(/^[ \t]*(?:export\s+)?(MINIO_\w+)[ \t]*=[ \t]*((?:"[^"]*"|'[^']*')?.*)/gm);
  const lines = [...assignments].map(([, name, value = '']) => `${name}=${value.replace(/\r?\n/g, ' ')}`);
  return parseConfigFile(lines.join('\n'), path);
}
