import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

import { hardwareOf } from '../../../src/shared/platform/index.js';

const sysfs = mkdtempSync(join(tmpdir(), 'mts-test-sysfs-'));
afterAll(() => rmSync(sysfs, { recursive: true }));

function place(path: string): string {
  mkdirSync(dirname(join(sysfs, path)), { recursive: true });
  return join(sysfs, path);
}

for (const [path, text] of Object.entries({
  'sda/device/model': 'ST8000NM  \n',
  'sda/device/vpd_pg80': '\0\x80\0\x20  ZA1234\0',
  'sda/sda1/partition': '1\n',
  'nvme0n1/device/model': 'Fast\x1b SSD\n',
  'nvme0n1/device/serial': 'S4EV\n',
  'dm-0/dm/name': 'vg-data\n',
  'md0/size': '1\n',
}))
  writeFileSync(place(path), text, 'latin1');
for (const [path, target] of Object.entries({
  'dev/block/8:1': 'sda/sda1',
  'dev/block/259:0': 'nvme0n1',
  'dev/block/253:0': 'dm-0',
  'dev/block/9:0': 'md0',
  'dm-0/slaves/sda1': 'sda/sda1',
  'md0/slaves/sda1': 'sda/sda1',
  'md0/slaves/nvme0n1': 'nvme0n1',
}))
  symlinkSync(join(sysfs, target), place(path));

it.each([
  ['a SATA partition', 8, 1, { device: '/dev/sda1', model: 'ST8000NM', serial: 'ZA1234' }],
  ['an NVMe disk', 259, 0, { device: '/dev/nvme0n1', model: 'Fast SSD', serial: 'S4EV' }],
  ['a logical volume', 253, 0, { device: '/dev/mapper/vg-data', model: 'ST8000NM', serial: 'ZA1234' }],
  ['a RAID of two disks', 9, 0, { device: '/dev/md0' }],
  ['a file system without a device', 0, 40, {}],
])(
  'the device, model and serial number of a drive are read from sysfs, as far as they exist: %s',
  async (_, major, minor, hardware) => {
    expect(await hardwareOf(major * 256 + minor, sysfs)).toEqual(hardware);
  },
);
