/** The device, model and serial number of the disk that holds a file system, as far as Linux shows them. */
import { readdir, readFile, realpath } from 'node:fs/promises';
import { basename, dirname } from 'node:path';

export interface DiskHardware {
  /** For example `/dev/sdb1`. */
  readonly device?: string;
  readonly model?: string;
  readonly serial?: string;
}

const TEXT_LENGTH_MAX = 100;
/** The sysfs file `vpd_pg80` (a SCSI data page) has a header of this size before the serial number. */
const VPD_HEADER_BYTES = 4;

/** Unpacks a Linux device number. */
export const deviceNumbers = (deviceId: number): { readonly major: number; readonly minor: number } => ({
  major: Math.floor(deviceId / 256) % 4096,
  minor: (deviceId % 256) + Math.floor(deviceId / 2 ** 20) * 256,
});

/**
 * The disk behind a file system. The result is empty for a file system without a block device of its own, such as NFS,
 * Btrfs or ZFS. For a volume on several disks, it has only `device`. Never rejects.
 * @param deviceId the `st_dev` of a file on the file system
 */
export async function hardwareOf(deviceId: number, sysfs = '/sys'): Promise<DiskHardware> {
  const { major, minor } = deviceNumbers(deviceId);
  const directory = await realpath(`${sysfs}/dev/block/${major}:${minor}`).catch(() => undefined);
  if (directory === undefined) return {};
  const mapped = await textOf(`${directory}/dm/name`);
  const device = mapped === undefined ? `/dev/${basename(directory)}` : `/dev/mapper/${mapped}`;
  const disk = await diskBelow(directory).catch(() => undefined);
  if (disk === undefined) return { device };
  const model = await textOf(`${disk}/device/model`);
  // The serial number is in a different file for NVMe, for virtio, and for SATA and SAS; they are tried in that order.
  const serial =
    (await textOf(`${disk}/device/serial`)) ??
    (await textOf(`${disk}/serial`)) ??
    (await textOf(`${disk}/device/vpd_pg80`, VPD_HEADER_BYTES));
  return { device, ...(model !== undefined && { model }), ...(serial !== undefined && { serial }) };
}

/** Follows partitions, LVM and dm-crypt down to the disk; undefined if there are several. */
async function diskBelow(directory: string): Promise<string | undefined> {
  if ((await textOf(`${directory}/partition`)) !== undefined) return diskBelow(dirname(directory));
  const [lower, ...others] = await readdir(`${directory}/slaves`).catch(() => []);
  if (lower === undefined) return directory;
  return others.length > 0 ? undefined : diskBelow(await realpath(`${directory}/slaves/${lower}`));
}

/**
 * The text of a sysfs file from offset `start`; undefined if there is none. Only printable characters are kept, because
 * the text may come from a disk's firmware.
 */
async function textOf(path: string, start = 0): Promise<string | undefined> {
  const text = await readFile(path, 'latin1').catch(() => '');
  return (
    text
      .slice(start)
      .replace(/[^ -~]/g, '')
      .trim()
      .slice(0, TEXT_LENGTH_MAX) || undefined
  );
}
