/** Object lock configuration, retention and legal holds. */
export * from './named.js';
export * from './stored.js';
export * from './validity.js';
export { retentionEnd } from '../../../shared/bucket/index.js';
export type { DefaultRetention, LegalHold, Retention } from '../../../shared/bucket/index.js';
