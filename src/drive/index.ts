/**
 * drive: one drive behind one interface, `Drive`. `local/` is a drive of this machine as the main process has it, `thread/` makes its file
 * calls in a thread, `remote/` is a drive of another node, at both ends. These folders import what lies beside them, not each other. The
 * room knows files and transactions, not sets, quorums or S3.
 */
export * from './drive.js';
export { DriveClaims } from './local/claims.js';
export { DiskThreads } from './local/disk-threads.js';
export { DriveThreads } from './local/drive-threads.js';
export { LocalDrive } from './local/local-drive.js';
export { RemoteDrive, type RemoteDriveOptions } from './remote/remote-drive.js';
export { SharedDrive } from './shared-drive.js';
export { serveDrives, type ServedDrives } from './remote/serve-drives.js';
export type { CallCounts, DriveCalls } from './call-meter.js';
export { requirePosix } from './platform.js';
