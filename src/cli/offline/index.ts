/**
 * offline: tools that work on drives without a server. They leave source drives unchanged, except that `format rebuild`
 * and `rescue format` write a missing format.json.
 */
export { convertDrives, type ConvertReport } from './convert/index.js';
export { rootCredential } from './convert/iam.js';
export { openSource, type OpenedSource } from './convert/open-drives.js';
export { contentKeysFrom } from './content/keys.js';
export type { ConvertListener } from './convert/run.js';
export { localCluster } from './inspect/local-cluster.js';
export type { FormatReport } from './format/findings.js';
export { expandLocations } from './format/observation.js';
export { inspectFormats } from './format/report.js';
export { inspectMetadata, type MetadataReport } from './inspect/metadata-report.js';
export { inspectObject, type ObjectSummary, type ObjectReport, type VersionReport } from './inspect/object-report.js';
export { inspectLocations, type SourceAccess } from './format/sources.js';
export { applyRebuild, prepareRebuild } from './rebuild/rebuild.js';
export { candidateText } from './rebuild/slots.js';
export type { DriveSlot, RebuildPlan, SlotCandidate } from './rebuild/types.js';
export { completeArguments, verifyLayout, type VerifyReport } from './format/verify-layout.js';
/**
 * The rescue code is loaded on demand, because it imports the storage engine, and only `rescue` and `verify` use it.
 */
export const loadRescue = () => import('./rescue/index.js');
export type * from './rescue/index.js';
export { layoutArguments } from './format/server-setup.js';
export { refuseChangingSource } from './running-server.js';
export { localHistory } from './history/local-history.js';
export const loadSpace = () => import('./space/local-space.js');
