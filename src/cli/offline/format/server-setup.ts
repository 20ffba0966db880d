/** Finds the drives and settings of this machine's server, by reading the same variables and files as the server. */
import type { ServerSetup } from '../../../server/main/index.js';
import { findServiceFile, withEnvironmentFile, wordsOf, type Environment } from '../../../shared/service/index.js';

export const loadServer = () => import('../../../server/main/index.js');

/**
 * The server's drives and settings according to this command's environment variables. If they name no drives, the
 * drives come from the environment file or unit file of the server's systemd service. That file then also supplies any
 * variable that the environment does not set.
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
