/** Text of the `replicate` and `admin replicate` commands. */
export { backlogLine, nodesText, resyncText, ruleText, statusText } from './bucket.js';
export * from './sites.js';
export * from './join-plan.js';
export { promotionPlanText } from './primary.js';
export { unfinishedChanges } from './unfinished.js';
