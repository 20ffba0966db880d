/**
 * jobs: background work. A job has one task per erasure set; nodes lease tasks, throttle them and save checkpoints.
 * It knows nothing about objects: the store walks the keys, and each kind of job brings its own work.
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
