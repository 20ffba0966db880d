/**
 * provision: makes a server match a file of buckets, policies, users, groups and access keys, and writes such a file
 * for an existing server. It uses only the S3 and admin APIs, and keeps no state. Load this module with a dynamic
 * `import()` when it is first needed.
 */
export { exportServer } from './export.js';
export { readProvisioningFile, type ProvisioningFile } from './file/read.js';
export { unordered } from './documents.js';
export { HOLD_POLICY } from './identities/holds.js';
export { readIdentities } from './identities/state.js';
export { applyPlan, makePlan, type Plan } from './plan.js';
export { applyAtStart, disableAccounts } from './startup/apply.js';
export { findDifferences, resolutionOf, type Difference } from './startup/differences.js';
export { planStart } from './startup/plan.js';
export type { Start } from './startup/types.js';
export { connect, type Target } from './target.js';
export { SECTION_NAMES, type Change, type Declared } from './types.js';
