/** Works out a server's drives and listen address from its command line and environment variables. */
import type { PlanOptions } from '../../../engine/cluster/index.js';
import { driveArguments, serverCommand, type Environment, type ServerCommand } from '../../../shared/service/index.js';
import { driveOptions } from '../settings/root-drive.js';

export interface ServerSetup extends ServerCommand {
  readonly setDriveCount: string | undefined;
  readonly guards: PlanOptions;
}

/**
 * Throws a UsageError if `mts server` would reject the arguments or variables.
 *
 * @param words the command line after `server`
 */
export function serverSetup(words: readonly string[], environment: Environment): ServerSetup {
  const { setDriveCount, ...guards } = driveOptions(environment);
  return { ...serverCommand(words, environment), setDriveCount, guards };
}

/** Unlike mts, MinIO does not read MINIO_OPTS, and its variables override the drives on its command line. */
export function minioSetup(words: readonly string[], environment: Environment): ServerSetup {
  const setup = serverSetup(words, { ...environment, MINIO_OPTS: undefined });
  const named = driveArguments([], environment);
  return named.length > 0 ? { ...setup, drives: named } : setup;
}
