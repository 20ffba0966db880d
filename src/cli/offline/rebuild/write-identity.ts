/**
 * Writes a drive's identity (its format.json) atomically, and only if the file has not changed since it was inspected.
 */
import { randomBytes } from 'node:crypto';
import { chown, mkdir, open, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { silentLog, UsageError } from '../../../shared/base/index.js';
import { DriveClaims, LocalDrive, requirePosix } from '../../../engine/drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { DRIVE_DIRECTORY_MODE, syncPath } from '../../../shared/platform/index.js';
import { lookAt } from '../format/observation.js';
import type { RebuiltDrive } from './types.js';

export interface NewIdentity extends Pick<RebuiltDrive, 'path' | 'driveId' | 'bytes' | 'replaces' | 'isDone'> {
  /** The healing tracker: the content of .healing.bin, which makes a server heal the drive. */
  readonly tracker?: Uint8Array | undefined;
}

export interface WrittenIdentity {
  readonly path: string;
  /** The path of the replaced file's backup. */
  readonly backup: string | undefined;
}

/** Writes the identities of the drives that lack them. If any drive has changed since its inspection, writes none. */
export async function writeIdentities(drives: readonly NewIdentity[], nowMs: number): Promise<WrittenIdentity[]> {
  const unwritten = drives.filter(({ isDone }) => !isDone);
  for (const drive of unwritten) await refuseIfChanged(drive);
  const written: WrittenIdentity[] = [];
  for (const drive of unwritten) written.push({ path: drive.path, backup: await writeIdentity(drive, nowMs) });
  return written;
}

/**
 * Locks the drive while writing. Returns the backup path of the replaced file. Throws a UsageError if a server is using
 * the drive.
 */
export async function writeIdentity(identity: NewIdentity, nowMs: number): Promise<string | undefined> {
  requirePosix('rebuild format.json');
  const drive = new LocalDrive(identity.path);
  const claims = new DriveClaims(silentLog);
  try {
    await claims.acquire(drive);
    return await writeClaimed(identity, nowMs);
  } finally {
    await claims.release([drive]);
    await drive.close();
  }
}

async function writeClaimed(
  { path, driveId, bytes, replaces, tracker }: NewIdentity,
  nowMs: number,
): Promise<string | undefined> {
  const system = join(path, SYSTEM_VOLUME);
  const { uid, gid } = await stat(path);
  // If the command runs as root, new files get the owner of the drive's directory, so that the server can write them.
  const owner = { uid, gid };
  await makeFolder(system, owner);
  const backup =
    replaces === undefined
      ? undefined
      : join(system, `format.json.mts-${new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '')}`);
  if (backup !== undefined && replaces !== undefined) await writeAtomically(backup, replaces, owner);
  if (tracker !== undefined) {
    // The tracker is written before format.json. Otherwise a crash between the two would leave an incomplete drive that
    // appears healthy.
    await makeFolder(join(system, 'buckets'), owner);
    await writeAtomically(join(system, 'buckets', '.healing.bin'), tracker, owner);
  }
  await writeAtomically(join(system, 'format.json'), bytes, owner);
  const written = await lookAt(path);
  if (written.format?.driveId !== driveId)
    throw new Error(
      `${path} was written but failed read-back verification: ` +
        `${written.failure?.remark ?? 'the drive ID differs'}`,
    );
  return backup;
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

async function makeFolder(path: string, { uid, gid }: Owner): Promise<void> {
  if ((await mkdir(path, { recursive: true, mode: DRIVE_DIRECTORY_MODE })) === undefined) return;
  if (process.getuid?.() === 0) await chown(path, uid, gid);
  await syncPath(dirname(path));
}

/** Writes and syncs a temporary file, renames it over the old one, and syncs the directory. */
async function writeAtomically(path: string, bytes: Uint8Array, { uid, gid }: Owner): Promise<void> {
  const fresh = `${path}.${randomBytes(6).toString('hex')}.new`;
  try {
    const file = await open(fresh, 'wx', 0o644);
    try {
      await file.writeFile(bytes);
      if (process.getuid?.() === 0) await file.chown(uid, gid);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(fresh, path);
  } catch (error) {
    await rm(fresh, { force: true }).catch(() => undefined);
    throw error;
  }
  await syncPath(dirname(path));
}

/** Throws a UsageError if format.json has changed. */
async function refuseIfChanged({ path, replaces }: Pick<NewIdentity, 'path' | 'replaces'>): Promise<void> {
  const now = await lookAt(path);
  if (now.failure?.condition === 'unreadable' && now.bytes === undefined)
    throw new UsageError(
      `${path} cannot be read: ${now.failure.remark}`,
      "run the command as the server's user or as root",
    );
  const isSame =
    replaces === undefined
      ? now.bytes === undefined && now.failure?.condition === 'unformatted'
      : now.bytes !== undefined && Buffer.compare(now.bytes, replaces) === 0;
  if (!isSame)
    throw new UsageError(
      `${path} has changed since it was inspected`,
      'a server may be using the drive: check with `mts format inspect`, then retry; nothing was written',
    );
}
