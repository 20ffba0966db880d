/**
 * The root device rule. MinIO never uses a drive on the device of `/`, because the empty mount point of an unmounted
 * disk would be formatted and filled. But `mts server ./data{1...4}` on a laptop is intentionally on the root device.
 * So an unformatted drive on the root device is rejected only if other drives of its set are on separate devices, which
 * suggests a missing mount.
 */
import { UsageError } from '../../base/index.js';
import type { FormatResponse, NamedLayout } from './pool-format.js';

export interface PlanOptions {
  /** The root device rule is off (MINIO_CI_CD). */
  readonly allowRootDrive: boolean;
}

/** Throws a UsageError if a new drive looks like a missing mount. */
export function refuseVanishedMounts(
  layout: NamedLayout,
  answers: readonly FormatResponse[],
  options: PlanOptions,
): void {
  if (options.allowRootDrive) return;
  answers.forEach((answer, index) => {
    if (answer.kind !== 'unformatted' || !answer.isRootDevice) return;
    const first = index - (index % layout.setSize);
    if (!answers.slice(first, first + layout.setSize).some(isOnOwnDevice)) return;
    throw new UsageError(
      `${vanishedMount(layout.drives[index] ?? '')}; it was not formatted`,
      'mount the drive and start the server again, or set MINIO_CI_CD=1 to allow drives on the root device',
    );
  });
}

export function isOnOwnDevice(answer: FormatResponse): boolean {
  return (answer.kind === 'unformatted' || answer.kind === 'formatted') && !answer.isRootDevice;
}

/** The user-facing description of such a drive. */
export function vanishedMount(path: string): string {
  return (
    `drive ${path} is on the root device while other drives of its set are on separate devices: its file system ` +
    'is probably not mounted'
  );
}
