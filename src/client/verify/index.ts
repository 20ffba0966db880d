/** Compares two versioned buckets version by version, in the server and on the command line. */
export { compareBuckets } from './compare.js';
export { digestOf, factsOf, s3Side } from './s3-side.js';
export { verifyOnServer, type TargetLine } from './server.js';
export type * from './types.js';
