/**
 * The `config.json` that MinIO kept in its configuration directory until 2019. It supplies the root credentials if the
 * environment has none, and the settings if the drives have none.
 */
import { access, constants, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

import { decodeText, errorMessage, isErrno, UsageError, type Log } from '../../../shared/base/index.js';
import { readConfigJson, type ConfigJson } from '../../../shared/config/index.js';
import type { Environment } from '../../../shared/service/index.js';

export interface OldConfig extends ConfigJson {
  readonly file: string;
}

const ROOT_VARIABLES = ['MINIO_ROOT_USER', 'MINIO_ROOT_PASSWORD', 'MINIO_ACCESS_KEY', 'MINIO_SECRET_KEY'];

/** MinIO's configuration directory, which holds only the TLS certificates and the old `config.json`. */
export const settingsFolder = (given: string | undefined): string => given ?? join(homedir(), '.minio');

/** True if the home directory exists, but this user may not enter it. */
export const isHomeClosed = (): Promise<boolean> =>
  access(homedir(), constants.X_OK).then(
    () => false,
    (error: unknown) => isErrno(error, 'EACCES'),
  );

/**
 * Returns undefined if there is no `config.json`. An unreadable or invalid file is logged and ignored, with one
 * exception: if `folder` was specified and the environment has no root credentials, this throws a UsageError. The
 * operator then expects the credentials to come from the file, and the server must not start with the default ones.
 */
export async function readOldConfig(
  folder: string | undefined,
  environment: Environment,
  log: Log,
): Promise<OldConfig | undefined> {
  const file = join(settingsFolder(folder), 'config.json');
  try {
    return { file, ...readConfigJson(decodeText(await readFile(file)), file) };
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR') || (folder === undefined && (await isHomeClosed()))) return undefined;
    const reason = errorMessage(error);
    if (folder !== undefined && !hasKeys(environment))
      throw new UsageError(
        `${error instanceof UsageError ? '' : `${file} cannot be read: `}${reason}, and no root credentials ` +
          'are set',
        'correct it, or set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD',
      );
    log.error(`ignoring ${file}: ${reason}`);
    return undefined;
  }
}

/** The environment overrides the file. */
export function withOldConfig(environment: Environment, old: OldConfig | undefined): Environment {
  const { MINIO_ROOT_USER, MINIO_ROOT_PASSWORD, ...others } = old?.environment ?? {};
  const added = { ...others, ...(!hasKeys(environment) && { MINIO_ROOT_USER, MINIO_ROOT_PASSWORD }) };
  return {
    ...environment,
    ...Object.fromEntries(Object.entries(added).filter(([name]) => (environment[name] ?? '') === '')),
  };
}

const hasKeys = (environment: Environment): boolean => ROOT_VARIABLES.some((name) => (environment[name] ?? '') !== '');
