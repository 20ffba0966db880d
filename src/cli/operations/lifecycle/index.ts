/** Reads, edits and previews lifecycle rules. */
export { dueExpirations, type DueExpiration, type DueList } from './due.js';
export { readLifecycleFile } from './import.js';
export { restoreObjects } from './restore.js';
export { changedRule, newRule, type RuleOptions } from './rule-options.js';
export { getLifecycle, putLifecycle } from './stored.js';
export { lifecycleJson, type Lifecycle, type LifecycleRule } from '../../../shared/bucket/index.js';
