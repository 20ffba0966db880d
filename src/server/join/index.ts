/**
 * join: prepares a site before it is added to a site replication. The joining site gives up whatever could delete or
 * overwrite the data of the existing sites, so that replication itself needs no rule for a site that was removed and
 * comes back with outdated data.
 */
export const loadJoinCalls = () => import('./calls.js');
