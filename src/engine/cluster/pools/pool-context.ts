/** A pool's dependencies on the server. */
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
   * Recreates the directory of a lost drive, empty, if that cannot be mistaken for a missing mount: its parent must be
   * on the drive's previous device (undefined: unknown), which is not the root device. Returns true if it did.
   */
  readonly remakeFolder?: (endpoint: DriveEndpoint, deviceId: number | undefined) => Promise<boolean>;
  /** The drives inside the directory of a drive, as its own node finds them. */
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
