/** Names the drives whose file system is not known to behave as a local Linux file system does. */
import type { WireDrive } from '../../../shared/client/index.js';
import { isKnownFileSystem } from '../../../shared/platform/index.js';
import { shell, type Finding } from '../finding.js';

export const WITHOUT_SHORTCUTS = 'listings are not cached, and durability after a power failure is not tested';

export function checkFileSystems(drives: readonly WireDrive[]): Finding[] {
  return drives.flatMap((drive): Finding | [] => {
    const type = drive.mts?.fileSystem;
    if (type === undefined || isKnownFileSystem(type)) return [];
    return {
      check: 'file-system',
      severity: 'warning',
      subject: drive.endpoint,
      problem: `the drive's file system is ${type}: ${WITHOUT_SHORTCUTS}`,
      advice: 'Use a local disk with XFS or ext4 for each drive, or accept this with --ignore file-system.',
      command: shell`findmnt -T ${drive.path ?? drive.endpoint}`,
    };
  });
}
