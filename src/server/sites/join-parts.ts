/** The functions that the module `join` uses to prepare a site before it has peers. */
export { withExpiry, withoutGrants } from './buckets/documents.js';
export { changeSiteState } from './buckets/identity.js';
export { canonicalSetting, SETTINGS } from './buckets/settings.js';
export { labelOf, sharedIdentities, subjectAt } from './identities/shared.js';
export { idpDifference, idpSettings } from './idp-settings.js';
export { addSchema, readMessage } from './messages.js';
export { bucketSubject } from './primary/standing.js';
