/** Bucket notification rules and live event streams. */
export { watchFiles } from './folder-events.js';
export { followEvents } from './follow.js';
export type { RemoteEvent } from './listen.js';
export { NewEntries } from './new-entries.js';
export { addEventRule, eventRules, removeEventRule, removeEventRules } from './rules.js';
export { listenEvents, ruleEvents } from './event-names.js';
