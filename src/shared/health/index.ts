/**
 * health: what each erasure set can still tolerate, and which nodes can be stopped. The probes, metrics, status views
 * and the choice of a pool all use these functions. It does no I/O and imports no other module, so it runs in browsers.
 */
export * from './facts.js';
export * from './maintenance.js';
export * from './tolerance.js';
