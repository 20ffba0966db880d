/**
 * provision: makes a server match a file of buckets, policies, users, groups and access keys, and writes that file for
 * an existing server. It uses only the S3 and admin APIs, and keeps no state. Import it on first use.
 */
export { exportServer } from './export.js';
export { readProvisioningFile, type ProvisioningFile } from './file/read.js';
export { HOLD_POLICY } from './identities/holds.js';
export { applyPlan, makePlan, type Plan } from './plan.js';
export { applyEdit } from './startup/apply-edit.js';
export { findDifferences, resolutionOf, type Difference } from './startup/differences.js';
export { withoutCreated } from './startup/identities.js';
export { fileDigest, recordedFile, recordedSecrets, type OldRecord } from './startup/old-record.js';
export {
  ACCOUNT_SECTIONS,
  differingSecrets,
  mapEntries,
  NOTHING_DECLARED,
  readServer,
  type ServerState,
} from './startup/versions.js';
export { connect, type Target } from './target.js';
export { SECTION_NAMES, type Change, type Declared } from './types.js';
