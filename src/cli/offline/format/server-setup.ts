/** How a host's server is started, from its variables, its unit file or its process, as the server itself reads them. */
import { readFile } from 'node:fs/promises';
import type { ServerSetup } from '../../../server/main/index.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** The files to search, in order. */
const SETUP_FILES = [
  '/etc/default/minio',
  '/etc/default/mts',
  '/etc/systemd/system/minio.service',
  '/etc/systemd/system/mts.service',
  '/lib/systemd/system/minio.service',
  '/usr/lib/systemd/system/minio.service',
];

export const loadServer = () => import('../../../server/main/index.js');

/** Of this machine. The command's own variables override those of the files. */
export async function ownSetup(environment: Environment): Promise<ServerSetup> {
  const given = await withEnvironmentFile(environment);
  const setup = (await loadServer()).serverSetup([], given);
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
  const { serverSetup, variablesIn, wordsOf } = await loadServer();
  const split = (line: string): string[] => wordsOf({ 'a line of the unit file': line }, 'a line of the unit file');
  for (const file of SETUP_FILES) {
    const text = (await read(file)).replace(/\\\n\s*/g, ' ');
    const found = (pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, value = '']) => value);
    const assignments = [text, ...found(/^\s*Environment\s*=(.*)$/gm).flatMap(split)].join('\n');
    const variables = await withEnvironmentFile(variablesIn(assignments, file), read);
    const words = split(found(/^\s*ExecStart\s*=.*?\sserver\s(.*)$/gm).at(-1) ?? '');
    const setup = serverSetup(words, { ...variables, ...overrides });
    // A unit file passes MINIO_OPTS and MINIO_VOLUMES as words, and the server reads both anyway.
    const literal = setup.drives.filter((drive) => !drive.startsWith('$'));
    const drives = literal.length > 0 ? literal : serverSetup([], variables).drives;
    if (drives.length > 0) return { ...setup, drives };
  }
  return undefined;
}

/** Adds the variables of MINIO_CONFIG_ENV_FILE. The files with secrets are not needed, and may be unreadable. */
async function withEnvironmentFile(environment: Environment, read = readLocal): Promise<Environment> {
  const path = environment['MINIO_CONFIG_ENV_FILE'];
  return path ? { ...environment, ...(await loadServer()).variablesIn(await read(path), path) } : environment;
}

function readLocal(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}

/** Splits the values of `--layout` as the server splits MINIO_VOLUMES. */
export async function layoutArguments(values: readonly string[]): Promise<string[]> {
  return (await loadServer()).wordsOf({ '--layout': values.join(' ') }, '--layout');
}
