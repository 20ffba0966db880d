import { expect, it } from 'vitest';

import { bytesOfFileSystem, diskIdOf } from '../../../src/shared/platform/index.js';

it.each([{ bsize: 2 ** 20, frsize: 4096 }, { bsize: 4096, frsize: 0 }, { bsize: 4096 }])(
  'the size of a file system is computed with the statfs block size frsize, and with bsize only if frsize is 0 or missing (%j)',
  (units) => {
    expect(bytesOfFileSystem({ blocks: 10, bfree: 4, bavail: 3, ...units })).toEqual({
      totalBytes: 40_960,
      usedBytes: 24_576,
      freeBytes: 12_288,
    });
  },
);

const MOUNTS = String.raw`21 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
22 21 0:40 / /tank/a rw shared:2 - zfs tank/a rw,xattr
23 21 0:41 / /tank/my\040data rw - zfs tank/b/c rw
24 21 0:42 / /other rw - zfs other rw
25 21 0:43 /one /mnt/one rw - btrfs /dev/sdb rw,subvol=/one
26 21 0:43 /two /mnt/two rw - btrfs /dev/sdb rw,subvol=/two
27 21 0:44 / /other rw - tmpfs tmpfs rw
`;

it.each([
  ['/tank/a', 'zfs:tank'],
  ['/tank/my data/drive', 'zfs:tank'],
  ['/mnt/one/subvolume', 'btrfs:/dev/sdb'],
  ['/mnt/two', 'btrfs:/dev/sdb'],
  ['/tank/ab', undefined],
  ['/other/drive', undefined],
])('paths on one ZFS pool or Btrfs device are recognized as sharing their free space: %s', (path, diskId) =>
  expect(diskIdOf(path, MOUNTS)).toBe(diskId),
);
