/**
 * Cleans up this node's old drives after `mts cluster resize` has moved the data to new ones. It runs when the server
 * starts with only the new drives as arguments. Only empty directories and known bookkeeping files are removed.
 * Everything else stays, and is reported.
 *
 * Each old drive keeps a few files, together called its marker: format.json and the pool list, whose contents make
 * every release of mts and MinIO refuse to start on the drive, and a file that names the new drive arguments.
 */
import { lstat, mkdir, readdir, readFile, realpath, rename, rmdir, unlink, writeFile } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';

import { errorMessage, isErrno, type Log } from '../../../shared/base/index.js';
import { DRIVE_DIRECTORY_MODE } from '../../../shared/platform/index.js';
import { isBucketName } from '../../../shared/bucket/index.js';
import {
  drivesByPool,
  finishedMark,
  isUrl,
  parseDriveUrl,
  RESIZE_MARK,
  type ClusterLayout,
  type OpenedDeployment,
} from '../../../engine/cluster/index.js';
import { DriveClaims, isDriveDirectory, LocalDrive } from '../../../engine/drive/index.js';
import { decodeFormatJson, SYSTEM_VOLUME, type PoolState } from '../../../shared/format/index.js';
import type { OldDrive } from '../../../shared/health/index.js';
import { ownFolders } from './layout.js';

/** `MARKER` (kept) and `BOOKKEEPING` (removed) match paths relative to `.minio.sys`. */
const MARKER = /^(?:format\.json(?:\.mts-\w+)?|pool\.bin|mts\/(?:resizing|format\.json\.before))$/;
const BOOKKEEPING = [
  /^mts\/(?:spare|generation|lost|missed|history|served-by\.json|isolation\.json|drive-record\.json|knock)(?:\/|$)/,
  /^(?:tmp-old|tmp\/\.trash)\//,
  /^buckets\/(?:[^/]+\/\.metacache|(?:[^/]+\/)?\.usage-cache\.bin(?:\.bkp)?|\.healing\.bin|\.heal\/mrf)(?:\/|$)/,
];
const OF_FILE_SYSTEM = ['lost+found', '.snapshot', '.zfs'];

interface Start {
  readonly args: readonly string[];
  readonly layout: ClusterLayout;
  readonly opened: OpenedDeployment;
  readonly log: Log;
}

/** A directory whose format.json shows that it is a drive of a pool that this deployment has emptied. */
interface EmptiedDrive {
  readonly endpoint: string;
  readonly path: string;
  readonly isMarked: boolean;
}

/**
 * Cleans up this node's old drives, and returns an entry for every drive of the emptied pools. Only the entries of the
 * drives that were cleaned up have `left`, the list of what remains on them. Never rejects.
 */
export async function retireOldDrives(start: Start): Promise<OldDrive[]> {
  const { opened, layout, log } = start;
  const current = await Promise.all(ownFolders(layout).map((path) => realpath(path).catch(() => path)));
  const drives: OldDrive[] = [];
  const emptied: EmptiedDrive[] = [];
  // One call at a time, so that a hung disk blocks only one thread of the process.
  for (const pool of opened.emptiedPools ?? [])
    for (const [position, endpoint] of namesOf(pool).entries()) {
      const drive = await identify(start, pool, endpoint, position).catch(() => undefined);
      if (drive === undefined || current.includes(drive.path)) drives.push({ endpoint });
      else emptied.push(drive);
    }
  // Leave the drives alone if none has the file that a resize writes: their pool was decommissioned instead.
  if (emptied.length > 0 && !emptied.some(({ isMarked }) => isMarked)) return [];
  for (const drive of emptied) {
    const { endpoint } = drive;
    try {
      const left = await retire(drive, current, start);
      drives.push({ endpoint, left });
      if (left.length === 0) log.info(`the resize is complete, and only a marker is left on ${endpoint}`);
      else log.warn(`the resize is complete, but ${endpoint} still holds files that did not move: ${left.join(', ')}`);
    } catch (error) {
      drives.push({ endpoint, problem: errorMessage(error) });
      log.warn(`the old drive ${endpoint} could not be cleaned up: ${errorMessage(error)}`);
    }
  }
  return drives;
}

function namesOf({ commandLine }: PoolState): readonly string[] {
  try {
    return drivesByPool(commandLine.split(' ')).flat();
  } catch {
    return [commandLine];
  }
}

async function identify(
  { layout, opened }: Start,
  pool: PoolState,
  endpoint: string,
  position: number,
): Promise<EmptiedDrive | undefined> {
  const url = isUrl(endpoint) ? parseDriveUrl(endpoint) : undefined;
  const self = layout.nodes.find(({ isThisNode }) => isThisNode);
  if (url !== undefined && self !== undefined && (url.host !== self.host || (url.port ?? self.port) !== self.port))
    return undefined;
  const path = await realpath(url?.path ?? endpoint);
  const { deploymentId, sets, driveId } = decodeFormatJson(await readFile(join(path, SYSTEM_VOLUME, 'format.json')));
  if (deploymentId !== opened.deployment.id || pool.id === undefined || sets[0]?.[0] !== pool.id) return undefined;
  // After a cluster has become a single server, the path does not identify a drive, because all former nodes may have
  // had the same paths. So the drive's ID must match too.
  if (url !== undefined && self === undefined && sets.flat()[position] !== driveId) return undefined;
  const isMarked = await lstat(join(path, SYSTEM_VOLUME, RESIZE_MARK)).then(Boolean, () => false);
  return { endpoint, path, isMarked };
}

/**
 * Cleans up one drive, and returns the names of what remains besides the marker. Throws if another server uses the
 * drive.
 */
async function retire({ path }: EmptiedDrive, current: readonly string[], { args, log }: Start): Promise<string[]> {
  const [drive, claims] = [new LocalDrive(path), new DriveClaims(log)];
  try {
    await claims.acquire(drive);
    const { dev } = await lstat(path);
    const left = new Set<string>();
    for (const name of await readdir(path)) {
      const entry = join(path, name);
      if (OF_FILE_SYSTEM.includes(name) || current.some((own) => (own + sep).startsWith(entry + sep))) continue;
      if (name === SYSTEM_VOLUME) await tidySystem(entry, '', dev, left);
      else if (!isBucketName(name) || isDriveDirectory(entry) || !(await removeIfEmpty(entry, dev))) left.add(name);
    }
    const mark = join(path, SYSTEM_VOLUME, RESIZE_MARK);
    await mkdir(dirname(mark), { recursive: true, mode: DRIVE_DIRECTORY_MODE });
    await writeFile(`${mark}.new`, finishedMark(args), { flush: true });
    await rename(`${mark}.new`, mark);
    return [...left].sort();
  } finally {
    await claims.release([drive]).finally(() => drive.close());
  }
}

/** Removes a tree that has only directories, and stops at the first other entry. Follows no link or mount. */
async function removeIfEmpty(directory: string, device: number): Promise<boolean> {
  const stats = await lstat(directory);
  if (!stats.isDirectory() || stats.dev !== device) return false;
  for (const name of await readdir(directory)) if (!(await removeIfEmpty(join(directory, name), device))) return false;
  await rmdir(directory);
  return true;
}

async function tidySystem(system: string, path: string, device: number, left: Set<string>): Promise<void> {
  if (MARKER.test(path)) return;
  const file = join(system, path);
  const stats = await lstat(file);
  if (stats.isDirectory() && stats.dev === device) {
    for (const name of await readdir(file))
      await tidySystem(system, path === '' ? name : `${path}/${name}`, device, left);
    await rmdir(file).catch((error: unknown) => {
      if (!isErrno(error, 'ENOTEMPTY', 'EEXIST')) throw error;
    });
  } else if (!stats.isDirectory() && BOOKKEEPING.some((pattern) => pattern.test(path))) await unlink(file);
  else left.add([SYSTEM_VOLUME, ...path.split('/').slice(0, path.startsWith('mts/') ? 2 : 1)].join('/'));
}
