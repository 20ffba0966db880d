/** The admin API: server information, healing, traces, logs and metrics. */
export { Admin, TRACE_TYPES, type TraceType } from './admin.js';
export type * from './job-types.js';
export { JobsClient } from './jobs.js';
export { MaintenanceClient } from './maintenance.js';
export type * from './maintenance-types.js';
export type * from './types.js';
export { Diagnostics } from './diagnostics.js';
export { PoolsClient, poolPhase, type MovePlan, type PoolInfo, type RebalanceInfo } from './pools.js';
