/**
 * events: bucket notifications, audit logs and log targets: records in MinIO's format, a queue per target, and one file
 * per service in `targets/`. It knows neither requests nor the store; callers publish events to the dispatcher.
 */
export { EventDesk } from './event-desk.js';
export { requestRecord } from './request-record.js';
export { RecordTargets } from './record-targets.js';
export { EventTargets, targetNames, tryTarget } from './event-targets.js';
export type { DeliveryState } from './delivery.js';
export { eventRecord, type Cause, type EventRecord, type Happening, type ObjectContent } from './record.js';
