/** How a host's server is started, from its variables, its unit file or its process, as the server itself reads them. */
import { readFile } from 'node:fs/promises';
import type { PlanOptions } from '../../../engine/cluster/index.js';

type Environment = Readonly<Record<string, string | undefined>>;

export interface ServerSetup {
  /** Empty if they are unknown. */
  readonly drives: readonly string[];
  readonly address: string;
  readonly setDriveCount: string | undefined;
  readonly guards: PlanOptions;
}

/** The files to search, in order. */
const SETUP_FILES = [
  '/etc/default/minio',
  '/etc/default/mts',
  '/etc/systemd/system/minio.service',
  '/etc/systemd/system/mts.service',
  '/lib/systemd/system/minio.service',
  '/usr/lib/systemd/system/minio.service',
];

/** The flags of `mts server` that take no value. */
const SWITCH = /^--?(json|read-only|isolated|quiet|q|anonymous|log-compress|no-compat)$/;

const loadServer = () => import('../../../server/main/index.js');

/**
 * Throws a UsageError where the server would.
 *
 * @param words the command line after `server`
 */
export async function serverSetup(words: readonly string[], environment: Environment): Promise<ServerSetup> {
  const { driveArguments, driveOptions, wordsOf } = await loadServer();
  const left = [...wordsOf(environment, 'MINIO_OPTS'), ...words];
  const typed: string[] = [];
  let address = environment['MINIO_ADDRESS'] || ':9000';
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (!word.startsWith('-')) typed.push(word);
    else if (word !== '--' && !SWITCH.test(word)) {
      const [name, value = left.shift() ?? ''] = word.split('=');
      if (name === '--address') address = value;
    }
  }
  const { setDriveCount, ...guards } = driveOptions(environment);
  return { drives: driveArguments(typed, environment), address, setDriveCount, guards };
}

/** Of this machine. The command's own variables override those of the files. */
export async function ownSetup(environment: Environment): Promise<ServerSetup> {
  const given = await withEnvironmentFile(environment);
  const setup = await serverSetup([], given);
  return setup.drives.length > 0 ? setup : ((await setupInFiles(readLocal, given)) ?? setup);
}

/**
 * From the first file that names drives.
 *
 * @param read returns an empty text for a file that cannot be read
 */
export async function setupInFiles(
  read: (path: string) => Promise<string>,
  overrides: Environment = {},
): Promise<ServerSetup | undefined> {
  const { wordsOf } = await loadServer();
  const split = (line: string): string[] => wordsOf({ 'a line of the unit file': line }, 'a line of the unit file');
  for (const file of SETUP_FILES) {
    const text = (await read(file)).replace(/\\\n\s*/g, ' ');
    const found = (pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, value = '']) => value);
    const assignments = [text, ...found(/^\s*Environment\s*=(.*)$/gm).flatMap(split)].join('\n');
    const variables = await withEnvironmentFile(await variablesIn(assignments, file), read);
    const words = split(found(/^\s*ExecStart\s*=.*?\sserver\s(.*)$/gm).at(-1) ?? '');
    const setup = await serverSetup(words, { ...variables, ...overrides });
    // A unit file passes MINIO_OPTS and MINIO_VOLUMES as words, and the server reads both anyway.
    const literal = setup.drives.filter((drive) => !drive.startsWith('$'));
    const drives = literal.length > 0 ? literal : (await serverSetup([], variables)).drives;
    if (drives.length > 0) return { ...setup, drives };
  }
  return undefined;
}

/** Adds the variables of MINIO_CONFIG_ENV_FILE. The files with secrets are not needed, and may be unreadable. */
export async function withEnvironmentFile(environment: Environment, read = readLocal): Promise<Environment> {
  const path = environment['MINIO_CONFIG_ENV_FILE'];
  return path ? { ...environment, ...(await variablesIn(await read(path), path)) } : environment;
}

async function variablesIn(text: string, path: string): Promise<Environment> {
  const { parseConfigFile } = await loadServer();
  // systemd also accepts spaces around the equals sign, and a quoted value of several lines.
  const assignments = text.matchAll(/^[ \t]*(?:export\s+)?(MINIO_\w+)[ \t]*=[ \t]*((?:"[^"]*"|'[^']*')?.*)/gm);
  const lines = [...assignments].map(([, name, value = '']) => `${name}=${value.replace(/\r?\n/g, ' ')}`);
  return parseConfigFile(lines.join('\n'), path);
}

function readLocal(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}

/** Splits the values of `--layout` as the server splits MINIO_VOLUMES. */
export async function layoutArguments(values: readonly string[]): Promise<string[]> {
  return (await loadServer()).wordsOf({ '--layout': values.join(' ') }, '--layout');
}
