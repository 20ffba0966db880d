/** The file systems of a running server's drives. mts reports them, and MinIO reports some of its mounts. */
import { readText, type Admin, type ServerInfo, type WireDrive } from '../../../shared/client/index.js';
import { UNKNOWN_FILE_SYSTEM } from '../../../shared/platform/index.js';

interface Partition {
  readonly mountpoint?: string;
  readonly fs_type?: string;
  readonly space_total?: number;
  readonly inode_total?: number;
}

interface NodePartitions {
  readonly addr?: string;
  readonly partitions?: readonly Partition[];
}

/**
 * A major device number of 0 usually means that a drive is not on a block device, as with NFS and tmpfs. These local
 * file systems also report 0, so `partitionType` compares their size instead of testing that number.
 */
const MULTI_DEVICE = ['btrfs', 'zfs'];

/** Returns the file system type of each drive, keyed by the drive's endpoint. */
export async function serverFileSystems(
  admin: Admin,
  info: ServerInfo,
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const servers = info.servers ?? [];
  const nodes = servers.some(({ mts }) => mts !== undefined) ? [] : await partitionsOf(admin, signal);
  const types = new Map<string, string>();
  for (const { endpoint, drives } of servers) {
    const node = nodes.find(({ addr }) => servers.length === 1 || addr === endpoint);
    for (const drive of drives ?? [])
      types.set(drive.endpoint, drive.mts?.fileSystem ?? partitionType(drive, node?.partitions ?? []));
  }
  return types;
}

async function partitionsOf({ s3 }: Admin, signal: AbortSignal): Promise<readonly NodePartitions[]> {
  const query = { sysdrivehw: 'true', deadline: '10s' };
  const { body } = await s3.request({ method: 'GET', plainPath: '/minio/admin/v3/healthinfo', query, signal });
  // The response has one JSON report per line, each more complete than the one before, so use the last.
  const last = (await readText(body)).trim().split('\n').at(-1) ?? '';
  return (JSON.parse(last) as { sys?: { partitions?: NodePartitions[] } }).sys?.partitions ?? [];
}

/**
 * The file system type of the mount that holds a drive. The nearest mount point in MinIO's list can be the wrong one:
 * the list omits mounts such as NFS, SMB, mergerfs and tmpfs, and a path may be a symbolic link. So the type is unknown
 * unless the mount's inode count matches the drive's, and the drive is on a block device. For btrfs and ZFS, the second
 * condition is instead that the mount and the drive have the same size.
 */
export function partitionType(drive: WireDrive, partitions: readonly Partition[]): string {
  const { path = '', major = 0, totalspace = 0, used_inodes = 0, free_inodes = 0 } = drive;
  const nearest = partitions
    .filter(({ mountpoint }) => mountpoint === '/' || `${path}/`.startsWith(`${mountpoint}/`))
    .sort((a, b) => (a.mountpoint?.length ?? 0) - (b.mountpoint?.length ?? 0))
    .at(-1);
  if (nearest?.fs_type === undefined) return UNKNOWN_FILE_SYSTEM.name;
  const fits =
    isNear(used_inodes + free_inodes, nearest.inode_total) &&
    (MULTI_DEVICE.includes(nearest.fs_type) ? isNear(totalspace, nearest.space_total) : major !== 0);
  return fits ? nearest.fs_type : UNKNOWN_FILE_SYSTEM.name;
}

/** Allows 1%, because some file systems derive their totals from the free space, which changes between two reports. */
const isNear = (a: number, b = 0): boolean => Math.abs(a - b) <= b / 100;
