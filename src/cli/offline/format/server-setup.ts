/** How this machine's server is started, as the server itself reads its variables and files. */
import type { ServerSetup } from '../../../server/main/index.js';
import { findServiceFile, withEnvironmentFile, wordsOf, type Environment } from '../../../shared/service/index.js';

export const loadServer = () => import('../../../server/main/index.js');

/**
 * The setup from this command's environment. If that names no drives, the service's environment file supplies them,
 * along with the variables that the environment does not set.
 */
export async function ownSetup(environment: Environment): Promise<ServerSetup> {
  const { serverSetup } = await loadServer();
  const given = await withEnvironmentFile(environment);
  const setup = serverSetup([], given);
  const file = setup.drives.length > 0 ? undefined : await findServiceFile();
  return file === undefined
    ? setup
    : { ...serverSetup(file.words, { ...file.variables, ...given }), drives: file.drives };
}

/** Splits the values of `--layout` as the server splits MINIO_VOLUMES. */
export function layoutArguments(values: readonly string[]): string[] {
  return wordsOf({ '--layout': values.join(' ') }, '--layout');
}
