/** Object lock of buckets and versions on a server. */
export * from './named.js';
export * from './stored.js';
export * from './validity.js';
export { retentionEnd } from '../../bucket/index.js';
export type { DefaultRetention, LegalHold, Retention } from '../../bucket/index.js';
