/**
 * The environment as MinIO interprets it: values from files are treated like variables. For example, the file named by
 * MINIO_ROOT_USER_FILE overrides MINIO_ROOT_USER, and MINIO_CONFIG_ENV_FILE overrides both.
 */
import { readFile } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';

import { decodeText, errorMessage, isErrno, UsageError } from '../base/index.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** The variables for the root credentials. The second name in each list is MinIO's older, deprecated one. */
export const ROOT_VARIABLES = {
  accessKey: ['MINIO_ROOT_USER', 'MINIO_ACCESS_KEY'],
  secretKey: ['MINIO_ROOT_PASSWORD', 'MINIO_SECRET_KEY'],
} as const;

/** The root user and password of a server that sets neither. */
export const DEFAULT_CREDENTIAL = 'minioadmin';

/** Variables that name a secret file, each with the variable that it sets. The last existing file wins. */
const SECRET_FILES = [
  ['MINIO_ACCESS_KEY_FILE', 'MINIO_ROOT_USER'],
  ['MINIO_ROOT_USER_FILE', 'MINIO_ROOT_USER'],
  ['MINIO_SECRET_KEY_FILE', 'MINIO_ROOT_PASSWORD'],
  ['MINIO_ROOT_PASSWORD_FILE', 'MINIO_ROOT_PASSWORD'],
  ['MINIO_KMS_SECRET_KEY_FILE', 'MINIO_KMS_SECRET_KEY'],
  ['MINIO_KMS_MASTER_KEY_FILE', 'MINIO_KMS_MASTER_KEY'],
] as const;

const CONFIG_FILE = 'MINIO_CONFIG_ENV_FILE';

/** MinIO's container image names these files even if they do not exist, and so do settings copied from it. */
const NAMED_BY_IMAGE = new Set(['access_key', 'secret_key', 'kms_master_key', 'config.env']);

/** Where containers find the secrets that are mounted for them. */
const SECRETS_FOLDER = '/run/secrets';

/**
 * Returns the environment with the values of the files that it names. A variable that names a file is removed once the
 * file is read, so that `missingFile` can find the others. Throws a UsageError.
 */
export async function withFiles(environment: Environment, secretsFolder = SECRETS_FOLDER): Promise<Environment> {
  const own = await withSecrets(environment, secretsFolder);
  const path = own[CONFIG_FILE];
  if (isEmpty(path)) return own;
  const text = await textOf(path, CONFIG_FILE, secretsFolder);
  if (text === undefined) return own;
  return { ...own, [CONFIG_FILE]: undefined, ...(await withSecrets(parseConfigFile(text, path), secretsFolder)) };
}

/**
 * Given the result of `withFiles`, returns the name of a variable whose file does not exist. Such a variable shows that
 * the operator did not mean to use the default credentials.
 */
export function missingFile(environment: Environment): string | undefined {
  return [CONFIG_FILE, ...SECRET_FILES.map(([name]) => name)].find((name) => !isEmpty(environment[name]));
}

async function withSecrets(environment: Environment, secretsFolder: string): Promise<Environment> {
  const result: Record<string, string | undefined> = { ...environment };
  for (const [name, target] of SECRET_FILES) {
    const path = environment[name];
    if (isEmpty(path)) continue;
    const text = await textOf(path, name, secretsFolder);
    if (text === undefined) continue;
    if (text.trim() === '')
      throw new UsageError(`${path} (set by ${name}) is empty`, `write the value to the file, or unset ${name}`);
    result[target] = text.trim();
    result[name] = undefined;
  }
  return result;
}

/** Returns undefined if the file is missing and is one of those that MinIO's image names by default. */
async function textOf(path: string, variable: string, secretsFolder: string): Promise<string | undefined> {
  const locations = isAbsolute(path) ? [path] : [join(secretsFolder, path), path];
  let failure: unknown;
  for (const location of locations) {
    try {
      return decode(await readFile(location), location);
    } catch (error) {
      if (error instanceof UsageError) throw error;
      failure = error;
      if (!isErrno(error, 'ENOENT', 'ENOTDIR')) break;
    }
  }
  if (isErrno(failure, 'ENOENT', 'ENOTDIR') && NAMED_BY_IMAGE.has(path)) return undefined;
  throw new UsageError(
    `${path} (set by ${variable}) cannot be read: ${errorMessage(failure)}`,
    `make the file readable by the user that runs the server, or unset ${variable}`,
  );
}

function decode(bytes: Buffer, path: string): string {
  const text = decodeText(bytes);
  if (text.includes('\uFFFD')) throw new UsageError(`${path} is not valid UTF-8 text`, 'save it as UTF-8');
  return text;
}

/** One `NAME=value` per line, with optional `export`, quotes and comments as in a shell. Throws a UsageError. */
export function parseConfigFile(text: string, path: string): Environment {
  const values: Record<string, string> = {};
  for (const [index, line] of text.split(/\r?\n|\r/).entries()) {
    const entry = line.trim();
    if (entry === '' || entry.startsWith('#')) continue;
    const match = /^(?:export\s+)?([A-Za-z_]\w*)=(.*)$/.exec(entry);
    if (match === null)
      throw new UsageError(
        `line ${index + 1} of ${path} (set by ${CONFIG_FILE}) is not a valid setting`,
        'use NAME=value without spaces around the equals sign, and start comments with #',
      );
    const [, name = '', value = ''] = match;
    const quoted = /^(["'])(.*?)\1(?:\s+#.*)?$/.exec(value);
    if (quoted === null && /^["']/.test(value))
      throw new UsageError(
        `the value of ${name} in line ${index + 1} of ${path} has no closing quote`,
        'end the value with a matching quote',
      );
    values[name] = quoted?.[2] ?? value.replace(/\s#.*/, '').trimEnd();
  }
  return values;
}

/** The first of the variables that has a value. */
export function keyFrom(
  environment: Environment,
  names: readonly string[],
): { readonly value: string; readonly from: string } | undefined {
  for (const name of names) {
    const value = (environment[name] ?? '').trim();
    if (value !== '') return { value, from: name };
  }
  return undefined;
}

function isEmpty(value: string | undefined): value is '' | undefined {
  return value === undefined || value === '';
}
