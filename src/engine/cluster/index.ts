/**
 * cluster: the drives of a deployment, their erasure sets, object placement and quorums. `layout/` parses arguments
 * into pools and sets, `identity/` interprets each drive's format.json, `pools/` assigns drives to slots (positions in
 * an erasure set) and monitors them, `maintenance/` stores which drives and nodes are out of service, and `locks/` has
 * the distributed locks. This module does not read or write objects.
 */
export {
  openDeployment,
  type OpenDeploymentOptions,
  type OpenedDeployment,
  type WaitingState,
} from './pools/bootstrap.js';
export type { WaitingDrive } from './pools/waiting-drives.js';
export {
  drivesByPool,
  isHiddenName,
  parseDriveArguments,
  RESIZE_TO,
  type ClusterLayout,
  type DriveEndpoint,
  type PoolLayout,
} from './layout/endpoints.js';
export { UnresolvedHostError, type NodeAddress } from './layout/node-addresses.js';
export { resizeArguments, type ResizeArguments } from './layout/resize-arguments.js';
export { isUrl, parseDriveUrl } from './layout/drive-url.js';
export { refuseOccupied } from './identity/occupied.js';
export { witnessOf, type Witness } from './identity/provenance.js';
export { finishedMark, markDrives, RESIZE_MARK, unmarkDrives } from './identity/resize-mark.js';
export { unshared, type Guard, type Held } from './locks/held.js';
export type * from './locks/locker.js';
export { ListedLocker, type HeldLock } from './locks/listed-locker.js';
export { LocalLocker } from './locks/local-locker.js';
export type { PoolList } from './identity/known-pools.js';
export { layoutDifference, layoutInfo } from './layout/layout-info.js';
export { LockGroup } from './locks/lock-group.js';
export { NodeLocker, serveNodeLocks } from './locks/node-locks.js';
export { LockTable, type LockClaim, type LockOwner, type LockVote, type LockVoter } from './locks/lock-table.js';
export { checkSubmounts, mountTable } from './layout/mounts.js';
export { createDriveDirectory, NewDirectories, recreateDirectory } from './pools/new-folders.js';
export { MaintenanceFiles, readMaintenance } from './maintenance/maintenance-files.js';
export { MaintenanceView } from './maintenance/maintenance-view.js';
export * from './parity.js';
export * from './placement.js';
export * from './quorum.js';
export { DrivesMissingError, planPool, type PoolPlan } from './identity/format-plan.js';
export { sameFormat, type FormatResponse } from './identity/pool-format.js';
export type { DriveCondition } from './identity/slot-plan.js';
export { requestFormat, formatResponseOf, isEmptyDrive } from './identity/drive-format.js';
export { vanishedMount, type PlanOptions } from './identity/root-device.js';
export { slotEvidence, type SlotEvidence } from './identity/slot-evidence.js';
export type { DriveStatus } from './pools/pool-slots.js';
export { RemoteLocks, serveLocks } from './locks/remote-locks.js';
export {
  allSets,
  isKnownHealing,
  isResizing,
  setFor,
  withCurrentDrives,
  type Deployment,
  type ErasureSet,
  type Pool,
} from './topology.js';
