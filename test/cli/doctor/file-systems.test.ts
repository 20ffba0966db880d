import { expect, it } from 'vitest';
import type { WireDrive } from '../../../src/shared/client/index.js';
import { partitionType } from '../../../src/cli/doctor/migration/file-systems.js';

const PARTITIONS = [
  { mountpoint: '/mnt/a', fs_type: 'xfs', space_total: 9000, inode_total: 500 },
  { mountpoint: '/', fs_type: 'ext4', space_total: 1000, inode_total: 100 },
  { mountpoint: '/srv', fs_type: 'btrfs', space_total: 5000 },
];

it.each([
  ['a mount point', { path: '/mnt/a', major: 8, free_inodes: 500 }, 'xfs'],
  ['a directory beside it', { path: '/mnt/ab', major: 8, free_inodes: 100 }, 'ext4'],
  ['a link to another disk', { path: '/data', major: 8, free_inodes: 500 }, 'unknown'],
  ['a FUSE view of the root file system', { path: '/pool', major: 0, free_inodes: 100 }, 'unknown'],
  ['a subvolume', { path: '/srv/data', major: 0, totalspace: 5000 }, 'btrfs'],
  ['a share below btrfs', { path: '/srv/share', major: 0, totalspace: 700 }, 'unknown'],
  ['an offline drive', { path: '/mnt/a' }, 'unknown'],
])("doctor derives the file system of %s from MinIO's partitions", (_, drive, type) => {
  expect(partitionType(drive as WireDrive, PARTITIONS)).toBe(type);
});
