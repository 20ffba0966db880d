/** Compares two versioned buckets version by version, in the server and on the command line. */
export { compareBuckets, CONCURRENCY } from './compare.js';
export { s3Repairs } from './repair.js';
export { s3Side } from './s3-side.js';
export { verifyOnServer, type TargetLine } from './server.js';
/** Loads the comparison of two deployments on demand, because it imports most of the admin API client. */
export const loadSiteComparison = () => import('./site.js');
export type * from './types.js';
