/**
 * events: bucket notifications, the audit log and the server log: records, queues, dead letters and the clients in `targets/`.
 * It knows neither requests nor the object store: the code that changes an object reports the event.
 */
export { EventDesk } from './event-desk.js';
export { requestRecord } from './request-record.js';
export { RecordTargets } from './record-targets.js';
export { EventTargets, targetNames, tryTarget } from './event-targets.js';
export {
  changeDeadLetters,
  listDeadLetters,
  type DeadLetterChange,
  type DeadLetterSource,
  type ListedDeadLetter,
} from './dead-letters.js';
export type { DeliveryState } from './delivery.js';
export { eventRecord, type Cause, type EventRecord, type Happening, type ObjectContent } from './record.js';
