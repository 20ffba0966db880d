/**
 * drive: the `Drive` interface and its implementations. `local/` is a local drive as the main thread sees it, `thread/`
 * makes its file system calls in a worker thread, and `remote/` is the client and server for another node's drive.
 * These directories do not import each other. The module knows files and transactions, not erasure sets, quorums or S3.
 */
export * from './drive.js';
export type { Measured, Orphan } from './space.js';
export type { DriveRecord } from './record.js';
export { LOST_MARKS, lostMarkOf } from './lost-mark.js';
export { HungCallError } from './hung-call.js';
export { DriveClaims } from './local/claims.js';
export { DiskThreads } from './local/disk-threads.js';
export { DriveSwitch } from './local/drive-switch.js';
export { DriveThreads } from './local/drive-threads.js';
export { useDirectIo } from './local/local-data.js';
export { LocalDrive } from './local/local-drive.js';
export { RemoteDrive } from './remote/remote-drive.js';
export { PeerDrive } from './peer-drive.js';
export { SharedDrive } from './shared-drive.js';
export { serveDrives } from './remote/serve-drives.js';
export type { DriveCalls } from './call-meter.js';
export { requirePosix, WINDOWS_NOTICE } from './platform.js';
export { isDriveDirectory, nestedDrives, type NestedDrive } from './nested-drives.js';
