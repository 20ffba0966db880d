/** The functions and settings that the server provides for opening a pool's drives. */
import type { Clock, Random } from '../../../shared/base/index.js';
import type { DriveClaims, NestedDrive } from '../../drive/index.js';
import type { PlanOptions } from '../identity/root-device.js';
import type { DriveEndpoint } from '../layout/endpoints.js';
import type { DriveAccess } from './open-drives.js';

export interface PoolContext extends DriveAccess, PlanOptions {
  /** Creates the directory of a new drive, with its parents. */
  readonly makeFolder: (endpoint: DriveEndpoint) => Promise<void>;
  /** Removes a directory that was created for a failed start. */
  readonly removeFolder: (endpoint: DriveEndpoint) => Promise<void>;
  /**
   * Recreates the missing directory of a drive, empty, and returns true. Returns false instead if the disk may merely
   * be unmounted: the parent directory is not on the device that the drive was last seen on (`deviceId`, undefined if
   * unknown), or is on the root device although drives are not allowed there.
   */
  readonly remakeFolder?: (endpoint: DriveEndpoint, deviceId: number | undefined) => Promise<boolean>;
  /** Finds other drives in subdirectories of this drive's directory. The node that has the drive does the search. */
  readonly nestedDrives?: (endpoint: DriveEndpoint) => Promise<readonly NestedDrive[]>;
  /** Called when drives of this node have been formatted. */
  readonly onFormatted?: () => void;
  /** Prevents other servers from using this node's drives. */
  readonly claims?: DriveClaims | undefined;
  /** Nothing is formatted, migrated or test-written: the drives are opened as they are. */
  readonly isReadOnly?: boolean;
  readonly clock: Clock;
  readonly random: Random;
}
