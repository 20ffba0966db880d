/** Recovers objects from drives on which no server starts. Only `applyFormats` writes to a drive. */
export { clientRead, readChecked } from './content.js';
export { clientSize } from '../../../engine/content/index.js';
export { tierAloneOf } from '../../../shared/format/index.js';
export { describeTier } from '../../../engine/store/index.js';
export type { ObjectVersion } from '../../../shared/format/index.js';
export { contentKeysFrom } from '../content/keys.js';
export { copyBucket, dryRunSink, plannedVersions, type CopyResult, type CopySink } from './copy.js';
export { folderSink, refuseDriveAsTarget } from './folder-sink.js';
export { applyFormats, prepareFormats } from './format.js';
export type { FormatPlan } from './format-plan.js';
export { bucketsOf, currentOf, rescuedKeys, type RescuedKey } from './keys.js';
export { findObject } from './one-object.js';
export type { IdentifiedDrive } from './identify.js';
export { openRescue, type Rescue } from './open.js';
export type { DamageMapColumn } from './damage-map.js';
export { scanDrives, type Counts, type DriveCounts, type ScanProblem, type ScanReport } from './scan.js';
export { serverSink } from './server-sink.js';
export { verifyDrives, type VerifySummary, type ShardMismatch } from './verify.js';
