/**
 * Finds this machine's unformatted drives in a layout (the cluster's drive URLs) when the operator has named no drives
 * for `mts format rebuild`. Any doubt is a UsageError that asks the operator to name them. Peers are the other nodes,
 * and their drives, that the operator gave with --from.
 */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, isErrno, UsageError } from '../../../shared/base/index.js';
import type { PlanOptions } from '../../../engine/cluster/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { deploymentKey, lookAt, type FormatObservation } from '../format/observation.js';
import type { InspectedLocation } from '../format/sources.js';
import { folderOf, hostOf, isThisMachine } from './layout-names.js';
import { describe, peerTables } from './peers.js';
import { refuseSameDirectory } from './same-directory.js';
import type { RebuildRequest } from './types.js';

interface Search {
  readonly layout: RebuildRequest['layout'];
  readonly seen: readonly InspectedLocation[];
  /** This machine's name in the layout, if the operator gave it. */
  readonly host: string | undefined;
  readonly guards: PlanOptions;
}

interface OwnDrives {
  /** The empty directories; none if all drives of this machine are formatted. */
  readonly paths: readonly string[];
  /** Their URLs in the layout. */
  readonly names: readonly string[];
  /**
   * This machine's formatted drives, each with its URL as `path`. The peers cannot read them while this machine's
   * server is stopped, but their positions in the erasure sets must not be given to another drive.
   */
  readonly formatted: readonly FormatObservation[];
}

interface OwnDrive {
  readonly name: string;
  readonly observation: FormatObservation;
}

const NAME_THEM = 'name the drives: mts format rebuild DRIVE... --from HOST';

const unsure = (reason: string, remedy?: string): UsageError =>
  new UsageError(
    `cannot determine the drives to rebuild: ${reason}; nothing was written`,
    remedy === undefined ? NAME_THEM : `${remedy}, or ${NAME_THEM}`,
  );

const isUrl = (name: string): boolean => /^https?:\/\//.test(name) && URL.canParse(name);
/** `HOST:PORT` */
const nodeOf = (url: string): string => new URL(url).host;
const distinct = (texts: readonly string[]): string[] => [...new Set(texts)];

export async function findOwnDrives(search: Search): Promise<OwnDrives> {
  const observations = search.seen.flatMap((each) => each.observations);
  const deployments = peerTables(observations).map(deploymentKey);
  const names = stoppedOnly(await ownNames(search, observations), observations);
  await refuseSameDirectory(names.map(folderOf));
  const drives = await Promise.all(names.map(async (name) => ({ name, observation: await lookAt(folderOf(name)) })));
  const formatted = drives.flatMap(({ name, observation }) => {
    const { path, format } = observation;
    if (format === undefined) return [];
    if (deployments.includes(deploymentKey(format))) return [{ ...observation, path: name }];
    throw unsure(`${path} belongs to another deployment (${describe(format)})`, 'mount the right drive');
  });
  const lost = drives.filter(({ observation }) => observation.format === undefined);
  const nodes = distinct(lost.map(({ name }) => nodeOf(name)));
  if (nodes.length > 1) throw unsure(`several nodes of this machine lack drives (${nodes.join(', ')})`);
  for (const { observation } of lost) await refuseUnlessEmpty(observation);
  await refuseUnmounted(
    lost,
    drives.filter(({ name }) => nodes.includes(nodeOf(name))),
    search,
  );
  return { paths: lost.map(({ observation }) => observation.path), names: lost.map(({ name }) => name), formatted };
}

/** The URLs whose host is this machine. */
async function ownNames({ layout, host }: Search, observations: readonly FormatObservation[]): Promise<string[]> {
  // An old MinIO server reports its drives without their positions in the erasure sets, which leaves `layout` empty. In
  // that case, use the drive names that the server reported.
  const all = layout.flat().length > 0 ? layout.flat() : observations.map(({ path }) => path);
  const urls = distinct(all.filter(isUrl));
  if (urls.length === 0) throw unsure('the peers do not name the host of each drive');
  const hosts = distinct(urls.map(hostOf));
  const own = host === undefined ? await ownHosts(hosts, observations) : [host.toLowerCase()];
  const names = urls.filter((url) => own.includes(hostOf(url)));
  if (names.length > 0) return names;
  throw unsure(
    `${host ?? 'this machine'} is not among the hosts of the deployment (${hosts.join(', ')})`,
    'run the command on the replaced machine, give its name in that list with --host',
  );
}

async function ownHosts(hosts: readonly string[], observations: readonly FormatObservation[]): Promise<string[]> {
  const verdicts = await Promise.all(hosts.map(isThisMachine));
  const unknown = hosts.filter((_, index) => verdicts[index] === undefined);
  const remedy = "give this machine's name in the layout with --host";
  if (unknown.length > 0) throw unsure(`${unknown.join(', ')} does not resolve, and could be this machine`, remedy);
  const own = hosts.filter((_, index) => verdicts[index]);
  // `localhost` in a layout means the machine of the server that reported the layout. So it is this machine only if
  // that server runs here too.
  const loopback = own.find((host) => /^(localhost|127\.[\d.]+|::1)$/.test(host));
  if (loopback === undefined) return own;
  const servers = distinct(observations.flatMap(({ server }) => server?.replace(/^\[|\]$/g, '') ?? []));
  if ((await Promise.all(servers.map(isThisMachine))).includes(true)) return own;
  throw unsure(`${loopback} in the layout may be the machine of the peer`, remedy);
}

/**
 * Leaves out the drives of nodes that a server reports as reachable, and throws if none remain. Such a node is running,
 * but perhaps in another container, where a search for its process would not find it.
 */
function stoppedOnly(names: readonly string[], observations: readonly FormatObservation[]): string[] {
  const running = observations
    .filter(({ path, server, failure }) => server !== undefined && isUrl(path) && failure?.condition !== 'offline')
    .map(({ path }) => nodeOf(path));
  const stopped = names.filter((name) => !running.includes(nodeOf(name)));
  if (stopped.length > 0) return stopped;
  throw new UsageError(
    `the server of this machine (${distinct(names.map(nodeOf)).join(', ')}) is running; nothing was written`,
    'run the command on the replaced machine while its server is stopped, with --from and another node. A running ' +
      'server formats and heals an empty drive automatically (see `mts cluster status`)',
  );
}

/**
 * Throws a UsageError unless the directory is an empty drive. It may contain `lost+found`, as a new file system does,
 * and a `.minio.sys` without `config`, which a server leaves behind when it has only waited for its peers.
 */
async function refuseUnlessEmpty({ path, failure }: FormatObservation): Promise<void> {
  if (failure?.condition === 'missing') throw unsure(`${path}: ${failure.remark}`, 'mount the drive there');
  if (failure?.condition !== 'unformatted')
    throw unsure(`${path} has a format.json that cannot be read (${failure?.remark})`);
  const list = (folder: string): Promise<string[]> =>
    readdir(folder).catch((error: unknown) => {
      if (folder !== path && isErrno(error, 'ENOENT')) return [];
      throw unsure(`${folder} cannot be listed (${errorMessage(error)})`, "run the command as the drive's owner");
    });
  const [other] = [
    ...(await list(path)).filter((name) => name !== 'lost+found' && name !== SYSTEM_VOLUME),
    ...(await list(join(path, SYSTEM_VOLUME)))
      .filter((name) => name === 'config')
      .map((name) => join(SYSTEM_VOLUME, name)),
  ];
  if (other !== undefined) throw unsure(`${path} has no format.json, but is not empty (it contains ${other})`);
}

/**
 * Throws a UsageError if an empty directory may be a mount point whose disk is not mounted. That is suspected if the
 * node's other drives are mount points, or if the peers' drives have file systems of their own. If nothing is known
 * about the peers, it is suspected for a directory on the root file system.
 */
async function refuseUnmounted(
  lost: readonly OwnDrive[],
  ofNode: readonly OwnDrive[],
  { seen, guards }: Search,
): Promise<void> {
  const deviceOf = async (path: string): Promise<number> => (await stat(path)).dev;
  const root = await deviceOf('/');
  const disks = await Promise.all(
    ofNode.map(async ({ observation: { path, format } }) => {
      const device = await deviceOf(path);
      // `path/..` is not normalized, so that for a symbolic link it is the parent of the link's destination.
      return { path, device, isFormatted: format !== undefined, isMount: device !== (await deviceOf(`${path}/..`)) };
    }),
  );
  const peersShare = seen.find(({ sharesFileSystem }) => sharesFileSystem !== undefined)?.sharesFileSystem;
  for (const disk of disks.filter(({ path }) => lost.some(({ observation }) => observation.path === path))) {
    const mates = disks.filter((other) => other !== disk && other.device === disk.device);
    if (disk.isMount || mates.some(({ isFormatted }) => isFormatted)) continue;
    const isOnRoot = disk.device === root;
    const reason = disks.some(({ isMount }) => isMount)
      ? 'is not a mount point, although other drives of this node are'
      : peersShare === false && (isOnRoot || mates.length > 0)
        ? 'has no file system of its own, although the drives of the peers have'
        : isOnRoot && peersShare === undefined && guards.allowRootDrive !== true
          ? 'is on the root file system'
          : undefined;
    if (reason !== undefined) throw unsure(`${disk.path} ${reason}, so its disk may not be mounted`, 'mount the drive');
  }
}
