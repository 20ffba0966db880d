/** The parts with which the module `join` changes a site before it has peers. */
export { changeSiteState } from './buckets/identity.js';
export { mergedLifecycle } from './buckets/receive.js';
export { canonicalSetting, SETTINGS } from './buckets/settings.js';
export { creationTimeMs, isCredential, withCreationTime } from './identities/precedence.js';
export { changeIn } from './identities/changes.js';
export { idpDifference, idpSettings } from './idp-settings.js';
export { addSchema, identityItemSchema, readMessage } from './messages.js';
