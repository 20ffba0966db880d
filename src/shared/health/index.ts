/**
 * health: what each erasure set can still tolerate, and which nodes can be stopped. The probes, metrics, status views
 * and the choice of a pool all use these functions. `status/` derives the cluster's status from admin API responses.
 * The module does no I/O and imports only wire types, so it runs in browsers.
 */
export * from './facts.js';
export * from './disks.js';
export * from './maintenance.js';
export * from './tolerance.js';
export * from './stored-parity.js';
export * from '../client/admin/data-types.js';
export * from '../client/admin/maintenance-types.js';
