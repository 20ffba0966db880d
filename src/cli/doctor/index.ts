/**
 * doctor: read-only checks of a deployment. `examine` finds problems of a running mts or MinIO cluster, and the
 * migration check lists the features that a MinIO deployment uses. This module returns results and prints nothing.
 */
export { CHECKS, type Check, type Finding } from './finding.js';
export type { FeatureUse, Support } from './migration/assess.js';
export const loadExamine = () => import('./examine.js');
/** Loaded on demand, because the migration check imports the server's tables of settings and the storage engine. */
export const loadMigration = async () => ({
  ...(await import('./migration/assess.js')),
  ...(await import('./migration/from-drives.js')),
  ...(await import('./migration/from-server.js')),
});
export const loadSupportBundle = () => import('./support-bundle.js');
/** Loads the search for keys that MinIO serves but does not list, such as `a/b` while the object `a` exists. */
export const loadUnlistedKeys = () => import('./migration/unlisted-keys.js');
