/**
 * batch: replicate, expire and keyrotate jobs, defined in MinIO's YAML files. They run on the jobs module with the
 * current permissions of the credentials that started them. All of it is loaded on first use.
 */
export const loadBatch = () => import('./batch.js');
export { BATCH_TYPES, BatchError, type BatchRunTools, type BatchTools } from './types.js';
/** Loads the S3 client that calls this server's own request handlers over in-memory connections. */
export const loadLocalClient = () => import('./local-client.js');
