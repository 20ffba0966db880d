/**
 * Examines and reserves this node's new drives: the directories to which `mts cluster resize` would move the data. The
 * directories need not exist yet.
 */
import { access, constants, mkdir, opendir, readFile, realpath, stat, statfs, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { errorMessage, isErrno } from '../../../shared/base/index.js';
import {
  createDriveDirectory,
  checkSubmounts,
  isHiddenName,
  mountTable,
  RESIZE_MARK,
} from '../../../engine/cluster/index.js';
import type { DriveInfo } from '../../../engine/drive/index.js';
import { decodeFormatJson, SYSTEM_VOLUME, type FormatJson } from '../../../shared/format/index.js';
import { DRIVE_DIRECTORY_MODE, bytesOfFileSystem, fileSystemAt } from '../../../shared/platform/index.js';

export interface NewDrivesQuery {
  readonly drives: readonly {
    readonly endpoint: string;
    readonly node: string;
    readonly path: string;
    readonly poolSize: number;
  }[];
  readonly deploymentId: string;
  /** The IDs of the erasure sets that are being served. */
  readonly setIds: readonly string[];
  /**
   * If set, this text is written to a marker file on each usable new drive that is not formatted yet. The file reserves
   * the drive: it keeps a server from formatting the drive as a new deployment.
   */
  readonly mark?: string;
}

export interface NewDrive {
  readonly endpoint: string;
  readonly disk?: Pick<DriveInfo, 'deviceId' | 'diskId' | 'usedBytes' | 'freeBytes' | 'isRootDevice'>;
  /** Why it cannot be used. */
  readonly problem?: string;
}

export function examineDrives(self: string, query: NewDrivesQuery): Promise<NewDrive[]> {
  const own = query.drives.filter(({ node }) => node === self);
  return Promise.all(
    own.map((drive) =>
      examine(drive, query).catch((error: unknown) => ({ endpoint: drive.endpoint, problem: errorMessage(error) })),
    ),
  );
}

async function examine(
  { endpoint, path, poolSize }: NewDrivesQuery['drives'][number],
  query: NewDrivesQuery,
): Promise<NewDrive> {
  const { existing, real } = await resolved(path);
  checkSubmounts(await mountTable(), [real]);
  await access(existing, constants.W_OK);
  for (let inner = real; inner !== dirname(inner); inner = dirname(inner))
    if (!isHiddenName(basename(inner)) && (await formatOf(dirname(inner))) !== undefined)
      throw new Error(`it is inside the drive ${dirname(inner)}, where it would appear as a bucket`);
  const format = await formatOf(real);
  if (format === undefined && existing === real) await checkEmpty(real);
  // Accept a formatted drive only if an earlier attempt at this resize could have formatted it.
  if (format !== undefined) {
    if (format.deploymentId !== query.deploymentId) throw new Error('it belongs to another deployment');
    if (query.setIds.includes(format.sets[0]?.[0] ?? '')) throw new Error('it is one of the current drives');
    if (format.sets.flat().length !== poolSize) throw new Error('it is formatted for another layout');
  }
  if (query.mark !== undefined && format === undefined) {
    const file = join(real, SYSTEM_VOLUME, RESIZE_MARK);
    await createDriveDirectory(real);
    await mkdir(dirname(file), { recursive: true, mode: DRIVE_DIRECTORY_MODE });
    await writeFile(file, query.mark, { flush: true });
  }
  const [usage, { dev }, root] = await Promise.all([statfs(existing), stat(existing), stat('/')]);
  const { usedBytes, freeBytes } = bytesOfFileSystem(usage);
  const { diskId } = fileSystemAt(existing);
  return { endpoint, disk: { usedBytes, freeBytes, deviceId: dev, diskId, isRootDevice: dev === root.dev } };
}

/** The path without symbolic links, and the longest part of it that exists. */
async function resolved(path: string): Promise<{ readonly real: string; readonly existing: string }> {
  try {
    const real = await realpath(path);
    return { real, existing: real };
  } catch (error) {
    if (!isErrno(error, 'ENOENT') || path === dirname(path)) throw error;
    const { real, existing } = await resolved(dirname(path));
    return { real: join(real, basename(path)), existing };
  }
}

async function formatOf(directory: string): Promise<FormatJson | undefined> {
  try {
    return decodeFormatJson(await readFile(join(directory, SYSTEM_VOLUME, 'format.json')));
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return undefined;
    throw error;
  }
}

async function checkEmpty(directory: string): Promise<void> {
  for await (const { name } of await opendir(directory))
    if (!name.startsWith('.') && name !== 'lost+found') throw new Error('it is not empty');
}
