/** Fetches the format.json of all drives of a deployment through one server's admin API. */
import { errorMessage } from '../../../shared/base/index.js';
import { isS3Error, loadAdmin, type Alias, type InspectedFile, type WireDrive } from '../../../shared/client/index.js';
import type { Session } from '../../operations/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { DriveCondition } from './findings.js';
import { observationOf, unseen, type FormatObservation } from './observation.js';

export interface ServerAccess {
  readonly session: Session;
  /** The time limit for all requests of `seeServer` together. Each call of `readCopies` gets the same limit again. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Reads one file from each of the drives in `paths` that has it. `paths` are values of `FormatObservation.path`. */
export type ReadCopies = (paths: readonly string[], volume: string, file: string) => Promise<Uint8Array[]>;

export interface SeenByServer {
  /** Set if the drives were reached through a server or over SSH; absent for local directories. */
  readonly readCopies?: ReadCopies;
  readonly observations: readonly FormatObservation[];
  /**
   * The drives of each pool, ordered by erasure set and position in the set, if the server reported their positions.
   */
  readonly layout?: readonly (readonly string[])[] | undefined;
  /**
   * True if a node has several drives on one file system. Undefined if that is unknown, because no node reports
   * device numbers for at least two of its drives.
   */
  readonly sharesFileSystem?: boolean | undefined;
}

const FORMAT_FILE = `/${SYSTEM_VOLUME}/format.json`;

/**
 * Returns one observation (a drive's format.json, or the reason why there is none) for each drive that the server
 * reports. If a request fails, the only observation gives the reason.
 * @param drive if set, only the drives with this directory are returned
 */
export async function seeServer(
  alias: Alias,
  location: string,
  drive: string | undefined,
  { session, timeoutMs, signal }: ServerAccess,
): Promise<SeenByServer> {
  const limit = AbortSignal.timeout(timeoutMs);
  const stop = signal === undefined ? limit : AbortSignal.any([signal, limit]);
  try {
    const { Admin } = await loadAdmin();
    const admin = new Admin(session.s3Of(alias));
    const files = await admin.inspect(SYSTEM_VOLUME, 'format.json', stop);
    const { servers, mode } = await admin.info(stop);
    const drives = (servers ?? []).flatMap((server) => server.drives ?? []);
    const all = observationsOf(files, drives, mode === 'initializing').map((observation) => ({
      ...observation,
      server: new URL(alias.url).hostname,
    }));
    const observations =
      drive === undefined ? all : all.filter(({ path }) => path === drive || path === location || path.endsWith(drive));
    return {
      observations:
        observations.length > 0 ? observations : [unseen(location, 'missing', 'the server does not report this drive')],
      readCopies: async (paths, volume, file) => {
        const stops = [AbortSignal.timeout(timeoutMs), ...(signal === undefined ? [] : [signal])];
        const copies = await admin.inspect(volume, file, AbortSignal.any(stops));
        return copies.flatMap(({ drive: name, bytes }) =>
          bytes !== undefined && paths.some((path) => isOnDrive(name, path, `/${volume}/${file}`)) ? [bytes] : [],
        );
      },
      layout: layoutOf(drives),
      sharesFileSystem: sharesFileSystem((servers ?? []).map((server) => server.drives ?? [])),
    };
  } catch (error) {
    const reason = limit.aborted ? `no response within ${timeoutMs / 1000} s` : errorMessage(error);
    const hint = isS3Error(error, 'XMinioServerNotInitialized')
      ? 'it is still starting: use the credentials of its root user, or read its drives over SSH'
      : "credentials are read from the alias or from MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, or else from the service's environment file";
    return { observations: [unseen(location, 'offline', `the server request failed: ${reason}; ${hint}`)] };
  }
}

/**
 * True if `name`, from an inspect response, is the file on this drive. mts gives just the drive as the name. MinIO
 * gives the drive without its URL scheme, followed by the file's path.
 */
function isOnDrive(name: string, drive: string, file: string): boolean {
  const bare = (text: string): string => text.replace(/^(?:https?:)?\/+/, '');
  return name === drive || bare(name) === bare(drive) + file;
}

/**
 * One observation per drive. MinIO's inspect response omits drives without format.json, so those come from `drives`.
 */
function observationsOf(
  files: readonly InspectedFile[],
  drives: readonly WireDrive[],
  isWaiting: boolean,
): FormatObservation[] {
  const reported = new Set<WireDrive>();
  const seen = files.map(({ drive: name, bytes, error }) => {
    const folder = name.endsWith(FORMAT_FILE) ? name.slice(0, -FORMAT_FILE.length) : name;
    const drive = drives.find(({ endpoint }) => endpoint.replace(/^https?:\/\//, '') === folder || endpoint === folder);
    if (drive !== undefined) reported.add(drive);
    const path = drive?.endpoint ?? folder;
    if (bytes !== undefined) return observationOf(path, bytes);
    const awaited = isWaiting ? drive?.mts?.remark : undefined;
    const remark =
      awaited === undefined ? `the server reports: ${error ?? 'no details'}` : `the server is waiting: ${awaited}`;
    return unseen(path, conditionOf(error), remark);
  });
  const silent = drives
    .filter((drive) => !reported.has(drive))
    .map(({ endpoint, state }) =>
      unseen(
        endpoint,
        conditionOf(state),
        state === 'ok' ? 'the server did not send its format.json' : `the server reports: ${state}`,
      ),
    );
  return [...seen, ...silent];
}

function conditionOf(word: string | undefined): DriveCondition {
  return ['file-not-found', 'volume-not-found', 'drive-unformatted', 'unformatted'].includes(word ?? '')
    ? 'unformatted'
    : 'offline';
}

/**
 * The drives of each pool, by erasure set and position in the set; undefined unless the server reports every drive's
 * position.
 */
function layoutOf(drives: readonly WireDrive[]): readonly (readonly string[])[] | undefined {
  const pools: string[][] = [];
  for (const drive of [...drives].sort(
    (a, b) => a.pool_index - b.pool_index || a.set_index - b.set_index || a.disk_index - b.disk_index,
  )) {
    if (Math.min(drive.pool_index, drive.set_index, drive.disk_index) < 0) return undefined;
    (pools[drive.pool_index] ??= []).push(drive.endpoint);
  }
  const isWhole = pools.length > 0 && Object.keys(pools).length === pools.length;
  return isWhole ? pools : undefined;
}

function sharesFileSystem(nodes: readonly (readonly WireDrive[])[]): boolean | undefined {
  const devices = nodes
    .map((drives) => drives.map(({ major = 0, minor = 0 }) => `${major}:${minor}`).filter((device) => device !== '0:0'))
    .filter(({ length }) => length > 1);
  return devices.length === 0 ? undefined : devices.some((ofNode) => new Set(ofNode).size < ofNode.length);
}
