/**
 * events: sends bucket notifications, the audit log and the server log to external targets. It contains the record
 * formats, the queues, the store of rejected events (dead letters) and, in `targets/`, the clients of the services. It
 * does not watch requests or the object store: the code that changes an object reports the event.
 */
export { EventDispatcher } from './event-dispatcher.js';
export { auditRecord } from './request-record.js';
export { QueueHome, moveQueueFiles } from './queue-home.js';
export { LogTargets } from './record-targets.js';
export { EventTargets, targetNames, tryTarget } from './event-targets.js';
export * from './dead-letters.js';
export type { DeliveryState } from './delivery.js';
export { eventRecord, type EventSource, type EventRecord, type ObjectContent } from './record.js';
