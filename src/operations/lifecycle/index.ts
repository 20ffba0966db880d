/** Reads, edits and previews lifecycle rules. */
export { whatIsDue, type Due, type DueList } from './due.js';
export { readLifecycleFile } from './import.js';
export { changedRule, newRule, type RuleWishes } from './rule-wishes.js';
export { getLifecycle, putLifecycle, type BucketRules } from './stored.js';
export { lifecycleJson, type Lifecycle, type LifecycleRule } from '../../bucket/index.js';
