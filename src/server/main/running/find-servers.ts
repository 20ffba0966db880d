/** Finds the processes of mts and MinIO on this machine that serve given directories. */
import { UsageError, withTimeout, type Log } from '../../../shared/base/index.js';
import { drivesByPool, isUrl, parseDriveArguments, parseDriveUrl } from '../../../engine/cluster/index.js';
import { parseListenAddress } from '../../../shared/net/index.js';
import { pauseUnless } from '../node/stopping.js';
import { directoryFinder } from './process-view.js';
import { hostsOf, isMinio, otherProcesses, serverProcess, variablesOf } from './processes.js';
import { minioSetup, serverSetup } from './server-setup.js';

export interface DriveUse {
  /** One of the given directories. */
  readonly path: string;
  readonly pid: string;
  readonly isMinio: boolean;
  readonly isReadOnly: boolean;
}

/** A MinIO that was just told to stop gets this long to exit. */
const EXIT_WAIT_MS = 5000;
const EXIT_POLL_MS = 250;
/** A hung mount or name server must not keep a server from starting. */
const SEARCH_LIMIT_MS = 5000;

/**
 * The servers that use these directories. It may guess: if a process's variables cannot be read, it assumes the
 * defaults, and if the process's environment file was edited after its start, it uses the current content.
 */
export async function findServers(paths: readonly string[]): Promise<DriveUse[]> {
  const uses: DriveUse[] = [];
  for (const pid of otherProcesses()) uses.push(...(await usesBy(pid, paths, true)));
  return uses;
}

/**
 * Throws a UsageError if a MinIO serves one of the directories. The check is needed because MinIO ignores the per-drive
 * locks that keep two mts servers off the same drive. It throws only if MinIO's use of the directory is certain,
 * because wrongly refusing to start would cause an outage.
 */
export async function refuseRunningMinio(
  paths: readonly string[],
  log: Log,
  stopped?: Promise<unknown>,
): Promise<void> {
  const search = async (pid: string): Promise<DriveUse[]> =>
    withTimeout(usesBy(pid, paths, false), SEARCH_LIMIT_MS, () => new Error('timed out')).catch(() => []);
  const [use] = (await Promise.all(otherProcesses().filter(isMinio).map(search))).flat();
  if (use === undefined) return;
  const problem = `drive ${use.path} is in use by MinIO (process ${use.pid})`;
  log.info(`${problem}; waiting for it to exit`);
  for (let waitedMs = 0; waitedMs < EXIT_WAIT_MS; waitedMs += EXIT_POLL_MS) {
    await pauseUnless(stopped, EXIT_POLL_MS);
    if ((await serverProcess(use.pid))?.isMinio !== true) return refuseRunningMinio(paths, log, stopped);
  }
  throw new UsageError(
    problem,
    "two servers on one drive would overwrite each other's data: stop MinIO, or use other drives; " +
      '`mts server --read-only` can run beside it',
  );
}

/** Which of `paths` the process uses as drives. Empty if the process is not a server, or has invalid arguments. */
async function usesBy(pid: string, paths: readonly string[], mayGuess: boolean): Promise<DriveUse[]> {
  const server = await serverProcess(pid);
  if (server === undefined) return [];
  const { words } = server;
  try {
    const { variables, isCertain } = await variablesOf(pid);
    const isKnown = isCertain || mayGuess;
    // With --config, MinIO takes its drives from a file that is not read here, so they are unknown.
    if (!mayGuess && (variables['MINIO_CONFIG'] || hasFlag(words, 'config'))) return [];
    const setup = (server.isMinio ? minioSetup : serverSetup)(words, isKnown ? variables : {});
    const { drives, address, setDriveCount, isReadOnly } = setup;
    const find = await directoryFinder(pid, paths);
    const typed = drivesByPool(drives).flat();
    const shared = new Map<string, string>();
    for (const its of new Set(typed.map((drive) => (isUrl(drive) ? parseDriveUrl(drive).path : drive)))) {
      const own = await find(its);
      if (own !== undefined) shared.set(its, own);
    }
    if (shared.size > 0 && typed.some(isUrl)) {
      // Without the process's listen address, it is unknown which of the drive URLs refer to that process's own drives.
      if (!isKnown && !hasFlag(words, 'address')) return [];
      const options = { listen: parseListenAddress(address), hosts: await hostsOf(pid), setDriveCount };
      const all = (await parseDriveArguments(drives, options)).pools.flatMap((pool) => pool.drives);
      for (const its of shared.keys())
        if (!all.some(({ path, node }) => path === its && node?.isThisNode !== false)) shared.delete(its);
    }
    return [...shared.values()].map((path) => ({ path, pid, isMinio: server.isMinio, isReadOnly }));
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

const hasFlag = (words: readonly string[], name: string): boolean =>
  words.some((word) => new RegExp(`^--?${name}(=|$)`).test(word));
