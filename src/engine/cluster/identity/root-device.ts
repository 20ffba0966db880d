/**
 * The root device rule. MinIO never uses a drive on the device of `/`, because the empty mount point of an unmounted
 * disk would be formatted and filled. But `mts server ./data{1...4}` on a laptop is intentionally on the root device.
 * So mts rejects an unformatted drive on the root device only if other drives are on separate devices, which suggests a
 * missing mount.
 *
 * In a container, the host's root file system is not the device of `/`. It can be recognized only by its size, with
 * `rootThresholdBytes`.
 */
import { formatSize, UsageError } from '../../../shared/base/index.js';
import type { FormatResponse, NamedLayout } from './pool-format.js';

export interface PlanOptions {
  /** If true, the root device rule is off. Set by MINIO_CI_CD. */
  readonly allowRootDrive: boolean;
  /** MINIO_ROOTDRIVE_THRESHOLD_SIZE: a file system of at most this size counts as the root file system. */
  readonly rootThresholdBytes?: number | undefined;
  /** The index of the pool being planned, for the command that an error suggests. Default 0. */
  readonly poolIndex?: number;
}

export interface VanishedMount {
  readonly problem: string;
  /** Tells the operator how to format the drive although it looks like a missing mount. */
  readonly override: string;
}

/** Why an unformatted drive looks like a missing mount, compared with the `others`; undefined if it does not. */
export function vanishedMount(
  path: string,
  answer: FormatResponse,
  others: readonly FormatResponse[],
  { allowRootDrive, rootThresholdBytes = 0 }: PlanOptions,
): VanishedMount | undefined {
  if (allowRootDrive || answer.kind !== 'unformatted') return undefined;
  const { isRootDevice, totalBytes = Infinity } = answer;
  if (rootThresholdBytes > 0 && totalBytes <= rootThresholdBytes)
    return {
      problem:
        `drive ${path} is on a file system of ${formatSize(totalBytes)}, which MINIO_ROOTDRIVE_THRESHOLD_SIZE ` +
        `(${formatSize(rootThresholdBytes)}) marks as the root drive: its disk is probably not mounted`,
      override: 'lower the threshold',
    };
  if (!isRootDevice || !others.some(isOnOwnDevice)) return undefined;
  return {
    problem:
      `drive ${path} is on the root device while other drives are on separate devices: its file system is ` +
      'probably not mounted',
    override: 'set MINIO_CI_CD=1 to allow drives on the root device',
  };
}

/** Throws a UsageError if a drive of a new pool looks like a missing mount. */
export function refuseVanishedMounts(
  layout: NamedLayout,
  answers: readonly FormatResponse[],
  others: readonly FormatResponse[],
  options: PlanOptions,
): void {
  answers.forEach((answer, index) => {
    const mount = vanishedMount(layout.drives[index] ?? '', answer, others, options);
    if (mount === undefined) return;
    throw new UsageError(
      `${mount.problem}; it was not formatted`,
      `mount the drive and start the server again, or ${mount.override}`,
    );
  });
}

function isOnOwnDevice(answer: FormatResponse): boolean {
  return (answer.kind === 'unformatted' || answer.kind === 'formatted') && !answer.isRootDevice;
}
