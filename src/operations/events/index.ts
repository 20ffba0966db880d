/** Bucket notification rules and live event streams. */
export { watchFiles } from './folder-events.js';
export { EventStream, type RemoteEvent } from './listen.js';
export { addEventRule, eventRules, removeEventRule, removeEventRules } from './rules.js';
export { listenEvents, ruleEvents } from './event-names.js';
