/**
 * jobs: background work. A job has one task per erasure set. A node takes a cluster-wide lock (a lease) on a task, runs
 * it at a throttled speed and saves checkpoints of its progress. This module does not handle objects: engine/store
 * iterates over the object keys, and each kind of job supplies the code that processes them.
 */
export { isTransient, tryLease, type JobContext } from './context.js';
export { jobStatusSchema } from './documents.js';
export { JobManager } from './job-manager.js';
export { readOnlyJobs } from './read-only.js';
export { jobStatus, percentOf, type SetRecord } from './status.js';
export { TaskGroup } from './task-group.js';
export { TaskRun, newRecord, type TaskRecord } from './task.js';
export { Throttle, type Speed } from './throttle.js';
export { PeriodicTask } from './timers.js';
export * from './types.js';
