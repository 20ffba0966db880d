/** The rules by which objects of a bucket expire, as commands read, change and foresee them. */
export { whatIsDue, type Due, type DueList } from './due.js';
export { lifecycleFromJson, lifecycleJson } from './json.js';
export { changedRule, newRule, type RuleWishes } from './rule-wishes.js';
export { getLifecycle, putLifecycle, type BucketRules } from './stored.js';
export type { Lifecycle, LifecycleRule } from '../../bucket/index.js';
